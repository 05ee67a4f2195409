package incident

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the input and the output of the package, Facts and EventLog, and assembles the report: the open
// findings, the outages, the other events, and remarks on what was normal or is not known.

// Facts are all that is known about a cluster between two moments.
type Facts struct {
	From, To time.Time
	// Snapshot is the cluster at To. Sessions may be nil.
	Snapshot *hbasemodel.Snapshot
	Sessions []*hbasemodel.Session
	// Events are those between From and To. Unwatched means that the start of that period was not recorded.
	Events    []hbasemodel.Event
	Unwatched bool
	// Authors has the clients that caused the events, by zxid. Strangers are the remaining changes by clients other
	// than HBase's servers.
	Authors        map[int64]string
	ForeignChanges []Change
	// Readiness has each master's readiness, by epoch.
	Readiness map[int64]*hbasemodel.Readiness

	// Problems are open at To, the worst first, or were resolved after From.
	Problems []Problem
	// Verdicts cover the time that was watched, in chronological order.
	Verdicts []apitypes.Period
	// FindingsIncomplete means that Problems may be incomplete.
	FindingsIncomplete bool

	// Members are the quorum's own events. MemberProblems are the findings about it that are open at To, and
	// EndedMemberProblems those that ended earlier.
	Members             []membership.MemberEvent
	MemberProblems      []doctor.Anomaly
	EndedMemberProblems []Problem
	Attendance          Attendance
	// Loads are by member. A server that runs alone has the empty name.
	Loads map[string][]sourceapi.Load
}

// Problem is a finding of the doctor. Over is zero while it lasts.
type Problem struct {
	doctor.Anomaly
	Over time.Time
	// Unseen means that its end was not observed. Over is then when it was last seen.
	Unseen bool
}

// Change is what a client did to a znode.
type Change struct {
	Time              time.Time
	Zxid              int64
	Kind              hbasemodel.ChangeKind
	Path, By, Meaning string
	// ACL has the old and the new ACL, if that has changed.
	ACL apitypes.Field
}

// EventLog has the fields of an apitypes.Incident that BuildEventLog derives.
type EventLog struct {
	Overview               string
	Severity               doctor.Severity
	Verdicts               []apitypes.Period
	Outages                []apitypes.Outage
	Open, Unusual, Routine []apitypes.Entry
	Members                []apitypes.Entry
	Omitted                int
	Rows                   []apitypes.DescribedEvent
	Normal, Untold         []string
}

// BuildEventLog builds the event log from the facts.
func BuildEventLog(f *Facts) *EventLog {
	f = new(*f)
	f.Members = f.membersWithOutages()
	rows := f.rows()
	events := f.events(rows)
	outages, rest := findOutages(foldRestarts(foldStarts(events)))
	s := f.eventLog(rows, outages, rest)
	s.Overview = f.overview(outages, events)
	return s
}

const (
	// maxEntries bounds the routine work, and likewise the unusual events.
	maxEntries = 15
	// maxFullOutages is the number of outages above which only the critical ones list their events.
	maxFullOutages = 8
	// anyPause makes fold group all similar events.
	anyPause = math.MaxInt64
)

// eventLog describes the outages and the remaining events. It leaves the overview to its caller.
func (f *Facts) eventLog(rows []apitypes.DescribedEvent, outages []*outage, rest []event) *EventLog {
	s := &EventLog{Rows: rows, Verdicts: f.verdicts(outages), Open: f.openEntries(), Untold: f.unknowns()}
	unusual, routine := split(rest, event.unusual)
	s.Unusual = f.fitEntries(sorted(append(f.memberFindings(), unusual...)), &s.Omitted)
	s.Routine, s.Members = f.fitEntries(routine, &s.Omitted), f.memberEntries()
	if len(unusual) > 0 {
		s.Severity = doctor.Warning
	}
	for _, o := range outages {
		described := f.describeOutage(o)
		s.Severity = worse(s.Severity, o.severity)
		if len(outages) > maxFullOutages && o.severity != doctor.Critical {
			described.Entries = nil
		}
		s.Outages = append(s.Outages, described)
	}
	for _, p := range f.open() {
		s.Severity = worse(s.Severity, p.Severity)
	}
	s.Normal = f.normal(s)
	return s
}

