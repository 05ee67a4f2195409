package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file exports the doctor's verdicts and findings as Prometheus metrics.

var (
	doctorProblems = prometheus.NewDesc("hquorum_doctor_problems",
		"Problems that the doctor finds in this HBase cluster.", []string{"cluster", "severity"}, nil)
	doctorSubjects = prometheus.NewDesc("hquorum_doctor_problem_subjects",
		"Servers, tables or znodes that have this problem.", []string{"cluster", "rule", "name", "severity"}, nil)
	masterReady = prometheus.NewDesc("hquorum_hbase_master_ready",
		"1 if the active master has finished its initialization. Missing until it has answered.",
		[]string{"cluster"}, nil)
	regionsByState = prometheus.NewDesc("hquorum_hbase_regions",
		"Regions of enabled tables in this state. Missing while the regions are not checked.",
		[]string{"cluster", "state"}, nil)
	verdictState = prometheus.NewDesc("hquorum_hbase_verdict",
		"1 for the state of the verdict: healthy, unchecked, warning or critical.", []string{"cluster", "state"}, nil)
)

// clusterCollector exports the doctor's results as metrics.
type clusterCollector struct{ monitor *monitor.Monitor }

// Metrics returns a collector of the verdict and the findings for each cluster.
func Metrics(l *monitor.Monitor) prometheus.Collector { return clusterCollector{l} }

// Describe implements prometheus.Collector.
func (clusterCollector) Describe(out chan<- *prometheus.Desc) {
	out <- doctorProblems
	out <- doctorSubjects
	out <- masterReady
	out <- regionsByState
	out <- verdictState
}

// Collect implements prometheus.Collector.
func (p clusterCollector) Collect(out chan<- prometheus.Metric) {
	gauge := func(desc *prometheus.Desc, n int, labels ...string) {
		if m, err := prometheus.NewConstMetric(desc, prometheus.GaugeValue, float64(n), labels...); err == nil {
			out <- m // skipped if a client has chosen a parent that is not UTF-8
		}
	}
	for _, c := range hbasemodel.WithoutJobs(p.monitor.Model().Clusters()) {
		found, err := p.monitor.Anomalies(c.Parent)
		if err != nil { // the cluster has just disappeared
			continue
		}
		n := doctor.Count(found.Rows)
		gauge(doctorProblems, n.Critical, c.Parent, string(doctor.Critical))
		gauge(doctorProblems, n.Warning, c.Parent, string(doctor.Warning))
		gauge(doctorProblems, n.Info, c.Parent, string(doctor.Info))
		subjects := map[[3]string]int{}
		for _, a := range found.Rows {
			if !a.Early { // alerts on single rules rely on the time that a rule waits
				subjects[[3]string{a.Rule, a.Name, string(a.Severity)}] += max(len(a.Instances), 1)
			}
		}
		for labels, n := range subjects {
			gauge(doctorSubjects, n, c.Parent, labels[0], labels[1], labels[2])
		}
		masters, err := p.monitor.Model().Masters(c.Parent)
		if err != nil {
			continue
		}
		if m := masters.Active; m != nil && m.Readiness != nil {
			gauge(masterReady, oneIf(m.Readiness.State == hbasemodel.MasterReady), c.Parent)
		}
		v := found.Verdict
		for _, state := range []doctor.Health{monitor.Healthy, monitor.Unchecked, monitor.Warning, monitor.Critical} {
			gauge(verdictState, oneIf(v.State == state), c.Parent, string(state))
		}
		if r := v.Regions; r != nil {
			gauge(regionsByState, r.Open, c.Parent, "open")
			gauge(regionsByState, r.InTransition, c.Parent, "in_transition")
			gauge(regionsByState, r.Offline, c.Parent, "offline")
			gauge(regionsByState, r.Missing, c.Parent, "missing")
			gauge(regionsByState, r.Overlapping, c.Parent, "overlapping")
		}
	}
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

var quorumProblems = prometheus.NewDesc("hquorum_quorum_problems",
	"Problems of the quorum itself that this rule of the doctor finds.", []string{"rule", "name"}, nil)

type quorumCollector struct{ monitor *monitor.Monitor }

// QuorumMetrics returns a collector of the findings about the quorum itself. l must have monitor.Options.PeerStatus.
func QuorumMetrics(l *monitor.Monitor) prometheus.Collector { return quorumCollector{l} }

// Describe implements prometheus.Collector.
func (quorumCollector) Describe(out chan<- *prometheus.Desc) { out <- quorumProblems }

// Collect implements prometheus.Collector.
func (p quorumCollector) Collect(out chan<- prometheus.Metric) {
	found := map[string]float64{}
	for _, a := range p.monitor.Members().Problems {
		found[a.Rule]++
	}
	for _, r := range doctor.MemberRules() {
		out <- prometheus.MustNewConstMetric(quorumProblems, prometheus.GaugeValue, found[r.ID], r.ID, r.Name)
	}
}
