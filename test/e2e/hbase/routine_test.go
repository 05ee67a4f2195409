package hbase

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// restart stops one of two masters and two region servers, and starts it again.
func (w *watchedCluster) restart(name string) {
	server, err := w.cluster.ByName(name)
	w.must(err)
	w.terminate(server)
	_, err = w.cluster.StartAt(server.Role, server.Port)
	w.must(err)
	w.must(w.cluster.AwaitStatus(w.ctx, 2*spare, "all servers", func(s peer.Status) bool {
		return s.Active != "" && s.Active != name && len(s.Backups) == 1 && len(s.RegionServers) == 2 &&
			!slices.Contains(s.RegionServers, name)
	}))
	w.must(w.client.AwaitInitialised(w.ctx))
	w.log("restarted the %s %s", server.Role, name)
}

// restartWithoutCounters restarts the members one at a time, without the counters, and with or without the checks.
func (w *watchedCluster) restartWithoutCounters(checks bool) {
	for _, m := range w.members {
		w.must(m.Terminate(spare))
		m.Replace(m.Binary(), "--hbase-counters=false", fmt.Sprint("--hbase-checks=", checks))
		w.must(m.Restart())
	}
}

// TestRoutineShowsNothingRed performs a day's routine maintenance in a few minutes. The incident report must show no
// failure.
func TestRoutineShowsNothingRed(t *testing.T) {
	suite.In(t, suite.Routine)
	peer.ShareCores(t)
	for _, version := range []peer.HBaseVersion{peer.HBase22, peer.HBase25, peer.HBase26} {
		peer.RunSideBySide(t, string(version), func(t *testing.T) {
			w := startWatchedCluster(t, peer.HBaseOptions{
				Version: version, Masters: 2, RegionServers: 2, SessionTimeout: usualTimeout,
			})
			w.awaitHealthy() // a slow start of HBase is no routine work
			since := time.Now().Format(time.RFC3339Nano)
			w.restartWithoutCounters(true)
			w.awaitHealthy()
			w.doRoutine()
			w.awaitHealthy()
			w.expectNothingRed(since)
		})
	}
}

func (w *watchedCluster) doRoutine() {
	for _, command := range []string{"create", "fill", "flush judged", "compact judged", "truncate", "read-only"} {
		w.stage(strings.Fields(command)...)
	}
	w.must(w.client.Snapshot(w.ctx, "nightly", table))
	w.must(w.client.DeleteSnapshot(w.ctx, "nightly"))
	w.must(w.client.Drop(w.ctx, judgeTable))
	w.must(w.client.Split(w.ctx, table, "row00005"))
	w.must(w.client.Do(w.ctx, nil, "balancer-off"))
	status, err := w.client.Status(w.ctx)
	w.must(err)
	for _, name := range append(status.RegionServers, status.Active) {
		w.restart(name)
		w.must(w.cluster.AwaitRecovery(w.ctx, spare))
	}
}

func (w *watchedCluster) expectNothingRed(since string) {
	text := w.ask(w.views()[0], "incident", "--since", since)
	w.log("%s", text)
	want := []string{"Rolling restart of 3 quorum members", "Rolling restart of 2 region servers and 1 master"}
	if !hasAll(text, want...) {
		w.t.Errorf("got the incident above; want %q in it", want)
	}
	var page apitypes.Incident
	w.must(json.Unmarshal([]byte(w.ask(w.views()[0], "incident", "--since", since, "-o", "json")), &page))
	for _, h := range page.Rows {
		page.Members = append(page.Members, incident.EntryOf(&h))
	}
	for _, e := range page.Members {
		if e.Tone == apitypes.Bad && e.Severity != doctor.Warning {
			w.t.Errorf("got %q %q in red; want nothing red", e.Text, e.Details)
		}
	}
	for _, p := range page.Verdicts {
		if p.State == string(monitor.Critical) {
			w.t.Errorf("got a critical verdict from %v to %v; want none", p.From, p.Until)
		}
	}
}
