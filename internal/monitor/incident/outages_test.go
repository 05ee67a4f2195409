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

func TestHeadingsSayWhatHappened(t *testing.T) {
	for summary, want := range map[string]string{
		"1 region of table orders is offline":               "1 region of orders was offline for 4 min",
		"27 regions of 3 tables are offline":                "27 regions of 3 tables were offline for 4 min",
		"HBase was not shut down, but no master is running": "but no master was running for 4 min",
		"No master is active, although 1 backup is waiting": "No master was active for 4 min",
		"Writes hang on rs2:1":                              "Writes hung on rs2:1 for 4 min",
		"rs2:1 is paused: its machine answers":              "rs2:1 was paused for 4 min",
		"hbase:meta is OPEN on rs1, which is down":          "which is down, with effects for 4 min",
		"Region server rs2:1 aborted: the disk is full":     "Region server rs2:1 aborted, with effects for 4 min",
		"The id of the cluster was a and is now b":          "is now b, with effects for 4 min",
		"Reads of table a fail (one of 2 such cases)":       "Reads of a failed for 4 min",
	} {
		f, p := quietFacts(t), problem("A5", doctor.Critical, 10, 14)
		p.Summary = summary
		f.Problems = []Problem{p}
		if got := BuildEventLog(f).Outages[0].Text; !strings.HasSuffix(got, want) {
			t.Errorf("%q: got the heading %q; want it to end with %q", summary, got, want)
		}
	}
}

func TestOverviewSumsUpOutagesAndWatchedTime(t *testing.T) {
	f := quietFacts(t)
	f.To, f.Verdicts = minute(60), []apitypes.Period{
		{From: minute(-9), Until: minute(7), State: "healthy"},
		{From: minute(50), Until: minute(99), State: unchecked},
	}
	f.Problems = []Problem{
		problem("A5", doctor.Critical, -5, 1), problem("M2", doctor.Critical, 52, 54),
		problem("P3", doctor.Warning, 20, 30),
	}
	const overview = "2 outages, 3 min in all; 1 warning; watched for 17 of 60 min"
	if got, want := BuildEventLog(f).Overview, overview; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
	f.Problems[1].Unseen = true
	if got := BuildEventLog(f); !strings.Contains(got.Overview, "at least 3 min") ||
		!strings.Contains(got.Outages[2].Text, "at least 2 min") {
		t.Errorf("an unseen end: got %q and %q; want lower bounds", got.Overview, got.Outages[2].Text)
	}
	if got, want := describeWatch(time.Hour-time.Second, time.Hour), "watched for all but 1 s of 60 min"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestCauseOfAPauseIsThePause(t *testing.T) {
	for paused, want := range map[bool]string{true: "cause: it paused", false: "cause: it fell silent"} {
		f, server := quietFacts(t), sourcetest.Server(1)
		q := sourcetest.NewQuorum(func() time.Time { return minute(0) })
		q.Cluster(3, 0)
		model := hbasemodel.New(hbasemodel.Options{})
		q.Leave("/hbase/rs/"+server.String(), hbasemodel.Departure{
			Cause: hbasemodel.CauseExpired, Paused: paused, Heard: minute(10), Left: minute(11),
		})
		q.Tell(model)
		f.Snapshot, _ = model.Snapshot("/hbase")
		f.Events = []hbasemodel.Event{{Time: minute(13), Kind: hbasemodel.RegionServerRestarted, Server: server}}
		f.Problems = []Problem{problem("R6", doctor.Warning, 10, 11)}
		f.Problems[0].Subject = server.String()
		o := BuildEventLog(f).Outages[0]
		got := fmt.Sprint(o.Text, o.Details)
		if !strings.Contains(got, want) || !strings.Contains(got, "down for 3 min") || len(o.Entries) != 3 {
			t.Errorf("got %q and %d entries; want %q, 3 min and 3 entries", got, len(o.Entries), want)
		}
		for _, e := range o.Entries {
			if !e.Told {
				t.Errorf("got %q again; want the cause and the cure once", e.Text)
			}
		}
	}
}

// serverLeft returns facts in which region server n leaves, and is back in minute 13. Server 0 has hbase:meta, which
// opens elsewhere in minute 12.
func serverLeft(t *testing.T, n int, how hbasemodel.Departure) *Facts {
	f, server := quietFacts(t), sourcetest.Server(n)
	q, model := sourcetest.NewQuorum(func() time.Time { return minute(0) }), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(3, 0)
	q.Leave("/hbase/rs/"+server.String(), how)
	q.Tell(model)
	f.Snapshot, _ = model.Snapshot("/hbase")
	f.Events = []hbasemodel.Event{{Time: minute(13), Kind: hbasemodel.RegionServerRestarted, Server: server}}
	if n == 0 {
		f.Snapshot.Meta.Rows[0].ServerLives = true
		f.Events = append(f.Events, hbasemodel.Event{
			Time: minute(12), Kind: hbasemodel.MetaMoved, Old: server.String(), New: sourcetest.Server(1).String(),
		})
	}
	return f
}

func crashAt(at int) hbasemodel.Departure {
	return hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Crashed: true, Heard: minute(at), Left: minute(at)}
}

