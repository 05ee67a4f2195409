package dashboard

import (
	"cmp"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/report"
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
	hbasemodel.RegionNotOpen:      "not open",
	hbasemodel.RegionMissing:      "missing from hbase:meta",
}

// describeFault says why regions are unavailable.
func describeFault(f hbasemodel.RegionFault) string { return cmp.Or(faultWords[f], string(f)) }

// RegionsOf says how the regions of a table are. It returns nil for a table that is not enabled.
func (v *pageView) RegionsOf(t *hbasemodel.Table) (all []cause) {
	census := v.Census()
	switch {
	case t.State != payload.TableEnabled || t.Origin.Err != nil:
		return nil
	case census == nil || t.Since.After(census.At):
		return []cause{{"not checked", "unknown"}}
	}
	troubled := len(census.Unavailable)+len(v.Snapshot.Probes.Faults) > 0
	if m := v.board.l.Model(); troubled && m.IsPublic() && m.Secrecy(v.Cluster).Answers { // it may be this table
		return []cause{{"hidden", "unknown"}}
	}
	for _, g := range census.Unavailable {
		if g.Table != t.Name {
			continue
		}
		state := cause{textfmt.Number(g.Count) + " " + describeFault(g.Fault), "critical"}
		if g.Fault == hbasemodel.RegionInTransition {
			state.Class = "warning"
		}
		all = append(all, state)
	}
	unreadable := func(f hbasemodel.ServerFault) bool { return f.Table == t.Name && f.Kind == hbasemodel.ReadsFail }
	switch {
	case slices.ContainsFunc(v.Snapshot.Probes.Faults, unreadable):
		return append(all, cause{"reads fail", "critical"})
	case all != nil:
		return all
	case v.Verdict().Unchecked != "":
		return []cause{{"not fully checked", "unknown"}}
	}
	return []cause{{"open", "good"}}
}
