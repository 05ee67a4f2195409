package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var actualDecisions = decisions{evaluate: Evaluate, turn: StartOrder, mayTalk: MayExchangeRaft, strayed: ListMismatch}

// tryCopies returns the first promise that a run of the model breaks, or "".
func tryCopies(d decisions, seeds uint64) string {
	for seed := range seeds {
		scenarios := []func(decisions, uint64) string{
			randomFaults, clonedServer, twoRestored, runningThird, lateThird, randomHangs,
		}
		if seed < 8 { // once for each mix of releases
			scenarios = append(scenarios, twoHang, twoAreSlow)
		}
		for _, scenario := range scenarios {
			if violation := scenario(d, seed); violation != "" {
				return fmt.Sprintf("seed %d: %s", seed, violation)
			}
		}
	}
	return ""
}

// randomFaults copies, restores and wipes disks. If two members then have usable data, all three must serve again.
func randomFaults(d decisions, seed uint64) string {
	return recovers(newSite(d, seed, false))
}

// randomHangs adds hangs to those faults. The bits of the seed say which members run release 1.6.0.
func randomHangs(d decisions, seed uint64) string {
	s := newMixedSite(d, seed)
	s.hangs = true
	return recovers(s)
}

func newMixedSite(d decisions, seed uint64) *site {
	s := newSite(d, seed, false)
	for i := range 3 {
		s.hosts[i].old = seed>>i&1 == 1
	}
	return s
}

// twoHang has a survivor beside two members that hang. It must wait for them to be stopped, and then serve its data.
func twoHang(d decisions, seed uint64) string {
	s := newMixedSite(d, seed&^1)
	s.run(150, 0)
	survivor, data := &s.hosts[0], s.hosts[0].disk
	first, second := s.handshake(1), s.handshake(2)
	s.hang(1)
	s.hang(2)
	s.hosts[1].hung.Serves, s.hosts[2].hung.Serves = first.Serves, second.Serves // they began to hang together
	s.survive(0)
	for i := 1; i < 3; i++ {
		if s.run(400, 0); s.violation == "" && survivor.runs {
			return "the survivor does not wait for a member that hangs"
		}
		s.hosts[i].up = false
	}
	if s.run(80, 0); s.violation == "" && (!survivor.begun || !data.within(survivor.disk)) {
		return "the survivor does not serve its data"
	}
	return s.violation
}

// twoAreSlow has a survivor beside two members that serve on slow disks. It must give up.
func twoAreSlow(d decisions, seed uint64) string {
	s := newMixedSite(d, seed)
	s.run(150, 0)
	s.hosts[0].up, s.hosts[1].flush, s.hosts[2].flush = false, 9*time.Second, 9*time.Second
	s.survive(0)
	s.run(100, 0)
	data := s.hosts[1].disk
	s.hosts[0].up = true
	if s.run(200, 0); s.violation == "" && (!s.whole() || !data.within(s.hosts[0].disk)) {
		return "the survivor does not give up"
	}
	return s.violation
}

func recovers(s *site) string {
	s.run(250, 4)
	for i := range s.hosts {
		s.hosts[i].up, s.hosts[i].hung = s.hosts[i].up || i < 3, nil
	}
	usable := func(a, b int) bool {
		x, y := s.handshake(a), s.handshake(b)
		for i := range 3 {
			if removed := s.handshake(i).Removed; slices.Contains(removed, x.ID) || slices.Contains(removed, y.ID) {
				return false
			}
		}
		return x.Quorum != "" && x.AtRecordedAddress() && y.AtRecordedAddress() &&
			x.knowsAddressOf(y) && y.knowsAddressOf(x) && s.hosts[a].within(s.hosts[b].disk)
	}
	expected := usable(0, 1) || usable(1, 0) || usable(0, 2) || usable(2, 0) || usable(1, 2) || usable(2, 1)
	if s.run(400, 0); s.violation == "" && expected && !s.whole() {
		return "the quorum does not come back"
	}
	return s.violation
}

// whole reports whether all of production serves, apart from members that it has removed for good.
func (s *site) whole() bool {
	return !slices.ContainsFunc(s.hosts[:3], func(h host) bool {
		return !h.begun &&
			(h.retired == nil || !h.retired.Removed)
	})
}

