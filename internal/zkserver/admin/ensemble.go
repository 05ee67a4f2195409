package admin

import "time"

// Ensemble holds the figures about the quorum, which only the program that embeds the server knows.
type Ensemble struct {
	// Voters is the number of servers that the quorum should have. Learners counts those that are up, and do not
	// vote yet.
	Voters, Learners int
	// Etcd is nil unless etcd runs in this process.
	Etcd *Etcd
}

// Etcd holds the counters of an embedded etcd, since the start of the process.
type Etcd struct {
	// Elections counts the new leaders that this member has seen.
	Elections int64
	// SnapshotsSent counts the members that this one has sent its whole database to.
	SnapshotsSent int64
	// Fsyncs counts the flushes of the log, and FsyncTime is their total time.
	Fsyncs    int64
	FsyncTime time.Duration
}

// Include adds the figures that ensemble returns to all later answers. ensemble may be called concurrently.
func (w *Words) Include(ensemble func() Ensemble) { w.ensemble.Store(&ensemble) }

// ensembleMetrics returns the metrics that ZooKeeper has only in an ensemble, and the points of its fsynctime.
func (w *Words) ensembleMetrics() (list, fsync []metric) {
	read := w.ensemble.Load()
	if read == nil {
		return nil, nil
	}
	e, s := (*read)(), w.source.Settings()
	if s.Member {
		list = append(list, gauge("quorum_size", "Servers that the quorum should have.", float64(e.Voters)))
	}
	if s.Leads {
		list = append(list,
			gauge("synced_non_voting_followers", "Members that are up, and do not vote yet.", float64(e.Learners)),
			gauge("synced_observers", "Always 0: there are no observers.", 0))
	}
	if e.Etcd == nil {
		return list, nil
	}
	if s.Member {
		list = append(list,
			count("looking_count", "New leaders that this member has seen.", e.Etcd.Elections),
			count("snap_count", "Snapshots that this member has sent to others.", e.Etcd.SnapshotsSent))
	}
	mean := rounded(e.Etcd.FsyncTime / time.Duration(max(e.Etcd.Fsyncs, 1)))
	return list, []metric{
		{name: "avg_fsynctime", value: mean, decimal: true},
		{name: "cnt_fsynctime", value: float64(e.Etcd.Fsyncs)},
		{name: "sum_fsynctime", value: float64(e.Etcd.FsyncTime.Milliseconds())},
	}
}
