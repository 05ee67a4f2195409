package hbase

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	sourceParent, sinkParent = "/hbase", "/hbase-dr"
	// replicated is in both clusters, and local is not replicated.
	replicated, local = "orders", "scratch"
	// stalledLag is the lag above which a peer that is not catching up is a warning.
	stalledLag = 5 * time.Minute
)

// twoClusters are a source and a sink of replication on one quorum. The source is the watchedCluster.
type twoClusters struct {
	*watchedCluster
	sink *scenario
}

// onOldAndNewHBase runs a test on HBase 2.6 with three members, and on HBase 2.2 with three servers on an etcd.
func onOldAndNewHBase(t *testing.T, servers int, test func(*twoClusters)) {
	peer.ShareCores(t)
	peer.RunSideBySide(t, "2.6", func(t *testing.T) { test(startTwoClusters(t, peer.HBase26, servers)) })
	peer.RunSideBySide(t, "2.2", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		test(startTwoClusters(t, peer.HBase22, servers, etcd.Endpoint()))
	})
}

func startTwoClusters(t *testing.T, version peer.HBaseVersion, servers int, etcd ...string) *twoClusters {
	w := startWatchedCluster(t, peer.HBaseOptions{
		Version: version, RegionServers: servers, SessionTimeout: usualTimeout,
		Properties: map[string]string{
			"replication.source.nb.capacity": "100", "replication.sleep.before.failover": "5000",
			"replication.source.maxretriesmultiplier": "20", // so that it soon notices that the sink is back
		},
	}, etcd...)
	c := &twoClusters{w, &scenario{t: t, ctx: w.ctx, begun: w.begun}}
	options := w.cluster.Options()
	options.RegionServers, options.Properties = 1, maps.Clone(options.Properties)
	maps.Copy(options.Properties, w.hdfs.HBaseProperties("hbase-dr"))
	options.Properties["zookeeper.znode.parent"] = sinkParent
	c.sink.startCluster(options)
	for _, s := range []*scenario{w.scenario, c.sink} {
		w.must(s.cluster.AddClass(w.ctx, "testdata/Traffic.java"))
		c.traffic(s, "create", replicated, "1")
	}
	c.traffic(w.scenario, "create", local, "0")
	return c
}

// traffic runs a command of testdata/Traffic.java in a cluster, and returns its result if that is a number.
func (c *twoClusters) traffic(s *scenario, command ...string) (n int) {
	c.t.Helper()
	c.must(s.client.Do(c.ctx, &n, append([]string{"run", "Traffic"}, command...)...))
	return n
}

func (c *twoClusters) atSource(command ...string) int {
	c.t.Helper()
	return c.traffic(c.scenario, command...)
}

// addPeer adds the peer dr. A bandwidth of 0 means no limit.
func (c *twoClusters) addPeer(bandwidth int) {
	c.atSource("add-peer", "dr", c.quorum.Addr()+":"+sinkParent, fmt.Sprint(bandwidth))
}

// peerStatus returns the status of the peer in a view, and its lag, which is negative if it is not known.
func (c *twoClusters) peerStatus(view []string) (hbasemodel.PeerStatus, time.Duration) {
	c.t.Helper()
	var r api.Replication
	out := c.ask(view, "replication", "--cluster", sourceParent, "-o", "json")
	if json.Unmarshal([]byte(out), &r) != nil || len(r.PeerStatus) != 1 {
		c.t.Fatalf("replication %s: got %s, want JSON with one peer", view, out)
	}
	p := r.PeerStatus[0]
	if p.LagMs == nil {
		return p, -1
	}
	return p, time.Duration(*p.LagMs) * time.Millisecond
}

// awaitLag waits until each member knows a lag from least to most.
func (c *twoClusters) awaitLag(limit, least, most time.Duration) {
	c.t.Helper()
	for _, view := range c.views()[:len(c.members)] {
		c.must(c.await(limit, "the lag", func(context.Context) (bool, error) {
			if _, lag := c.peerStatus(view); lag < least || lag > most {
				time.Sleep(2 * time.Second)
				return false, fmt.Errorf("got a lag of %v, want one from %v to %v", lag, least, most)
			}
			return true, nil
		}))
	}
}