// clonedServer starts a single server and two clones at about the same time. Their data may name the first one's
// address, as it does after `member survive`.
func clonedServer(d decisions, seed uint64) string {
	s := newSite(d, seed, true)
	if seed%2 == 0 {
		s.hosts[0].last().members[0].URLs = urls[:1] // all three share this slice
	}
	s.hosts[0].up = false
	s.run(s.random.IntN(10), 0)
	s.hosts[0].up = true
	if s.run(120, 0); s.violation == "" && !s.whole() {
		return "the clones do not become one quorum"
	}
	return s.violation
}

// restoreTwo stops all members, and restores two of them from snapshots.
func restoreTwo(d decisions, seed uint64) *site {
	s := newSite(d, seed, false)
	s.run(80, 0)
	before := s.hosts
	s.run(40, 0)
	for i := range 3 {
		s.stop(&s.hosts[i])
	}
	s.hosts[1].disk, s.hosts[2].disk = before[1].disk, before[2].disk
	return s
}

// twoRestored starts the third member together with them. Its writes must survive.
func twoRestored(d decisions, seed uint64) string {
	s := restoreTwo(d, seed)
	newest := s.hosts[0].disk
	if s.run(100, 0); s.violation == "" && !newest.within(s.hosts[1].disk) {
		return "the newest data is lost"
	}
	return s.violation
}

// runningThird starts them one after the other, while the third has not yet noticed that they were gone.
func runningThird(d decisions, seed uint64) string {
	s := restoreTwo(d, seed)
	newest, late := s.hosts[0].disk, &s.hosts[1+seed%2]
	s.hosts[0].runs, s.hosts[0].staleLeaderSteps, late.up = true, s.random.IntN(10), false
	s.run(s.random.IntN(10), 0)
	late.up = true
	if s.run(200, 0); s.violation != "" || !newest.within(late.disk) {
		return "a running member is outvoted; " + s.violation
	}
	return ""
}

// lateThird lets it return at any later moment, also with its etcd running, as after a partition.
func lateThird(d decisions, seed uint64) string {
	s := restoreTwo(d, seed)
	s.hosts[0].up = false
	s.run(s.random.IntN(60), 0)
	s.hosts[0].up, s.hosts[0].runs = true, seed%2 == 0
	if s.hosts[0].runs { // raft is faster than a round of probes
		s.findLeader(0)
	}
	if s.run(200, 0); s.violation == "" && !s.whole() {
		return "the quorum does not come back"
	}
	return s.violation
}

func TestCopiedAndRestoredDisksBreakNoPromise(t *testing.T) {
	t.Parallel()
	seeds := uint64(150)
	if testing.Short() {
		seeds = 10
	}
	if violation := tryCopies(actualDecisions, seeds); violation != "" {
		t.Errorf("the model has found: %s; want nothing", violation)
	}
}

// The model must notice when one of the rules is missing.
func TestModelOfCopiesFindsPlantedBugs(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs the model many times")
	}
	evaluating := func(change func(self *Handshake, others []Reply, s *DataState)) func(*decisions) {
		return func(d *decisions) {
			d.evaluate = func(self *Handshake, others []Reply) DataState {
				s := Evaluate(self, others)
				change(self, others, &s)
				return s
			}
		}
	}
	for want, plant := range map[string]func(*decisions){
		"raft merges two pasts":   func(d *decisions) { d.mayTalk = func(_, _ *Handshake) bool { return true } },
		"staging and production":  func(d *decisions) { d.strayed = func(*Handshake, Among) string { return "" } },
		"the newest data is lost": func(d *decisions) { d.turn = func(*Handshake, []Reply) string { return "" } },
		"a running member is outvoted": func(d *decisions) {
			d.turn = func(self *Handshake, others []Reply) string {
				if reason := StartOrder(self, others); DataNeeded(self, others) ||
					strings.Contains(reason, "older data") {
					return reason
				}
				return ""
			}
		},
		"two trees are served": evaluating(func(self *Handshake, others []Reply, s *DataState) {
			*s = Evaluate(self, filter(others, func(r Reply) bool { return r.Handshake == nil || r.ID != self.ID }))
		}),
		"a hung member is a witness": evaluating(func(self *Handshake, others []Reply, s *DataState) {
			for _, r := range filter(others, hangs) {
				r.Flush, r.Locked = 0, 0
			}
			*s = Evaluate(self, others)
		}),
		"does not wait for a member that hangs": evaluating(func(self *Handshake, others []Reply, s *DataState) {
			*s = Evaluate(self, filter(others, func(r Reply) bool { return !hangs(r) }))
		}),
		"goes unreported": evaluating(func(_ *Handshake, _ []Reply, s *DataState) {
			if s.Retire != nil {
				s.Retire = &Retirement{Reason: s.Retire.Reason, Removed: s.Retire.Removed}
			}
		}),
		"does not come back": evaluating(func(_ *Handshake, _ []Reply, s *DataState) {
			if s.Retire != nil && strings.Contains(s.Retire.Reason, "back in time") {
				s.Retire = nil
			}
		}),
	} {
		d := actualDecisions
		plant(&d)
		if got := tryCopies(d, 150); !strings.Contains(got, want) {
			t.Errorf("the model has found %q; want %q", got, want)
		}
	}
}

