// Package recorded provides clients that behave like ZooKeeper's own, and that record everything
// they send and receive for package judge.
package recorded

import (
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
)

// Recorder records what happens, in a single total order.
type Recorder struct {
	// Aftermath is how long the effects of a fault, such as elections and back-offs, may last.
	Aftermath time.Duration

	start      time.Time
	heldSignal chan struct{} // size 1; signals a held entry; nil if the recorder holds none back

	mu          sync.Mutex
	seq         judge.Seq
	history     judge.History
	notes       []judge.Note
	faultStarts map[string]time.Duration // the start of each current fault
	held        []heldEntry
}

// heldEntry is an entry that a client has received, but that is not yet in the history.
type heldEntry struct {
	conn  *judge.Conn
	entry judge.Entry
	after func() // called when it is released
}

// NewRecorder returns a Recorder. It records what clients receive at once or, if holdBack is true,
// holds it back until Release.
func NewRecorder(holdBack bool) *Recorder {
	r := &Recorder{start: time.Now(), faultStarts: map[string]time.Duration{}}
	if holdBack {
		r.heldSignal = make(chan struct{}, 1)
	}
	return r
}

// History returns the recorded history. While others are still recording, use it only inside Do.
func (r *Recorder) History() *judge.History { return &r.history }

// Notes returns the lines passed to Note. The same rule applies as for History.
func (r *Recorder) Notes() []judge.Note { return r.notes }

// Last returns the last sequence number.
func (r *Recorder) Last() judge.Seq {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seq
}

// Now returns the time since the start.
func (r *Recorder) Now() time.Duration { return time.Since(r.start) }

// Do calls f with the next sequence number, under the recorder's lock.
func (r *Recorder) Do(f func(seq judge.Seq, at time.Duration)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seq++
	f(r.seq, r.Now())
}

// Note records a line for human readers.
func (r *Recorder) Note(text string) {
	r.Do(func(seq judge.Seq, at time.Duration) {
		r.notes = append(r.notes, judge.Note{Seq: seq, At: at, Text: text})
	})
}

func (r *Recorder) open(c *judge.Conn) {
	r.Do(func(judge.Seq, time.Duration) { r.history.Conns = append(r.history.Conns, c) })
}

// add records what a client is about to do.
func (r *Recorder) add(c *judge.Conn, e judge.Entry) {
	r.Do(func(seq judge.Seq, at time.Duration) {
		e.Seq, e.At, e.Time = seq, at, time.Now().UnixMilli()
		c.Log = append(c.Log, e)
	})
}

// addReceived records what a client has received, and calls after once the entry is in the history.
func (r *Recorder) addReceived(c *judge.Conn, e judge.Entry, after func()) {
	if r.heldSignal == nil {
		r.add(c, e)
		after()
		return
	}
	r.mu.Lock()
	e.At, e.Time = r.Now(), time.Now().UnixMilli()
	r.held = append(r.held, heldEntry{c, e, after})
	r.mu.Unlock()
	select {
	case r.heldSignal <- struct{}{}:
	default:
	}
}

// HeldSignal returns a channel that signals when an entry has been held back.
func (r *Recorder) HeldSignal() <-chan struct{} { return r.heldSignal }

// HeldCount returns the number of entries that are held back.
func (r *Recorder) HeldCount() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.held)
}

// Release adds the first n held-back entries to the history.
func (r *Recorder) Release(n int) {
	r.mu.Lock()
	list := r.held[:n]
	r.held = r.held[n:]
	for i := range list {
		r.seq++
		list[i].entry.Seq = r.seq
		list[i].conn.Log = append(list[i].conn.Log, list[i].entry)
	}
	r.mu.Unlock()
	for _, k := range list {
		k.after()
	}
}

// Begin records the start of the fault named what.
func (r *Recorder) Begin(what string) {
	r.Note(what + " begins")
	r.Do(func(_ judge.Seq, at time.Duration) {
		if _, ok := r.faultStarts[what]; !ok {
			r.faultStarts[what] = at
		}
	})
}

// End records the end of a fault that Begin has started.
func (r *Recorder) End(what string) {
	r.Note(what + " ends")
	r.Do(func(_ judge.Seq, at time.Duration) {
		if from, ok := r.faultStarts[what]; ok {
			r.history.Trouble = append(r.history.Trouble, judge.Span{From: from, To: at + r.Aftermath})
			delete(r.faultStarts, what)
		}
	})
}
