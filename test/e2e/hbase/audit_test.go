package hbase

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// verdict is a member's health verdict. It is zero if the member does not respond.
type verdict struct{ State, Headline, Unchecked string }

func (v verdict) healthy() bool { return v.State == "healthy" }

// verdicts returns each member's verdict, and the advice of all findings.
func (w *watchedCluster) verdicts() (all []verdict, advice string) {
	for _, m := range w.members {
		v, more := verdictAt(m.AdminAddr())
		all, advice = append(all, v), advice+more
	}
	return all, advice
}

func verdictAt(address string) (v verdict, advice string) {
	var status struct {
		Clusters [1]struct {
			Verdict   verdict
			Anomalies []struct{ Advice string }
		}
	}
	client := http.Client{Timeout: 5 * time.Second}
	if answer, err := client.Get("http://" + address + "/v1/status"); err == nil {
		_ = json.NewDecoder(answer.Body).Decode(&status) // an error is no verdict
		answer.Body.Close()
	}
	return status.Clusters[0].Verdict, fmt.Sprint(status.Clusters[0].Anomalies)
}

// startDashboard starts a second doctor, which reads no counters, and returns its address.
func (w *watchedCluster) startDashboard() string {
	address := peer.FreeAddress(w.t)
	p, err := peer.Start(filepath.Join(w.t.TempDir(), "dashboard.log"), w.members[0].Binary(), "dashboard",
		"--zk", w.quorum.Addr(), "--listen", address, "--hbase-counters=false", "--hbase-networks", "127.0.0.0/8")
	w.must(err)
	peer.EndWith(w.t, p.Kill)
	return address
}

// awaitAlarm logs the dashboard's verdict. If promised is set, it first waits for a warning or a critical verdict.
func (w *watchedCluster) awaitAlarm(dashboard string, promised bool) {
	w.t.Helper()
	poll.UntilNil(w.t, time.Minute, "an alarm without counters", func() error {
		got, _ := verdictAt(dashboard)
		if promised && got.State != "warning" && got.State != "critical" {
			return fmt.Errorf("got %q", got)
		}
		w.log("without counters: %q", got)
		return nil
	})
}

// healthAudit compares the members' verdicts with what a real client experiences. That client is the judge,
// testdata/Judge.java, which reads and writes one row in each region of judgeTable per round.
type healthAudit struct {
	sync.Mutex
	auditState
}

// auditState is what a healthAudit has observed so far.
type auditState struct {
	// failingSince is when the judge's current run of failed rounds began, and servedSince is the same for successful
	// rounds. At most one of them is set.
	failingSince, servedSince time.Time
	// longestFalseHealthy is the longest time for which the judge had been failing while a member reported HEALTHY.
	longestFalseHealthy time.Duration
	// repairAdvice is the latest advice that has mentioned HBCK2.
	repairAdvice string
	// criticalHeadline is the headline of the latest critical verdict.
	criticalHeadline string
}

func (h *healthAudit) now() auditState {
	h.Lock()
	defer h.Unlock()
	return h.auditState
}

// startAudit runs a healthAudit until the current test ends.
func (w *watchedCluster) startAudit() *healthAudit {
	h, ctx := &healthAudit{}, w.t.Context()
	var running sync.WaitGroup
	w.t.Cleanup(running.Wait)
	repeat := func(do func()) {
		running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Second) {
				do()
			}
		})
	}
	repeat(func() {
		began, failed := time.Now(), 0
		err := w.client.Do(ctx, &failed, "run", "Judge")
		h.Lock()
		defer h.Unlock()
		if good := err == nil && failed == 0; good && h.servedSince.IsZero() {
			h.servedSince, h.failingSince = time.Now(), time.Time{}
		} else if !good && h.failingSince.IsZero() {
			h.servedSince, h.failingSince = time.Time{}, began
		}
	})
	var last verdict
	repeat(func() {
		verdicts, advice := w.verdicts()
		h.Lock()
		defer h.Unlock()
		if !h.failingSince.IsZero() && slices.ContainsFunc(verdicts, verdict.healthy) {
			h.longestFalseHealthy = max(h.longestFalseHealthy, time.Since(h.failingSince))
		}
		for _, v := range verdicts {
			if v.State == "critical" {
				h.criticalHeadline = v.Headline
			}
		}
		if hasAll(advice, "hbck") {
			h.repairAdvice = advice
		}
		if verdicts[1] != last {
			last = verdicts[1]
			w.log("served: %t; %q", h.failingSince.IsZero(), last)
		}
	})
	return h
}

