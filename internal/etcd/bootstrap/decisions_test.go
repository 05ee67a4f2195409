package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// server returns the handshake of the i-th of three servers. If quorum is set, the server has data, and voters lists
// that quorum's voters.
func server(i int, quorum string, voters ...int) *Handshake {
	g := &Handshake{Name: addresses[i][:1], URL: urls[i], ID: addresses[i], List: addresses[:3], Quorum: quorum}
	for _, v := range voters {
		g.Members = append(g.Members, Member{ID: addresses[v], Name: addresses[v][:1], URLs: urls[v : v+1]})
	}
	return g
}

func (g *Handshake) with(change func(*Handshake)) *Handshake {
	change(g)
	return g
}

func serves(g *Handshake) { g.Serves = true }

// replies returns the replies of the second and third server. A nil handshake means no answer.
func replies(handshakes ...*Handshake) (all []Reply) {
	for i, g := range handshakes {
		all = append(all, Reply{Address: addresses[i+1], Handshake: g, Failure: "does not answer"})
	}
	return all
}

func TestEmptyServerReportsWhyItWaits(t *testing.T) {
	typo := func(g *Handshake) { g.List = []string{"a:1", "b:1", "x:1"} }
	for _, c := range []struct {
		self, b, c *Handshake
		action     Action
		want       string
	}{
		{server(0, ""), server(1, ""), nil, Wait,
			"all 3 members must meet to found the quorum, but c:1 does not answer"},
		{server(0, ""), server(1, "").with(typo), server(2, ""), Wait, "b lists a:1,b:1,x:1 in --members"},
		{server(0, ""), server(2, ""), server(2, ""), Wait, "answers at b:1, but identifies itself as c:1"},
		{server(0, ""), server(1, "q", 0, 1, 2), server(2, ""), Wait, "run `hquorum member survive` on b"},
		{server(0, ""), server(1, "q", 1).with(serves), server(2, "r", 2).with(serves), Wait,
			"2 separate quorums (b; c)"},
		{server(0, ""), server(1, "").with(func(g *Handshake) { g.Former = true }), server(2, ""), Wait, "b had data"},
	} {
		if got := ForEmpty(c.self, replies(c.b, c.c)); got.Action != c.action || !strings.Contains(got.Reason, c.want) {
			t.Errorf("ForEmpty = action %d, %q; want %d, %q", got.Action, got.Reason, c.action, c.want)
		}
	}
}

