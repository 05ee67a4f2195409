package dashboard

import (
	"cmp"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/report"
)

// Census returns the latest count of the regions, or nil if there is no current one.
func (v *pageView) Census() *hbasemodel.Census {
	if v.Verdict().Regions == nil {
		return nil
	}
	return v.Snapshot.Probes.CurrentCensus(v.now)
}

// RegionStates counts the regions by state. It returns nil if they were not checked.
func (v *pageView) RegionStates() []report.RegionState {
	return report.RegionStates(v.Verdict().Regions)
}

var faultWords = map[hbasemodel.RegionFault]string{
	hbasemodel.RegionInTransition: "in transition",
	hbasemodel.RegionOnDeadServer: "on a dead server",
	hbasemodel.RegionNotServed:    "not served",
	hbasemodel.RegionMissing:      "missing from hbase:meta",
}

// describeFault says why regions are unavailable.
func describeFault(f hbasemodel.RegionFault) string { return cmp.Or(faultWords[f], string(f)) }
