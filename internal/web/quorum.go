package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

var quorumProblems = prometheus.NewDesc("hquorum_quorum_problems",
	"Problems of the quorum itself that this rule of the doctor finds.", []string{"rule", "name"}, nil)

type ownProblems struct{ seen *monitor.Monitor }

// QuorumMetrics returns a collector of the findings about the quorum itself. l must have a census.
func QuorumMetrics(l *monitor.Monitor) prometheus.Collector { return ownProblems{l} }

// Describe implements prometheus.Collector.
func (ownProblems) Describe(out chan<- *prometheus.Desc) { out <- quorumProblems }

// Collect implements prometheus.Collector.
func (p ownProblems) Collect(out chan<- prometheus.Metric) {
	found := map[string]float64{}
	for _, a := range p.seen.Members().Problems {
		found[a.Rule]++
	}
	for _, r := range doctor.MemberRules() {
		out <- prometheus.MustNewConstMetric(quorumProblems, prometheus.GaugeValue, found[r.ID], r.ID, r.Name)
	}
}
