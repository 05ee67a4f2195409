package report

import (
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// RegionState is how many regions are in one state.
type RegionState struct {
	Name  string
	Count int
	// Severity says how bad it is for a region to be in this state. It is empty for open regions.
	Severity doctor.Severity
}

// RegionStates returns the counts in the order in which screens show them, or nil if n is nil.
func RegionStates(n *hbasemodel.RegionCounts) []RegionState {
	if n == nil {
		return nil
	}
	states := []RegionState{
		{"open", n.Open, ""},
		{"in transition", n.InTransition, doctor.Warning},
		{"offline", n.Offline, doctor.Critical},
		{"missing from hbase:meta", n.Missing, doctor.Critical},
	}
	if n.Overlapping > 0 {
		states = append(states, RegionState{"overlapping", n.Overlapping, doctor.Critical})
	}
	return states
}
