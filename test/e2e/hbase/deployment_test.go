package hbase

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// deployment is three members, and an HBase of one master and one region server that has not been started yet.
type deployment struct {
	*watchedCluster
	hquorum peer.HquorumOptions
	hbase   peer.HBaseOptions
	nodes   []node

	// master and server are the latest processes. They keep their ports.
	master, server *peer.HBaseServer
	hasRows        bool // writeRows has been called
}

// newDeployment starts the members. prepare may be nil.
func newDeployment(t *testing.T, prepare func(*deployment)) *deployment {
	d := &deployment{
		watchedCluster: &watchedCluster{scenario: &scenario{t: t, ctx: t.Context(), begun: time.Now()}},
		hquorum:        peer.HquorumOptions{Admin: true},
		hbase:          peer.HBaseOptions{Version: peer.HBase26, SessionTimeout: usualTimeout, Unstarted: true},
	}
	if prepare != nil {
		prepare(d)
	}
	d.members = peer.Serve(t, 3, d.hquorum)
	var addresses []string
	for _, m := range d.members {
		addresses = append(addresses, m.Addr())
	}
	d.quorum, d.hbase.Quorum, d.hbase.Dir = d.members[0], strings.Join(addresses, ","), peer.Folder(t)
	var err error
	d.cluster, err = peer.StartHBase(d.ctx, d.hbase)
	d.must(err)
	peer.EndWith(t, d.cluster.KillAll)
	return d
}

func (d *deployment) root() string { return filepath.Join(d.cluster.Dir, "root") }

// start starts the master or the region server, with properties in the form name=value.
func (d *deployment) start(role peer.Role, properties ...string) {
	latest := &d.master
	if role == peer.RegionServer {
		latest = &d.server
	}
	port, err := peer.FreePort()
	d.must(err)
	if *latest != nil {
		port = (*latest).Port
	}
	*latest, err = d.cluster.StartAt(role, port, properties...)
	d.must(err)
}

// startBoth starts the master, and the region server unless it runs.
func (d *deployment) startBoth(properties ...string) {
	d.start(peer.Master, properties...)
	if d.server == nil || !d.server.Alive() {
		d.start(peer.RegionServer, properties...)
	}
}

// abortOn starts a master with these properties, and waits until it has exited. start starts HBase without them.
func (d *deployment) abortOn(properties ...string) (start func()) {
	d.start(peer.Master, properties...)
	poll.Until(d.t, 2*spare, "the master to abort", func() bool { return !d.master.Alive() })
	return func() { d.startBoth() }
}

func (d *deployment) killAll() {
	d.must(d.master.Kill())
	d.must(d.server.Kill())
}

func (d *deployment) shutDown() { d.must(d.cluster.Shutdown(d.ctx, 2*spare)) }

func (d *deployment) restartMembers(flags ...string) {
	for _, m := range d.members {
		d.must(m.Terminate(spare))
		m.Replace(m.Binary(), flags...)
		d.must(m.Restart())
	}
}

// awaitLog waits until the latest master or region server has logged some words.
func (d *deployment) awaitLog(words string) {
	d.t.Helper()
	d.must(d.await(2*spare, fmt.Sprintf("%q in a log", words), func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		return d.master.Said(words) || d.server != nil && d.server.Said(words), nil
	}))
}

// writeRows starts a correctly configured HBase, and fills a table.
func (d *deployment) writeRows() {
	d.startBoth()
	d.awaitLog("completed initialization")
	var err error
	d.client, err = d.cluster.Driver(d.ctx)
	d.must(err)
	d.run(createTable)
	d.run(putGetScan)
	d.hasRows = true
}

// outputAt runs a command on the members' machine, which can resolve the servers' names, and returns its output.
func (d *deployment) outputAt(view []string, args ...string) string {
	words := slices.Concat(d.hquorum.Enter, []string{d.members[0].Binary()}, args, view)
	return ask(d.ctx, words[0], words[1:]...)
}

// doctorReport returns the doctor's current findings. It is empty if the doctor knows no HBase.
func (d *deployment) doctorReport(view []string) (found doctor.Anomalies) {
	_ = json.Unmarshal([]byte(d.outputAt(view, "doctor", "-o", "json")), &found) // an error has no findings
	return found
}

// expectFirst waits until each member's first finding belongs to rule and contains all parts. `hquorum status` must
// then show a warning or a critical verdict.
func (d *deployment) expectFirst(limit time.Duration, rule string, parts ...string) {
	d.t.Helper()
	began := time.Now()
	d.must(d.await(limit, "the diagnosis", func(context.Context) (bool, error) {
		for _, view := range d.views()[:len(d.members)] {
			found := d.doctorReport(view).Rows
			if len(found) == 0 || found[0].Rule != rule || found[0].Severity == doctor.Info ||
				!hasAll(found[0].Message+" "+found[0].Advice, parts...) {
				time.Sleep(2 * time.Second)
				return false, fmt.Errorf("got\n%s\nwant %s first, with %q", d.outputAt(view, "doctor"), rule, parts)
			}
		}
		return true, nil
	}))
	status := d.outputAt(d.views()[1], "status")
	d.log("after %.0f s:\n%s\n%s", time.Since(began).Seconds(), status, d.outputAt(d.views()[1], "doctor"))
	if !strings.HasPrefix(status, "CRITICAL") && !strings.HasPrefix(status, "WARNING") {
		d.t.Errorf("got the status above; want a problem")
	}
}

// expectNoBlindRepair checks the doctor with --zk, which has no history. No mistake needs HBCK2, so the advice may
// mention it only after a check that rules the mistake out.
func (d *deployment) expectNoBlindRepair() {
	view := d.views()[len(d.members)]
	d.log("with --zk:\n%s", d.outputAt(view, "doctor"))
	found := d.doctorReport(view)
	for _, a := range slices.Concat(found.Rows, found.Pending) {
		before, _, repairs := strings.Cut(a.Advice, "hbck")
		if repairs && !hasAll(before, "hbase.rootdir", "repair nothing", "Only if") {
			d.t.Errorf("with --zk, got the advice %q; want no repair before hbase.rootdir is checked", a.Advice)
		}
	}
}

// expectHealthy waits until each member reports HEALTHY, and counts the rows.
func (d *deployment) expectHealthy() {
	d.t.Helper()
	for _, view := range d.views()[:len(d.members)] {
		d.must(d.await(2*spare, "HEALTHY", func(context.Context) (bool, error) {
			if status := d.outputAt(view, "status"); !strings.HasPrefix(status, "HEALTHY") {
				time.Sleep(2 * time.Second)
				return false, fmt.Errorf("got\n%s", status)
			}
			return true, nil
		}))
	}
	d.log("%s", d.outputAt(d.views()[0], "incident"))
	if d.hasRows {
		d.must(d.readable())
		d.log("all %d rows are there", rows)
	}
}

// expectNoAlarm fails the test if a member has a warning or a critical verdict from now on.
func (d *deployment) expectNoAlarm() {
	var listening sync.WaitGroup
	d.t.Cleanup(listening.Wait)
	listening.Go(func() {
		for ; d.ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
			all, _ := d.verdicts()
			if slices.ContainsFunc(all, func(v verdict) bool { return v.State == "warning" || v.State == "critical" }) {
				d.t.Errorf("got the verdicts %q; want no alarm", all)
				return
			}
		}
	})
}
