package dashboard

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// A page before anything was seen, without an HBase, with one, and without a quorum.
func TestStates(t *testing.T) {
	before := monitor.New(monitor.Options{Quorum: sourcetest.NewQuorum(time.Now)})
	r := &rig{t: t, http: Handler(before, Options{})}
	r.shows("/", "Connecting to the quorum")

	staged(t, func(q *sourcetest.Quorum) { q.Go(errors.New("connection refused")) }, func(r *rig) {
		r.shows("/", "The quorum is unreachable", "Waiting for the quorum")
		r.hides("/", "No HBase here yet")
		r.shows("/sessions", "<h2>Sessions by role</h2>", "Cannot be shown now")
	})

	staged(t, nil, func(r *rig) {
		r.shows("/", "No HBase here yet", "hbase.zookeeper.quorum", "zk1.example:2181,zk2.example:2181")
		r.shows("/", "hbase.cluster.distributed", "HBASE_MANAGES_ZK=false")
		r.shows("/servers", "No HBase here yet")
		r.shows("/znodes?path=/", "Tree")

		r.q.Cluster(3, 2)
		r.pass(time.Second)
		r.shows("/", "m1.dc1.example:16000", "rs0002", "active for")
		r.hides("/", "No HBase here yet", "The quorum is unreachable", "Last seen", "no active master")

		r.q.Go(errors.New("connection refused by 127.0.0.1"))
		r.pass(time.Second)
		r.shows("/", "The quorum is unreachable", "connection refused by 127.0.0.1", "m1.dc1.example:16000", "rs0002", "last known state", "Last seen")
		r.shows("/znodes", "Cannot be shown now")
		r.shows("/sessions", "Cannot be shown now")

		r.q.Return()
		r.pass(3 * time.Second)
		r.hides("/", "The quorum is unreachable")
		r.shows("/sessions", "0x10001")

		r.q.Leave("/hbase/master", hbasemodel.Departure{Cause: hbasemodel.CauseExpired})
		r.pass(time.Second)
		r.shows("/servers", "No master is active", "verdict-critical")

		// What is on a page is found by being put into a filter, as are the names of HBase's logs.
		for _, server := range []string{"m1.dc1.example:16000", "m1.dc1.example,16000,"} {
			r.shows("/timeline?q="+server, "Active master left")
		}
	})
}

func TestToDial(t *testing.T) {
	for address, want := range map[string]string{"[::]:2281": "HOST:2281", "0.0.0.0:1": "HOST:1", "zk1:1": "zk1:1"} {
		if got := toDial(address); got != want {
			t.Errorf("toDial(%q) = %q; want %q", address, got, want)
		}
	}
}

// Where the quorum does not tell when sessions end, the page says so.
func TestUntoldSessions(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(3, 1)
		q.Conceal(fmt.Errorf("%w: a ZooKeeper says that to its operators alone", hbasemodel.ErrNotTold))
	}, func(r *rig) {
		r.shows("/servers", "rs0001", "Heartbeats are not available", "to its operators alone")
		if got := strings.Count(r.page("/sessions"), "to its operators alone"); got != 1 {
			t.Errorf("got the reason %d times on /sessions, want it once", got)
		}
		to, stop := r.listen("/live?page=", "")
		defer stop()
		r.pass(5 * time.Second)
		for _, m := range to.read(t) {
			if len(m.data.Figures) > 0 {
				t.Errorf("figures were made up: %v", m.data.Figures)
			}
		}
	})
}

// Nothing on a page depends on when it was rendered.
func TestHashesStay(t *testing.T) {
	hashes := func(page string) string {
		page, _, _ = strings.Cut(page, `<section id="incident"`) // which says when it ends, and is never sent again
		return strings.Join(regexp.MustCompile(`data-hash="[^"]*"`).FindAllString(page, -1), " ")
	}
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(30, 30) }, func(r *rig) {
		r.q.Leave("/hbase/rs/"+sourcetest.Server(1).String(), hbasemodel.Departure{Cause: hbasemodel.CauseExpired, TimeoutMs: 10000})
		// As long as anomalies may rise by themselves: some wait for minutes.
		r.pass(2 * time.Minute)
		for _, p := range pages {
			first := hashes(r.page("/" + p.path))
			r.pass(3 * time.Second)
			if second := hashes(r.page("/" + p.path)); first != second {
				t.Errorf("/%s: %s, then %s", p.path, first, second)
			}
		}
	})
}

