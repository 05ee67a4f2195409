package dashboard

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file supplies the data of the overview's cards. Some of them also appear on other pages.

// fewRows is how many further findings the overview shows.
const fewRows = 4

// Worst returns the finding that the verdict is about, or nil if there is none.
func (v *pageView) Worst() *report.Problem {
	if v.Verdict().Severity == "" || len(v.assessment().Rows) == 0 {
		return nil
	}
	return &report.Problems(v.assessment().Rows)[0]
}

// Cause explains the verdict's finding. For servers that are down, that is why the last of them left.
func (v *pageView) Cause(worst *report.Problem) string {
	text := details(worst.Anomaly)
	if missing := v.missing(); text == "" && worst.Rule == "R13" && len(missing) > 0 {
		return textfmt.Capitalize(causeOf(missing[0]).Rest(missing[0].Explanation)) + "."
	}
	return text
}

// details returns what a finding's message says beyond its summary.
func details(a doctor.Anomaly) string {
	return strings.TrimLeft(strings.TrimPrefix(report.Message(a), a.Summary+"."), " ")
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

// Findings returns a page of findings. The overview has no notices, and not the one that its verdict tells.
func (v *pageView) Findings() findings {
	a := v.allFindings()
	f := findings{
		Anomalies: a, pageView: v, Tally: report.Tally(a.Rows), Problems: report.Problems(a.Rows),
		Skipped: doctor.Blind(a.NotExamined), Gaps: doctor.Gaps(a.NotExamined),
	}
	f.Rules = len(doctor.Rules()) - f.Skipped
	if v.Page.path == "" {
		worst := cmp.Or(v.Worst(), &report.Problem{})
		f.Problems = slices.DeleteFunc(f.Problems, func(p report.Problem) bool {
			return p.Severity == doctor.Info || p.Rule == worst.Rule && p.Subject == worst.Subject
		})
		f.Shown = f.Problems[:min(len(f.Problems), fewRows)]
	} else {
		f.Shown, f.Paging = paged(v, "part", f.Problems, nil)
	}
	return f
}

// Unread describes what ACLs hide, or returns "".
func (v *pageView) Unread() string {
	if c := v.Headline(); c != nil {
		return cmp.Or(serverstate.DescribeUnread(c), v.State.Hidden)
	}
	return v.State.Hidden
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
	case "anomalies":
		return len(v.Findings().Shown) == 0
	case "predecessors":
		return len(v.predecessors()) == 0
	case "server-regions":
		return v.liveRegionServer() == nil
	case "spread":
		return v.Reports() == nil || v.Reports().Tables[v.TableName()].Regions == 0
	case "roles", "watches": // the card "sessions" says why
		all, err := v.sessions()
		return err == nil && !all.Told
	case "traffic":
		traffic, err := v.Traffic()
		return err == nil && !traffic.Told
	case "queues":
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

// Census returns the latest region counts, or nil if they are out of date.
func (v *pageView) Census() *hbasemodel.Census {
	if v.Verdict().Regions == nil {
		return nil
	}
	return v.Snapshot.Probes.CurrentCensus(v.now)
}

// RegionStates counts the regions in each state that has any. The count of open ones is always there, and is first. It
// returns nil if they were not checked.
func (v *pageView) RegionStates() []report.RegionState {
	return slices.DeleteFunc(report.RegionStates(v.Verdict().Regions), func(s report.RegionState) bool {
		return s.Count == 0 && s.Severity != ""
	})
}

// RegionsLevel returns the class of the line about regions.
func (v *pageView) RegionsLevel() string {
	level := "good"
	if v.Verdict().Unchecked != "" {
		level = "unknown"
	}
	for _, s := range v.RegionStates() { // the worst last
		if s.Severity == doctor.Critical || s.Severity != "" && len(v.Snapshot.Probes.Census.Unavailable) > 0 {
			level = string(s.Severity)
		}
	}
	if v.ClosedMeta() != nil {
		return "critical"
	}
	return level
}

// ClosedMeta returns the location of hbase:meta if a running HBase does not serve it, and otherwise nil.
func (v *pageView) ClosedMeta() *hbasemodel.MetaLocation {
	if m := serverstate.Meta(v.Snapshot); m != nil && v.Snapshot.Cluster.Up && !serverstate.Serves(m) {
		return m
	}
	return nil
}

// TotalRequests returns the requests per second of all region servers, or nil if they are not known.
func (v *pageView) TotalRequests() (sum *float64) {
	for _, r := range v.Snapshot.RegionServers.Rows {
		if n := loadOf(v.Reports(), r.Name).Requests; n != nil {
			sum = cmp.Or(sum, new(0.0))
			*sum += *n
		}
	}
	return sum
}

// lastHour is the strip of the verdict. It has the worst verdict of each minute.
type lastHour struct {
	Minutes [60]report.Mark
	// Trouble is the start of the last minute with a warning or worse, or zero.
	Trouble time.Time
	// Watched counts the minutes that have a verdict.
	Watched int
}

// LastHour returns the strip that ends with the current minute.
func (v *pageView) LastHour() (h lastHour) {
	from := v.now.Truncate(time.Minute).Add(time.Minute - time.Hour)
	periods := slices.DeleteFunc(slices.Clone(v.board.l.Verdicts(v.Cluster)), func(p apitypes.Period) bool {
		return p.Until.Before(from)
	})
	for _, m := range report.Marks { // the most important last
		for _, p := range periods {
			if p.State != string(m.State) {
				continue
			}
			last := min(int(p.Until.Sub(from)/time.Minute), len(h.Minutes)-1)
			for i := max(int(p.From.Sub(from)/time.Minute), 0); i <= last; i++ {
				h.Minutes[i] = m
			}
		}
	}
	for i, m := range h.Minutes {
		if m.State != "" {
			h.Watched++
		}
		if m.State == monitor.Warning || m.State == monitor.Critical {
			h.Trouble = from.Add(time.Duration(i) * time.Minute)
		}
	}
	return h
}

// AllClusters returns a view of each HBase cluster's overview, the worst first.
func (v *pageView) AllClusters() (all []*pageView) {
	for _, c := range hbasemodel.WithoutJobs(v.Clusters) {
		query := maps.Clone(v.query)
		query.Set("cluster", c.Parent)
		if one := v.board.view(v.ctx, v.Page, query); one.Cluster == c.Parent { // otherwise it has just been removed
			all = append(all, one)
		}
	}
	rank := func(v *pageView) int {
		return slices.Index([]string{"critical", "warning", "unknown", "good"}, v.Level())
	}
	slices.SortStableFunc(all, func(a, b *pageView) int { return rank(a) - rank(b) })
	return all
}
