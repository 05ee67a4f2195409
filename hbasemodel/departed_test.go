package hbasemodel

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func leavers(t testing.TB, m *Model, parent string) []*Leaver {
	t.Helper()
	v, err := m.Departures(parent)
	if err != nil {
		t.Fatal(err)
	}
	return v.Rows
}

// leaverTexts are what matters of who left: role name cause.
func leaverTexts(t testing.TB, m *Model) []string {
	texts := []string{}
	for _, l := range leavers(t, m, "/hbase") {
		texts = append(texts, fmt.Sprintf("%s %s %s", l.Role, l.Name, l.Cause))
	}
	return texts
}

func termTexts(t testing.TB, m *Model) []string {
	t.Helper()
	v, err := m.Terms("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	texts := []string{}
	for _, r := range v.Rows {
		texts = append(texts, strings.TrimSpace(fmt.Sprintf("%s %s %dms", r.Server, r.Cause, r.TakeoverMs)))
	}
	return texts
}

func same(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n%s\nwant\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

const (
	aliveA = "/hbase/rs/a,16020,300"
	aliveB = "/hbase/rs/b,16020,500"
)

func TestDepartures(t *testing.T) {
	for _, c := range []struct {
		name   string
		do     func(q *quorum)
		events []string
		rows   []string
	}{
		{"the cause comes first", func(q *quorum) {
			q.m.Departed(q.departure(aliveA, CauseExpired))
			q.delete(aliveA)
		}, []string{"region-server-offline /hbase a,16020,300 expired"}, []string{"region-server a,16020,300 expired"}},
		{"the cause comes after, and again", func(q *quorum) {
			d := q.departure(aliveA, CauseExpired)
			q.delete(aliveA)
			q.m.Departed(d)
			q.m.Departed(d)
		}, []string{
			"region-server-offline /hbase a,16020,300 unknown", "departure-explained /hbase a,16020,300 expired",
		}, []string{"region-server a,16020,300 expired"}},
		{"nobody tells the cause", func(q *quorum) {
			q.delete(aliveA)
			q.delete("/hbase/master")
		}, []string{
			"region-server-offline /hbase a,16020,300 unknown", "master-lost /hbase m1,16000,100 unknown",
		}, []string{"master m1,16000,100 unknown", "region-server a,16020,300 unknown"}},
		{"a znode that was never told", func(q *quorum) {
			q.m.Departed(Departure{Path: "/hbase/rs/c,1,2", Session: 9, Since: q.now, Left: q.now, Cause: CauseClosed})
		}, nil, []string{"region-server c,1,2 closed"}},
		{"no server", func(q *quorum) {
			q.m.Departed(Departure{Path: "/hbase/master-maintenance/hbck-1", Session: 9, Cause: CauseClosed})
			q.m.Departed(Departure{Path: "/hbase/rs/c/d", Session: 9, Cause: CauseClosed})
			q.m.Departed(Departure{Path: "/elsewhere/rs/c,1,2", Session: 9, Cause: CauseClosed})
			q.m.Departed(Departure{Path: "nowhere", Session: 9, Cause: CauseClosed})
		}, nil, nil},
		{"a backup master is elected", func(q *quorum) {
			q.delete("/hbase/master")
			q.write("/hbase/master", payload.Master{Server: m2}, 2)
			q.m.Departed(q.departure("/hbase/backup-masters/"+m2.String(), CauseWithdrawn))
			q.delete("/hbase/backup-masters/" + m2.String())
		}, []string{
			"master-lost /hbase m1,16000,100 unknown", "master-elected /hbase m2,16000,200 m1,16000,100>m2,16000,200",
			"backup-left /hbase m2,16000,200 withdrawn",
		}, []string{"master m1,16000,100 unknown"}},
		{"a backup master is elected, and that is told late", func(q *quorum) {
			d := q.departure("/hbase/backup-masters/"+m2.String(), CauseWithdrawn)
			q.delete("/hbase/backup-masters/" + m2.String())
			q.m.Departed(d)
		}, []string{"backup-left /hbase m2,16000,200 unknown"}, nil},
		{"a backup master dies", func(q *quorum) {
			q.m.Departed(q.departure("/hbase/backup-masters/"+m2.String(), CauseExpired))
			q.delete("/hbase/backup-masters/" + m2.String())
		}, []string{"backup-left /hbase m2,16000,200 expired"}, []string{"backup-master m2,16000,200 expired"}},
		{"a master and its region server leave together", func(q *quorum) {
			q.write("/hbase/rs/"+m1.String(), info("1.7.2"), 1)
			for _, path := range []string{"/hbase/master", "/hbase/rs/" + m1.String()} {
				q.m.Departed(q.departure(path, CauseClosed))
				q.delete(path)
			}
		}, []string{
			"region-server-online /hbase m1,16000,100", "master-lost /hbase m1,16000,100 closed",
			"region-server-offline /hbase m1,16000,100 closed",
		}, []string{"region-server m1,16000,100 closed", "master m1,16000,100 closed"}},
		{"the same znode twice", func(q *quorum) {
			for range 2 {
				q.m.Departed(q.departure(aliveA, CauseClosed))
				q.delete(aliveA)
				q.write(aliveA, info("2.5.1"), 3)
			}
		}, []string{
			"region-server-offline /hbase a,16020,300 closed", "region-server-online /hbase a,16020,300",
			"region-server-offline /hbase a,16020,300 closed", "region-server-online /hbase a,16020,300",
		}, []string{"region-server a,16020,300 closed", "region-server a,16020,300 closed"}},
		{"a znode that was not ephemeral", func(q *quorum) {
			q.write("/hbase/rs/c,1,2", info("2.5.1"), 0)
			q.delete("/hbase/rs/c,1,2")
		}, []string{"region-server-online /hbase c,1,2", "region-server-offline /hbase c,1,2 deleted"}, []string{"region-server c,1,2 deleted"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			q, s := small(t, "/hbase", Options{})
			c.do(q)
			same(t, "told", q.news(t, s), c.events...)
			same(t, "left", leaverTexts(t, q.m), c.rows...)
			if n := len(q.m.clusters["/hbase"].history.pending); n != 0 {
				t.Errorf("%d departures are expected", n)
			}
		})
	}
}

// A row holds all that was told, and what the znode told.
func TestLeaver(t *testing.T) {
	q, s := small(t, "/hbase", Options{})
	d := q.departure(aliveA, CauseExpired)
	d.Address, d.TimeoutMs, d.SilenceMs, d.Heard, d.Shim = "10.0.0.7:4000", 10_000, 3400, d.Left.Add(-12300*time.Millisecond), "s1"
	czxid := q.nodes[aliveA].Stat.Czxid
	q.m.Departed(d)
	q.delete(aliveA)
	d.Czxid = czxid
	want := Leaver{
		Role: RoleRegionServer, Name: a1.String(), Server: a1, Departure: d,
		Explanation: "silent for 12.3 s, timeout 10 s; pings had been up to 3.4 s apart",
	}
	row := leavers(t, q.m, "/hbase")[0]
	want.origin = row.origin
	if *row != want {
		t.Errorf("%+v, want\n%+v", row, want)
	}
	batch, _ := s.take()
	if e := batch.Events[0]; e.Cause != CauseExpired || e.Note != want.Explanation || !e.Time.Equal(d.Left) || e.Origin.Czxid != czxid {
		t.Errorf("%+v", e)
	}
	v, _ := q.m.Departures("/hbase")
	again, _ := q.m.Departures("/hbase")
	if &v.Rows[0] != &again.Rows[0] {
		t.Error("a view of which nothing changed was made anew")
	}
}

// What is told between Reset and Ready is of the past, or explains what is gone
// since.
func TestDeparturesAfterReset(t *testing.T) {
	q, s := small(t, "/hbase", Options{})
	atA, atB := q.departure(aliveA, CauseExpired), q.departure(aliveB, CauseShimDied)
	q.delete(aliveA)
	q.away = true
	q.delete(aliveB)
	past := Departure{Path: "/hbase/rs/c,1,2", Session: 8, Since: start.Add(-time.Hour), Left: start.Add(-time.Minute), Cause: CauseClosed}
	q.past = []Departure{past, atA, atB}
	q.m.Reset()
	same(t, "left meanwhile", leaverTexts(t, q.m), "region-server a,16020,300 unknown")
	for range 2 { // the second time there is nothing new
		q.ready()
		same(t, "left", leaverTexts(t, q.m),
			"region-server b,16020,500 shim-died", "region-server a,16020,300 expired", "region-server c,1,2 closed")
	}
	same(t, "told", q.news(t, s), "region-server-offline /hbase a,16020,300 unknown",
		"departure-explained /hbase a,16020,300 expired late", "region-server-offline /hbase b,16020,500 shim-died late")

	fresh := New(Options{})
	q.snapshot(fresh)
	same(t, "left, says a new process", leaverTexts(t, fresh),
		"region-server b,16020,500 shim-died", "region-server a,16020,300 expired", "region-server c,1,2 closed")
	if b := fresh.Events(0, 9); len(b.Events) != 0 {
		t.Errorf("told %+v", b)
	}
}

// A departure that is told early is that of this life of the znode alone, and is
// not waited for when it is over.
func TestExpectedDepartures(t *testing.T) {
	q := newQuorum(Options{})
	q.ready().write(aliveA, info("2.5.1"), 3)
	q.m.Departed(q.departure(aliveA, CauseExpired))
	q.delete(aliveA)
	if n := len(q.m.clusters["/hbase"].history.pending); n != 0 {
		t.Errorf("%d departures are expected", n)
	}
	q.write(aliveA, info("2.5.1"), 3)
	q.m.Departed(q.departure(aliveA, CauseExpired))
	q.away = true
	q.delete(aliveA)
	q.away = false
	q.write(aliveA, info("2.5.1"), 3)
	q.write("/hbase/hbaseid", payload.ClusterID{ID: "x"}, 0)
	q.delete(aliveA)
	left := []string{"region-server a,16020,300 unknown", "region-server a,16020,300 expired", "region-server a,16020,300 expired"}
	same(t, "left", leaverTexts(t, q.m), left...)

	q.away = true
	q.write(aliveB, info("2.5.1"), 4)
	q.past = []Departure{q.departure(aliveB, CauseClosed)}
	q.ready()
	same(t, "while it is there", leaverTexts(t, q.m), left...)
	q.delete(aliveB)
	same(t, "then", leaverTexts(t, q.m), append([]string{"region-server b,16020,500 closed"}, left...)...)

	// Told before the znode itself was: once is enough.
	z := Znode{Path: aliveA, Stat: Stat{Czxid: q.tick(), Mzxid: q.zxid, Ctime: q.now, Mtime: q.now, EphemeralOwner: 3}}
	q.m.Departed(Departure{Path: aliveA, Session: 3, Since: q.now, Left: q.now, Cause: CauseExpired})
	q.m.Put(z)
	q.m.Delete(aliveA, q.tick())
	same(t, "at last", leaverTexts(t, q.m)[:2], "region-server a,16020,300 expired", "region-server b,16020,500 closed")
}

// What a departure of the past does not tell the others of its session do.
func TestPastTerms(t *testing.T) {
	q := newQuorum(Options{})
	q.away = true
	q.write("/hbase/hbaseid", payload.ClusterID{ID: "x"}, 0)
	at := func(s float64) time.Time { return start.Add(time.Duration(s * float64(time.Second))) }
	q.past = []Departure{
		{Path: "/hbase/backup-masters/m1,16000,100", Session: 1, Since: at(-100), Left: at(-90), Cause: CauseWithdrawn},
		{Path: "/hbase/master", Session: 1, Since: at(-90.02), Left: at(-50), Heard: at(-50), Cause: CauseWithdrawn},
		{Path: "/hbase/master", Session: 7, Since: at(-49.5), Left: at(-20), Heard: at(-40), Czxid: 5, Cause: CauseExpired},
	}
	q.now = at(-10)
	q.write("/hbase/master", payload.Master{Server: m2}, 2)
	q.ready()
	same(t, "terms", termTexts(t, q.m), "m2,16000,200  11000ms", "expired 500ms", "m1,16000,100 withdrawn 0ms")
	same(t, "left", leaverTexts(t, q.m), "master master expired", "master m1,16000,100 withdrawn")
	v, _ := q.m.Terms("/hbase")
	if v.Rows[0].Epoch != q.nodes["/hbase/master"].Stat.Czxid || v.Rows[1].Epoch != 5 || v.Rows[2].Epoch != 0 {
		t.Errorf("epochs %d %d %d", v.Rows[0].Epoch, v.Rows[1].Epoch, v.Rows[2].Epoch)
	}
	if v.Rows[0].UnheardMs != 31_000 || v.Rows[1].UnheardMs != 0 { // m1 left in good order
		t.Errorf("unheard for %d and %d ms", v.Rows[0].UnheardMs, v.Rows[1].UnheardMs)
	}
}

func TestTerms(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	same(t, "at first", termTexts(t, q.m), "m1,16000,100  0ms")
	q.m.Departed(q.departure("/hbase/master", CauseExpired)) // 0.9 s later
	q.delete("/hbase/master")
	q.write("/hbase/master", payload.Master{Server: m2}, 2)
	same(t, "then", termTexts(t, q.m), "m2,16000,200  1100ms", "m1,16000,100 expired 0ms")
	v, _ := q.m.Terms("/hbase")
	if now, before := v.Rows[0], v.Rows[1]; !now.Until.IsZero() || now.Epoch <= before.Epoch || before.Explanation == "" {
		t.Errorf("%+v %+v", now, before)
	}
	q.away = true // nobody sees when the term ends
	q.delete("/hbase/master")
	q.write("/hbase/master", payload.Master{Server: m1}, 1)
	q.now = q.now.Add(time.Hour)
	q.ready()
	same(t, "after a gap", termTexts(t, q.m), "m1,16000,100  0ms", "m2,16000,200 unknown 1100ms", "m1,16000,100 expired 0ms")
	if v, _ = q.m.Terms("/hbase"); !v.Rows[1].Until.Equal(v.Rows[0].Since) {
		t.Errorf("%+v %+v", v.Rows[0], v.Rows[1])
	}
	d := q.departure("/hbase/master", CauseClosed)
	q.delete("/hbase/master")
	same(t, "with nobody in office", termTexts(t, q.m)[:1], "m1,16000,100 unknown 0ms")
	q.m.Departed(d)
	same(t, "explained", termTexts(t, q.m), "m1,16000,100 closed 0ms", "m2,16000,200 unknown 1100ms", "m1,16000,100 expired 0ms")
}

// However many leave, and in whatever order that is told, the latest are kept.
func TestDeparturesAreBounded(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	const many = maxDepartures + 500
	for i := range many {
		n := (i*11 + 3) % many // each once, in no order
		at := start.Add(time.Duration(n) * time.Second)
		q.m.Departed(Departure{Path: "/hbase/rs/a,1," + strconv.Itoa(n), Session: 1, Since: at, Left: at, Cause: CauseClosed})
		q.m.Departed(Departure{Path: "/hbase/master", Session: 1, Since: at, Left: at, Cause: CauseClosed})
	}
	rows := leavers(t, q.m, "/hbase")
	if len(rows) != maxDepartures || rows[0].Left.Sub(rows[len(rows)-1].Left) != (maxDepartures/2-1)*time.Second {
		t.Errorf("%d rows, from %v to %v", len(rows), rows[0].Left, rows[len(rows)-1].Left)
	}
	if view, err := q.m.Departures("/hbase"); err != nil || !strings.Contains(view.Keeping.Reason, "only the latest") {
		t.Errorf("got %v, want a view that says that it is cut", err)
	}
	if n := len(termTexts(t, q.m)); n != maxTerms {
		t.Errorf("%d terms", n)
	}
	if n := len(q.m.clusters["/hbase"].history.departures); n != maxDepartures {
		t.Errorf("%d departures are remembered", n)
	}
	q.m.Reset()
	q.m.Put(Znode{Path: "/other/hbaseid"})
	q.m.Departed(Departure{Path: "/other/rs/b,1,1"})
	for range mostTold + 10 {
		q.m.Departed(Departure{Path: "/hbase/rs/a,1,1"})
	}
	if n, other := len(q.m.told["/hbase"]), len(q.m.told["/other"]); n != mostTold || other != 1 {
		t.Errorf("%d and %d departures are held until Ready; want %d and 1", n, other, mostTold)
	}
}
