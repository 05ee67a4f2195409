package peerstatus

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

func at(second int64) time.Time { return time.Unix(second, 0) }

// TestNewEventsFollowFailuresAndReturns follows member a while b, the leader, and then c fail and come back.
func TestNewEventsFollowFailuresAndReturns(t *testing.T) {
	type event = membership.MemberEvent
	var seen observer
	logged := []event{{Time: at(0), Kind: membership.MemberLeads, Member: "b"}}
	for _, c := range []struct {
		now          int64
		b, c         int64 // since when each is down; 0: it is up
		works, leads bool
		want         []event
	}{
		{now: 1, works: true},
		{11, 10, 0, true, true, []event{
			{Time: at(10), Kind: membership.MemberDown, Member: "b"},
			{Time: at(11), Kind: membership.MemberLeads, Member: "a", LastedMs: 50},
		}},
		{12, 10, 0, true, true, nil},
		{now: 24, b: 10, c: 20},
		{30, 0, 20, true, true, []event{
			{Time: at(20), Kind: membership.MemberOutage, LastedMs: 10_000},
			{Time: at(20), Kind: membership.MemberDown, Member: "c"},
			{Time: at(30), Kind: membership.MemberUp, Member: "b", LastedMs: 20_000},
		}},
		// Now a alone is cut off, and follows another leader afterwards.
		{now: 41, b: 40, c: 20},
		{now: 50, c: 20, works: true},
		{now: 60, c: 20, works: true},
		{70, 0, 20, true, true, nil},
	} {
		m := &membership.Membership{Members: []membership.Member{
			{Name: "a", Up: true}, {Name: "b", Up: c.b == 0, Since: at(c.b)}, {Name: "c", Up: c.c == 0, Since: at(c.c)},
		}}
		if seen.observe(at(c.now), c.works, c.leads, m); !c.leads {
			continue
		}
		got := seen.newEvents(logged, nil, m, "a", 50*time.Millisecond, at(c.now))
		if len(got)+len(c.want) > 0 && !reflect.DeepEqual(got, c.want) {
			t.Errorf("at second %d: got %+v, want %+v", c.now, got, c.want)
		}
		logged, seen.outages, seen.downEvents = append(logged, got...), nil, nil
	}
}

// Member a misses b and c from second 10 to 32. They have either restarted, or a was cut off from them.
func TestLostMajorityRecordsWhoWasDown(t *testing.T) {
	const down = "outage  10, down b 10, down c 10"
	for _, c := range []struct {
		leads   bool
		started int64
		want    string
	}{{true, 30, down + ", up b 32, up c 32"}, {false, 30, down}, {false, 1, ""}} {
		members := func(up bool, since int64) *membership.Membership {
			return &membership.Membership{Members: []membership.Member{
				{Name: "a", Up: true}, {Name: "b", Up: up, Since: at(since)}, {Name: "c", Up: up, Since: at(since)},
			}}
		}
		var seen observer
		seen.observe(at(11), false, false, members(false, 10))
		m := members(true, c.started)
		seen.observe(at(32), true, c.leads, m)
		logged := []membership.MemberEvent{{Kind: membership.MemberLeads, Member: "a"}}
		var got []string
		for round := 0; round < 2 && (c.leads || seen.majorityWasDown); round++ { // the second one must add nothing
			for _, e := range seen.newEvents(logged, nil, m, "a", 0, at(32)) {
				logged, got = append(logged, e), append(got, fmt.Sprint(e.Kind, " ", e.Member, " ", e.Time.Unix()))
			}
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("leads: %t, the others started at %d: got %q; want %q", c.leads, c.started, got, c.want)
		}
	}
}

