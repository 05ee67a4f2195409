package past

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestNight puts an HBase through a bad night, and then asks for the incident report. The report
// must list everything that went wrong, with its cause and who caused it.
func TestNight(t *testing.T) {
	suite.In(t, suite.Views)
	for _, zookeeper := range []string{"", peer.ZooKeeperVersion} {
		t.Run("on "+cmp.Or(zookeeper, "hquorum"), func(t *testing.T) {
			d := &day{T: t}
			if zookeeper == "" {
				d.onHquorum()
			} else {
				d.onZooKeeper(zookeeper)
			}
			d.incident(zookeeper == "")
		})
	}
}

// happened is an entry that the incident report must have.
type happened struct {
	kind    hbasemodel.EventKind
	subject string
	cause   hbasemodel.Cause
}

func (d *day) incident(onHquorum bool) {
	d.start(peer.HBase26, 3)
	begun := time.Now()
	d.must(errors.Join(d.client.Create(d.Context(), "orders", "cf"), d.client.Create(d.Context(), "old", "cf")))
	status := d.status()
	backup, master := status.Backups[0], status.Active
	paused, killed := status.RegionServers[0], status.RegionServers[1]

	server, err := d.hbase.ByName(paused)
	d.must(err)
	d.must(server.Signal(syscall.SIGSTOP))
	d.must(d.hbase.AwaitStatus(d.Context(), patience, paused+" to be missed", func(s peer.Status) bool { return !slices.Contains(s.RegionServers, paused) }))
	d.must(server.Signal(syscall.SIGCONT))
	_ = server.Wait(patience) // it aborts

	stopped := d.join()
	d.must(d.client.Split(d.Context(), "orders", "m"))
	d.kill(killed, func(s peer.Status) bool { return !slices.Contains(s.RegionServers, killed) })
	server, err = d.hbase.ByName(stopped)
	d.must(err)
	d.must(server.Signal(syscall.SIGTERM))
	_ = server.Wait(patience) // Java's exit code reports the signal
	d.must(d.client.Drop(d.Context(), "old"))
	byHand := peer.Client(d.T, d.quorum.Addr(), 10*time.Second)
	d.must(byHand.Delete("/hbase/backup-masters/"+backup, -1))
	d.must(byHand.Delete("/hbase/flush-table-proc/abort", -1))
	if onHquorum { // Restart kills it, so first ask a question that waits until the history is written
		d.read(new(lookout.History), append([]string{"history", "/hbase"}, d.past...)...)
		d.must(d.quorum.Restart())
	}
	d.failOver(master, backup)

	args := slices.Concat([]string{"incident", "--since", begun.Format(time.RFC3339Nano)}, d.past)
	var page lookout.Incident
	d.read(&page, args...)
	d.Log(d.text(args...))
	for _, want := range []happened{
		{hbasemodel.RegionServerOffline, paused, hbasemodel.CauseExpired},
		{hbasemodel.RegionServerOffline, killed, hbasemodel.CauseExpired},
		{hbasemodel.RegionServerOffline, stopped, hbasemodel.CauseClosed},
		{hbasemodel.BackupLeft, backup, hbasemodel.CauseDeleted},
		{hbasemodel.MasterLost, master, hbasemodel.CauseExpired},
		{hbasemodel.MasterElected, backup, ""},
		{hbasemodel.TableState, "old", ""},
		{hbasemodel.ZnodeChanged, "/hbase/flush-table-proc/abort", ""},
	} {
		at := slices.IndexFunc(page.Rows, func(h lookout.Happening) bool {
			return h.Kind == want.kind && h.Subject == want.subject && (h.Cause == want.cause || h.Cause == hbasemodel.CauseWithdrawn && want.cause == hbasemodel.CauseClosed)
		})
		if at < 0 {
			d.Errorf("the page lacks %+v", want)
			continue
		}
		if h := page.Rows[at]; want.cause == hbasemodel.CauseExpired && (h.Heard.IsZero() || !h.Heard.Before(h.Time)) {
			d.Errorf("%s was heard last at %v, and left at %v", want.subject, h.Heard, h.Time)
		}
	}
	if outage := slices.ContainsFunc(page.Rows, func(h lookout.Happening) bool { return h.Kind == hbasemodel.OutageSeen }); outage != onHquorum {
		d.Errorf("an outage of the quorum is told: %v", outage)
	}
	if !slices.IsSortedFunc(page.Rows, func(a, b lookout.Happening) int { return a.Time.Compare(b.Time) }) || len(page.Summary) < 4 || len(page.Untold) == 0 {
		d.Errorf("%+v", page)
	}
}

// join starts one more region server, and returns its name once the master knows it.
func (d *day) join() (name string) {
	d.Helper()
	before := d.status().RegionServers
	_, err := d.hbase.Start(peer.RegionServer)
	d.must(err)
	d.must(d.hbase.AwaitStatus(d.Context(), patience, "another region server", func(s peer.Status) bool {
		i := slices.IndexFunc(s.RegionServers, func(server string) bool { return !slices.Contains(before, server) })
		if i >= 0 {
			name = s.RegionServers[i]
		}
		return i >= 0
	}))
	return name
}

// text returns a command's human-readable output.
func (d *day) text(args ...string) string {
	d.Helper()
	root := cli.Command("")
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(io.Discard)
	root.SetArgs(args)
	d.must(root.ExecuteContext(d.Context()))
	return out.String()
}
