package hbasemodel

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"
	"time"
)

// log is the last events, a ring.
type log struct {
	mu   sync.Mutex
	ring []Event // of fixed length; the event with id i is at i modulo it
	// first is the id that the log began with, next that of the next event, and began that of the first one
	// that was no earlier model's.
	first, next, began uint64
	// grown is closed when events arrive, nil while nobody waits.
	grown chan struct{}
}

// firstID returns the id of a process's first event. The clock puts it above the ids of the instance's earlier
// processes, and a hash of 52 bits far from those of other instances. The sum is within what JavaScript counts.
func firstID(instance string, now time.Time) uint64 {
	id := uint64(max(now.UnixMicro(), 1))
	if instance == "" {
		return id
	}
	hash := sha256.Sum256([]byte(instance))
	return id + binary.BigEndian.Uint64(hash[:])>>12
}

func newLog(size int, first uint64) *log {
	return &log{ring: make([]Event, size), first: first, next: first, began: first}
}

// append gives events their ids and wakes those who wait.
func (l *log) append(events []Event) {
	if len(events) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range events {
		e.ID = l.next
		l.ring[e.ID%uint64(len(l.ring))] = e
		l.next++
	}
	if l.grown != nil {
		close(l.grown)
		l.grown = nil
	}
}

// prepend puts events before all others, the latest of them that there is room for.
func (l *log) prepend(events []Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	room := min(uint64(len(l.ring))-min(l.next-l.first, uint64(len(l.ring))), l.first-1)
	events = events[max(len(events)-int(room), 0):]
	for _, e := range slices.Backward(events) {
		l.first--
		e.ID = l.first
		l.ring[e.ID%uint64(len(l.ring))] = e
	}
}

// oldest is the id of the oldest event still there, next if there is none.
func (l *log) oldest() uint64 {
	if size := uint64(len(l.ring)); l.next-l.first > size {
		return l.next - size
	}
	return l.first
}

// Batch is events in their order. Only those that are hidden from a visitor leave gaps.
type Batch struct {
	Events []Event `json:"events"`
	// Missed: there were events between the one asked for and the first of
	// these that are not there any more. Views tell what is.
	Missed bool `json:"missed,omitempty"`
}

// after gives up to most events behind the id, and where to go on. An id that was
// never given, of a clock that ran ahead, is taken as one of long ago.
func (l *log) after(id uint64, most int) (b Batch, last uint64) {
	oldest := l.oldest()
	from := id + 1
	if from < oldest || from > l.next {
		b.Missed = id != 0
		if from = oldest; b.Missed { // who has followed an earlier process has heard what that one told
			from = max(oldest, l.began)
		}
	}
	n := min(l.next-from, uint64(max(most, 0)))
	if n > 0 {
		b.Events = make([]Event, 0, n)
	}
	for i := from; i < from+n; i++ {
		b.Events = append(b.Events, l.ring[i%uint64(len(l.ring))])
	}
	return b, from + n - 1
}

// Events gives up to most events behind the one with the id, from the oldest that
// is held for 0. It does not wait.
func (m *Model) Events(after uint64, most int) Batch {
	b, last := m.log.read(after, most)
	for read := len(b.Events); ; {
		fresh := len(b.Events) - read
		b.Events = append(b.Events[:fresh], m.publicEvents(b.Events[fresh:])...)
		if len(b.Events) == fresh+read { // none was hidden
			return b
		}
		var more Batch
		more, last = m.log.read(last, most-len(b.Events))
		b.Events, b.Missed, read = append(b.Events, more.Events...), b.Missed || more.Missed, len(more.Events)
	}
}

// read is like after, but takes the lock.
func (l *log) read(id uint64, most int) (b Batch, last uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.after(id, most)
}

// EventLimit returns how many events the Model can hold, and whether it holds that many.
func (m *Model) EventLimit() (limit int, reached bool) {
	m.log.mu.Lock()
	defer m.log.mu.Unlock()
	return len(m.log.ring), m.log.next-m.log.oldest() == uint64(len(m.log.ring))
}

// LastEvent is the id of the last event, to subscribe to what comes from now on.
func (m *Model) LastEvent() uint64 {
	m.log.mu.Lock()
	defer m.log.mu.Unlock()
	return m.log.next - 1
}

// Subscribe gives the events behind the one with the id, from the oldest that is
// held for 0. A subscription holds no events of its own: one that is slower than
// the log is long learns from Batch.Missed that it lost some. It needs no closing.
// To miss nothing after a Snapshot, subscribe to what follows LastEvent before you take it.
func (m *Model) Subscribe(after uint64) *Subscription { return &Subscription{m.log, m, after} }

// Subscription is a place in the events. It is for one goroutine at a time.
type Subscription struct {
	log   *log
	model *Model
	last  uint64
}

// mostAtOnce bounds a batch.
const mostAtOnce = 256

// Next waits for events and gives up to 256 of them. The error is ctx's.
func (s *Subscription) Next(ctx context.Context) (Batch, error) {
	for {
		batch, grown := s.take()
		if grown == nil {
			if batch.Events = s.model.publicEvents(batch.Events); len(batch.Events) > 0 || batch.Missed {
				return batch, nil
			}
			continue
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return Batch{}, ctx.Err()
		}
	}
}

// take takes what is there or, if nothing is, gives what is closed when something
// comes.
func (s *Subscription) take() (Batch, <-chan struct{}) {
	s.log.mu.Lock()
	defer s.log.mu.Unlock()
	batch, last := s.log.after(s.last, mostAtOnce)
	s.last = last
	if len(batch.Events) > 0 || batch.Missed {
		return batch, nil
	}
	if s.log.grown == nil {
		s.log.grown = make(chan struct{})
	}
	return Batch{}, s.log.grown
}

// Report adds an event from outside, such as AnomalyRaised. The model gives it an
// ID and, where it has no Time, one.
func (w Writer) Report(e Event) {
	m := w.model
	if e.Time.IsZero() {
		e.Time = m.now()
	}
	events := []Event{e}
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.clusters[e.Cluster]; c != nil {
		c.markJob(events)
	}
	m.log.append(events)
}
