package peerstatus

import (
	"strings"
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
	reported := func(r report, ago, silent time.Duration) *peer {
		return &peer{
			announcement: announcement{Address: "b:1"},
			lastReport:   r, lastReportAt: now.Add(-ago), lastFailureAt: now.Add(-silent),
		}
	}
	type shown struct {
		up, aside      bool
		problem, hangs string
		clients        int
	}
	for name, c := range map[string]struct {
		polled member.PeerState
		other  *peer
		want   shown
	}{
		"unknown":        {want: shown{up: true, problem: "serves no clients yet"}},
		"without a port": {other: &peer{}, want: shown{up: true}},
		"serving":        {other: reported(report{}, 0, s), want: shown{up: true}},
		"suspended": {other: reported(suspended, 0, s),
			want: shown{up: true, problem: "serves no clients"}},
		"aside":          {other: reported(aside, 0, s), want: shown{true, true, "is slow", "", 1}},
		"a missed round": {other: reported(aside, s, 0), want: shown{true, true, "is slow", "", 0}},
		"an old report": {other: reported(aside, 9*s, 0),
			want: shown{up: true, problem: "does not report that it serves clients"}},
		"too old": {other: reported(report{Member: membership.Member{Version: "1.2.0"}}, 0, s),
			want: shown{up: true, problem: "runs 1.2.0, which cannot run beside " + version.Number +
				" (upgrade all members to " + version.Oldest + " first, or stop all members)"}},
		"down": {member.PeerState{Problem: "does not answer"}, reported(aside, 0, s),
			shown{problem: "does not answer"}},
		"a hung disk": {member.PeerState{Handshake: &bootstrap.Handshake{Flush: time.Minute}}, reported(aside, 0, s),
			shown{true, true, "is slow", "disk", 1}},
		"a locked database": {member.PeerState{Handshake: &bootstrap.Handshake{Locked: time.Minute}},
			reported(aside, 0, s), shown{true, false, "hangs, because its database is locked", "database", 1}},
	} {
		c.polled.Name = "b"
		collector := &Collector{poller: &member.Poller{}, peers: map[string]*peer{"b": c.other}}
		m := collector.describeMember(c.polled, membership.Member{}, now)
		if got := (shown{m.Up, m.Aside, m.Problem, m.Hangs, m.Clients}); got != c.want {
			t.Errorf("%s: got %+v; want %+v", name, got, c.want)
		}
	}
}

func TestRestartedServerIsKnownByItsNewAnnouncement(t *testing.T) {
	notesByID := map[string]string{
		"early": `{"Name":"b","Began":"2026-03-01T10:00:00Z"}`, "late": `{"Name":"b","Began":"2026-03-01T11:00:00Z"}`,
		"undated1": `{"Name":"b"}`, "undated2": `{"Name":"b"}`, "self": `{"Name":"a"}`,
	}
	for polls, want := range map[string]string{ // the live servers at each poll
		"early late self cardless":        "late",
		"undated1 late":                   "late",
		"undated1 undated2; undated2":     "undated2",
		"late; late undated1":             "undated1", // a downgrade
		"late; late early; late early":    "early",    // its clock went back
		"early; early late; early late; ": "late",     // it is down, and stays listed
	} {
		for range 50 { // the notes come in a random order
			c := &Collector{o: Options{Name: "a"}, peers: map[string]*peer{}, names: map[string]string{}}
			for live := range strings.SplitSeq(polls, ";") {
				notes := map[string][]byte{}
				for id := range strings.FieldsSeq(live) {
					notes[id] = []byte(notesByID[id])
				}
				c.readAnnouncements(notes)
			}
			if got := c.peers["b"]; len(c.peers) != 1 || got.id != want {
				t.Fatalf("after %q: got %+v among %d; want only %s", polls, got, len(c.peers), want)
			}
		}
	}
}

func TestPresumedAnnouncementYieldsToARealOne(t *testing.T) {
	c := &Collector{o: Options{Name: "a"}, peers: map[string]*peer{}, names: map[string]string{}}
	members := []member.PeerState{
		{Member: bootstrap.Member{Name: "b"}, Handshake: &bootstrap.Handshake{URL: "https://b:2380"}},
		{Member: bootstrap.Member{Name: "down"}},
	}
	if c.presumeAnnouncements(members); len(c.peers) != 1 || c.peers["b"].Address != "b:2380" {
		t.Fatalf("got the cards %+v; want only that of b, with its peer port", c.peers)
	}
	c.readAnnouncements(map[string][]byte{"id": []byte(`{"Name":"b","Address":"b:7"}`)})
	if c.presumeAnnouncements(members); c.peers["b"].Address != "b:7" {
		t.Errorf("b has the card %+v; want the one that it has posted", c.peers["b"].announcement)
	}
}
