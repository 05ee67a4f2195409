package incident

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/api/membership"
)

func TestAbsences(t *testing.T) {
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
		story := Tell(f)
		var page string
		for _, o := range story.Outages {
			page += fmt.Sprintln(o.Text, o.Details)
		}
		if !strings.HasPrefix(story.Overview, c.overview) || !strings.Contains(page, c.page) {
			t.Errorf("%s: got %q and %q; want %q and %q", name, story.Overview, page, c.overview, c.page)
		}
	}
}