// wantOutages fails unless there is one outage for each text. Bars separate the parts that its words must have.
func wantOutages(t *testing.T, f *Facts, want ...string) {
	t.Helper()
	var got []string
	for _, o := range BuildEventLog(f).Outages {
		got = append(got, fmt.Sprint(o.Text, ". ", o.Details, o.Entries))
	}
	hasAll := func(text, parts string) bool {
		return !slices.ContainsFunc(strings.Split(parts, "|"),
			func(p string) bool { return !strings.Contains(text, p) })
	}
	if !slices.EqualFunc(got, want, hasAll) {
		t.Errorf("got the outages %q; want %q", got, want)
	}
}

func TestHungServerIsDownUntilItIsBack(t *testing.T) {
	expired := hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Paused: true, Heard: minute(9), Left: minute(12)}
	unknown := hbasemodel.Departure{Cause: hbasemodel.CauseUnknown, Left: minute(11)}
	for _, c := range []struct {
		how     hbasemodel.Departure
		finding Problem
		want    string
	}{
		{expired, problem("R6", doctor.Critical, 9, 12), "was down for 4 min, of which 3 min were critical."},
		{expired, problem("R6", doctor.Warning, 9, 12), "was down for 4 min."},
		{expired, problem("A5", doctor.Critical, 9, 12), "It broke|cause: Region server|down for 4 min"},
		{unknown, problem("C1", doctor.Warning, 9, 11), "was down for 4 min."},
		{unknown, problem("C1", doctor.Info, 9, 11), "was down for at least 2 min."},
	} {
		f := serverLeft(t, 1, c.how)
		c.finding.Subject = sourcetest.Server(1).String()
		f.Problems = []Problem{c.finding}
		wantOutages(t, f, c.want)
	}
}

func TestMemberAndServerFailSeparately(t *testing.T) {
	f := serverLeft(t, 1, crashAt(10))
	f.Members = []membership.MemberEvent{
		{Time: minute(10).Add(-time.Second), Kind: membership.MemberDown, Member: "n0"},
		{Time: minute(12).Add(-time.Second), Kind: membership.MemberUp, Member: "n0", LastedMs: 120_000},
	}
	wantOutages(t, f, "n0 was out of service for 2 min. []|Quorum member n0 came back",
		"was down for 3 min.|probably “Region server restarted")

	// Without a majority, the quorum can be the cause.
	f.Members = append(f.Members, membership.MemberEvent{
		Time: minute(10).Add(-time.Second), Kind: membership.MemberOutage, LastedMs: 120_000,
	})
	wantOutages(t, f, "took no writes|n0 went down|crashed")
}

func TestCrashDoesNotCauseAPause(t *testing.T) {
	f := serverLeft(t, 1, crashAt(10))
	f.Problems = []Problem{problem("R6", doctor.Critical, 11, 15), problem("C1", doctor.Critical, 12, 15)}
	wantOutages(t, f, "was down for 3 min.|it crashed|probably “Region server restarted", "4 min|found by R6|(C1)")

	// A master may well stop answering calls because a region server is gone.
	f.Problems = f.Problems[1:]
	wantOutages(t, f, "found by C1|crashed")

	// What begins together may have a common cause.
	f.Problems = []Problem{problem("R6", doctor.Critical, 10, 15)}
	wantOutages(t, f, "found by R6|crashed")
}

