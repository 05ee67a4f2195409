package dashboard

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// This file supplies the list of tables: their load, and which of them are hurt.

// tableRow is a table with what is known about its regions.
type tableRow struct {
	*hbasemodel.Table
	// Load is nil unless the table has open regions that were reported.
	Load *hbasemodel.Load
	// Status is empty for a table that is not enabled.
	Status []cause
}

// Tables returns a page of the tables that match the name and state filters, the hurt ones first.
func (v *pageView) Tables() part[tableRow] {
	sought, state, hurt := v.sought(), v.Ask("state"), v.hurtTables()
	all := v.Snapshot.Tables.View
	all.Rows = firstThose(all.Rows, func(t *hbasemodel.Table) bool { return hurt[t.Name] != nil })
	all.Rows = firstThose(all.Rows, func(t *hbasemodel.Table) bool {
		return slices.ContainsFunc(hurt[t.Name], func(c cause) bool { return c.Class == "critical" })
	})
	found := partOf(v, "part", &all, func(t *hbasemodel.Table) bool {
		return (state == "" || stateOf(t) == state) && contains(t.Name, sought)
	})
	rows := make([]tableRow, len(found.Rows))
	for i, t := range found.Rows {
		rows[i] = tableRow{t, v.tableLoad(t.Name), v.tableStatus(t, hurt)}
	}
	return part[tableRow]{found.Keeping, rows, found.Paging}
}

func (v *pageView) tableLoad(name string) *hbasemodel.Load {
	if load, known := cmp.Or(v.Reports(), &hbasemodel.Reports{}).Tables[name]; known {
		return &load
	}
	return nil
}

// tableStatus returns labels for the state of a table's regions.
func (v *pageView) tableStatus(t *hbasemodel.Table, hurt map[string][]cause) []cause {
	census := v.Census()
	switch {
	case t.State != payload.TableEnabled || t.Origin.Err != nil:
		return nil
	case hurt[t.Name] != nil:
		return hurt[t.Name]
	case census == nil || t.Since.After(census.At):
		return []cause{{"not checked", "unknown"}}
	case v.hidesAnswers() && len(census.Unavailable)+len(v.Snapshot.Probes.Faults) > 0: // it may be this table
		return []cause{{"hidden", "unknown"}}
	case v.Verdict().Unchecked != "":
		return []cause{{"no fault seen", "unknown"}}
	}
	return []cause{{"open", "good"}}
}

// hidesAnswers reports whether the reader may not see the names in the answers of HBase's servers.
func (v *pageView) hidesAnswers() bool {
	m := v.board.l.Model()
	return m.IsPublic() && m.Secrecy(v.Cluster).Answers
}

// hurtTables returns labels for what is wrong with the regions of tables, by the tables' names.
func (v *pageView) hurtTables() map[string][]cause {
	all := map[string][]cause{}
	if v.hidesAnswers() {
		return all
	}
	if census := v.Census(); census != nil {
		for _, g := range census.Unavailable {
			state := cause{textfmt.Number(g.Count) + " " + describeFault(g.Fault), "critical"}
			if g.Fault == hbasemodel.RegionInTransition {
				state.Class = "warning"
			}
			all[g.Table] = append(all[g.Table], state)
		}
		fails := cause{"reads fail", "critical"}
		for _, f := range v.Snapshot.Probes.Faults {
			if f.Kind == hbasemodel.ReadsFail && !slices.Contains(all[f.Table], fails) {
				all[f.Table] = append(all[f.Table], fails)
			}
		}
	}
	for table, n := range v.strandedRegions() {
		if all[table] == nil {
			all[table] = []cause{{textfmt.Count(n, "region was", "regions were") + " on a hurt server", "warning"}}
		}
	}
	return all
}

// maxStrandedServers bounds the servers whose regions strandedRegions asks for.
const maxStrandedServers = 100

// strandedRegions counts, by table, the regions that were last reported by a server that has failed or does not serve.
// The count of regions takes two readings to show them, and never does for a server that is only paused.
func (v *pageView) strandedRegions() map[string]int {
	f := sourceapi.RegionFilter{Servers: slices.Sorted(maps.Keys(v.Troubles()))}
	for _, l := range v.missing() {
		if l.Failed() {
			f.Servers = append(f.Servers, l.Name)
		}
	}
	f.Servers = slices.DeleteFunc(f.Servers, func(name string) bool { return loadOf(v.Reports(), name).Regions == 0 })
	if f.Servers = f.Servers[:min(len(f.Servers), maxStrandedServers)]; len(f.Servers) == 0 {
		return nil
	}
	entry := cachedFor[map[string]int](v, &v.board.answers.stranded, v.Cluster)
	counts, _ := entry.get(v, sessionsMaxAge, func(ctx context.Context) (map[string]int, error) {
		regions, err := v.board.l.RegionLoads(ctx, v.Cluster, f)
		if err != nil { // the cluster has just been removed
			return nil, err
		}
		counts := map[string]int{}
		for _, r := range regions.Rows {
			counts[r.Table]++
		}
		return counts, nil
	})
	return counts
}

var faultWords = map[hbasemodel.RegionFault]string{
	hbasemodel.RegionInTransition: "in transition",
	hbasemodel.RegionOnDeadServer: "on a dead server",
	hbasemodel.RegionNotServed:    "not served",
	hbasemodel.RegionNotOpen:      "not open",
	hbasemodel.RegionMissing:      "missing from hbase:meta",
}

// describeFault returns the label for the reason why regions are unavailable.
func describeFault(f hbasemodel.RegionFault) string { return cmp.Or(faultWords[f], string(f)) }

// stateCount is how many tables are in a state.
type stateCount struct {
	State string
	Count int
}

// stateOf returns a table's state, as the page shows it and the filter matches it.
func stateOf(t *hbasemodel.Table) string {
	if t.Origin.Err != nil {
		return "unreadable"
	}
	return t.State.String()
}

// TableCounts counts the tables by state, the most frequent state first.
func (v *pageView) TableCounts() []stateCount {
	counts := map[string]int{}
	for _, t := range v.Snapshot.Tables.Rows {
		counts[stateOf(t)]++
	}
	all := make([]stateCount, 0, len(counts))
	for _, state := range slices.Sorted(maps.Keys(counts)) {
		all = append(all, stateCount{state, counts[state]})
	}
	slices.SortStableFunc(all, func(a, b stateCount) int { return cmp.Compare(b.Count, a.Count) })
	return all
}

// StateChoices returns the states to filter by. The chosen one is among them, even if no table has it any more.
func (v *pageView) StateChoices() []stateCount {
	all, chosen := v.TableCounts(), v.Ask("state")
	if chosen != "" && !slices.ContainsFunc(all, func(c stateCount) bool { return c.State == chosen }) {
		all = append(all, stateCount{State: chosen})
	}
	return all
}

func (v *pageView) Namespaces() part[*hbasemodel.Namespace] {
	return partOf(v, "ns", v.Snapshot.Namespaces, nil)
}
