//go:build linux

package availability

import (
	"errors"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBaseSurvivesQuorumFaults injects several faults into the quorum of a real HBase while a client writes. Region
// servers with a replication peer constantly record their progress in the quorum, and abort after about 20 s without
// it.
func TestHBaseSurvivesQuorumFaults(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	const table, family, column = "orders", "f", "f:c"
	q, ctx := members.open(t), t.Context()
	hbase, err := peer.StartHBase(ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: joinServers(q.servers, "%[2]s:2181"), RegionServers: 2,
		SessionTimeout: 90 * time.Second, Dir: filepath.Join(q.dir, "hbase"), Enter: q.outside.Enter,
	})
	check(t, err)
	peer.EndWith(t, hbase.KillAll)
	client, err := hbase.Driver(ctx)
	check(t, err)
	// A server that has long had nothing to replicate is slow to begin, so the region must stay where it is.
	check(t, client.Do(ctx, nil, "balancer-off"))
	check(t, client.Create(ctx, table, family))
	check(t, client.Do(ctx, nil, "replicate", table, family))
	check(t, client.Do(ctx, nil, "add-local-peer", "local"))
	check(t, client.StartLoad(ctx, table, column))
	session := peer.Client(t, q.servers[0].addr, time.Minute)

	for _, step := range []struct {
		name   string
		length time.Duration
	}{
		{"fsync-400ms", 5 * time.Minute}, {"stalled", 8 * time.Second},
		{"dns-down-leader-killed", 35 * time.Second}, {"restarted", 2 * time.Second},
	} {
		_, err := q.findLeader()
		check(t, err)
		check(t, troubles[step.name](q, q.voters, step.length))
		check(t, each(q.servers, (*server).ready))
		time.Sleep(10 * time.Second) // an abort takes a while
		before := lastChange(t, session, "/hbase/replication/rs")
		time.Sleep(10 * time.Second)
		for _, s := range hbase.Servers {
			if !s.Alive() || s.Said("ABORTING") {
				t.Fatalf("after %s: %s is lost: %s", step.name, s.Name, s.Death())
			}
		}
		if lastChange(t, session, "/hbase/replication/rs") == before {
			t.Fatalf("after %s: the replication queues stay at zxid %#x; want progress", step.name, before)
		}
		load, err := client.Load(ctx)
		check(t, err)
		t.Logf("after %s: %+v", step.name, load)
	}

	load, err := client.StopLoad(ctx)
	check(t, err)
	lost, err := client.Verify(ctx, table, column)
	check(t, err)
	if load.Acked == 0 || load.Failed > 0 || len(lost) > 0 {
		t.Errorf("got %+v and %d lost rows; want puts, of which none fails or is lost", load, len(lost))
	}
	status, err := client.Status(ctx)
	if err != nil || len(status.RegionServers) != 2 || len(status.Dead) > 0 {
		t.Errorf("status: got %+v, %v; want two region servers, and no dead one", status, err)
	}
}

// TestHungRegionServerExpiresOnSlowMember hangs a region server whose session is on a member with a slow disk. The disk
// stays slow.
func TestHungRegionServerExpiresOnSlowMember(t *testing.T) {
	suite.In(t, suite.BadMember)
	const table, family, column, rows, timeout = "orders", "f", "f:c", 100, 30 * time.Second
	q, ctx := members.open(t), t.Context()
	_, err := q.findLeader()
	check(t, err)
	bad, good := q.followers()[0], q.followers()[1]
	// The other members refuse HBase at first, so all its sessions begin on the bad one.
	refuse := func(rule string) {
		check(t, each(without(q.servers, bad), func(s *server) error { return s.Filter(rule, "") }))
	}
	refuse("tcp dport 2181 reject with tcp reset")
	hbase, err := peer.StartHBase(ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: joinServers(q.servers, "%[2]s:2181"), RegionServers: 2, SessionTimeout: timeout,
		Dir: filepath.Join(q.dir, "hbase"), Enter: q.outside.Enter,
	})
	check(t, err)
	peer.EndWith(t, hbase.KillAll)
	refuse("")
	client, err := hbase.Driver(ctx)
	check(t, err)
	check(t, errors.Join(client.Create(ctx, table, family), client.Fill(ctx, table, column, rows)))
	region, err := client.Locate(ctx, table, "a")
	check(t, err)
	hung, err := hbase.ByName(region.Server)
	check(t, err)
	there, _, gone, err := peer.Client(t, good.addr, time.Minute).ExistsW("/hbase/rs/" + region.Server)
	if err != nil || !there {
		t.Fatalf("the znode of %s: got %t, %v; want it to exist", region.Server, there, err)
	}

	bad.disk.Slow(500*ms, 1500*ms)
	began := time.Now()
	check(t, hung.Signal(syscall.SIGSTOP))
	select {
	case <-gone:
	case <-time.After(timeout + 20*time.Second):
		t.Fatalf("the hung server's znode is still there after %v; want it gone", time.Since(began))
	}
	expired := time.Since(began)
	poll.Until(t, waitLimit, "another server for the region", func() bool {
		now, err := client.Locate(ctx, table, "a")
		return err == nil && now.Server != region.Server
	})
	got, err := client.Scan(ctx, table)
	if err != nil || len(got) != rows || len(hbase.Alive()) != len(hbase.Servers) {
		t.Errorf("got %d rows, %v, and %d processes; want %d rows, and all", len(got), err, len(hbase.Alive()), rows)
	}
	check(t, expectDelays([]*server{bad}, 0))
	t.Logf("expired after %v, readable after %v", expired, time.Since(began))
}

// lastChange returns the zxid of the latest write in a subtree.
func lastChange(t *testing.T, session *zk.Conn, path string) int64 {
	children, stat, err := session.Children(path)
	check(t, err)
	last := stat.Mzxid
	for _, child := range children {
		last = max(last, lastChange(t, session, path+"/"+child))
	}
	return last
}