// expectAllRows waits until the sink has that many rows.
func (c *twoClusters) expectAllRows(written int) {
	c.t.Helper()
	c.must(c.await(2*spare, "all rows", func(context.Context) (bool, error) {
		if got := c.traffic(c.sink, "count", replicated); got != written {
			time.Sleep(2 * time.Second)
			return false, fmt.Errorf("got %d rows at the sink, want %d", got, written)
		}
		return true, nil
	}))
	c.log("the sink has all %d rows", written)
}

// TestStalledReplicationIsAWarning kills the sink under writes, and then a source with a backlog. After the sink's
// return, it disables the peer. No row may be lost.
func TestStalledReplicationIsAWarning(t *testing.T) {
	suite.In(t, suite.Doctor)
	onOldAndNewHBase(t, 2, func(c *twoClusters) {
		c.addPeer(0)
		c.atSource("write", replicated)
		c.awaitLag(spare, 0, 10*time.Second)
		c.expectOutput([]string{"status"}, "dr: enabled")

		c.killSink()
		killed := time.Now()
		c.expectFinding(killed, stalledLag+spare, "P3 Peer dr is ", "behind. Its cluster /hbase-dr is down")
		c.log("%s", c.ask(c.views()[0], "status"))
		c.killSourceWithBacklog(killed)

		for _, s := range slices.Clone(c.sink.cluster.Servers) {
			_, err := c.sink.cluster.StartAt(s.Role, s.Port)
			c.must(err)
		}
		c.awaitLag(3*spare, 0, 10*time.Second)
		c.expectNoStall()

		c.atSource("disable-peer", "dr")
		c.expectOutput([]string{"doctor"}, "INFO  P8  Peer dr is disabled")
		c.awaitLag(spare, 20*time.Second, time.Hour)
		c.expectOutput([]string{"status"}, "dr: disabled, ", " behind")
		c.atSource("enable-peer", "dr")
		c.expectAllRows(c.atSource("stop"))
		c.awaitLag(spare, 0, 10*time.Second)
	})
}

func (c *twoClusters) killSink() {
	for _, s := range c.sink.cluster.Servers {
		c.must(s.Kill())
	}
}

// killSourceWithBacklog checks that the lag and the warning last while another server claims the queue.
func (c *twoClusters) killSourceWithBacklog(stalledSince time.Time) {
	c.must(c.cluster.Servers[len(c.cluster.Servers)-1].Kill())
	var claimedAt time.Time
	for limit := time.Now().Add(3 * spare); claimedAt.IsZero() || time.Since(claimedAt) < 45*time.Second; {
		queues := c.ask(c.views()[0], "replication", "--cluster", sourceParent)
		if claimedAt.IsZero() && strings.Contains(queues, "\ndr-") {
			claimedAt = time.Now()
			c.log("%s", queues)
		}
		p, lag := c.peerStatus(c.views()[0])
		if !p.Stalled || (time.Since(stalledSince)-lag).Abs() > spare || time.Now().After(limit) {
			c.t.Fatalf("got %+v with a lag of %v, and\n%s\nwant a claim, and a peer that has stalled for %v",
				p, lag, queues, time.Since(stalledSince))
		}
		time.Sleep(2 * time.Second)
	}
	var r api.Replication
	c.must(json.Unmarshal([]byte(c.ask(c.views()[0], "replication", "--cluster", sourceParent, "-o", "json")), &r))
	for _, q := range r.Queues.Rows {
		if len(q.RecoveredFrom) > 0 && !q.WALs[0].Shipped.IsZero() {
			c.t.Errorf("got a claimed queue that has shipped at %v; want no shipment", q.WALs[0].Shipped)
		}
	}
}