// twoHangs returns facts in which one server hangs from minute 9 until an operator ends its session in minute 10. It
// is back in minute 13. Another one hangs from the given time until its session expires in minute 12.
func twoHangs(t *testing.T, second time.Time) *Facts {
	f := quietFacts(t)
	q, model := sourcetest.NewQuorum(func() time.Time { return minute(0) }), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(3, 0)
	for n, d := range []hbasemodel.Departure{
		{Heard: minute(9), Left: minute(10), EndedBy: "ann@zk1"}, {Heard: second, Left: minute(12)},
	} {
		server, p := sourcetest.Server(n+1), problem("R6", doctor.Critical, 0, 0)
		d.Cause, d.Paused = hbasemodel.CauseExpired, true
		q.Leave("/hbase/rs/"+server.String(), d)
		p.Subject, p.Since, p.Over = server.String(), d.Heard, d.Left
		f.Problems = append(f.Problems, p)
		f.Events = append(f.Events,
			hbasemodel.Event{Time: minute(13 + n), Kind: hbasemodel.RegionServerRestarted, Server: server})
	}
	q.Tell(model)
	f.Snapshot, _ = model.Snapshot("/hbase")
	return f
}

func TestHangsAreOneOutageOnlyIfTheyOverlap(t *testing.T) {
	wantOutages(t, twoHangs(t, minute(10).Add(30*time.Second)), "ended by ann@zk1", "cause: it paused")

	f := twoHangs(t, minute(9).Add(20*time.Second))
	wantOutages(t, f, "ended by ann@zk1")
	for _, e := range BuildEventLog(f).Outages[0].Entries {
		if e.Count > 1 && strings.Contains(e.Text, "paused") {
			t.Errorf("got %q, %q; want separate entries, because only one session was ended by hand", e.Text, e.Details)
		}
	}
}

func TestRestoreIsNamed(t *testing.T) {
	restore := []membership.MemberEvent{{Time: minute(10), Kind: membership.MemberRestored, From: minute(5)}}
	const named = "restored from a snapshot that was 5 min old"
	f := serverLeft(t, 1, hbasemodel.Departure{Cause: hbasemodel.CauseShimDied, EndedBy: "restore", Left: minute(10)})
	f.Members = restore
	wantOutages(t, f, "down for at least 3 min|cause: it left when the quorum went back to older data (restore)|"+named)

	f = quietFacts(t)
	f.Members = restore
	if got := BuildEventLog(f); len(got.Outages) > 0 || len(got.Unusual) != 1 ||
		!strings.Contains(got.Unusual[0].Text, named) {
		t.Errorf("without a departure: got %+v; want no outage, and %q", got, named)
	}
}

func TestOverviewHasUnreadableRows(t *testing.T) {
	covered := serverLeft(t, 0, crashAt(10))
	covered.Problems = []Problem{problem("M2", doctor.Critical, 10, 12)}
	stop := hbasemodel.Departure{Cause: hbasemodel.CauseClosed, Left: minute(10)}
	expired := hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Left: minute(10)}
	moved, unrelated := serverLeft(t, 0, crashAt(10)), serverLeft(t, 1, crashAt(10))
	moved.Events = append(moved.Events, hbasemodel.Event{Time: minute(29), Kind: hbasemodel.MetaOpening}, metaMoved(30))
	unrelated.Problems = []Problem{problem("M2", doctor.Critical, 30, 32)}
	name := func(n int) string { return "Region server " + sourcetest.Server(n).Address() }
	for want, f := range map[string]*Facts{
		name(0) + " crashed; hbase:meta was unavailable for 2 min; 1 warning; not": serverLeft(t, 0, crashAt(10)),
		name(0) + " crashed; hbase:meta was unavailable for 2 min and 60 s; 1":     moved,
		"1 outage, 2 min in all; region server":                                    unrelated,
		name(1) + " failed; 1 warning; not":                                        serverLeft(t, 1, expired),
		"1 outage, 2 min in all; not":                                              covered,
		name(1) + " crashed; 1 warning; not":                                       serverLeft(t, 1, crashAt(10)),
		"No outage on record; not":                                                 serverLeft(t, 1, stop),
	} {
		if got := BuildEventLog(f).Overview; !strings.HasPrefix(got, want) {
			t.Errorf("got %q; want it to begin with %q", got, want)
		}
	}
	if got, want := describeWatch(time.Hour-time.Microsecond, time.Hour), "watched for all 60 min"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

