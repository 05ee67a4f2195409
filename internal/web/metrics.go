package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file exports the doctor's verdicts and findings, and the state of each cluster, as Prometheus metrics.

var (
	doctorProblems = prometheus.NewDesc("hquorum_doctor_problems",
		"Problems that the doctor finds in this HBase cluster.", []string{"cluster", "severity"}, nil)
	doctorSubjects = prometheus.NewDesc("hquorum_doctor_problem_subjects",
		"Servers, tables or znodes that have this problem, once it has lasted as long as its rule requires.",
		[]string{"cluster", "rule", "name", "severity"}, nil)
	doctorCauses = prometheus.NewDesc("hquorum_doctor_causes",
		"Servers, tables or znodes that have this problem, unless another problem explains it. A problem counts as "+
			"soon as the doctor shows it.",
		[]string{"cluster", "rule", "name", "severity"}, nil)
	mastersByState = prometheus.NewDesc("hquorum_hbase_masters",
		"Masters in this state: active, backup or not_answering.", []string{"cluster", "state"}, nil)
	serversByState = prometheus.NewDesc("hquorum_hbase_region_servers",
		"Region servers in this state: up, not_answering, failed or stopped.", []string{"cluster", "state"}, nil)
	masterReady = prometheus.NewDesc("hquorum_hbase_master_ready",
		"1 if the active master has finished its initialization. Absent until it has answered.",
		[]string{"cluster"}, nil)
	regionsByState = prometheus.NewDesc("hquorum_hbase_regions",
		"Regions of enabled tables in this state: open, in_transition, offline, missing or overlapping. Absent while "+
			"the regions are not checked.",
		[]string{"cluster", "state"}, nil)
	verdictState = prometheus.NewDesc("hquorum_hbase_verdict",
		"1 for the doctor's verdict, and 0 for the other states: healthy, unchecked, warning or critical.",
		[]string{"cluster", "state"}, nil)
	peerEnabled = prometheus.NewDesc("hquorum_hbase_replication_peer_enabled",
		"1 if this replication peer is enabled, and 0 if it is disabled.", []string{"cluster", "peer"}, nil)
	peerLag = prometheus.NewDesc("hquorum_hbase_replication_lag_seconds",
		"How far this replication peer is behind. Absent while that is not known.", []string{"cluster", "peer"}, nil)
	peerWALs = prometheus.NewDesc("hquorum_hbase_replication_wals",
		"Closed WALs that wait for this peer. Absent while that is not known.", []string{"cluster", "peer"}, nil)
)

// clusterCollector exports the doctor's results as metrics.
type clusterCollector struct{ monitor *monitor.Monitor }

// Metrics returns a collector of the verdict, the findings, the servers and the peers of each cluster.
func Metrics(l *monitor.Monitor) prometheus.Collector { return clusterCollector{l} }

// Describe implements prometheus.Collector.
func (clusterCollector) Describe(out chan<- *prometheus.Desc) {
	out <- doctorProblems
	out <- doctorSubjects
	out <- doctorCauses
	out <- mastersByState
	out <- serversByState
	out <- masterReady
	out <- regionsByState
	out <- verdictState
	out <- peerEnabled
	out <- peerLag
	out <- peerWALs
}

// Collect implements prometheus.Collector.
func (p clusterCollector) Collect(out chan<- prometheus.Metric) {
	gauge := func(desc *prometheus.Desc, n int, labels ...string) { sendGauge(out, desc, float64(n), labels...) }
	for _, c := range hbasemodel.WithoutJobs(p.monitor.Model().Clusters()) {
		p.collectPeers(out, c.Parent)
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
		snapshot, err := p.monitor.Model().Snapshot(c.Parent)
		if err != nil {
			continue
		}
		servers := countRegionServers(snapshot, found.Verdict)
		for labels, n := range countCauses(found.Rows, servers["failed"]) {
			gauge(doctorCauses, n, c.Parent, labels[0], labels[1], labels[2])
		}
		for state, n := range servers {
			gauge(serversByState, n, c.Parent, state)
		}
		for state, n := range countMasters(snapshot) {
			gauge(mastersByState, n, c.Parent, state)
		}
		if m := snapshot.Masters.Active; m != nil && m.Readiness != nil {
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

// collectPeers exports the status of a cluster's replication peers. What is not known has no series.
func (p clusterCollector) collectPeers(out chan<- prometheus.Metric, parent string) {
	peers, _ := p.monitor.Peers(parent) // none if the cluster has just disappeared
	for _, peer := range peers {
		if peer.State != nil {
			sendGauge(out, peerEnabled, float64(oneIf(!peer.Disabled())), parent, peer.ID)
		}
		if peer.LagMs != nil {
			sendGauge(out, peerLag, float64(*peer.LagMs)/1000, parent, peer.ID)
		}
		if peer.WALs != nil {
			sendGauge(out, peerWALs, float64(*peer.WALs), parent, peer.ID)
		}
	}
}

// sendGauge sends a sample, unless a client has chosen a name for one of its labels that is not UTF-8.
func sendGauge(out chan<- prometheus.Metric, desc *prometheus.Desc, value float64, labels ...string) {
	if m, err := prometheus.NewConstMetric(desc, prometheus.GaugeValue, value, labels...); err == nil {
		out <- m
	}
}

// countCauses counts the subjects of the findings that are no consequences, by rule, name and severity. The alerts take
// a higher count for a new problem. failed is the number of region servers that have failed.
func countCauses(findings []doctor.Anomaly, failed int) map[[3]string]int {
	counts := map[[3]string]int{}
	for _, a := range findings {
		n := len(a.Instances)
		if a.Rule == "R13" { // it has one finding for all of these servers
			n = failed
		}
		if a.Cause == "" && a.CauseCluster == "" {
			counts[[3]string{a.Rule, a.Name, string(a.Severity)}] += max(n, 1)
		}
	}
	return counts
}

// countMasters counts the masters by state. It omits the backups if ACLs hide them.
func countMasters(s *hbasemodel.Snapshot) map[string]int {
	troubles := serverstate.MasterTroubles(s, nil)
	counts := map[string]int{"active": 0, "backup": 0, "not_answering": 0}
	add := func(m *hbasemodel.Master, state string) {
		if !troubles[m.Server.String()].Answers() {
			state = "not_answering"
		}
		counts[state]++
	}
	if s.Masters.Active != nil {
		add(s.Masters.Active, "active")
	}
	for _, m := range s.Masters.Backups {
		add(m, "backup")
	}
	if s.Masters.BackupsHidden {
		delete(counts, "backup")
	}
	return counts
}

// countRegionServers counts the region servers by state. It returns nil if ACLs hide them.
func countRegionServers(s *hbasemodel.Snapshot, v doctor.Verdict) map[string]int {
	if s.RegionServers.Keeping.Hidden {
		return nil
	}
	troubles, superseded := serverstate.Troubles(s, nil), serverstate.Superseded(s)
	counts := map[string]int{"up": 0, "not_answering": 0, "failed": 0, "stopped": 0}
	for _, r := range s.RegionServers.Rows {
		switch {
		case superseded[r.Server]: // its successor counts in its place
		case troubles[r.Name].Answers():
			counts["up"]++
		default:
			counts["not_answering"]++
		}
	}
	for _, l := range v.Missing {
		if l.Failed() {
			counts["failed"]++
		} else {
			counts["stopped"]++
		}
	}
	return counts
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