// awaitHealthy waits until all members report HEALTHY.
func (w *watchedCluster) awaitHealthy() {
	w.t.Helper()
	w.must(w.await(2*spare, "HEALTHY", func(context.Context) (bool, error) {
		verdicts, _ := w.verdicts()
		if slices.ContainsFunc(verdicts, func(v verdict) bool { return !v.healthy() }) {
			time.Sleep(time.Second)
			return false, fmt.Errorf("got %q", verdicts)
		}
		return true, nil
	}))
}

// try causes the outage on a new cluster, lets it last for more than a minute, repairs it, and counts the rows.
func (o outage) try(t *testing.T, version peer.HBaseVersion) {
	s := startStagedCluster(t, version)
	w, dashboard := s.watchedCluster, s.startDashboard()
	w.startClients(judgeTable, mixedLoad)
	defer w.stopClients()
	w.awaitHealthy()
	h := w.startAudit()
	cure := o.cause(s)
	// The failure can begin late: a server redirects clients for two minutes after a region has left it.
	w.must(w.await(3*spare, "the judge to fail for more than a minute", func(context.Context) (bool, error) {
		failing := h.now().failingSince
		return o.clientsMaySucceed || !failing.IsZero() && time.Since(failing) > 65*time.Second, nil
	}))
	w.log("%s", w.awaitFinding(o.wantParts...))
	w.log("with --zk: %.200q", w.ask(w.views()[3], "status"))
	w.awaitAlarm(dashboard, !slices.Contains(missedByDefault[version], o.name))
	wrong := h.now().longestFalseHealthy
	cure()
	cured := time.Now()
	w.must(w.await(3*spare, "the judge to be served", func(context.Context) (bool, error) {
		s.supervise(&s.master) // 2.2.3 can hang when the server of hbase:meta dies, and aborts minutes later
		return !h.now().servedSince.IsZero(), nil
	}))
	w.awaitHealthy()
	found := h.now()
	var gone []string
	if s.truncated { // the judge fails while its table is disabled, but that is no outage
		found.longestFalseHealthy, gone = wrong, []string{judgeTable}
	}
	late := min(time.Since(cured), time.Since(found.servedSince))
	w.countRows(gone...)
	w.log("%s: HEALTHY until %.0f s into the failure, and %.0f s after the cure", o.name,
		found.longestFalseHealthy.Seconds(),
		late.Seconds())
	if found.longestFalseHealthy >= time.Minute || late >= time.Minute {
		w.t.Errorf("got a wrong verdict for %v and for %v, want less than a minute", found.longestFalseHealthy, late)
	}
	if !o.needsRepair && found.repairAdvice != "" {
		w.t.Errorf("got the advice %s, want no HBCK2 while HBase can recover by itself", found.repairAdvice)
	}
}

// TestDoctorAgreesWithClients checks that the verdict matches what a client experiences during each outage. Each outage
// gets its own cluster, so that none depends on another.
func TestDoctorAgreesWithClients(t *testing.T) {
	suite.In(t, suite.StorageOutages, suite.RegionOutages, suite.ServerOutages, suite.OldOutages, suite.Sample)
	stage := func(outages []outage, version peer.HBaseVersion, suites ...suite.Name) {
		for _, o := range outages {
			t.Run(fmt.Sprint(version, "/", o.name), func(t *testing.T) {
				suite.In(t, suites...)
				peer.SideBySide(t, func(t *testing.T) { o.try(t, version) })
			})
		}
	}
	stage(storageOutages, peer.HBase26, suite.StorageOutages)
	stage(regionOutages, peer.HBase26, suite.RegionOutages)
	stage(serverOutages[:1], peer.HBase26, suite.ServerOutages, suite.Sample)
	stage(serverOutages[1:], peer.HBase26, suite.ServerOutages)
	all := slices.Concat(storageOutages, regionOutages, serverOutages)
	stage(slices.DeleteFunc(all, func(o outage) bool { return !o.alsoOnHBase22 }), peer.HBase22, suite.OldOutages)
}
