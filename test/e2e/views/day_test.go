package views

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDay runs through a day in the life of an HBase at high speed. At each step, look-ups must agree with HBase's own
// client, and the model must show who runs and why a server left. Afterwards, the history must give the answers that
// the quorum gave at the time.
func TestDay(t *testing.T) {
	suite.In(t, suite.Views, suite.Alone)
	for _, row := range []struct {
		hbase  peer.HBaseVersion
		quorum string
		suite  suite.Name
	}{
		{peer.HBase25, onMembers, suite.Alone},
		{peer.HBase26, onMembers, suite.Views},
		{peer.HBase22, onMembers, suite.Views},
		{peer.HBase26, peer.ZooKeeperVersion, suite.Views},
		{peer.HBase22, peer.OldZooKeeper, suite.Views},
	} {
		t.Run(fmt.Sprintf("HBase %s on %s", row.hbase, row.quorum), func(t *testing.T) {
			suite.In(t, row.suite)
			peer.SideBySide(t, func(t *testing.T) { newDay(t, row.quorum).live(row.hbase, row.suite == suite.Alone) })
		})
	}
}

// live plays the day. With a browser, it needs the CPU to itself.
func (d *day) live(version peer.HBaseVersion, withBrowser bool) {
	// The history has only znodes, so the commands must not call HBase. The members do, until they restart.
	d.t.Setenv("HQUORUM_HBASE_CHECKS", "false")
	ctx, lookups := d.t.Context(), newScene(d)
	d.start(peer.HBaseOptions{Version: version, RegionServers: 2})
	morning, status := time.Now(), d.status()
	master, backup := status.Active, status.Backups[0]
	d.look("in the morning")

	meta := lookups.work()
	killed, stopped := meta.String(), lookups.other(meta.String())
	d.must(d.java.Create(ctx, "old", "cf"))
	d.must(d.java.Disable(ctx, "old"))
	d.must(d.java.Snapshot(ctx, "snap", table))
	d.must(d.java.AddPeer(ctx, "dr", d.quorum.Addr()+":/hbase-dr"))
	d.inModel("what HBase reports", func(m *model) error { return m.shows(status) })
	d.look("a table was disabled")
	d.must(peer.Client(d.t, d.quorum.Addr(), 10*time.Second).Delete("/hbase/backup-masters/"+backup, -1))
	d.look("a znode was deleted by hand")

	var page *sight
	if withBrowser {
		page = watch(d)
	}
	page.showsCrash(killed, func() { lookups.serverDies(meta) })
	d.missed(killed)
	d.left(hbasemodel.RegionServerOffline, killed, hbasemodel.CauseExpired)
	d.look("a region server died")

	d.must(d.hbase.AwaitRecovery(ctx, patience))
	page.showsFailover(master, backup, func() { d.must(d.server(master).Kill()) })
	page.end()
	d.elected(backup)
	d.left(hbasemodel.MasterLost, master, hbasemodel.CauseExpired)
	d.inModel("the takeover", func(m *model) error { return m.showsTakeover(master, backup) })
	d.look("the master died")
	evening := time.Now()

	lookups.quorumDies()
	d.must(d.server(stopped).Signal(syscall.SIGTERM)) // it deletes its znode, and then closes its session
	d.left(hbasemodel.RegionServerOffline, stopped, hbasemodel.CauseClosed, hbasemodel.CauseWithdrawn)
	d.must(d.hbase.KillAll())

	d.remembered()
	d.explained(morning, evening, master, map[string]hbasemodel.Cause{
		killed: hbasemodel.CauseExpired, master: hbasemodel.CauseExpired, backup: hbasemodel.CauseDeleted,
	})
	if d.member != nil {
		d.allDecodes()
	}
}
