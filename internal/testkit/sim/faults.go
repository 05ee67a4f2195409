package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// silentStep is a step without a fault of a client or a restart, so that connections last through a silence. Some
// clients only read, because a write would make them wait anyway.
func (w *world) silentStep(c *recorded.Client, s *server, n int) {
	switch {
	case n < 8:
		w.silence(s)
	case slices.Index(w.clients, c) < 3:
		c.Ask(wire.Op{Code: wire.GetData, Path: pick(w.rng, paths)})
	default:
		var op wire.Op
		c.Set(func() { op = w.load.next(c) })
		c.Ask(op)
	}
}

// silence delays all traffic between the store and one server, or all of them. It may outlast their leases, and
// the limit after which they disconnect their clients.
func (w *world) silence(s *server) {
	silent, d := []*server{s}, 2*time.Second+latency(w.rng, 6*time.Second)
	if w.o.Slow {
		d *= 3
	}
	if w.rng.IntN(4) == 0 {
		silent = w.servers
	}
	for _, s := range silent {
		g := s.gate()
		if g == nil {
			continue
		}
		trouble := "the silence of " + s.name + " for " + d.String()
		w.rec.Begin(trouble)
		g.faults.silence(d, w.rng.IntN(3) == 0)
		w.later(d, func() { w.rec.End(trouble) })
	}
}

// silence delays calls until d has passed. With onlyLeases, it delays only those for leases.
func (f *faults) silence(d time.Duration, onlyLeases bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for method := range f.silent {
		if !onlyLeases || memstore.Method(method) == memstore.Renew || memstore.Method(method) == memstore.Grant {
			f.silent[method] = time.Now().Add(d)
		}
	}
}

// roundTrip is how long a commit takes with Options.Distant.
const roundTrip = 40 * time.Millisecond

// distant makes every commit take about the same long time, so that the writer sends records early. The store applies
// some of them late in that time, when later ones have overtaken them. A few are applied only after a retry.
func distant(rng *rand.Rand, f memstore.Fault) memstore.Fault {
	var there time.Duration
	switch n := rng.IntN(100); {
	case n < 30:
		there = latency(rng, roundTrip)
	case n < 40 && f.Outcome == memstore.Answered:
		f.Outcome, f.Delay = memstore.Late, latency(rng, 3*roundTrip)
		return f
	}
	f.Before, f.After = f.Before+there, f.After+roundTrip-there
	return f
}

// asideLate is how late a session may end on a server that stands aside: a new connection is spared for 10 s, and the
// end may meet a stall.
const asideLate = 12 * time.Second

var errSlow = errors.New("the server seems slow")

// judgeFitness gives a server its verdict, unless it is down.
func (s *server) judgeFitness(verdict error) {
	if srv := s.shim(); srv != nil {
		srv.StepAside(verdict)
	}
}

// stepAside makes a server step aside for a while, whatever the state of the others.
func (w *world) stepAside(s *server, d time.Duration) {
	trouble := s.name + " stands aside for " + d.String()
	w.rec.Begin(trouble)
	s.judgeFitness(errSlow)
	w.later(d, func() {
		s.judgeFitness(nil)
		w.rec.End(trouble)
	})
}

// keepAside makes the first server step aside for one spell after another, with a second between them. It returns
// how late a session may end.
func (w *world) keepAside(spell time.Duration) (late time.Duration) {
	w.rec.Note("from now on, s1 stands aside for spells of " + spell.String())
	w.running.Go(func() {
		for ; w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, time.Second) {
			w.servers[0].judgeFitness(errSlow)
			_ = timeouts.Sleep(w.ctx, spell)
			w.servers[0].judgeFitness(nil)
		}
	})
	return asideLate
}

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
