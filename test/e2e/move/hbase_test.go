package move

import (
	"context"
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var release = flag.String("hbase", string(peer.HBase26), "the HBase that TestHBase takes")

// TestHBaseSurvivesAMoveThereAndBack moves the ensemble of a running, replicating HBase to hquorum and back under a
// load of puts. No HBase process may exit, no put may fail, and the master must still create tables.
func TestHBaseSurvivesAMoveThereAndBack(t *testing.T) {
	suite.In(t, suite.Move)
	const table, family, column = "orders", "cf", "cf:a"
	z := startEnsemble(t)
	cluster, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: peer.HBaseVersion(*release), Quorum: strings.Join(z.addresses(), ","), RegionServers: 2, SessionTimeout: timeout * time.Millisecond,
		Progress: func(line string) { t.Log(line) },
	})
	if cluster != nil {
		peer.EndWith(t, cluster.KillAll)
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	client, err := cluster.Driver(ctx)
	if err != nil {
		t.Fatal(err)
	}
	servers := len(cluster.Alive())
	if err := client.Create(ctx, table, family); err != nil {
		t.Fatal(err)
	}
	if err := client.AddPeer(ctx, "dr", z.addresses()[0]+":/hbase-dr"); err != nil {
		t.Fatal(err)
	}
	if err := client.StartLoad(ctx, table, column); err != nil {
		t.Fatal(err)
	}
	m := join(t, z)
	warned := false
	logLine := func(line string) {
		t.Log(line)
		warned = warned || strings.Contains(line, "replication peers (dr)")
	}
	if err := m.Move(ctx, z.servers, logLine); err != nil {
		t.Fatal(err)
	}
	if !warned {
		t.Error("nobody says that replication puts up with little")
	}
	if err := client.Create(ctx, table+"-there", family); err != nil {
		t.Errorf("on hquorum: %v", err)
	}
	began := time.Now()
	if err := m.Leave(ctx, z.servers, logLine); err != nil {
		t.Fatal(err)
	}
	t.Logf("the way back took %.1f s", time.Since(began).Seconds())
	if err := client.Create(ctx, table+"-back", family); err != nil {
		t.Errorf("on ZooKeeper again: %v", err)
	}
	load, err := client.StopLoad(ctx)
	if err != nil || load.Failed > 0 || load.Acked == 0 {
		t.Errorf("puts: %+v, %v", load, err)
	}
	t.Logf("puts: %+v", load)
	lost, err := client.Verify(ctx, table, column)
	if err != nil || len(lost) > 0 {
		t.Errorf("%d rows that were acknowledged are not there: %v", len(lost), err)
	}
	if alive := len(cluster.Alive()); alive != servers {
		t.Errorf("%d of %d processes of HBase live on", alive, servers)
	}
}
