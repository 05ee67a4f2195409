package hbasemodel

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Switch is a switch that a master keeps, on where it has never been changed.
type Switch struct {
	// Name is balancer, normalizer, split, merge, snapshot-cleanup or
	// rpc-throttle.
	Name string `json:"name"`
	// On means something where Keeping says Kept and Origin has no Err.
	On      bool    `json:"on"`
	Keeping Keeping `json:"keeping"`
	// Origin is nil where there is no znode.
	Origin *Origin `json:"origin,omitempty"`
}

// Switches shows all of them, whether they are kept or not.
type Switches struct {
	Observed Observed  `json:"observed"`
	Rows     []*Switch `json:"rows"`
}

const (
	masterRegion = "the master keeps it in its local region"
	neverTurned  = "it has never been changed"
)

// switches are those of LoadBalancerTracker, RegionNormalizerTracker,
// SplitOrMergeTracker, SnapshotCleanupTracker and RpcThrottleStorage.
var switches = []struct {
	name, rel string
	support   support
}{
	{"balancer", "balancer", support{until: release{2, 6}, after: masterRegion, absent: neverTurned}},
	{"merge", "switch/merge", support{until: release{2, 6}, after: masterRegion, absent: neverTurned}},
	{"normalizer", "normalizer", support{until: release{2, 6}, after: masterRegion, absent: neverTurned}},
	{"rpc-throttle", "rpc-throttle", support{
		since: release{2, 2}, before: "it has no such switch", absent: neverTurned,
	}},
	{"snapshot-cleanup", "snapshot-cleanup", support{until: release{2, 6}, after: masterRegion, absent: neverTurned}},
	{"split", "switch/split", support{until: release{2, 6}, after: masterRegion, absent: neverTurned}},
}

// throttleHasMoved reports whether a version keeps the switch rpc-throttle in the master's region. That change came in
// patch releases: 2.6.8 and 3.0.1 (HBASE-30409).
func throttleHasMoved(version string) bool {
	v := make([]int, 3)
	_, _ = fmt.Sscanf(version, "%d.%d.%d", &v[0], &v[1], &v[2]) // an unreadable version counts as an old one
	return slices.Compare(v, []int{2, 6, 8}) >= 0 && !slices.Equal(v, []int{3, 0, 0})
}

func (c *cluster) switchRows(o Observed) *Switches {
	v := &Switches{Observed: o, Rows: make([]*Switch, 0, len(switches))}
	for _, s := range switches {
		if on, reported := c.history.inventory.Switches[s.name]; reported {
			v.Rows = append(v.Rows, &Switch{Name: s.name, On: on, Keeping: c.reportedKeeping(1, "switches")})
			continue
		}
		n, rows := c.nodes[s.rel], 0
		s.support.homes = []string{s.rel}
		if s.name == "rpc-throttle" && slices.ContainsFunc(slices.Collect(maps.Keys(c.versions)), throttleHasMoved) {
			s.support.until, s.support.after = s.support.since, masterRegion
		}
		if n != nil && !n.origin.Hidden {
			rows = 1
		}
		v.Rows = append(v.Rows, &Switch{
			Name: s.name, On: as[znodes.Switch](n).On, Keeping: c.keeping(rows, s.support), Origin: originOf(n),
		})
	}
	return v
}
