package dashboard

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/report"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// fewRows is how many rows the overview shows of anomalies and departures, which have
// pages of their own.
const fewRows = 4

// tenure is about the active master, who waits, and who was before.
type tenure struct {
	Term    *hbasemodel.Term // the active master's, nil where it is not known
	Past    []*hbasemodel.Term
	Backups []*hbasemodel.Master
	// Troubles says why masters do not serve, by their full names.
	Troubles map[string]serverstate.Trouble
}

// Master is for the card of that name.
func (v *pageView) Master() tenure {
	t := tenure{Past: v.Snapshot.Terms.Rows, Troubles: serverstate.MasterTroubles(v.Snapshot, v.knownSessions())}
	if len(t.Past) > 0 && t.Past[0].Until.IsZero() {
		t.Term, t.Past = t.Past[0], t.Past[1:]
	}
	t.Backups = slices.DeleteFunc(slices.Clone(v.Snapshot.Masters.Backups), func(m *hbasemodel.Master) bool { return m.AlsoActive })
	return t
}

// findings are what is wrong with the cluster, with the rows that the page shows.
type findings struct {
	*doctor.Anomalies
	*pageView
	Tally           doctor.Tally
	Problems, Shown []report.Problem
	Paging          paging
	Rules, Skipped  int // how many were examined, and how many not
	Gaps            []doctor.Gap
}

// Findings gives the worst of what is wrong on the overview, and a page of it elsewhere.
func (v *pageView) Findings() findings {
	a := v.problems()
	f := findings{
		Anomalies: a, pageView: v, Tally: report.Tally(a.Rows), Problems: report.Problems(a.Rows),
		Skipped: doctor.Blind(a.NotExamined), Gaps: doctor.Gaps(a.NotExamined),
	}
	f.Rules = len(doctor.Rules()) - f.Skipped
	if v.Page.path == "" {
		f.Shown = f.Problems[:min(len(f.Problems), fewRows)]
	} else {
		f.Shown, f.Paging = paged(v, "part", f.Problems, nil)
	}
	return f
}

// Departures gives the servers that left together: the latest on the overview, region servers on their page, and
// all on the timeline.
func (v *pageView) Departures() part[*apitypes.Loss] {
	all := v.Snapshot.Departures
	leavers := all.Rows
	if sought := v.sought(); v.Page.path == "servers" {
		leavers = slices.DeleteFunc(slices.Clone(leavers), func(l *hbasemodel.Leaver) bool {
			return l.Role != hbasemodel.RoleRegionServer || !contains(l.Name, sought)
		})
	}
	losses := incident.Losses(v.Snapshot, leavers, v.knownSessions())
	if v.Page.path == "" {
		return part[*apitypes.Loss]{Keeping: all.Keeping, Rows: losses[:min(len(losses), fewRows)]}
	}
	rows, p := pagedBy(v, "left", 2*fewRows, losses, nil)
	return part[*apitypes.Loss]{all.Keeping, rows, p}
}

// stateCount is how many tables are in a state.
type stateCount struct {
	State string
	Count int
}

// stateOf gives a table's state as it is shown and filtered by.
func stateOf(t *hbasemodel.Table) string {
	if t.Origin.Err != nil {
		return "unreadable"
	}
	return t.State.String()
}

// TableCounts counts tables by their state, the most first.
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

// IdleTables are those that are not in service.
func (v *pageView) IdleTables() (idle []*hbasemodel.Table) {
	for _, t := range v.Snapshot.Tables.Rows {
		if t.State != payload.TableEnabled || t.Origin.Err != nil {
			idle = append(idle, t)
		}
	}
	return idle
}

// Unread says what ACLs hide, or returns "".
func (v *pageView) Unread() string {
	if c := v.Headline(); c != nil {
		return cmp.Or(serverstate.Unread(c), v.State.Hidden)
	}
	return v.State.Hidden
}

// Unclaimed counts the replication queues of dead servers.
func (v *pageView) Unclaimed() (n int) {
	for _, q := range v.Snapshot.Replication.Queues.Rows {
		if !q.OwnerLives {
			n++
		}
	}
	return n
}

// Switches returns the master's switches that are unreadable or off. All are on by default.
func (v *pageView) Switches() []*hbasemodel.Switch {
	return slices.DeleteFunc(slices.Clone(v.Snapshot.Switches.Rows), func(s *hbasemodel.Switch) bool {
		readable := s.Origin == nil || s.Origin.Err == nil
		return s.Keeping.Availability != hbasemodel.Kept || readable && s.On
	})
}

// isEmpty reports whether a card has nothing to show. It keeps its element, so that an update can fill it.
func (v *pageView) isEmpty(card string) bool {
	switch s := v.Snapshot; card {
	case "departures":
		return len(s.Departures.Rows) == 0
	case "draining":
		return len(s.Draining.Rows) == 0
	case "replication-brief", "queues":
		return len(s.Replication.Peers.Rows)+len(s.Replication.Queues.Rows) == 0
	case "changes", "watchers":
		_, err := v.read(v.ZnodePath())
		return errors.Is(err, hbasemodel.ErrBadPath) || errors.Is(err, hbasemodel.ErrHidden)
	case "work":
		running := s.MasterProcedures()
		return (running == nil || running.Count == 0) && len(s.Procedures.Rows)+len(s.SplitTasks.Rows)+
			len(s.Draining.Rows)+len(s.Transitions.Rows)+len(s.RecoveringRegions.Rows)+len(s.TableLocks.Rows)+
			len(s.Maintenance.Rows) == 0
	}
	return false
}

// SinceLoss gives the shortest period of the incident page that includes the latest departure, as far as one does.
func (v *pageView) SinceLoss() string {
	if v.now.Sub(v.Snapshot.Departures.Rows[0].Left) < 30*time.Minute {
		return "1h"
	}
	if v.now.Sub(v.Snapshot.Departures.Rows[0].Left) > 23*time.Hour {
		return "168h"
	}
	return "24h"
}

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
