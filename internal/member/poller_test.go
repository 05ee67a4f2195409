package member

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// fakeQuorum is a quorum of a, b and c, as a sees it. A clone of b responds at the address of c, which is in no member
// list.
type fakeQuorum struct{ caller string }

func (q fakeQuorum) CalledBy(url string) bool { return url == q.caller }

func (fakeQuorum) Leader() string            { return "a" }
func (fakeQuorum) DiskDelays() time.Duration { return 0 }
func (fakeQuorum) Resign()                   {}

func (fakeQuorum) Handshake() *bootstrap.Handshake {
	g := &bootstrap.Handshake{ID: "a", Quorum: "q", List: []string{"a:1", "b:1"}}
	for _, id := range []string{"a", "b", "c"} {
		g.Members = append(g.Members, bootstrap.Member{ID: id, Name: id, URLs: []string{"https://" + id + ":1"}})
	}
	return g
}

func (fakeQuorum) ProbeOthers(_ context.Context, self *bootstrap.Handshake) []bootstrap.Reply {
	b := *self
	b.ID, b.Runs = "b", true
	return []bootstrap.Reply{{Address: "b:1", Handshake: &b}, {Address: "c:1", Handshake: &b}}
}

func TestCloneAtAnUnlistedAddressIsReported(t *testing.T) {
	p := &Poller{Quorum: fakeQuorum{}}
	p.Poll(t.Context())
	all := p.Members()
	for _, m := range all {
		if want := m.Name == "c"; (m.Problem != "") != want || m.Unlisted(all) != want {
			t.Errorf("%s: got the problem %q and unlisted %t; want both only for c", m.Name, m.Problem, m.Unlisted(all))
		}
	}
}

func TestUnreachedWaitsUntilRunningVotersHaveCalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := &fakeQuorum{}
		p := &Poller{Quorum: q}
		p.Poll(t.Context())
		early, late := p.Unreached(), p.Unreached()
		if early() == nil {
			t.Error("the member is ready before b has called; want it to wait")
		}
		for _, q.caller = range []string{"https://b:1", ""} {
			if err := early(); err != nil {
				t.Errorf("got %v after b has called; want the member to be ready for good, although c is down", err)
			}
		}
		time.Sleep(reachTimeout + 1)
		if err := late(); err != nil {
			t.Errorf("got %v after %v; want the member to stop waiting", err, reachTimeout)
		}
	})
}

func TestDistanceIsToTheNearestMajority(t *testing.T) {
	const ms, silent = time.Millisecond, 0
	type round []time.Duration
	for name, c := range map[string]struct {
		rounds []round
		want   time.Duration
	}{
		"of three, the nearest counts":       {[]round{{30 * ms, ms}}, ms},
		"of five, the second nearest counts": {[]round{{3 * ms, ms, 2 * ms, 4 * ms}}, 2 * ms},
		"a silent member is not near":        {[]round{{silent, 3 * ms}}, 3 * ms},
		"without a majority it is unknown":   {[]round{{silent, silent}}, 0},
		"alone it is unknown":                {[]round{{}}, 0},
		"a handshake is forgotten at once":   {[]round{{9 * ms, 9 * ms}, {ms, ms}}, ms},
		"load changes it slowly":             {[]round{{ms, ms}, {50 * ms, 50 * ms}}, ms + ms/256},
	} {
		var p Poller
		for _, trips := range c.rounds {
			self := &bootstrap.Handshake{Quorum: "q", Members: make([]bootstrap.Member, len(trips)+1)}
			var others []bootstrap.Reply
			for _, took := range trips {
				r := bootstrap.Reply{Handshake: self, Took: took}
				if took == silent {
					r = bootstrap.Reply{Failure: "does not answer"}
				}
				others = append(others, r)
			}
			p.updateDistance(self, others)
		}
		if got := p.Distance(); got != c.want {
			t.Errorf("%s: got %v; want %v", name, got, c.want)
		}
	}
}

func TestFlushOutlastsOneBadRoundOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const s = time.Second
		var p Poller
		for i, round := range []struct{ found, want time.Duration }{
			{0, 0}, {2 * s, 2 * s}, {0, 2 * s}, {s, s}, {0, s}, {0, s}, {0, 0},
		} {
			time.Sleep(2 * s)
			if p.noteFlush(round.found); p.Flush() != round.want {
				t.Errorf("after round %d: Flush() = %v; want %v", i, p.Flush(), round.want)
			}
		}
	})
}

// closingQuorum is a fakeQuorum in which b closes each connection.
type closingQuorum struct{ fakeQuorum }

func (closingQuorum) ProbeOthers(context.Context, *bootstrap.Handshake) []bootstrap.Reply {
	return []bootstrap.Reply{{Address: "b:1", Closed: true, Failure: "closes the connection (check --peer-cert)"}}
}

func TestCertificateIsSuspectedOnlyIfConnectionsKeepClosing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &Poller{Quorum: fakeQuorum{}}
		p.Poll(t.Context())
		time.Sleep(time.Hour)
		p.Quorum = closingQuorum{}
		for round, want := range []bool{false, false, true} {
			p.Poll(t.Context())
			if got := p.Members()[1].Problem; got == "" || strings.Contains(got, "--peer-cert") != want {
				t.Errorf("round %d: got the problem %q; want one, with advice about --peer-cert: %t", round, got, want)
			}
			time.Sleep(maxExitTime / 2)
		}
	})
}
