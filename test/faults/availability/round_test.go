//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/sim/recorded"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// Options of a round.
type Options struct {
	Setup setup
	Seed  uint64
	// Calm is how long there is traffic without faults, and Hold how long a fault lasts at most.
	Calm, Hold time.Duration
	// Faults are the names to choose from; none: all.
	Faults []string
	// Strikes is how many there are; 0: one or two, as the seed says.
	Strikes int
	// Turns lets no server write for others. It is set for every eighth seed, if the faults are all.
	Turns bool
	Log   func(format string, args ...any)
}

// Result is what a round has shown.
type Result struct {
	Violations []judge.Violation
	// Invalid says why the round has shown nothing; "" if it has.
	Invalid string
	History *judge.History
	Notes   []judge.Note

	Requests, Events, Revisions int
	Faults                      []string      // that struck
	Compacted                   bool          // history was forgotten five times a second
	Rate                        float64       // requests a second in the calm
	Recovery                    time.Duration // from the end of the last fault until all clients were served
	Gap                         time.Duration // longest time in which nobody's write was answered
	Stale                       time.Duration // the oldest that a reply was, outside of trouble
	Memory                      int           // the most that a server had at the end, bytes
	Turns                       bool          // no server wrote for others
	Forwarded                   int           // writes that servers had handed to another one before the first fault
	Second                      int           // operations on registers that porcupine has judged
	Servers                     int           // region servers, one after the other
	Crashes                     int           // of region servers
	Noticed                     int           // crashes that the quorum did not wait for a timeout for
	Shaken                      int           // times that a region server lost its connection or stood still, and lived
}

const (
	// late is how long after its timeout a session may end while nothing is in trouble.
	late = 3 * time.Second
	// minRate and minEvents are what a round needs to be valid.
	minRate   = 100
	minEvents = 200
	// minForwarded is how many writes must have been handed to another server before the first fault.
	minForwarded = 50
	// served bounds the time from the last fault's end until every server takes writes, and all clients are connected.
	served = 10*time.Second + maxTimeout
)

// round does what is done to the world.
func (w *world) round(o Options, out *Result) error {
	base, err := w.baseline()
	if err != nil {
		return err
	}
	w.startClients()
	if c := w.unserved(10 * time.Second); c != "" {
		return fmt.Errorf("client %s was not served at the start", c)
	}
	before := w.requests()
	_ = timeouts.Sleep(w.ctx, o.Calm)
	out.Rate = float64(w.requests()-before) / o.Calm.Seconds()
	if out.Turns = o.Turns; !o.Turns {
		if err := w.forwarded(out); err != nil {
			return err
		}
	}
	w.keepSessions.Store(false)
	compacting, settled := context.WithCancel(w.ctx)
	defer settled()
	if o.Seed%10 < 3 && w.external() {
		out.Compacted = true
		w.working.Go(func() { w.compactOften(compacting) })
	}
	if err := w.strikes(o, out); err != nil {
		return err
	}
	settled()
	w.heal(out)
	w.farewell()
	if w.external() {
		w.leftovers(base, out)
	}
	return nil
}

// requests counts what clients have asked, pings aside.
func (w *world) requests() int {
	n := 0
	w.rec.Do(func(judge.Seq, time.Duration) {
		for _, c := range w.rec.History().Conns {
			for i := range c.Log {
				if e := &c.Log[i]; e.Kind == judge.Sent && e.Op.Code != wire.Ping {
					n++
				}
			}
		}
	})
	return n
}

// choose returns a fault, or one of etcd with one of another kind, to be done at once.
func choose(rng *rand.Rand, names []string) []string {
	one, other := pick(rng, names), pick(rng, names)
	what, _, _ := strings.Cut(other, "-")
	if strings.HasPrefix(one, "etcd-") && slices.Contains([]string{"shim", "writer", "relay", "client", "dns"}, what) {
		return []string{one, other}
	}
	return []string{one}
}

// strikes does the faults, one after the other.
func (w *world) strikes(o Options, out *Result) error {
	rng := rand.New(rand.NewPCG(o.Seed, 11))
	names := o.Faults
	if len(names) == 0 {
		for name := range faults {
			if (w.external() || commonFaults[name] != nil) && (!o.Turns || !strings.HasPrefix(name, "relay-")) {
				names = append(names, name)
			}
		}
		slices.Sort(names)
	}
	n := o.Strikes
	if n == 0 {
		n = 1 + rng.IntN(2)
	}
	for len(out.Faults) < n {
		if len(names) == 0 {
			out.Invalid = "this machine does not allow any of these faults"
			break
		}
		chosen := choose(rng, names)
		name := strings.Join(chosen, " with ")
		s := &injection{world: w, rng: rng, hold: o.Hold/2 + time.Duration(rng.Int64N(int64(o.Hold/2)))}
		o.Log("seed %d: %s, %v", o.Seed, name, s.hold.Round(time.Millisecond))
		_, err := w.findLeader()
		if err != nil {
			return err
		}
		w.rec.Begin(name)
		var what []fault
		for _, one := range chosen {
			what = append(what, faults[one])
		}
		err = errors.Join(s.together(w.ctx, what), w.awaitRestarts())
		w.rec.End(name)
		if errors.Is(err, errors.ErrUnsupported) {
			o.Log("seed %d: another fault instead: %v", o.Seed, err)
			names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(chosen, name) })
			continue
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		out.Faults = append(out.Faults, name)
		if s.hits == 0 {
			out.Invalid = name + " did not bite"
		}
		_ = timeouts.Sleep(w.ctx, 500*time.Millisecond)
	}
	return w.failure()
}

