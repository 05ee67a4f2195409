package peerstatus

import (
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

// TestNewsOfGreetings has member b stop, and come back with a new ID and the news that writes were lost.
func TestNewsOfGreetings(t *testing.T) {
	type event = membership.MemberEvent
	story := []event{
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
		polled := []member.PeerState{{Member: bootstrap.Member{ID: c.greeting.ID, Name: "b"}, Greeting: &c.greeting}}
		m := &membership.Membership{
			Members: []membership.Member{{Name: "b", Up: true, Since: at(c.started)}},
			Losses:  losses(story, polled, at(c.now)),
		}
		seen := observer{facts: new(Collector).factsOf(polled)}
		got := seen.news(story, ids, m, "a", 0, at(c.now))
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("at second %d: got %+v, want %+v", c.now, got, c.want)
		}
		story = append(story, got...)
	}
	if got := losses(story, nil, at(40)); len(got) != 1 {
		t.Errorf("after the greeting is gone, the losses are %+v; want one", got)
	}
}

func TestMemberThatDoesNotServe(t *testing.T) {
	m := membership.Member{Name: "b", Since: at(10), Problem: "serves no clients"}
	for now, want := range map[int64]bool{11: false, 20: true} { // at first it may be starting
		if e, got := change(m, facts{present: true}, nil, "", at(now)); got != want {
			t.Errorf("at second %d: got %+v, %t; want %t", now, e, got, want)
		}
	}
}

func TestReturnAfterStop(t *testing.T) {
	down := &membership.MemberEvent{Time: at(10), Kind: membership.MemberDown, Stopped: true, Started: at(1)}
	for noticed, want := range map[int64]int64{14: 11, 60: 60} { // a long start counts as time away
		got, _ := change(membership.Member{Up: true, Since: at(11)}, facts{}, down, "", at(noticed))
		if !got.Time.Equal(at(want)) || got.LastedMs != (want-10)*1000 {
			t.Errorf("noticed at second %d: got %+v; want a return at second %d", noticed, got, want)
		}
	}
}
