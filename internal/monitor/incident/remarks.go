package incident

import (
	"cmp"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// normal lists what was not affected.
func (f *Facts) normal(story *EventLog) []string {
	all, s := []string{}, f.Snapshot
	if f.Unwatched {
		return all
	}
	happened := func(kinds ...hbasemodel.EventKind) bool {
		return slices.ContainsFunc(story.Rows, func(h apitypes.DescribedEvent) bool { return slices.Contains(kinds, h.Kind) })
	}
	lost := func(role hbasemodel.Role) bool {
		return slices.ContainsFunc(f.leavers(), func(l *hbasemodel.Leaver) bool { return l.Role == role })
	}
	alarmed := slices.ContainsFunc(story.Verdicts, func(p apitypes.Period) bool {
		return worse("", doctor.Severity(p.State)) != ""
	})
	if !f.Forgotten && !alarmed && len(story.Open)+len(story.Outages)+len(f.memberFindings()) == 0 {
		all = append(all, "The doctor found no problems.")
	}
	if load := f.describeLoad(); load != "" && !happened(hbasemodel.QuorumTrouble, hbasemodel.OutageSeen) {
		all = append(all, load)
	}
	up := len(s.RegionServers.Rows)
	if up > 0 && len(serverstate.Missing(s, f.To)) == 0 && !lost(hbasemodel.RoleRegionServer) {
		all = append(all, "No region server was lost; "+count(up, "was", "were")+" up at the end.")
	}
	if m := s.Masters.Active; m != nil && !lost(hbasemodel.RoleMaster) {
		all = append(all, "The active master did not change: "+cmp.Or(serverstate.ShortName(m.Server.String()), m.Origin.Path)+".")
	}
	idle := func(t *hbasemodel.Table) bool { return t.State != payload.TableEnabled }
	if tables := len(s.Tables.Rows); tables > 0 && !slices.ContainsFunc(s.Tables.Rows, idle) {
		all = append(all, count(tables, "table", "tables")+" at the end, all enabled.")
	}
	return all
}

// untold lists what the quorum cannot know.
func (f *Facts) untold() (all []string) {
	estimated := func(l *hbasemodel.Leaver) bool { return l.Heard.IsZero() && lastSign(l).Before(l.Left) }
	if slices.ContainsFunc(f.leavers(), estimated) {
		all = append(all, "The exact last heartbeats: ZooKeeper records only when a session expired."+
			" The times above are one session timeout earlier.")
	}
	switch loads := slices.Concat(slices.Collect(maps.Values(f.Loads))...); {
	case len(loads) == 0:
		all = append(all, "Load, slow disks and leader changes of the quorum: see its own logs.")
	case !slices.ContainsFunc(loads, func(l sourceapi.Load) bool { return l.Leaders >= 0 }):
		all = append(all, "Changes of etcd's leader: see the logs of your etcd.")
	}
	all = append(all, "Region splits, merges and moves, and who changed a table: see the master's log (Client=…).")
	if tables := f.Snapshot.Tables.Keeping; tables.Availability == hbasemodel.NotKept {
		all = append(all, "Tables: "+tables.Reason+".")
	}
	return all
}