// open returns the cluster's open findings at the end of the period, without notices and consequences.
func (f *Facts) open() (all []Problem) {
	for _, p := range f.Problems {
		if p.Over.IsZero() && p.Severity != doctor.Info && p.Cause == "" {
			all = append(all, p)
		}
	}
	return all
}

// openEntries describes what is wrong with the cluster or the quorum at the end of the period, the worst first.
func (f *Facts) openEntries() (all []apitypes.Entry) {
	open := f.open()
	for _, a := range f.MemberProblems {
		if a.Severity != doctor.Info {
			open = append(open, Problem{Anomaly: a})
		}
	}
	for _, p := range open {
		e := EntryOf(p.row())
		for _, c := range f.Problems {
			if c.Over.IsZero() && c.Cause == p.Rule && c.CauseSubject == p.Subject && len(e.Details) < maxNames {
				e.Details = append(e.Details, "so: "+c.Summary+".")
			}
		}
		e.Details = append(e.Details, "do: "+p.Advice)
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(a, b apitypes.Entry) int { return a.Severity.Rank() - b.Severity.Rank() })
	return all
}

// fitEntries describes events in at most maxEntries entries. It first merges similar events that are further and
// further apart. Then it drops the oldest ones, and counts them in omitted.
func (f *Facts) fitEntries(events []event, omitted *int) (all []apitypes.Entry) {
	var groups [][]event
	for _, pause := range []time.Duration{0, burstInterval, 10 * time.Minute, time.Hour, anyPause} {
		groups = fold(events, pause)
		if len(groups) <= maxEntries {
			break
		}
	}
	for n, group := range groups {
		if e := f.entry(group...); n < len(groups)-maxEntries {
			*omitted += e.Count
		} else {
			all = append(all, e)
		}
	}
	return all
}

// normal lists what was not affected.
func (f *Facts) normal(eventLog *EventLog) []string {
	all, s := []string{}, f.Snapshot
	if f.Unwatched {
		return all
	}
	happened := func(kinds ...hbasemodel.EventKind) bool {
		return slices.ContainsFunc(eventLog.Rows, func(h apitypes.DescribedEvent) bool {
			return slices.Contains(kinds, h.Kind)
		})
	}
	lost := func(role hbasemodel.Role) bool {
		return slices.ContainsFunc(f.departed(), func(l *hbasemodel.Leaver) bool { return l.Role == role })
	}
	alarmed := slices.ContainsFunc(eventLog.Verdicts, func(p apitypes.Period) bool {
		return worse("", doctor.Severity(p.State)) != ""
	})
	if !f.FindingsIncomplete && !alarmed && len(eventLog.Open)+len(eventLog.Outages)+len(f.memberFindings()) == 0 {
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
		all = append(all, "The active master did not change: "+
			cmp.Or(serverstate.ShortName(m.Server.String()), m.Origin.Path)+".")
	}
	idle := func(t *hbasemodel.Table) bool { return t.State != payload.TableEnabled }
	if tables := len(s.Tables.Rows); tables > 0 && !slices.ContainsFunc(s.Tables.Rows, idle) {
		all = append(all, count(tables, "table", "tables")+" at the end, all enabled.")
	}
	return all
}

// unknowns lists what the quorum cannot know.
func (f *Facts) unknowns() (all []string) {
	estimated := func(l *hbasemodel.Leaver) bool { return l.Heard.IsZero() && lastSignOfLife(l).Before(l.Left) }
	if slices.ContainsFunc(f.departed(), estimated) {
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

// maxNames is how many servers or tables a sentence names. It only counts the rest.
const maxNames = 3

// address returns the host:port of a server that left, or the name of its znode.
func address(l *hbasemodel.Leaver) string {
	switch {
	case nameless(l):
		return "(name unknown)"
	case l.Server.Host == "":
		return l.Name
	}
	return l.Server.Address()
}

// list returns "a", "a and b", "a, b and c", or "a, b, c and 2 more".
func list(names []string) string {
	if more := len(names) - maxNames; more > 0 {
		return fmt.Sprintf("%s and %s more", strings.Join(names[:maxNames], ", "), textfmt.Number(more))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// count returns "1 table" or "3 tables".
func count(n int, one, many string) string { return textfmt.Count(n, one, many) }

// stamp formats a time for the sentences of the API.
func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
