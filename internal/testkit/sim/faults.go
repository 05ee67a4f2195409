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

// This file injects the faults of Options.Silence, Options.Distant, Options.Aside and Options.Lasting.

// silentStep is one step of a run with Options.Silence. It injects no client faults and no restarts, so that
// connections last through a silence. Some clients only read, because a write would make them wait anyway.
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
		fault := "the silence of " + s.name + " for " + d.String()
		w.rec.Begin(fault)
		g.faults.silence(d, w.rng.IntN(3) == 0)
		w.later(d, func() { w.rec.End(fault) })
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

// distant makes every commit take about roundTrip, so that the writer pipelines its records. The store applies some of
// them late in that time, when later ones have overtaken them. A few are applied only after a retry.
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

// asideLate is how late a session may expire on a server that has stepped aside. A new connection is spared for 10 s,
// and a stall may delay the expiry further.
const asideLate = 12 * time.Second

var errSlow = errors.New("the server seems slow")

// setVerdict makes a server step aside with the verdict, or return if that is nil. It does nothing if the server is
// down.
func (s *server) setVerdict(verdict error) {
	if srv := s.shim(); srv != nil {
		srv.StepAside(verdict)
	}
}

// stepAside makes a server step aside for a while, whatever the state of the others.
func (w *world) stepAside(s *server, d time.Duration) {
	fault := s.name + " stands aside for " + d.String()
	w.rec.Begin(fault)
	s.setVerdict(errSlow)
	w.later(d, func() {
		s.setVerdict(nil)
		w.rec.End(fault)
	})
}

// keepAside makes the first server step aside repeatedly for the given period, with a second in between. It returns how
// late a session may expire.
func (w *world) keepAside(period time.Duration) (late time.Duration) {
	w.rec.Note("from now on, s1 stands aside for spells of " + period.String())
	w.running.Go(func() {
		for ; w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, time.Second) {
			w.servers[0].setVerdict(errSlow)
			_ = timeouts.Sleep(w.ctx, period)
			w.servers[0].setVerdict(nil)
		}
	})
	return asideLate
}

// A lasting fault never heals, because a fault that heals hides a server that is stuck. The simulation's tick is half
// of the default, and so are the limits.
const (
	// oneBadLate is how late a session may expire if one server is faulty. It covers the silence timeout, the lease,
	// and the wait of a server that is not the writer.
	oneBadLate = 12 * time.Second
	// allSlowLate is the limit if all servers stall. It also covers the longest time by which stalls extend a session.
	allSlowLate = 20 * time.Second
)

// beginLasting starts a fault that lasts until the end of the run, and returns how late a session may end.
func (w *world) beginLasting() (late time.Duration) {
	victims, late := w.servers[:1], oneBadLate
	off, on := time.Duration(0), 500*time.Millisecond+latency(w.rng, time.Second)
	inject := func(f *faults) { f.leave(off) }
	switch kind := w.o.Seed % 3; {
	case w.o.Aside && kind == 0: // a healthy server keeps stepping aside by mistake
		return w.keepAside(time.Second + latency(w.rng, 4*time.Second))
	case w.o.Aside: // a server that really stalls steps aside
		late, off, on = w.keepAside(time.Hour), 1200*time.Millisecond, 100*time.Millisecond
		inject = func(f *faults) { f.silence(off, false) }
	case kind == 0: // a server loses the store for good
		off, on = time.Hour, 0
	case kind == 1: // its lease ends each time
		off = 5*time.Second + latency(w.rng, time.Second)
	case kind == 2: // all stall again and again
		victims, late, off, on = w.servers, allSlowLate, 1200*time.Millisecond, 100*time.Millisecond
		inject = func(f *faults) { f.silence(off, false) }
	}
	w.rec.Note(fmt.Sprintf("from now on, %d servers lose the store for %v in every %v", len(victims), off, off+on))
	w.running.Go(func() {
		for ; w.ctx.Err() == nil; _ = timeouts.Sleep(w.ctx, off+on) {
			for _, s := range victims {
				if g := s.gate(); g != nil {
					inject(g.faults)
				}
			}
		}
	})
	return late
}

// runLastingFault begins a lasting fault, and makes half of the clients hang at the same time. Package judge makes no
// allowance for that fault. The other clients must keep their sessions, and be served.
func (w *world) runLastingFault() (late time.Duration) {
	sessions, answers := make([]int64, len(w.clients)), make([]int, len(w.clients))
	for i, c := range w.clients {
		c.Set(func() { sessions[i], c.Frozen, c.Away = c.Session, i%2 == 0, i%2 == 0 })
	}
	late = w.beginLasting()
	for round := range 60 {
		for i, c := range w.clients {
			c.Ask(wire.Op{Code: wire.SetData, Path: "/", Data: fmt.Append(nil, c.Name, round), Version: -1})
			if round == 40 {
				c.Set(func() { answers[i] = c.Counts.Answers })
			}
		}
		time.Sleep(time.Second)
	}
	for i, c := range w.clients {
		c.Set(func() {
			if !c.Frozen && (c.Session != sessions[i] || c.Counts.Answers == answers[i]) {
				w.violations = append(w.violations, judge.Violation{
					Property: "P17", Seq: w.rec.Last(), Text: c.Name + " has lost its session, or is not served",
				})
			}
		})
	}
	return late
}
