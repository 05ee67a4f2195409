package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	front "github.com/hquorum/hquorum/lookout"
)

// sized is a monitor.PeerStatus that knows only how many members there are.
type sized struct {
	monitor.PeerStatus
	members int
}

func (sized) AddTraffic(*hbasemodel.Traffic) {}

func (s sized) Membership() *membership.Membership {
	return &membership.Membership{Members: make([]membership.Member, s.members)}
}

func (sized) MemberName(string) string { return "" }

// threeProcesses returns the APIs of processes that started a minute apart, and a function that gives all an event.
func threeProcesses(members int) (handlers []http.Handler, happen func(name string)) {
	var all []*monitor.Monitor
	for i := range 3 {
		now := func() time.Time { return time.Date(2026, 3, 1, 12, i, 0, 0, time.UTC) }
		l := monitor.New(monitor.Options{Quorum: furnished(), PeerStatus: sized{members: members}, Now: now})
		all, handlers = append(all, l), append(handlers, Handler((*front.Lookout)(l), Options{}))
	}
	return handlers, func(name string) {
		for _, l := range all {
			l.Model().Writer().Report(hbasemodel.Event{Kind: hbasemodel.TableState, Cluster: "/hbase", Name: name})
		}
	}
}

func TestAnotherMemberRepeatsNoEvent(t *testing.T) {
	members, happen := threeProcesses(3)
	happen("first")
	got := read[Events](t, members[0], "/v1/events?after=0")
	for _, i := range []int{1, 2, 0} {
		got = read[Events](t, members[i], fmt.Sprint("/v1/events?after=", got.Last))
		if !got.Missed || len(got.Rows) > 0 {
			t.Errorf("member %d: got %+v; want missed, and no event", i, got)
		}
		happen("next")
		got = read[Events](t, members[i], fmt.Sprint("/v1/events?after=", got.Last))
		if got.Missed || len(got.Rows) != 1 {
			t.Errorf("member %d again: got %+v; want only the next event", i, got)
		}
	}

	server := httptest.NewServer(members[1])
	defer server.Close()
	s := follow(t, server.URL, "/v1/events", fmt.Sprint(got.Last))
	defer s.answer.Body.Close()
	if kind, _ := s.next(); kind != "missed" {
		t.Errorf("got a stream that begins with %s; want missed", kind)
	}
	happen("last")
	if name := s.table(); name != "last" {
		t.Errorf("got the event %q; want last", name)
	}
}

func TestMembersThatStartTogetherKnowTheirOwnIDs(t *testing.T) {
	start := func(name string, at time.Time) *monitor.Monitor {
		now := func() time.Time { return at }
		l := monitor.New(monitor.Options{Quorum: furnished(), PeerStatus: sized{members: 3}, Instance: name, Now: now})
		for range 100 {
			l.Model().Writer().Report(hbasemodel.Event{Kind: hbasemodel.TableState, Cluster: "/hbase"})
		}
		return l
	}
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	zk1, zk2, later := start("zk1", at), start("zk2", at), start("zk1", at.Add(time.Second))
	id := zk1.Model().LastEvent() - 10
	target := fmt.Sprint("/v1/events?after=", id)
	if got := read[Events](t, Handler((*front.Lookout)(zk2), Options{}), target); !got.Missed || len(got.Rows) > 0 {
		t.Errorf("another member: got %+v; want missed, and no event", got)
	}
	if got := read[Events](t, Handler((*front.Lookout)(zk1), Options{}), target); got.Missed || len(got.Rows) != 10 {
		t.Errorf("the same member: got %+v; want 10 events", got)
	}
	if next := later.Model().LastEvent(); next <= id || next >= 1<<53 {
		t.Errorf("after a restart the id is %d; want it above %d, and exact in JavaScript", next, id)
	}
}

func TestRestartedSingleServerSendsEventsSinceItsStart(t *testing.T) {
	processes, happen := threeProcesses(1)
	before := read[Events](t, processes[0], "/v1/events")
	happen("meanwhile")
	got := read[Events](t, processes[1], fmt.Sprint("/v1/events?after=", before.Last))
	if !got.Missed || len(got.Rows) != 1 {
		t.Errorf("got %+v; want missed, and the event", got)
	}
}
