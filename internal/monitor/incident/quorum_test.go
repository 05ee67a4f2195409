package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

func TestAbsencesOfTooManyServersAreAnOutage(t *testing.T) {
	type (
		servers = map[string][]Absence
		events  = []membership.MemberEvent
	)
	down := func(from int) []Absence { return []Absence{{minute(from), minute(from + 5), true}} }
	away := []Absence{{minute(10), minute(12), false}, {minute(12), minute(15), false}}
	missed := func(name string, at int, stopped bool) events {
		return events{
			{Time: minute(at), Kind: membership.MemberDown, Member: name, Stopped: stopped},
			{Time: minute(at + 5), Kind: membership.MemberUp, Member: name},
		}
	}
	const outage, none = "1 outage, 5 min in all; not", "No outage on record; not"
	const own = "This server served no client for 5"
	for name, c := range map[string]struct {
		absences       servers
		external       bool
		events         events
		overview, page string
	}{
		"power cut":     {servers{"a": down(10), "b": down(10), "c": down(10)}, false, nil, outage, "all its servers"},
		"lost majority": {servers{"a": away, "b": down(10), "c": down(10)}, false, nil, outage, "b and c were down"},
		"also recorded": {servers{"a": away, "b": away}, false,
			events{{Time: minute(11), Kind: membership.MemberOutage, LastedMs: 9000}}, outage, "no writes for 5 min"},
		"cut off": {servers{"a": away, "b": nil, "c": nil}, false, missed("a", 10, false),
			"No outage on record; this server served no client for 5 min", ""},
		"nobody answers": {servers{"a": away}, false, nil, own, ""},
		"rolling": {servers{"a": down(10), "b": down(15), "c": down(20)}, false,
			missed("a", 10, true), none, ""},
		"one is enough": {servers{"a": nil, "b": down(10), "c": down(10)}, true, nil, none, ""},
		"etcd is away":  {servers{"a": away, "b": away, "c": away}, true, nil, outage, "no writes"},
		"a fourth one":  {servers{"a": away, "b": away, "c": away}, true, missed("d", 30, true), own, ""},
		"before a move": {servers{"a": down(10), "b": down(10)}, false,
			events{{Time: minute(30), Kind: membership.MemberOutage, Command: "move"}}, none, ""},
	} {
		f := quietFacts(t)
		f.Members, f.Attendance = c.events, Attendance{"a", c.absences, 3, c.external}
		eventLog := BuildEventLog(f)
		var page string
		for _, o := range eventLog.Outages {
			page += fmt.Sprintln(o.Text, o.Details)
		}
		if !strings.HasPrefix(eventLog.Overview, c.overview) || !strings.Contains(page, c.page) {
			t.Errorf("%s: got %q and %q; want %q and %q", name, eventLog.Overview, page, c.overview, c.page)
		}
	}
}

// loaded has the loads of members by their names.
type loaded = map[string][]sourceapi.Load

func minute(n int) time.Time { return time.Date(2026, 3, 1, 3, n, 0, 0, time.UTC) }

// A trouble of the quorum is one row, from its first minute until the first minute without it.
func TestTroubleOfAMemberIsOneRow(t *testing.T) {
	const slow = "02-04 at b, 2 writes took etcd half a second or longer"
	for stopped, want := range map[string][]string{
		"":  {"01-02 at b, no client was served for 1.5 s; etcd changed its leader once", slow},
		"a": {"01-02 at b, no client was served for 1.5 s", slow},
		"b": {slow},
	} {
		f := quietFacts(t)
		f.Members = []membership.MemberEvent{{Time: minute(1), Member: stopped, Stopped: stopped != ""}}
		f.Loads = loaded{"b": {
			{At: minute(0)}, {At: minute(1), Leaders: 1, Away: 1500 * time.Millisecond},
			{At: minute(2), SlowWrites: 2}, {At: minute(3), SlowWrites: 2}, {At: minute(4), Slow: 1},
		}}
		eventLog := BuildEventLog(f)
		var got []string
		for _, h := range eventLog.Rows {
			got = append(got, h.Time.Format("04-")+h.Over.Format("04 ")+h.Note)
		}
		if !slices.Equal(got, want) || slices.Contains(eventLog.Normal, f.describeLoad()) {
			t.Errorf("%q stopped: got %q and %q; want %q, and no normal load", stopped, got, eventLog.Normal, want)
		}
	}
}

func TestLoadsOfMembers(t *testing.T) {
	a := []sourceapi.Load{{At: minute(0), Requests: 10}, {At: minute(1), Requests: 20}}
	for want, loads := range map[string]loaded{
		"The quorum served 15 requests/s (peak 20), and none was slow.": {"": a},
		"The quorum served 45 requests/s (peak 45), and none was slow.": {"a": a, "b": {{At: minute(0), Requests: 30}}},
	} {
		f := quietFacts(t)
		f.Loads = loads
		if got := BuildEventLog(f).Normal; !slices.Contains(got, want) {
			t.Errorf("got %q, want %q among them", got, want)
		}
	}
}

func TestElectionIsOneRow(t *testing.T) {
	for changes, want := range map[int64][]string{
		1: nil,
		3: {"The quorum had trouble (at some point in the next 60 s)", "at b, etcd changed its leader twice"},
	} {
		f := quietFacts(t)
		f.Members = []membership.MemberEvent{
			{Time: minute(1).Add(30 * time.Second), Kind: membership.MemberLeads, Member: "b", LastedMs: 21},
		}
		f.Loads = loaded{"b": {{At: minute(1), Leaders: changes}, {At: minute(2)}}}
		eventLog := BuildEventLog(f)
		var got []string
		for _, e := range eventLog.Unusual {
			got = append(append(got, e.Text), e.Details...)
		}
		if !slices.Equal(got, want) || len(eventLog.Members) != 1 {
			t.Errorf("%d new leaders: got %q and %+v; want %q and the election", changes, got, eventLog.Members, want)
		}
	}
}
