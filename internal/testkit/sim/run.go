package sim

import (
	"fmt"
	"runtime"
	"strings"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/shim/store"
)

// Result is what a run has shown.
type Result struct {
	Violations []judge.Violation
	History    *judge.History
	Requests   int // pings aside
	Events     int
	Forwarded  int // writes that a server has handed to another one
	notes      []judge.Note
}

// slack is how long after its timeout a session may end while nothing is wrong.
const slack = 2 * time.Second

// Run does one run. It must be called in a bubble of testing/synctest.
func Run(o Options) *Result {
	before := len(bubble())
	w := newWorld(o)
	for range o.Steps {
		if o.Mutant.Step != nil {
			o.Mutant.Step(w.rng, w.server)
		}
		w.step()
		w.pause()
	}
	out := &Result{History: w.rec.History()}
	if why := w.heal(); why != "" {
		out.Violations = append(out.Violations, judge.Violation{Property: "P17", Seq: w.rec.Last(), Text: why})
	}
	late := slack
	if o.Lasting {
		late = w.runLastingFault()
	} else {
		w.farewell()
		w.checkServers()
	}
	w.close()
	out.Violations = append(out.Violations, w.violations...)
	synctest.Wait()
	if left := bubble(); len(left) > before {
		out.Violations = append(out.Violations, judge.Violation{Property: "P18", Seq: w.rec.Last(), Text: "goroutines are left:\n" + strings.Join(left, "\n\n")})
	}
	out.notes = w.rec.Notes()
	out.Forwarded = int(w.relay.forwarded)
	w.rec.History().Late, w.rec.History().Stale = late, 2*w.config.TickTime
	w.rec.History().FastStore = !o.Contention && !o.Distant
	out.Violations = append(out.Violations, judge.Check(w.rec.History())...)
	for _, c := range w.rec.History().Conns {
		for _, e := range c.Log {
			switch {
			case e.Kind == judge.Sent && e.Op.Code != wire.Ping:
				out.Requests++
			case e.Kind == judge.Got && e.Frame.Xid == wire.XidEvent:
				out.Events++
			}
		}
	}
	return out
}

// bubble returns the stacks of the goroutines in the bubble.
func bubble() []string {
	b := make([]byte, 1<<20)
	b = b[:runtime.Stack(b, true)]
	var out []string
	for g := range strings.SplitSeq(string(b), "\n\n") {
		if head, _, _ := strings.Cut(g, "\n"); strings.Contains(head, "synctest bubble") {
			out = append(out, g)
		}
	}
	return out
}

// pause lets some time pass, none mostly.
func (w *world) pause() {
	switch n := w.rng.IntN(100); {
	case n < 30:
	case n < 65:
		time.Sleep(latency(w.rng, 3*time.Millisecond))
	case n < 96:
		time.Sleep(latency(w.rng, 80*time.Millisecond))
	default:
		time.Sleep(latency(w.rng, time.Second))
	}
}

// step does one thing: mostly a client asks something.
func (w *world) step() {
	c, s := pick(w.rng, w.clients), pick(w.rng, w.servers)
	if w.o.Contention && w.lastClient != nil && w.rng.IntN(3) > 0 { // it has asked for something just now
		c = w.lastClient
	}
	w.lastClient = c
	switch n := w.rng.IntN(1000); {
	case w.o.Journal && n < 4:
		w.breakDisk()
	case w.o.Disks && n >= 500 && n < 515:
		w.diskFault(s)
	case w.o.Aside && !w.o.Lasting && n >= 500 && n < 515:
		w.stepAside(s, latency(w.rng, 8*time.Second))
	case w.o.Silence && n < 900:
		w.silentStep(c, s, n)
	case w.o.Contention && n < 40:
		w.fillStore()
	case w.o.Contention && n < 70, n < 8 && !w.relay.off:
		w.relayFault()
	case n < 820:
		var ops []wire.Op
		c.Set(func() {
			for range 1 + w.rng.IntN(4)*w.rng.IntN(2) {
				ops = append(ops, w.load.next(c))
			}
		})
		c.Ask(ops...)
	case n < 850:
		c.Drop()
	case n < 865:
		w.freeze(c, latency(w.rng, 2*c.Timeout))
	case n < 877:
		w.rec.Note(c.Name + " is gone")
		c.Abandon()
	case n < 890:
		c.Ask(wire.Op{Code: wire.CloseSession})
	case n < 902:
		w.restart(s)
	default:
		w.storeFault(s, n)
	}
}

// later does something after a while, whatever the run does meanwhile.
func (w *world) later(d time.Duration, f func()) {
	w.running.Go(func() {
		time.Sleep(d)
		f()
	})
}

func (w *world) freeze(c *recorded.Client, d time.Duration) {
	w.rec.Note(fmt.Sprintf("%s stands still for %v", c.Name, d))
	c.Set(func() { c.Frozen = true })
	w.later(d, func() { c.Set(func() { c.Frozen = c.Frozen && c.Away }) }) // see endure
}

func (w *world) restart(s *server) {
	if !s.up() {
		return
	}
	fault := "the absence of " + s.name
	w.rec.Begin(fault)
	if w.rng.IntN(4) == 0 {
		s.drain()
	} else {
		s.kill()
	}
	d := latency(w.rng, 3*time.Second)
	w.later(d, func() {
		s.start()
		for !s.up() && w.ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		w.rec.End(fault)
	})
}