// A list of 20,000 is cut on the server, and filtered there.
func TestLongLists(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(450, 20000) }, func(r *rig) {
		rows := func(address string) int { return strings.Count(r.page(address), `<th scope="row">`) }
		for address, want := range map[string]int{
			"/tables": perPage, "/tables?part=400": 1, "/tables?part=9999999": 1, "/tables?part=-3": perPage, "/tables?part=x": perPage,
			"/tables?q=table1234": 10, "/tables?q=TABLE12345": 1, "/tables?q=nothing": 0, "/tables?state=DISABLED": perPage,
			"/servers": perPage, "/servers?part=8": 50, "/servers?q=rs0449": 1,
		} {
			if got := rows(address); got != want {
				t.Errorf("%s shows %d rows, not %d", address, got, want)
			}
		}
		r.shows("/tables", "1–50 of 20,001")
		r.shows("/tables?q=table1234&part=0", "10 of 20,001 match")
		r.shows("/znodes?path=/hbase/table", "1–200 of 20,001", "part=1")
		const third = "znodes?in=%2Fhbase%2Ftable&amp;part=2&amp;path=%2Fhbase%2Ftable%2Ftable00450"
		r.shows("/znodes?path=/hbase/table&part=2", "401–600 of 20,001", third)
		r.shows("/"+strings.ReplaceAll(third, "&amp;", "&"), "401–600 of 20,001", ">table00451<", "table table00450")
		r.hides("/znodes?path=/hbase/table&part=2", ">table00000<")
		for _, typed := range []string{"/hbase/table/table00007/", "hbase/table/table00007"} {
			r.shows("/znodes?path="+typed, "table table00007")
		}
		r.shows("/znodes?path=/hbase/table&q=table19999", ">table19999<")
		r.shows("/znodes?path=/hbase/table/table19999", ">table19999<", "table table19999")
		if n := strings.Count(r.page("/znodes?path=/hbase/table"), "role=\"treeitem\""); n > maxChildren+20 {
			t.Errorf("the tree shows %d znodes", n)
		}
		if n := len(r.page("/tables")); n > 200<<10 {
			t.Errorf("the page of tables is %d bytes", n)
		}
	})
}

// Several clusters: each has its pages, and links stay with one.
func TestSeveralClusters(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(2, 1)
		q.Put("/other/hbaseid", payload.Encode("master:16000", payload.ClusterID{ID: "other-id"}), 0)
	}, func(r *rig) {
		r.shows("/", `href="./?cluster=%2Fother"`, `href="./?cluster=%2Fhbase"`, "2 region servers up")
		r.shows("/?cluster=/hbase", `class="brand" href="./"`, "m1.dc1.example")
		r.shows("/?cluster=/other", "other-id", `href="servers?cluster=%2Fother"`, "HBase is shut down")
		r.hides("/?cluster=/other", "m1.dc1.example")
		r.shows("/table?name=orders", `href="tables?cluster=%2Fother"`) // which need not have this one

		// What is wrong in one is seen from the other.
		r.q.Put("/other/rs/nonsense", nil, 0)
		r.pass(5 * time.Second)
		r.shows("/?cluster=/hbase", "<code>/other</code> <span class=\"dim\">down</span> <span class=\"badge critical\"")
		r.shows("/servers?cluster=/nowhere", "rs0001.dc1.example")
		_, front, _ := strings.Cut(r.page("/"), `id="clusters"`)
		worst, well := strings.Index(front, ">/other<"), strings.Index(front, ">/hbase<")
		if worst < 0 || worst > well {
			t.Errorf("got the critical cluster at %d and the other at %d, want the critical one first", worst, well)
		}
	})
}
