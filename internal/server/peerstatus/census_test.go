package peerstatus

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

func TestViewOfAnotherMember(t *testing.T) {
	const s = time.Second
	now := time.Now()
	aside := report{Causes: membership.Aside, Member: membership.Member{Problem: "is slow", Clients: 1}}
	suspended := report{Causes: membership.Suspended, Member: membership.Member{Problem: "serves no clients"}}
	heard := func(r report, ago, silent time.Duration) *other {
		return &other{card: card{Address: "b:1"}, last: r, heard: now.Add(-ago), silent: now.Add(-silent)}
	}
	type shown struct {
		up, aside      bool
		problem, hangs string
		clients        int
	}
	for name, c := range map[string]struct {
		polled member.PeerState
		other  *other
		want   shown
	}{
		"unknown":        {want: shown{up: true, problem: "serves no clients yet"}},
		"without a port": {other: &other{}, want: shown{up: true}},
		"serving":        {other: heard(report{}, 0, s), want: shown{up: true}},
		"suspended": {other: heard(suspended, 0, s),
			want: shown{up: true, problem: "serves no clients"}},
		"aside":          {other: heard(aside, 0, s), want: shown{true, true, "is slow", "", 1}},
		"a missed round": {other: heard(aside, s, 0), want: shown{true, true, "is slow", "", 0}},
		"an old report": {other: heard(aside, 9*s, 0),
			want: shown{up: true, problem: "does not report that it serves clients"}},
		"too old": {other: heard(report{Member: membership.Member{Version: "1.2.0"}}, 0, s),
			want: shown{up: true, problem: "runs 1.2.0, which cannot run beside " + version.Number +
				" (upgrade all members to " + version.Oldest + " first, or stop all members)"}},
		"down": {member.PeerState{Problem: "does not answer"}, heard(aside, 0, s), shown{problem: "does not answer"}},
		"a hung disk": {member.PeerState{Greeting: &bootstrap.Handshake{Flush: time.Minute}}, heard(aside, 0, s),
			shown{true, true, "is slow", "disk", 1}},
		"a locked database": {member.PeerState{Greeting: &bootstrap.Handshake{Locked: time.Minute}}, heard(aside, 0, s),
			shown{true, false, "hangs, because its database is locked", "database", 1}},
	} {
		c.polled.Name = "b"
		census := &Collector{poller: &member.Poller{}, others: map[string]*other{"b": c.other}}
		m := census.view(c.polled, membership.Member{}, now)
		if got := (shown{m.Up, m.Aside, m.Problem, m.Hangs, m.Clients}); got != c.want {
			t.Errorf("%s: got %+v; want %+v", name, got, c.want)
		}
	}
}