func TestSurvivesCountsTheFailuresLeft(t *testing.T) {
	// A letter is a member or an etcd: u is up, d is down, and l is a learner.
	for _, c := range []struct {
		members, etcd string
		want          int
	}{
		{"u", "", 0}, {"uuu", "", 1}, {"uud", "", 0}, {"udd", "", -1}, {"uul", "", 0}, {"uuuud", "", 1},
		{"uuu", "uuu", 1}, {"udd", "uuu", 0}, {"uuu", "u", 0}, {"uuu", "udd", -1},
	} {
		m := &membership.Membership{}
		for _, r := range c.members {
			member := membership.Member{Up: r != 'd'}
			if r == 'l' {
				member.Role = membership.MemberLearner
			}
			m.Members = append(m.Members, member)
		}
		m.Survives = map[string]int{"uuu": 1, "u": 0, "udd": -1}[c.etcd]
		if got := survives(m, c.etcd == ""); got != c.want {
			t.Errorf("members %q on etcd %q survive %d failures, want %d", c.members, c.etcd, got, c.want)
		}
	}
}

// Member b stops, and comes back with a new ID and a handshake that reports lost writes.
func TestHandshakesYieldEventsForReplacementAndLoss(t *testing.T) {
	type event = membership.MemberEvent
	logged := []event{
		{Kind: membership.MemberLeads, Member: "a"},
		{Time: at(10), Kind: membership.MemberDown, Member: "b", Stopped: true, Started: at(1)},
	}
	replaced := bootstrap.Handshake{
		ID: "2", Replaced: "its disk was rolled back", Lost: &bootstrap.Loss{From: at(3), To: at(5)},
	}
	ids := map[string]string{}
	for _, c := range []struct {
		now, started int64
		greeting     bootstrap.Handshake
		want         []event
	}{
		{11, 1, bootstrap.Handshake{ID: "1"}, nil}, // it is still stopping
		{20, 19, replaced, []event{
			{
				Time: at(20), Kind: membership.MemberUp, Member: "b", LastedMs: 10_000,
				Replaced: true, Reason: replaced.Replaced,
			},
			{Time: at(20), Kind: membership.MemberLost, Member: "b", From: at(3), To: at(5)},
		}},
		{21, 19, replaced, nil},
		{30, 29, bootstrap.Handshake{ID: "3"}, []event{{
			Time: at(30), Kind: membership.MemberUp, Member: "b", Replaced: true,
			Reason: "it came back without its data",
		}}},
	} {
		polled := []member.PeerState{{Member: bootstrap.Member{ID: c.greeting.ID, Name: "b"}, Handshake: &c.greeting}}
		m := &membership.Membership{
			Members: []membership.Member{{Name: "b", Up: true, Since: at(c.started)}},
			Losses:  losses(logged, polled, at(c.now)),
		}
		seen := observer{facts: new(Collector).factsOf(polled)}
		got := seen.newEvents(logged, ids, m, "a", 0, at(c.now))
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("at second %d: got %+v, want %+v", c.now, got, c.want)
		}
		logged = append(logged, got...)
	}
	if got := losses(logged, nil, at(40)); len(got) != 1 {
		t.Errorf("after the greeting is gone, the losses are %+v; want one", got)
	}
}

func TestMemberThatDoesNotServe(t *testing.T) {
	m := membership.Member{Name: "b", Since: at(10), Problem: "serves no clients"}
	for now, want := range map[int64]bool{11: false, 20: true} { // at first it may be starting
		if e, got := memberChange(m, memberFacts{present: true}, nil, "", at(now)); got != want {
			t.Errorf("at second %d: got %+v, %t; want %t", now, e, got, want)
		}
	}
}

func TestReturnAfterStop(t *testing.T) {
	down := &membership.MemberEvent{Time: at(10), Kind: membership.MemberDown, Stopped: true, Started: at(1)}
	for noticed, want := range map[int64]int64{14: 11, 60: 60} { // a long start counts as time away
		got, _ := memberChange(membership.Member{Up: true, Since: at(11)}, memberFacts{}, down, "", at(noticed))
		if !got.Time.Equal(at(want)) || got.LastedMs != (want-10)*1000 {
			t.Errorf("noticed at second %d: got %+v; want a return at second %d", noticed, got, want)
		}
	}
}
