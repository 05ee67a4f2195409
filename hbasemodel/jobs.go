package hbasemodel

import (
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
)

// WithoutJobs returns the clusters to use when a user names none. A job that elects a leader or registers workers under
// a parent of its own also has a Cluster, but it is returned only if the quorum has no HBase. The same goes for a
// consumer that poses as a replication peer.
func WithoutJobs(all []*Cluster) []*Cluster {
	if len(all) == 0 {
		return all
	}
	best := slices.MinFunc(all, hbaseFirst)
	return slices.DeleteFunc(slices.Clone(all), func(c *Cluster) bool { return hbaseFirst(best, c) < 0 })
}

// hbaseFirst orders clusters by how likely they are to be an HBase.
func hbaseFirst(a, b *Cluster) int { return a.rank() - b.rank() }

func (c *Cluster) rank() int {
	switch {
	case c.HasHBase() || c.Java && !isConsumer(c.IDOrigin, c.Counts) || c.Unplanned:
		return 0
	case c.Parent == znodepaths.Parent(""):
		return 1
	}
	return jobRank
}

const jobRank = 2

// markJob sets the field Job in events about c, and returns them.
func (c *cluster) markJob(events []Event) []Event {
	job := len(events) > 0 && c.isJob()
	for i := range events {
		events[i].Job = job
	}
	return events
}

func (c *cluster) isJob() bool {
	marks := Cluster{Parent: c.parent, Java: c.usedByHBase, IDOrigin: originOf(c.nodes["hbaseid"]), Counts: c.kinds()}
	return marks.rank() == jobRank
}
