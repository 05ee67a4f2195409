package monitor

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

const (
	// The doctor examines at most so many clusters, or so many znodes, in each pace.
	clustersPerPace, znodesPerPace = 50, 25_000
	// maxEffort keeps the findings recent, however large the tree is.
	maxEffort = 60
)

// effortOf returns how many times less often than usual the doctor examines these clusters.
func effortOf(clusters []*hbasemodel.Cluster) int {
	znodes := 0
	for _, c := range clusters {
		znodes += c.Counts.Znodes
	}
	return min(1+len(clusters)/clustersPerPace+znodes/znodesPerPace, maxEffort)
}

// rest returns the pause between two examinations.
func (l *Monitor) rest() time.Duration { return time.Duration(l.effort.Load()) * pace }

// slowed says that the doctor works noticeably less often than usual. Otherwise it returns "".
func (l *Monitor) slowed() string {
	switch {
	case l.rest() < 2*period:
		return ""
	case l.IsPast():
		return "There are so many clusters or znodes that short problems may be missing"
	}
	return fmt.Sprintf("hquorum's doctor looks only every %.0f s, because there are so many clusters or znodes",
		l.rest().Seconds())
}
