package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
)

// This file exports the status of each replication peer as Prometheus metrics. What is not known has no series.

var (
	peerEnabled = prometheus.NewDesc("hquorum_hbase_replication_peer_enabled",
		"1 if this replication peer is enabled, and 0 if it is disabled.", []string{"cluster", "peer"}, nil)
	peerLag = prometheus.NewDesc("hquorum_hbase_replication_lag_seconds",
		"How far this peer is behind. Missing while that is not known.", []string{"cluster", "peer"}, nil)
	peerWALs = prometheus.NewDesc("hquorum_hbase_replication_wals",
		"Closed WALs that wait for this peer. Missing while that is not known.", []string{"cluster", "peer"}, nil)
)

type replicationCollector struct{ monitor *monitor.Monitor }

// ReplicationMetrics returns a collector of the state, the lag and the waiting WALs of each replication peer.
func ReplicationMetrics(l *monitor.Monitor) prometheus.Collector { return replicationCollector{l} }

// Describe implements prometheus.Collector.
func (replicationCollector) Describe(out chan<- *prometheus.Desc) {
	out <- peerEnabled
	out <- peerLag
	out <- peerWALs
}

// Collect implements prometheus.Collector.
func (c replicationCollector) Collect(out chan<- prometheus.Metric) {
	for _, cluster := range hbasemodel.WithoutJobs(c.monitor.Model().Clusters()) {
		peers, _ := c.monitor.Peers(cluster.Parent) // none if the cluster has just disappeared
		for _, p := range peers {
			gauge := func(desc *prometheus.Desc, value float64) {
				m, err := prometheus.NewConstMetric(desc, prometheus.GaugeValue, value, cluster.Parent, p.ID)
				if err == nil {
					out <- m // skipped if a client has chosen a name that is not UTF-8
				}
			}
			if p.State != nil {
				gauge(peerEnabled, float64(oneIf(!p.Disabled())))
			}
			if p.LagMs != nil {
				gauge(peerLag, float64(*p.LagMs)/1000)
			}
			if p.WALs != nil {
				gauge(peerWALs, float64(*p.WALs))
			}
		}
	}
}
