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

// verdict is what a member says. It is zero if the member does not answer.
type verdict struct{ State, Headline, Unchecked string }

func (v verdict) healthy() bool { return v.State == "healthy" }

// verdicts asks all members. It also returns the advice for all problems.
func (w *ward) verdicts() (all []verdict, advice string) {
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
func (w *ward) startDashboard() string {
	address := peer.FreeAddress(w.t)
	p, err := peer.Start(filepath.Join(w.t.TempDir(), "dashboard.log"), w.members[0].Binary(), "dashboard",
		"--zk", w.quorum.Addr(), "--listen", address, "--hbase-counters=false", "--hbase-networks", "127.0.0.0/8")
	w.must(err)
	peer.EndWith(w.t, p.Kill)
	return address
}

// awaitAlarm logs the dashboard's verdict. If an alarm is promised, it first waits for one.
func (w *ward) awaitAlarm(dashboard string, promised bool) {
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

// hearing compares the members' verdicts with the experience of testdata/Judge.java.
type hearing struct {
	sync.Mutex
	findings
}

// findings are the state of a hearing.
type findings struct {
	// failing is when the first of the judge's failed rounds in a row began. served is the same for good rounds.
	failing, served time.Time
	// wrong is the longest time for which the judge had failed when a member said HEALTHY.
	wrong time.Duration
	// repair is any advice that has named HBCK2.
	repair string
	// critical is the headline of any critical verdict.
	critical string
}

func (h *hearing) now() findings {
	h.Lock()
	defer h.Unlock()
	return h.findings
}

// hear runs a hearing until the current test ends.
func (w *ward) hear() *hearing {
	h, ctx := &hearing{}, w.t.Context()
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
		if good := err == nil && failed == 0; good && h.served.IsZero() {
			h.served, h.failing = time.Now(), time.Time{}
		} else if !good && h.failing.IsZero() {
			h.served, h.failing = time.Time{}, began
		}
	})
	var last verdict
	repeat(func() {
		verdicts, advice := w.verdicts()
		h.Lock()
		defer h.Unlock()
		if !h.failing.IsZero() && slices.ContainsFunc(verdicts, verdict.healthy) {
			h.wrong = max(h.wrong, time.Since(h.failing))
		}
		for _, v := range verdicts {
			if v.State == "critical" {
				h.critical = v.Headline
			}
		}
		if hasAll(advice, "hbck") {
			h.repair = advice
		}
		if verdicts[1] != last {
			last = verdicts[1]
			w.log("served: %t; %q", h.failing.IsZero(), last)
		}
	})
	return h
}

// awaitHealthy waits until all members say HEALTHY.
func (w *ward) awaitHealthy() {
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

// try stages an outage on a new cluster, lets it last for more than a minute, cures it, and counts the rows.
func (o outage) try(t *testing.T, version peer.HBaseVersion) {
	s := startSet(t, version)
	w, dashboard := s.ward, s.startDashboard()
	w.startClients(judged, mixedLoad)
	defer w.stopClients()
	w.awaitHealthy()
	h := w.hear()
	cure := o.cause(s)
	// The failure can begin late: a server redirects clients for two minutes after a region has left it.
	w.must(w.await(3*spare, "the judge to fail for more than a minute", func(context.Context) (bool, error) {
		failing := h.now().failing
		return o.spares || !failing.IsZero() && time.Since(failing) > 65*time.Second, nil
	}))
	w.log("%s", w.diagnosed(o.says...))
	w.log("with --zk: %.200q", w.ask(w.views()[3], "status"))
	w.awaitAlarm(dashboard, !slices.Contains(missedByDefault[version], o.name))
	wrong := h.now().wrong
	cure()
	cured := time.Now()
	w.must(w.await(3*spare, "the judge to be served", func(context.Context) (bool, error) {
		s.supervise(&s.master) // 2.2.3 can hang when the server of hbase:meta dies, and aborts minutes later
		return !h.now().served.IsZero(), nil
	}))
	w.awaitHealthy()
	found := h.now()
	var gone []string
	if s.truncated { // the judge fails while its table is disabled, but that is no outage
		found.wrong, gone = wrong, []string{judged}
	}
	late := min(time.Since(cured), time.Since(found.served))
	w.countRows(gone...)
	w.log("%s: HEALTHY until %.0f s into the failure, and %.0f s after the cure", o.name, found.wrong.Seconds(),
		late.Seconds())
	if found.wrong >= time.Minute || late >= time.Minute {
		w.t.Errorf("got a wrong verdict for %v and for %v, want less than a minute", found.wrong, late)
	}
	if !o.needsRepair && found.repair != "" {
		w.t.Errorf("got the advice %s, want no HBCK2 while HBase can recover by itself", found.repair)
	}
}

// TestDoctorAgreesWithClients stages each outage on a cluster of its own, so that none depends on another.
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
	stage(slices.DeleteFunc(all, func(o outage) bool { return !o.main }), peer.HBase22, suite.OldOutages)
}
