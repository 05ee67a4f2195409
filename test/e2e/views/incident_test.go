package views

import (
	"errors"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestNightOfFaultsIsInTheIncidentReport puts an HBase through a bad night, and then asks for the incident report. The
// report must list everything that went wrong, with its cause and who caused it.
func TestNightOfFaultsIsInTheIncidentReport(t *testing.T) {
	suite.In(t, suite.Views)
	for _, quorum := range []string{onMembers, peer.ZooKeeperVersion} {
		t.Run("on "+quorum, func(t *testing.T) { newDay(t, quorum).incident(quorum == onMembers) })
	}
}

// wantEvent is an entry that the incident report must have.
type wantEvent struct {
	kind    hbasemodel.EventKind
	subject string
	cause   hbasemodel.Cause
}

func (d *day) incident(onHquorum bool) {
	d.start(peer.HBaseOptions{Version: peer.HBase26, RegionServers: 3, SessionTimeout: 6 * time.Second})
	begun := time.Now()
	d.must(errors.Join(d.java.Create(d.t.Context(), "orders", "cf"), d.java.Create(d.t.Context(), "old", "cf")))
	status := d.status()
	backup, master := status.Backups[0], status.Active
	paused, killed := status.RegionServers[0], status.RegionServers[1]

	server := d.server(paused)
	d.must(server.Signal(syscall.SIGSTOP))
	d.awaitRemoval(paused)
	d.must(server.Signal(syscall.SIGCONT))
	_ = server.Wait(waitLimit) // it aborts

	stopped := d.addRegionServer()
	d.must(d.java.Split(d.t.Context(), "orders", "m"))
	d.must(d.server(killed).Kill())
	d.awaitRemoval(killed)
	server = d.server(stopped)
	d.must(server.Signal(syscall.SIGTERM))
	_ = server.Wait(waitLimit) // Java's exit code reports the signal
	d.must(d.java.Drop(d.t.Context(), "old"))
	byHand := peer.Client(d.t, d.quorum.Addr(), 10*time.Second)
	d.must(byHand.Delete("/hbase/backup-masters/"+backup, -1))
	d.must(byHand.Delete("/hbase/flush-table-proc/abort", -1))
	if onHquorum {
		d.flushHistory()
		d.must(d.quorum.Restart())
	}
	d.must(d.hbase.AwaitRecovery(d.t.Context(), waitLimit))
	d.must(d.server(master).Kill())
	d.awaitActiveMaster(backup)

	args := slices.Concat([]string{"incident", "--since", begun.Format(time.RFC3339Nano)}, d.pastFlags)
	var page apitypes.Incident
	d.read(&page, args...)
	text, err := d.run(args...)
	d.must(err)
	d.t.Log(text)
	for _, want := range []wantEvent{
		{hbasemodel.RegionServerOffline, paused, hbasemodel.CauseExpired},
		{hbasemodel.RegionServerOffline, killed, hbasemodel.CauseExpired},
		{hbasemodel.RegionServerOffline, stopped, hbasemodel.CauseClosed},
		{hbasemodel.BackupLeft, backup, hbasemodel.CauseDeleted},
		{hbasemodel.MasterLost, master, hbasemodel.CauseExpired},
		{hbasemodel.MasterElected, backup, ""},
		{hbasemodel.TableState, "old", ""},
		{hbasemodel.ZnodeChanged, "/hbase/flush-table-proc/abort", ""},
	} {
		at := slices.IndexFunc(page.Rows, func(h apitypes.DescribedEvent) bool {
			return h.Kind == want.kind && h.Subject == want.subject &&
				(h.Cause == want.cause || h.Cause == hbasemodel.CauseWithdrawn && want.cause == hbasemodel.CauseClosed)
		})
		if at < 0 {
			d.t.Errorf("the page lacks %+v", want)
			continue
		}
		if h := page.Rows[at]; want.cause == hbasemodel.CauseExpired && (h.Heard.IsZero() || !h.Heard.Before(h.Time)) {
			d.t.Errorf("%s was heard last at %v, and left at %v", want.subject, h.Heard, h.Time)
		}
	}
	if outage := slices.ContainsFunc(page.Rows,
		func(h apitypes.DescribedEvent) bool { return h.Kind == hbasemodel.OutageSeen }); outage != onHquorum {
		d.t.Errorf("an outage of the quorum is told: %v", outage)
	}
	if !slices.IsSortedFunc(page.Rows, func(a, b apitypes.DescribedEvent) int { return a.Time.Compare(b.Time) }) ||
		page.Verdict.Headline == "" || len(page.Outages) == 0 || len(page.Untold) == 0 {
		d.t.Errorf("got %+v; want sorted rows, a verdict, outages, and untold events", page)
	}
}

// addRegionServer starts one more region server, and returns its name once the master knows it.
func (d *day) addRegionServer() (name string) {
	d.t.Helper()
	before := d.status().RegionServers
	_, err := d.hbase.Start(peer.RegionServer)
	d.must(err)
	d.must(d.hbase.AwaitStatus(d.t.Context(), waitLimit, "another region server", func(s peer.Status) bool {
		i := slices.IndexFunc(s.RegionServers, func(server string) bool { return !slices.Contains(before, server) })
		if i >= 0 {
			name = s.RegionServers[i]
		}
		return i >= 0
	}))
	return name
}