// after returns p with one more generation, which has lasted for ten revisions.
func (p *Past) after(id string) *Past {
	return DecodePast(p.Next(Generation{ID: id, Time: time.Unix(p.Revision, 0)}), p.Revision+1, p.Revision+10)
}

func TestPastsForkOnlyIfTheyContradictEachOther(t *testing.T) {
	old := (&Past{Revision: 1}).after("a")
	further := &Past{Generations: old.Generations, Revision: old.Revision + 1}
	long := old
	for i := range keptGenerations + 1 {
		long = long.after(fmt.Sprint(i))
	}
	damaged := old.Next(Generation{ID: "b"})
	damaged[len(damaged)/2] ^= 1
	restarted := DecodePast((*Past)(nil).Next(Generation{ID: "c"}), old.Revision+1, old.Revision+1)
	for name, c := range map[string]struct {
		a, b *Past
		want bool
	}{
		"it was away":                  {old, old.after("b"), false},
		"it is in the same generation": {old, further, false},
		"it goes beyond":               {further, old.after("b"), true},
		"both have gone on":            {old.after("b"), old.after("c"), true},
		"it is from before 1.2.0":      {&Past{Revision: 1}, old, false},
		"the same, and it goes beyond": {&Past{Revision: 2}, old, true},
		"it is too old to tell":        {old, long, false},
		"its generations are damaged":  {DecodePast(damaged, 12, 99), old.after("c"), false},
		"they have begun again":        {old, restarted, false},
	} {
		if c.a.Forks(c.b) != c.want || c.b.Forks(c.a) != c.want {
			t.Errorf("%s: Forks = %t, and reversed %t; want %t", name, c.a.Forks(c.b), c.b.Forks(c.a), c.want)
		}
	}
	if len(long.Generations) != keptGenerations {
		t.Errorf("%d generations are kept; want %d", len(long.Generations), keptGenerations)
	}
}

// TestOnlyOneGivesWay takes two servers that both serve, and that both have a reason to think the other one wrong.
func TestOnlyOneGivesWay(t *testing.T) {
	root := &Past{Revision: 1}
	for name, change := range map[string]func(g *Handshake, i int){
		"clones":    func(g *Handshake, _ int) { g.ID, g.Members[0].ID = "x", "x" },
		"survivors": func(g *Handshake, i int) { g.Removed = addresses[1-i : 2-i] },
	} {
		var two [2]*Handshake
		for i := range two {
			two[i] = server(i, "q", i).with(serves)
			two[i].Past = root.after(fmt.Sprint(i))
			change(two[i], i)
		}
		first := Evaluate(two[0], []Reply{{Address: addresses[1], Handshake: two[1]}})
		second := Evaluate(two[1], []Reply{{Address: addresses[0], Handshake: two[0]}})
		if first != (DataState{}) || second.Retire == nil || second.Retire.Lost == nil {
			t.Errorf("%s: got %+v and %+v; want only the second to retire, with a loss", name, first, second)
		}
	}
}

