package sim

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// A lasting fault never heals, because a fault that heals hides a server that is stuck. The simulation's tick is half
// of the default, and so are the limits.
const (
	// oneBadLate is how late a session may end beside one bad server: the limit of silence, the lease, and the wait of
	// a server that is not the writer.
	oneBadLate = 12 * time.Second
	// allSlowLate adds the most by which stalls extend a session.
	allSlowLate = 20 * time.Second
)

// beginLasting starts a fault that lasts until the end of the run, and returns how late a session may end.
func (w *world) beginLasting() (late time.Duration) {
	victims, late := w.servers[:1], oneBadLate
	off, on := time.Duration(0), 500*time.Millisecond+latency(w.rng, time.Second)
	strike := func(f *faults) { f.leave(off) }
	switch kind := w.o.Seed % 3; {
	case w.o.Aside && kind == 0: // the guess is wrong, again and again
		return w.keepAside(time.Second + latency(w.rng, 4*time.Second))
	case w.o.Aside: // it is right
		late, off, on = w.keepAside(time.Hour), 1200*time.Millisecond, 100*time.Millisecond
		strike = func(f *faults) { f.silence(off, false) }
	case kind == 0: // for good
		off, on = time.Hour, 0
	case kind == 1: // its lease ends each time
		off = 5*time.Second + latency(w.rng, time.Second)
	case kind == 2: // all stall again and again
		victims, late, off, on = w.servers, allSlowLate, 1200*time.Millisecond, 100*time.Millisecond
		strike = func(f *faults) { f.silence(off, false) }
	}
	w.rec.Note(fmt.Sprintf("from now on, %d servers lose the store for %v in every %v", len(victims), off, off+on))
	w.running.Go(func() {
		for ; w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, off+on) {
			for _, s := range victims {
				if g := s.gate(); g != nil {
					strike(g.faults)
				}
			}
		}
	})
	return late
}

// endure makes half of the clients hang when a lasting fault begins. The judge excuses nothing for that fault. The
// other clients must keep their sessions, and be served.
func (w *world) endure() (late time.Duration) {
	sessions, answers := make([]int64, len(w.clients)), make([]int, len(w.clients))
	for i, c := range w.clients {
		c.Set(func() { sessions[i], c.Frozen, c.Away = c.Session, i%2 == 0, i%2 == 0 })
	}
	late = w.beginLasting()
	for round := range 60 {
		for i, c := range w.clients {
			c.Ask(wire.Op{Code: wire.SetData, Path: "/", Data: fmt.Append(nil, c.Name, round), Version: -1})
			if round == 40 {
				c.Set(func() { answers[i] = c.Tally.Answers })
			}
		}
		time.Sleep(time.Second)
	}
	for i, c := range w.clients {
		c.Set(func() {
			if !c.Frozen && (c.Session != sessions[i] || c.Tally.Answers == answers[i]) {
				w.violations = append(w.violations, judge.Violation{
					Property: "P17", Seq: w.rec.Last(), Text: c.Name + " has lost its session, or is not served",
				})
			}
		})
	}
	return late
}
