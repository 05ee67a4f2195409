package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// quietFacts returns ten hours in which nothing happened to a healthy cluster.
func quietFacts(t *testing.T) *Facts {
	q, model := sourcetest.NewQuorum(func() time.Time { return minute(-60) }), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(3, 0)
	q.Tell(model)
	s, err := model.Snapshot("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	return &Facts{From: minute(0), To: minute(600), Snapshot: s}
}

func problem(rule string, severity doctor.Severity, from, until int) Problem {
	a := doctor.Anomaly{Rule: rule, Severity: severity, Summary: "It broke", Message: "It broke.", Since: minute(from)}
	return Problem{Anomaly: a, Over: minute(until)}
}

func created(at int, table string) hbasemodel.Event {
	return hbasemodel.Event{Time: minute(at), Kind: hbasemodel.TableState, Name: table, New: "ENABLED"}
}

// Neither routine work nor a warning that lasts all night may hide an outage.
func TestEveryOutageStays(t *testing.T) {
	f := quietFacts(t)
	for n := range 3000 {
		kind := hbasemodel.EventKind(fmt.Sprint(n % 200))
		f.Events = append(f.Events, hbasemodel.Event{Time: minute(n / 5), Kind: kind})
	}
	f.Problems = []Problem{problem("P3", doctor.Warning, 0, 599)}
	for n := 1; n <= 50; n++ {
		f.Problems = append(f.Problems, problem("A5", doctor.Critical, 10*n, 10*n+4))
	}
	story := Tell(f)
	events, outages := story.Omitted, 0
	for _, e := range story.Entries {
		events += e.Count
	}
	for _, o := range story.Outages {
		if o.Text == "It broke, with effects for 4 min" && len(o.Entries) == 1 {
			outages++
		}
	}
	if events != len(story.Rows) || len(story.Routine) > maxEntries || outages != 50 {
		t.Errorf("got %d events, %d routine entries and %d outages; want %d, at most %d and 50",
			events, len(story.Routine), outages, len(story.Rows), maxEntries)
	}
}

func TestOutageNamesOnlyWhatWasCloseToIt(t *testing.T) {
	for distance, want := range map[int][]string{
		1: {"found by A5", "just before: Table created: bad", "cure: probably “Region server joined: rs9”"},
		5: {"found by A5", "cure: not recorded by the quorum"},
	} {
		f := quietFacts(t)
		f.Problems = []Problem{problem("A5", doctor.Critical, 10, 20)}
		f.Events = []hbasemodel.Event{
			created(1, "a"), created(10-distance, "bad"),
			{Time: minute(20 - distance), Kind: hbasemodel.RegionServerOnline, Name: "rs9"},
		}
		if got := Tell(f).Outages[0].Details; !slices.Equal(got, want) {
			t.Errorf("%d min away: got %q; want %q", distance, got, want)
		}
	}
}

func TestRestartsOfMembers(t *testing.T) {
	for _, clean := range []bool{true, false} {
		f := quietFacts(t)
		for n := range 6 {
			name := fmt.Sprint("zk", n%3)
			f.Members = append(f.Members,
				hbasemodel.MemberEvent{Time: minute(2 * n), Kind: hbasemodel.MemberDown, Member: name, Stopped: clean},
				hbasemodel.MemberEvent{Time: minute(2 * n), Kind: hbasemodel.MemberLeads, Member: "other"},
				hbasemodel.MemberEvent{Time: minute(2*n + 1), Kind: hbasemodel.MemberUp, Member: name})
		}
		const want = "Rolling restart of 3 quorum members in 11 min (6 restarts)"
		got := Tell(f)
		if clean && (len(got.Entries) != 1 || got.Entries[0].Text != want || got.Severity != "") {
			t.Errorf("clean stops: got %+v; want only %q", got.Entries, want)
		}
		if !clean && (len(got.Outages) != 6 || len(got.Routine) > 0) {
			t.Errorf("crashes: got %+v and %+v; want 6 outages and no routine", got.Outages, got.Routine)
		}
	}
}

func TestEndedProblemsOfTheQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		Problem
		want int
	}{
		"refused logins":    {problem("Q21", doctor.Warning, 5, 15), 1},
		"an old ZooKeeper":  {problem("Q20", doctor.Critical, -5, 15), 1},
		"before the period": {problem("Q21", doctor.Warning, -15, -5), 0},
		"a stopped member":  {problem("Q2", doctor.Warning, 5, 15), 0},
		"an upgrade":        {problem("Q4", doctor.Info, 5, 15), 0},
	} {
		f := quietFacts(t)
		f.MemberPast = []Problem{c.Problem}
		got := Tell(f)
		denied := slices.Contains(got.Normal, "The doctor found no problems.")
		if len(got.Unusual) != c.want || len(got.Members) != c.want || len(got.Outages) > 0 || denied != (c.want == 0) {
			t.Errorf("%s: got %+v; want no outage, and %d unusual events that it does not deny", name, got, c.want)
		}
	}
}

func TestVerdictsAreKnownOnlyFromEvidence(t *testing.T) {
	f := quietFacts(t)
	f.Verdicts = []Period{{minute(30), minute(40), "healthy"}, {minute(50), minute(700), "healthy"}}
	f.Problems = []Problem{problem("R13", doctor.Warning, -5, 20), problem("M2", doctor.Critical, 5, 10)}
	f.Problems = append(f.Problems, problem("A5", doctor.Critical, 40, 50)) // nobody watched
	var got string
	for _, p := range Tell(f).Verdicts {
		got += fmt.Sprint(p.State, " ", p.Until.Sub(p.From).Minutes(), "; ")
	}
	if want := "warning 5; critical 5; warning 10; unchecked 10; healthy 10; unchecked 10; healthy 550; "; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestForgottenProblemsAreNotDenied(t *testing.T) {
	for _, forgotten := range []bool{true, false} {
		f := quietFacts(t)
		f.Forgotten = forgotten
		if got := Tell(f).Normal; slices.Contains(got, "The doctor found no problems.") == forgotten {
			t.Errorf("forgotten is %t: got %q; want the doctor's word only if nothing is forgotten", forgotten, got)
		}
	}
}

func TestStartSaysWhenTheMasterWasReady(t *testing.T) {
	elected := Happening{Readiness: &hbasemodel.Readiness{State: hbasemodel.MasterReady, AfterMs: 24_000}}
	elected.Kind = hbasemodel.MasterElected
	const want = "the master was ready after 24 s"
	if got := strings.Join(startEntry([]event{{row: &elected}}).Details, "; "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
