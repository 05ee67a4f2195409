package peerstatus

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

func TestCausesOfAReport(t *testing.T) {
	const unexplained = membership.Unready | membership.Unexplained
	for text, want := range map[string]membership.Causes{
		`{"causes": 0, "problem": "text does not count"}`: 0,
		`{"causes": 4}`: membership.Aside,
		// These come from release 1.7.0.
		`{}`: 0,
		`{"problem": "serves no clients: x", "unready": "x"}`:        membership.Suspended | unexplained,
		`{"problem": "is slow: x", "aside": true}`:                   membership.Aside,
		`{"aside": true, "full": true}`:                              membership.Aside | membership.NoLease | membership.Full,
		`{"unready": "x", "standby": true}`:                          unexplained | membership.Standby,
		`{"unready": "not taking writes: x", "storageProblem": "x"}`: membership.Unready,
		`{"unready": "not serving: y", "storageProblem": "x"}`:       unexplained,
		`{"unready": "no client port: x", "portProblem": "x"}`:       membership.Unready | membership.NoPort,
		`{"diskProblem": "the disk is slow"}`:                        membership.BadDisk,
		`{"diskProblem": "the disk has no space left"}`:              membership.BadDisk | membership.DiskFull,
	} {
		var r report
		if err := json.Unmarshal([]byte(text), &r); err != nil {
			t.Fatal(err)
		}
		if got := r.judged(0, false).Causes; got != want {
			t.Errorf("%s has the causes %b; want %b", text, got, want)
		}
	}
}

func TestViewOfAnotherMember(t *testing.T) {
	const s = time.Second
	now := time.Now()
	aside := report{Causes: new(membership.Aside), Member: membership.Member{Problem: "is slow", Clients: 1}}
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
		"suspended": {other: heard(report{Member: membership.Member{Problem: "serves no clients"}}, 0, s),
			want: shown{up: true, problem: "serves no clients"}},
		"aside":          {other: heard(aside, 0, s), want: shown{true, true, "is slow", "", 1}},
		"a missed round": {other: heard(aside, s, 0), want: shown{true, true, "is slow", "", 0}},
		"an old report": {other: heard(aside, 9*s, 0),
			want: shown{up: true, problem: "does not report that it serves clients"}},
		"too old": {other: heard(report{Member: membership.Member{Version: "1.2.0"}}, 0, s),
			want: shown{up: true, problem: refusal("1.2.0")}},
		"down": {member.PeerState{Problem: "does not answer"}, heard(aside, 0, s), shown{problem: "does not answer"}},
		"a hung disk": {member.PeerState{Greeting: &bootstrap.Greeting{Flush: time.Minute}}, heard(aside, 0, s),
			shown{true, true, "is slow", "disk", 1}},
		"a locked database": {member.PeerState{Greeting: &bootstrap.Greeting{Locked: time.Minute}}, heard(aside, 0, s),
			shown{true, false, "hangs, because its database is locked", "database", 1}},
	} {
		c.polled.Name = "b"
		census := &Census{poller: &member.Poller{}, others: map[string]*other{"b": c.other}}
		m := census.view(c.polled, membership.Member{}, now)
		if got := (shown{m.Up, m.Aside, m.Problem, m.Hangs, m.Clients}); got != c.want {
			t.Errorf("%s: got %+v; want %+v", name, got, c.want)
		}
	}
}
