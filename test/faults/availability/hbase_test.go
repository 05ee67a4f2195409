//go:build linux

package availability

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBase puts the quorum of a real HBase through several troubles while a client writes. Region servers with a
// replication peer record their progress in the quorum all the time, and abort after about 20 s without it.
func TestHBase(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	const table, family, column = "orders", "f", "f:c"
	q, ctx := newSite(t, 3).start(embedded), t.Context()
	hbase, err := peer.StartHBase(ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: q.list("%[2]s:2181"), RegionServers: 2, SessionTimeout: 90 * time.Second,
		Dir: filepath.Join(q.dir, "hbase"), Enter: q.outside.Enter,
	})
	check(t, err)
	peer.EndWith(t, hbase.KillAll)
	client, err := hbase.Driver(ctx)
	check(t, err)
	check(t, client.Create(ctx, table, family))
	check(t, client.Do(ctx, nil, "replicate", table, family))
	check(t, client.Do(ctx, nil, "add-local-peer", "local"))
	check(t, client.StartLoad(ctx, table, column))
	session := peer.Client(t, q.servers[0].addr, time.Minute)

	fiveMinutes := func(s *server, mean time.Duration) error { return s.slowDiskFor(mean, 5*time.Minute) }
	for _, step := range []struct {
		name     string
		cause    trouble
		strength time.Duration
	}{
		{"slow disks", on(everyone, fiveMinutes), 400 * time.Millisecond},
		{"a stall", stallAll, 8 * time.Second},
		{"a DNS outage with a change of leader", withoutDNS(on(leader, kill)), 35 * time.Second},
		{"a rolling restart", rollingRestart, 2 * time.Second},
	} {
		_, err := q.findLeader()
		check(t, err)
		check(t, step.cause(q, step.strength))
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
