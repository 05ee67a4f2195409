package server

import (
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// ensembleOf returns the figures about the quorum that monitoring tools for ZooKeeper expect. embedded means that etcd
// runs in this process.
func ensembleOf(m *membership.Membership, embedded bool) (e admin.Ensemble) {
	for _, member := range m.Members {
		if member.Role != membership.MemberLearner {
			e.Voters++
		} else if member.Up {
			e.Learners++
		}
	}
	if embedded {
		e.Etcd = etcdCounters(prometheus.DefaultGatherer)
	}
	return e
}

// etcdCounters reads the counters of the etcd in this process.
func etcdCounters(metrics prometheus.Gatherer) *admin.Etcd {
	var e admin.Etcd
	all, _ := metrics.Gather() // it returns the metrics that it could gather
	for _, family := range all {
		for _, m := range family.Metric {
			switch family.GetName() {
			case "etcd_server_leader_changes_seen_total":
				e.Elections += int64(m.GetCounter().GetValue())
			case "etcd_network_snapshot_send_success":
				e.SnapshotsSent += int64(m.GetCounter().GetValue())
			case "etcd_disk_wal_fsync_duration_seconds":
				e.Fsyncs += int64(m.GetHistogram().GetSampleCount())
				e.FsyncTime += time.Duration(m.GetHistogram().GetSampleSum() * float64(time.Second))
			}
		}
	}
	return &e
}

// electionMetrics returns a gatherer that includes etcd's count of elections, and is cheap enough to be read every
// second. etcd does not export that counter, but an attempt to register an identical one returns it.
func electionMetrics() prometheus.Gatherer {
	twin := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "etcd_server_leader_changes_seen_total", Help: "The number of leader changes seen.",
	})
	only := prometheus.NewRegistry()
	known, found := errors.AsType[prometheus.AlreadyRegisteredError](prometheus.Register(twin))
	if !found || only.Register(known.ExistingCollector) != nil {
		return prometheus.DefaultGatherer
	}
	return only
}
