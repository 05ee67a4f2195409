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

// TestDayOfHBaseIsShownCorrectly runs through a day in the life of an HBase at high speed. At each step, look-ups must
// agree with HBase's own client, and the model must show who runs and why a server left. Afterwards, the history must
// give the answers that the quorum gave at the time.
func TestDayOfHBaseIsShownCorrectly(t *testing.T) {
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
			peer.SideBySide(t, func(t *testing.T) { newDay(t, row.quorum).play(row.hbase, row.suite == suite.Alone) })
		})
	}
}

// play runs the day's events. With a browser, it needs the CPU to itself.
func (d *day) play(version peer.HBaseVersion, withBrowser bool) {
	// The history has only znodes, so the commands must not call HBase. The members do, until they restart.
	d.t.Setenv("HQUORUM_HBASE_CHECKS", "false")
	ctx, lookups := d.t.Context(), newScene(d)
	d.start(peer.HBaseOptions{Version: version, RegionServers: 2})
	morning, status := time.Now(), d.status()
	master, backup := status.Active, status.Backups[0]
	d.recordAnswers("in the morning")

	meta := lookups.work()
	killed, stopped := meta.String(), lookups.other(meta.String())
	d.must(d.java.Create(ctx, "old", "cf"))
	d.must(d.java.Disable(ctx, "old"))
	d.must(d.java.Snapshot(ctx, "snap", table))
	d.must(d.java.AddPeer(ctx, "dr", d.quorum.Addr()+":/hbase-dr"))
	d.awaitModel("what HBase reports", func(m *model) error { return m.shows(status) })
	d.recordAnswers("a table was disabled")
	d.must(peer.Client(d.t, d.quorum.Addr(), 10*time.Second).Delete("/hbase/backup-masters/"+backup, -1))
	d.recordAnswers("a znode was deleted by hand")

	var page *browserPage
	if withBrowser {
		page = openPage(d)
	}
	page.showsCrash(killed, func() { lookups.serverDies(meta) })
	d.awaitRemoval(killed)
	d.expectDeparture(hbasemodel.RegionServerOffline, killed, hbasemodel.CauseExpired)
	d.recordAnswers("a region server died")

	d.must(d.hbase.AwaitRecovery(ctx, waitLimit))
	page.showsFailover(master, backup, func() { d.must(d.server(master).Kill()) })
	page.end()
	d.awaitActiveMaster(backup)
	d.expectDeparture(hbasemodel.MasterLost, master, hbasemodel.CauseExpired)
	d.awaitModel("the takeover", func(m *model) error { return m.showsTakeover(master, backup) })
	d.recordAnswers("the master died")
	evening := time.Now()

	lookups.quorumDies()
	d.must(d.server(stopped).Signal(syscall.SIGTERM)) // it deletes its znode, and then closes its session
	d.expectDeparture(hbasemodel.RegionServerOffline, stopped, hbasemodel.CauseClosed, hbasemodel.CauseWithdrawn)
	d.must(d.hbase.KillAll())

	d.expectRecordedAnswers()
	d.expectHistoryExplains(morning, evening, master, map[string]hbasemodel.Cause{
		killed: hbasemodel.CauseExpired, master: hbasemodel.CauseExpired, backup: hbasemodel.CauseDeleted,
	})
	if d.member != nil {
		d.expectAllDecodes()
	}
}