func TestMemberReportsWhyItDoesNotServe(t *testing.T) {
	whole := func(i int) *Handshake { return server(i, "q", 0, 1, 2) }
	replaceable := func(self *Handshake, others []Reply) string { return WhyNotReplaceable(self, others, Retirement{}) }
	renumbered := func(g *Handshake) {
		for i := range g.Members {
			g.Members[i].URLs = []string{"https://old:1"}
		}
	}
	for i, c := range []struct {
		evaluate   func(*Handshake, []Reply) string
		self, b, c *Handshake
		want       string // "": no reason
	}{
		{whyLeaderless, whole(0), nil, nil, "needs 2 of its 3 members, but b:1 does not answer, and c:1"},
		{whyLeaderless, whole(0), server(1, ""), server(2, ""), "hquorum member survive"},
		{whyLeaderless, whole(0).with(renumbered), whole(1), nil, "the addresses in --members have changed"},
		{whyLeaderless, whole(0), server(1, "r", 0, 1, 2), server(2, "r", 0, 1, 2), "separate quorums (a; b and c)"},
		{Yield, server(0, "r", 0), whole(1), nil, "separate quorums"},
		{Yield, server(0, "r", 0), server(1, "s", 1).with(serves), nil, ""},
		{Yield, whole(0), server(1, "s", 1).with(serves), nil, ""},
		{replaceable, server(0, ""), whole(1).with(serves), whole(2).with(serves), ""},
		{replaceable, server(0, ""), whole(1).with(serves), nil, "but b serves, and c:1 does not answer"},
	} {
		if got := c.evaluate(c.self, replies(c.b, c.c)); !strings.Contains(got, c.want) ||
			(got == "") != (c.want == "") {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

// A learner names its last leader forever, even when all voters are gone.
func TestLearnerDoesNotProveThatTheQuorumServes(t *testing.T) {
	learner := server(1, "q", 0, 1, 2).with(serves)
	learner.Members[1].Learner = true
	if got := ForEmpty(server(0, ""), replies(learner, nil)); !strings.Contains(got.Reason, "has no leader") {
		t.Errorf("an empty server says %q; want it to say that the quorum has no leader", got.Reason)
	}
	self := server(0, "q", 0, 1, 2)
	learner.Removed = []string{self.ID}
	if got := Evaluate(self, replies(learner, nil)); got.Retire != nil {
		t.Errorf("a member gives up its data because %s; want it to wait for a voter", got.Retire.Reason)
	}
}

func TestStartingMemberCountsBeforeItMissesAMajority(t *testing.T) {
	self, b := server(0, "q", 0, 1, 2), server(1, "q", 0, 1, 2)
	for other, want := range map[*Handshake]bool{b: false, nil: true} {
		if got, noMajority := WhyLeaderless(self, replies(other, nil)); noMajority != want {
			t.Errorf("got %q; want a lost majority only if two of three are missing", got)
		}
	}
}

func whyLeaderless(self *Handshake, others []Reply) string {
	reason, _ := WhyLeaderless(self, others)
	return reason
}

// Nobody may act on the handshake of a hung member, nor on its absence.
func TestOthersWaitForHungMembers(t *testing.T) {
	hung := func(i int) *Handshake {
		return server(i, "q", 0, 1, 2).with(serves).with(func(g *Handshake) { g.Flush = time.Minute })
	}
	self, both := server(0, "q", 0, 1, 2), replies(hung(1), hung(2))
	survivor := server(0, "q", 0).with(func(g *Handshake) { g.Removed = addresses[1:3] })
	copied := server(0, "q", 0, 1, 2).with(func(g *Handshake) { g.ID = addresses[1] })
	for name, c := range map[string]struct{ got, want string }{
		"a survivor":      {Evaluate(survivor, both).Wait, "stop hquorum on b and c"},
		"a copy":          {Evaluate(copied, both).Wait, "the member at b:1, which hangs"},
		"retired data":    {WhyNotReplaceable(self, both, Retirement{}), "but b hangs, and c hangs"},
		"an empty server": {ForEmpty(server(0, ""), both).Reason, "check the disk of b and c"},
		"a third member":  {whyLeaderless(self, both), "but b hangs, and c hangs; check the disk"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%s says %q; want it to wait, and to say %q", name, c.got, c.want)
		}
	}
	if DataNeeded(self, both) {
		t.Error("data that raft has refused is needed beside hung members; want it to stay retired")
	}
}

// trio returns the handshake of member a, in a quorum whose members have these schemes.
func trio(a, b string) *Handshake {
	return &Handshake{ID: "a", URL: "https://a:1", Quorum: "q", Members: []Member{
		{ID: "a", URLs: []string{a + "://a:1"}}, {ID: "b", URLs: []string{b + "://b:1"}},
		{ID: "c", URLs: []string{"https://c:1"}},
	}}
}

func TestNoOtherMemberOpensThePort(t *testing.T) {
	if trio("https", "http").AcceptsPlain() || !trio("http", "https").AcceptsPlain() {
		t.Error("TakesPlain goes by another member's URL; want it to go by the server's own")
	}
}

func TestLeadershipAndQuorumFlushNeedAnAgreeingMajority(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	members := []Member{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "learner", Learner: true}}
	reply := func(id, leader string, flush time.Duration) Reply {
		return Reply{Handshake: &Handshake{ID: id, Quorum: "q", Members: members, Leader: leader, Flush: flush}}
	}
	foreign, locked := reply("b", "a", s), reply("b", "b", ms)
	foreign.Quorum, locked.Locked = "other", 3*s
	for name, c := range map[string]struct {
		all       []Reply // the first is a itself
		unopposed bool
		flush     time.Duration
	}{
		"all are slow":     {[]Reply{reply("a", "a", s), reply("b", "a", 2*s), reply("c", "a", 3*s)}, true, 2 * s},
		"one is silent":    {[]Reply{reply("a", "a", s), {}, reply("c", "a", 3*s)}, true, 3 * s},
		"a follower hangs": {[]Reply{reply("a", "a", s), reply("b", "a", s), reply("c", "a", 20*s)}, true, s},
		"the leader is slow": {[]Reply{reply("a", "b", ms), reply("b", "b", 2*s), reply("c", "b", ms)}, false,
			2 * s},
		"it alone is slow": {[]Reply{reply("a", "b", 2*s), reply("b", "b", ms), reply("c", "b", ms)}, false,
			2 * s},
		"an election":           {[]Reply{reply("a", "", s), reply("b", "", s), reply("c", "", s)}, false, s},
		"cut off":               {[]Reply{reply("a", "a", s), {}, {}}, false, 0},
		"cut from the leader":   {[]Reply{reply("a", "", s), {}, reply("c", "b", s)}, false, 0},
		"deposed":               {[]Reply{reply("a", "a", s), reply("b", "b", s), reply("c", "b", s)}, false, 0},
		"the others vote":       {[]Reply{reply("a", "a", s), reply("b", "", s), reply("c", "", s)}, false, 0},
		"only a learner agrees": {[]Reply{reply("a", "a", s), reply("learner", "a", s)}, false, 0},
		"it has greeted itself": {[]Reply{reply("a", "a", s), reply("a", "a", s)}, false, 0},
		"another quorum agrees": {[]Reply{reply("a", "a", s), foreign}, false, 0},
		"the leader is locked":  {[]Reply{reply("a", "b", s), locked, reply("c", "b", s)}, false, 0},
	} {
		self, others := c.all[0].Handshake, c.all[1:]
		got, flush := self.LeaderConfirmed(others), self.QuorumFlush(others)
		if got != c.unopposed || flush != c.flush {
			t.Errorf("%s: Unopposed() = %t, and QuorumFlush() = %v; want %t and %v",
				name, got, flush, c.unopposed, c.flush)
		}
	}
}