// TestThirdServerWaitsForClones takes two clones that have started apart, and both serve. If the third server took
// sides, the clone that remains could lose its majority for good.
func TestThirdServerWaitsForClones(t *testing.T) {
	root := &Past{Revision: 1}
	clone := func(i int) *Handshake {
		g := server(i, "q", i).with(serves)
		g.ID, g.Members[0].ID, g.Process, g.Past = addresses[1], addresses[1], addresses[i], root.after(addresses[i])
		return g
	}
	b, c := clone(1), clone(2)
	if got := ForEmpty(server(0, ""), replies(b, c)); got.Action != Wait || !strings.Contains(got.Reason, "b and c") {
		t.Errorf("an empty server takes action %d, and says %q; want it to wait for b and c", got.Action, got.Reason)
	}
	if got := ForEmpty(server(0, ""), replies(b, b)); got.Action != Ask {
		t.Errorf("with one server under two addresses, an empty server says %q; want it to ask", got.Reason)
	}
	learner, restarted := server(0, "q", 0, 1).with(serves), server(0, "q", 0, 1)
	learner.Members[0].Learner = true
	for name, self := range map[string]*Handshake{"learner": learner, "restarted voter": restarted} {
		self.Past = b.Past
		if got := Evaluate(self, replies(b, c)); got.Retire != nil {
			t.Errorf("b's %s retires because %s; want it to stay while b serves", name, got.Retire.Reason)
		}
		if got := Evaluate(self, replies(server(1, ""), c)); got.Retire == nil {
			t.Errorf("b's %s stays; want it to retire after b has given way", name)
		}
	}
}

func TestAdmitAcceptsOnlyListedServersAndReplacements(t *testing.T) {
	listing := func(i int, list ...int) *Handshake {
		return server(i, "").with(func(g *Handshake) {
			g.List = nil
			for _, j := range list {
				g.List = append(g.List, addresses[j])
			}
		})
	}
	whole := server(0, "q", 0, 1, 2)
	grown := server(0, "q", 0, 1, 2).with(func(g *Handshake) { g.List = addresses })
	single := server(0, "q", 0).with(func(g *Handshake) { g.List = addresses[:1] })
	up, down := replies(server(1, "q"), server(2, "q")), replies(server(1, "q"), nil)
	for name, c := range map[string]struct {
		self, empty *Handshake
		others      []Reply
		want        string // the former member, or a part of the refusal
	}{
		"at a member's address":      {whole, listing(2, 0, 1, 2), up, "replaces c"},
		"in place of a lost machine": {whole, listing(3, 0, 1, 3), down, "replaces c"},
		"in place of a living one":   {whole, listing(3, 0, 1, 3), up, "does not list d:1"},
		"after the removal":          {server(0, "q", 0, 1), listing(3, 0, 1, 3), down, "joins"},
		"in nobody's list":           {whole, listing(3, 0, 1, 2, 3), down, "does not list d:1"},
		"from another list":          {whole, listing(3, 0, 3, 4), down, "does not list d:1"},
		"beside a single member":     {single, listing(1, 0, 1, 2), nil, "joins"},
		"without the single member":  {single, listing(1, 1, 2, 3), nil, "does not list b:1"},
		"listed":                     {grown, listing(3, 0, 1, 2, 3, 4), down, "joins"},
		"under a name that is taken": {
			grown, listing(3, 0, 1, 2, 3, 4).with(func(g *Handshake) { g.Name = "c" }), up, "a member named c",
		},
	} {
		former, got := Admit(c.self, c.empty, c.others, slices.Contains[[]string])
		if former != nil {
			got = "replaces " + former.Name
		} else if got == "" {
			got = "joins"
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q; want %q", name, got, c.want)
		}
	}
}

func TestSurvivorMeetsFormerMembers(t *testing.T) {
	root := (&Past{Revision: 1}).after("shared")
	written := &Past{Generations: root.Generations, Revision: root.Revision + 100}
	for name, c := range map[string]struct {
		survivor, former *Past
		givesUp, loses   bool // if the survivor starts, and if it already serves
	}{
		"first start":                {root, written, true, true},
		"first start, nothing new":   {root, root, true, false},
		"only its leases expired":    {written, root.after("election"), true, true},
		"it has served":              {root.after("own"), written, false, true},
		"it has served, they waited": {root.after("own"), root, false, false},
	} {
		survivor, former := server(0, "q", 0), server(1, "q", 0, 1, 2).with(serves)
		survivor.Removed, survivor.Past, former.Past = addresses[1:], c.survivor, c.former
		got := Evaluate(survivor, []Reply{{Address: addresses[1], Handshake: former}})
		if got.Wait != "" || (got.Retire != nil) != c.givesUp {
			t.Errorf("%s: the survivor got %+v; want it to give up: %t", name, got, c.givesUp)
		}
		why := Evaluate(former, []Reply{{Address: addresses[0], Handshake: survivor.with(serves)}}).Retire
		if why == nil || (why.Lost != nil) != c.loses {
			t.Errorf("%s: the former member got %+v; want it to retire, with a loss: %t", name, why, c.loses)
		}
	}
}