// awaitRestarts waits for the servers that were restarted, or have stepped aside. No other may have exited.
func (w *world) awaitRestarts() error {
	return each(w.all(), func(s *server) error {
		switch exits := s.exits.Load(); {
		case exits > 0 && exits == s.restarts.Load():
			return fmt.Errorf("%s has exited by itself", s.name)
		case s.restarts.Load() > 0, s.process.Load().Said("stepped aside"):
			return s.ready()
		}
		return nil
	})
}

// heal waits until every client was served again.
func (w *world) heal(out *Result) {
	w.rec.Note("healing")
	w.keepSessions.Store(true)
	for _, c := range w.clients {
		c.Set(func() { c.Frozen = false })
	}
	began := time.Now()
	if c := w.unserved(served); c != "" {
		w.rec.Do(func(seq judge.Seq, _ time.Duration) {
			out.Violations = append(out.Violations, judge.Violation{
				Property: "P17", Seq: seq, Text: fmt.Sprintf("%v after the last fault client %s is not served", served, c),
			})
		})
	}
	out.Recovery = time.Since(began)
}

// unserved waits until every client was served from now on: it has had an answer, and if it writes
// one to a write. It returns a client that was not after patience, "" if all were.
func (w *world) unserved(patience time.Duration) (name string) {
	waiting := map[*client]recorded.ReplyCounts{}
	for _, c := range w.clients {
		c.Set(func() { waiting[c] = c.Counts })
	}
	w.await(patience, func() bool {
		for c, was := range waiting {
			c.Set(func() {
				if c.Counts.Answers > was.Answers && (c.Counts.Writes > was.Writes || !c.writes()) {
					delete(waiting, c)
				}
			})
		}
		return len(waiting) == 0
	})
	for c := range waiting {
		return c.Name
	}
	return ""
}

// farewellNote marks the end of the traffic in a history.
const farewellNote = "farewell"

// farewell ends the traffic. Every client catches up and looks at everything once more; half of them leave their
// sessions to expire, the others end theirs.
func (w *world) farewell() {
	w.rec.Note(farewellNote)
	w.stop()
	w.working.Wait()
	w.await(5*time.Second, func() bool { return w.firstBusyClient() == "" })
	w.readRegisters()
	for _, c := range w.clients {
		ops := []wire.Op{{Code: wire.Sync, Path: "/"}, {Code: wire.GetChildren2, Path: "/"}, {Code: wire.GetData, Path: ledgerPath}}
		for i := range subtrees {
			for _, p := range below {
				p = fmt.Sprintf("/t%d%s", i, p)
				ops = append(ops, wire.Op{Code: wire.GetData, Path: p}, wire.Op{Code: wire.GetChildren2, Path: p})
			}
		}
		c.Ask(ops...)
	}
	w.await(10*time.Second, func() bool { return w.firstBusyClient() == "" && w.rec.HeldCount() == 0 })
	left := time.Duration(0)
	for i, c := range w.clients {
		c.Complete()
		if i%2 == 0 {
			c.Set(func() { c.Away = true })
			c.Abandon()
			left = max(left, c.Timeout)
		}
	}
	_ = timeouts.Sleep(w.ctx, left+late)
	w.serversStoppedAt = w.rec.Now()
	w.stopServers()
	w.serving.Wait()
	for i, c := range w.clients {
		if i%2 != 0 {
			c.Set(func() { c.Away = true })
			c.Ask(wire.Op{Code: wire.CloseSession})
		}
	}
	w.await(5*time.Second, func() bool {
		return !slices.ContainsFunc(w.clients, (*client).Connected) && w.rec.HeldCount() == 0
	})
}

// verdict judges what was recorded.
func (w *world) verdict(out *Result) {
	h := w.rec.History()
	h.Late = late
	out.History, out.Notes, out.Revisions = h, w.rec.Notes(), len(h.Changes)
	for _, c := range h.Conns {
		for _, e := range c.Log {
			switch {
			case e.Kind == judge.Sent:
				out.Requests++
			case e.Kind == judge.Got && e.Frame.Xid == wire.XidEvent:
				out.Events++
			}
		}
	}
	switch {
	case out.Invalid != "":
	case out.Rate < minRate:
		out.Invalid = fmt.Sprintf("only %.0f requests a second in the calm", out.Rate)
	case out.Forwarded < minForwarded && !out.Turns:
		out.Invalid = fmt.Sprintf("only %d writes were handed to another server in the calm", out.Forwarded)
	case out.Events < minEvents:
		out.Invalid = fmt.Sprintf("only %d events", out.Events)
	}
	out.Gap = longestWriteGap(h, out.Notes)
	out.Violations = append(out.Violations, w.checkClients(out)...)
	if w.truth != nil {
		out.Violations = append(out.Violations, w.judgeHistory(h, out)...)
	}
}

// judgeHistory compares all that the clients saw with the history of etcd.
func (w *world) judgeHistory(h *judge.History, out *Result) []judge.Violation {
	h.Stale = maxReplyAge
	h.Loads = w.reloads()
	violations := slices.Concat(judge.Check(h),
		checkFencing(judge.Versions(h, masterPath), judge.Versions(h, ledgerPath)),
		checkReplyAges(h, judge.Records(h), out), w.checkCrashDetection(h, out))
	if out.Noticed == 0 && out.Invalid == "" {
		out.Invalid = "no crash could be noticed"
	}
	return violations
}

// Keep writes the round's report and the processes' logs into a directory of their own.
func (r *Result) Keep(dir string) (string, error) {
	path := dir + "/report.txt"
	return path, os.WriteFile(path, []byte(judge.Report(r.History, r.Notes, r.Violations)), 0o644)
}
