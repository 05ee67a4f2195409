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

// This file supplies the data of the overview's cards. Some of them also appear on other pages.

// fewRows is how many findings and departures the overview shows. Both have their own pages.
const fewRows = 4

// masterCard holds the terms of the active master and its predecessors, and the backup masters.
type masterCard struct {
	Term    *hbasemodel.Term // the active master's; nil if it is not known
	Past    []*hbasemodel.Term
	Backups []*hbasemodel.Master
	// Troubles holds why masters do not serve, by full server name.
	Troubles map[string]serverstate.Trouble
}

// Master returns the data of the card "master".
func (v *pageView) Master() masterCard {
	t := masterCard{Past: v.Snapshot.Terms.Rows, Troubles: serverstate.MasterTroubles(v.Snapshot, v.knownSessions())}
	if len(t.Past) > 0 && t.Past[0].Until.IsZero() {
		t.Term, t.Past = t.Past[0], t.Past[1:]
	}
	t.Backups = slices.DeleteFunc(slices.Clone(v.Snapshot.Masters.Backups), func(m *hbasemodel.Master) bool {
		return m.AlsoActive
	})
	return t
}

// findings holds the cluster's findings, and the rows that the page shows.
type findings struct {
	*doctor.Anomalies
	*pageView
	Tally           doctor.Tally
	Problems, Shown []report.Problem
	Paging          paging
	Rules, Skipped  int // how many rules were evaluated, and how many were not
	Gaps            []doctor.Gap
}

// Findings returns the worst findings for the overview, and a page of findings elsewhere.
func (v *pageView) Findings() findings {
	a := v.allFindings()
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

// Departures returns groups of servers that left together: the latest ones on the overview, only region servers on
// their page, and all on the timeline.
func (v *pageView) Departures() part[*apitypes.Loss] {
	all := v.Snapshot.Departures
	departed := all.Rows
	if sought := v.sought(); v.Page.path == "servers" {
		departed = slices.DeleteFunc(slices.Clone(departed), func(l *hbasemodel.Leaver) bool {
			return l.Role != hbasemodel.RoleRegionServer || !contains(l.Name, sought)
		})
	}
	losses := incident.Losses(v.Snapshot, departed, v.knownSessions())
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

// IdleTables returns the tables that are not enabled, or whose state is unreadable.
func (v *pageView) IdleTables() (idle []*hbasemodel.Table) {
	for _, t := range v.Snapshot.Tables.Rows {
		if t.State != payload.TableEnabled || t.Origin.Err != nil {
			idle = append(idle, t)
		}
	}
	return idle
}

// Unread describes what ACLs hide, or returns "".
func (v *pageView) Unread() string {
	if c := v.Headline(); c != nil {
		return cmp.Or(serverstate.DescribeUnread(c), v.State.Hidden)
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

// SinceLoss returns the shortest preset period of the incident page that includes the latest departure, or the longest
// if none does.
func (v *pageView) SinceLoss() string {
	if v.now.Sub(v.Snapshot.Departures.Rows[0].Left) < 30*time.Minute {
		return "1h"
	}
	if v.now.Sub(v.Snapshot.Departures.Rows[0].Left) > 23*time.Hour {
		return "168h"
	}
	return "24h"
}

// Census returns the latest region counts, or nil if they are out of date.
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

// describeFault returns the label for the reason why regions are unavailable.
func describeFault(f hbasemodel.RegionFault) string { return cmp.Or(faultWords[f], string(f)) }

// RegionsOf returns labels for the state of a table's regions. It returns nil for a table that is not enabled.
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
