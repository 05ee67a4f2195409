package incident

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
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
	eventLog := BuildEventLog(f)
	events, outages := eventLog.Omitted, 0
	entries := slices.Concat(eventLog.Unusual, eventLog.Routine)
	for _, o := range eventLog.Outages {
		entries = append(entries, o.Entries...)
		if len(o.Entries) == 0 { // among so many outages, the warning has only its headline
			events++
		}
		if o.Text == "It broke, with effects for 4 min" && len(o.Entries) == 1 {
			outages++
		}
	}
	for _, e := range entries {
		events += e.Count
	}
	if events != len(eventLog.Rows) || len(eventLog.Routine) > maxEntries || outages != 50 {
		t.Errorf("got %d events, %d routine entries and %d outages; want %d, at most %d and 50",
			events, len(eventLog.Routine), outages, len(eventLog.Rows), maxEntries)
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
		if got := BuildEventLog(f).Outages[0].Details; !slices.Equal(got, want) {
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
				membership.MemberEvent{Time: minute(2 * n), Kind: membership.MemberDown, Member: name, Stopped: clean},
				membership.MemberEvent{Time: minute(2 * n), Kind: membership.MemberLeads, Member: "other"},
				membership.MemberEvent{Time: minute(2*n + 1), Kind: membership.MemberUp, Member: name})
		}
		const want = "Rolling restart of 3 quorum members in 11 min (6 restarts)"
		got := BuildEventLog(f)
		if clean && (len(got.Routine) != 1 || got.Routine[0].Text != want || got.Severity != "") {
			t.Errorf("clean stops: got %+v; want only %q", got.Routine, want)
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
		f.EndedMemberProblems = []Problem{c.Problem}
		got := BuildEventLog(f)
		denied := slices.Contains(got.Normal, "The doctor found no problems.")
		if len(got.Unusual) != c.want || len(got.Members) != c.want || len(got.Outages) > 0 || denied != (c.want == 0) {
			t.Errorf("%s: got %+v; want no outage, and %d unusual events that it does not deny", name, got, c.want)
		}
	}
}

func TestVerdictsAreKnownOnlyFromEvidence(t *testing.T) {
	f := quietFacts(t)
	f.Verdicts = []apitypes.Period{
		{From: minute(30), Until: minute(40), State: "healthy"},
		{From: minute(50), Until: minute(700), State: "healthy"},
	}
	f.Problems = []Problem{problem("R13", doctor.Warning, -5, 20), problem("M2", doctor.Critical, 5, 10)}
	f.Problems = append(f.Problems, problem("A5", doctor.Critical, 40, 50)) // nobody watched
	var got string
	for _, p := range BuildEventLog(f).Verdicts {
		got += fmt.Sprint(p.State, " ", p.Until.Sub(p.From).Minutes(), "; ")
	}
	if want := "warning 5; critical 5; warning 10; unchecked 10; healthy 10; unchecked 10; healthy 550; "; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestForgottenProblemsAreNotDenied(t *testing.T) {
	for _, forgotten := range []bool{true, false} {
		f := quietFacts(t)
		f.FindingsIncomplete = forgotten
		if got := BuildEventLog(f).Normal; slices.Contains(got, "The doctor found no problems.") == forgotten {
			t.Errorf("forgotten is %t: got %q; want the doctor's word only if nothing is forgotten", forgotten, got)
		}
	}
}

func TestStartSaysWhenTheMasterWasReady(t *testing.T) {
	elected := apitypes.DescribedEvent{Readiness: &hbasemodel.Readiness{State: hbasemodel.MasterReady, AfterMs: 24_000}}
	elected.Kind = hbasemodel.MasterElected
	const want = "the master was ready after 24 s"
	if got := strings.Join(startEntry([]event{{row: &elected}}).Details, "; "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// outagesOf returns the minute at which each outage began and ended, and the rule that is named as its cause.
func outagesOf(f *Facts) string {
	var all []string
	for _, o := range BuildEventLog(f).Outages {
		text := o.Time.Format("4-") + o.Until.Format("4")
		if at := slices.IndexFunc(o.Details, func(d string) bool { return strings.HasPrefix(d, "cause:") }); at >= 0 {
			text += strings.TrimPrefix(o.Details[at], "cause: It broke.")
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

func TestOnlySomeWarningsCauseOutages(t *testing.T) {
	warning := func(rule string, from, until int) Problem { return problem(rule, doctor.Warning, from, until) }
	for name, c := range map[string]struct {
		warnings []Problem
		want     string
	}{
		"it came first":         {[]Problem{warning("Z1", 9, 19)}, "9-19, 10-12"},
		"it ended at the start": {[]Problem{warning("P3", 1, 10)}, "1-10, 10-12"},
		"it began meanwhile":    {[]Problem{warning("C7", 11, 30)}, "10-12, 11-30"},
		"it ties two together":  {[]Problem{warning("C10", 1, 3), warning("C3", 2, 10)}, "1-3, 2-10, 10-12"},
		"two of them":           {[]Problem{warning("Z1", 1, 5), warning("B2", 2, 6)}, "1-5, 2-6, 10-12"},
		"a pause":               {[]Problem{warning("R6", 9, 10)}, "9-12 (R6)"},
		"a pause after it":      {[]Problem{warning("Z1", 8, 18), warning("R6", 9, 10)}, "8-18, 9-12 (R6)"},
	} {
		f := quietFacts(t)
		f.Problems = append(slices.Clone(c.warnings), problem("M2", doctor.Critical, 10, 12))
		if got := outagesOf(f); got != c.want {
			t.Errorf("%s: got the outages %q; want %q", name, got, c.want)
		}
	}
}

// A process that is killed has no earlier cause, unless the doctor has warned of that very server.
func TestCrashIsItsOwnCause(t *testing.T) {
	for znode, want := range map[string]int{"/hbase/rs/other": 2, "/hbase/master": 1} {
		f, model := quietFacts(t), hbasemodel.New(hbasemodel.Options{})
		q := sourcetest.NewQuorum(func() time.Time { return minute(0) })
		q.Cluster(3, 0)
		q.Leave("/hbase/master", hbasemodel.Departure{
			Cause: hbasemodel.CauseExpired, Crashed: true, Heard: minute(10), Left: minute(10),
		})
		q.Tell(model)
		f.Snapshot, _ = model.Snapshot("/hbase")
		f.Problems = []Problem{problem("C10", doctor.Warning, 9, 20), problem("M2", doctor.Critical, 10, 12)}
		f.Problems[0].Znodes = []string{znode}
		all := BuildEventLog(f).Outages
		if len(all) != want || !all[want-1].Time.Equal(minute(8+want)) || all[want-1].Severity != doctor.Critical {
			t.Errorf("a warning about %s: got %+v; want %d, with the critical one last", znode, all, want)
		}
	}
}