// expectNoStall fails if a view has a current finding about a stalled peer.
func (c *twoClusters) expectNoStall() {
	c.t.Helper()
	for _, view := range c.views() {
		now, _ := c.findings(view)
		if slices.ContainsFunc(now, func(f string) bool { return strings.HasPrefix(f, "P") }) {
			c.t.Fatalf("doctor %s: got %q, want nothing about replication", view, now)
		}
	}
}

// TestWorkingReplicationIsNoWarning has a new peer on an idle cluster, writes that are not replicated, and a backlog of
// more than five minutes that drains slowly. Meanwhile it looks for a hot region.
func TestWorkingReplicationIsNoWarning(t *testing.T) {
	suite.In(t, suite.Routine)
	onOldAndNewHBase(t, 1, func(c *twoClusters) {
		c.addPeer(80_000) // nearly twice what the writer needs
		c.awaitLag(spare, 0, 30*time.Second)
		c.atSource("roll")
		c.staysCaughtUp(75 * time.Second)
		c.atSource("write", local)
		c.staysCaughtUp(75 * time.Second)
		c.atSource("stop")
		c.findsHotRegion()

		c.atSource("disable-peer", "dr")
		c.atSource("write", replicated)
		time.Sleep(4 * time.Minute)
		c.atSource("roll")
		time.Sleep(4*time.Minute + 30*time.Second)
		written := c.atSource("stop")
		c.atSource("enable-peer", "dr")
		var lastBehind time.Time
		enabled := time.Now()
		for lag := time.Hour; lag > time.Minute || time.Since(enabled) < time.Minute; time.Sleep(10 * time.Second) {
			c.expectNoStall()
			if _, lag = c.peerStatus(c.views()[0]); lag > stalledLag {
				lastBehind = time.Now()
			}
			c.log("draining: %v behind", lag)
		}
		if got := lastBehind.Sub(enabled); got < 3*time.Minute {
			c.t.Errorf("got a lag above %v for only %v; want a backlog that drains more slowly", stalledLag, got)
		}
		c.expectAllRows(written)
		for _, view := range c.views()[:len(c.members)] {
			_, resolved := c.findings(view)
			if slices.ContainsFunc(resolved, func(f string) bool { return strings.HasPrefix(f, "P") }) {
				c.t.Errorf("doctor %s: got the resolved problems %q, want none about replication", view, resolved)
			}
		}
	})
}

// staysCaughtUp fails unless the lag is known and small for a while, in all views.
func (c *twoClusters) staysCaughtUp(d time.Duration) {
	c.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Second) {
		for _, view := range c.views() {
			if p, lag := c.peerStatus(view); lag < 0 || lag > 30*time.Second {
				c.t.Fatalf("replication %s: got %+v with a lag of %v; want a peer that is up to date", view, p, lag)
			}
		}
	}
	c.expectNoStall()
}

// findsHotRegion hammers one row. Each member must name its table and its region within a minute.
func (c *twoClusters) findsHotRegion() {
	hot, err := c.client.Locate(c.ctx, local, "2-hot")
	c.must(err)
	c.atSource("hammer", local, "2-hot")
	defer c.atSource("stop")
	began := time.Now()
	for _, view := range c.views() {
		for {
			_, rows, _ := strings.Cut(c.ask(view, "rs", hot.Server), "\n")
			first, _, _ := strings.Cut(rows, "\n")
			tables := c.ask(view, "tables")
			if hasAll(first, local, hot.Encoded) && strings.Contains(tables, hot.Encoded+" of table "+local) {
				break
			}
			if view[0] == "--zk" || time.Since(began) > time.Minute {
				c.t.Fatalf("%s: got\n%s\n%s\nwant the region %s first", view, rows, tables, hot.Encoded)
			}
			time.Sleep(2 * time.Second)
		}
		c.log("%s names the hot region after %.0f s", view, time.Since(began).Seconds())
	}
	for _, command := range [][]string{{"rs"}, {"tables"}, {"rs", hot.Server}, {"replication"}} {
		c.log("%s", c.ask(c.views()[1], command...))
	}
}