// storeFault breaks something about the store.
func (w *world) storeFault(s *server, n int) {
	switch {
	case n < 915:
		w.rec.Note("streams break")
		w.server.BreakStreams()
	case n < 920:
		w.rec.Begin("a new leader")
		w.server.Restart()
		w.rec.End("a new leader")
	case n < 940:
		w.server.Foreign(1 + w.rng.IntN(3))
	case n < 955:
		w.compact()
	case n < 962:
		if w.isDown() {
			return
		}
		w.rec.Begin("the store's absence")
		w.setDown(true)
		w.later(latency(w.rng, 8*time.Second), func() {
			w.setDown(false)
			w.rec.End("the store's absence")
		})
	case n < 975:
		d := latency(w.rng, time.Second)
		if g := s.gate(); g != nil {
			w.rec.Begin("a stall of " + s.name)
			g.faults.stall(d)
			w.later(d, func() { w.rec.End("a stall of " + s.name) })
		}
	case n < 980:
		w.loseLease()
	case n < 984:
		w.fillStore()
	case n < 990:
		w.rec.Begin("rough sea")
		w.rough.set(w.rng.IntN(80), latency(w.rng, 60*time.Millisecond))
	default:
		w.resetStoreFaults()
		w.rec.End("rough sea")
	}
}

// fillStore leaves no space in the store for a moment.
func (w *world) fillStore() {
	w.rec.Begin("a full store")
	w.server.SetFull(true)
	if w.rng.IntN(2) == 0 { // with what somebody else has written
		_, _ = w.server.Open("/other/", nil).Commit(w.ctx, store.Txn{Ops: []store.Op{{Key: "full"}}})
	}
	w.later(latency(w.rng, 100*time.Millisecond), func() {
		w.server.SetFull(false)
		w.rec.End("a full store")
	})
}

// breakDisk has writes to the journal fail, until the server is started again.
func (w *world) breakDisk() {
	s := w.servers[0]
	if !s.up() {
		return
	}
	const fault = "a broken disk"
	w.rec.Begin(fault)
	w.journalBroken.Store(true)
	w.later(latency(w.rng, time.Second), func() {
		up := s.up() // else it is started again soon
		if up {
			s.kill()
		}
		w.journalBroken.Store(false)
		if up {
			s.start()
		}
		for !s.up() && w.ctx.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		w.rec.End(fault)
	})
}

// compact forgets all changes that there are now, so that a server whose stream
// breaks before it got them has to load.
func (w *world) compact() {
	rev := w.server.Revision()
	synctest.Wait() // the recorder has got them
	if w.isDown() {
		return
	}
	w.rec.passed(rev)
	w.rec.Note(fmt.Sprintf("compaction up to %d", rev))
	w.server.Compact(rev)
	if w.rng.IntN(2) == 0 {
		w.server.BreakStreams()
	}
}

func (w *world) isDown() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.down != nil
}

func (s *server) gate() *gate {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.current == nil {
		return nil
	}
	return s.current.gate
}

// loseLease takes a server's lease away, as a store does that was stopped for longer than that:
// the others take it for dead.
func (w *world) loseLease() {
	ids := w.server.Leases()
	if len(ids) == 0 || w.isDown() || w.o.Silence { // a server that hears nothing has to rely on its lease
		return
	}
	id := pick(w.rng, ids)
	w.rec.Note(fmt.Sprintf("lease %#x is lost", int64(id)))
	w.server.Expire(id)
	w.revokedAt = time.Now()
}

// heal ends all faults and waits until every client has what it asked for.
func (w *world) heal() string {
	w.rec.Note("healing")
	w.resetStoreFaults()
	w.setDown(false)
	w.journalHang.Store(0)
	time.Sleep(8 * time.Second) // what was to end later has ended
	w.rec.End("rough sea")
	for _, c := range w.clients {
		c.Set(func() { c.Frozen, c.Away = false, false })
	}
	const patience = 30 * time.Second
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		busy := ""
		for _, s := range w.servers {
			if !s.up() {
				busy = s.name + " does not serve"
			}
		}
		for _, c := range w.clients {
			if !c.Idle() {
				busy = c.Name + " has no connection, or no answer"
			}
		}
		if busy == "" {
			return ""
		}
		if time.Since(began) > patience {
			return fmt.Sprintf("%v after the last fault %s", patience, busy)
		}
	}
}

// farewell lets every client catch up and look at everything once more, and
// then waits for the sessions of half of them to expire.
func (w *world) farewell() {
	for _, c := range w.clients {
		ops := []wire.Op{{Code: wire.Sync, Path: "/"}}
		for _, p := range append([]string{"/"}, paths...) {
			ops = append(ops, wire.Op{Code: wire.GetData, Path: p}, wire.Op{Code: wire.GetChildren2, Path: p})
		}
		c.Ask(ops...)
	}
	time.Sleep(time.Second)
	for i, c := range w.clients {
		c.Complete()
		if i%2 == 0 {
			c.Set(func() { c.Away = true })
			c.Abandon()
		}
	}
	time.Sleep(20 * time.Second)
}