// The doctor sees the end late. Much later means that hbase:meta did not serve, although its znode was OPEN.
func TestMetaHasOneLength(t *testing.T) {
	for late, want := range map[time.Duration]string{8 * time.Second: "2 min", 3 * time.Minute: "5 min"} {
		f, p := serverLeft(t, 0, crashAt(10)), problem("A5", doctor.Critical, 11, 12)
		p.Subject, p.Summary, p.Over = "hbase:meta", "hbase:meta is offline", p.Over.Add(late)
		f.Problems = []Problem{p}
		wantOutages(t, f, "hbase:meta was offline for "+want+".|hbase:meta was unavailable for "+want+"  [")
	}
}

func TestWarningAboutAZnodeNamesItsChanges(t *testing.T) {
	for finding, want := range map[string][]string{
		"Z2 /hbase/x/y": {"just before: Znode created: /hbase/x", "cure: probably “Znode deleted: /hbase/x”"},
		"Z1 /hbase/xy":  {"cure: not recorded by the quorum"},
	} {
		rule, znode, _ := strings.Cut(finding, " ")
		f, p := quietFacts(t), problem(rule, doctor.Warning, 10, 20)
		p.Znodes = []string{znode}
		f.Problems, f.Events = []Problem{p}, []hbasemodel.Event{created(10, "innocent")}
		f.ForeignChanges = []Change{
			{Time: minute(9), Kind: hbasemodel.ZnodeCreated, Path: "/hbase/x"},
			{Time: minute(20), Kind: hbasemodel.ZnodeDeleted, Path: "/hbase/x"},
		}
		if got := BuildEventLog(f).Outages[0].Details[1:]; !slices.Equal(got, want) {
			t.Errorf("a warning about %s: got %q; want %q", znode, got, want)
		}
	}
}

func metaMoved(at int) hbasemodel.Event {
	return hbasemodel.Event{
		Time: minute(at), Kind: hbasemodel.MetaMoved, Old: sourcetest.Server(1).String(),
		New: sourcetest.Server(2).String(), Origin: hbasemodel.Origin{Path: "/hbase/meta-region-server"},
	}
}

func TestCureHasToDoWithTheProblem(t *testing.T) {
	for finding, want := range map[string]string{
		"Z1 /other/hbaseid":            "cure: not recorded",
		"R6 /hbase/rs/a":               "cure: not recorded",
		"T3 /hbase/meta-region-server": "cure: probably “hbase:meta opened",
		"A5 /hbase/table":              "cure: probably “hbase:meta opened",
	} {
		rule, znode, _ := strings.Cut(finding, " ")
		f, p := quietFacts(t), problem(rule, doctor.Warning, 10, 20)
		p.Znodes = []string{znode}
		f.Problems, f.Events = []Problem{p}, []hbasemodel.Event{metaMoved(20)}
		wantOutages(t, f, want)
	}
}

func TestChangeOfAnACLHasALineForEachSide(t *testing.T) {
	f, acl := quietFacts(t), apitypes.Field{Old: "world:anyone cdrwa", New: "world:anyone r, sasl:hbase cdrwa"}
	f.ForeignChanges = []Change{
		{Time: minute(9), Kind: hbasemodel.ACLSet, Path: "/hbase/rs", By: "0x7", Meaning: "acl: both", ACL: acl},
	}
	want := []string{"before: " + acl.Old, "after: " + acl.New, "by 0x7"}
	got := BuildEventLog(f).Unusual[0]
	if got.Text != "Znode ACL changed: /hbase/rs" || !slices.Equal(got.Details, want) {
		t.Errorf("got %q, %q; want the znode alone, and then %q", got.Text, got.Details, want)
	}
}
