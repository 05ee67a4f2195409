package monitor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file collects the facts about a period from the model, the history and the other members, and notes what is
// missing. Package incident turns those facts into a report.

// LongestIncident is the longest period of an Incident: a week, plus a day so that it can begin at any time of day.
const LongestIncident = 8 * 24 * time.Hour

// Incident returns what happened to the cluster under parent between from and Now. An error is hbasemodel.ErrNoCluster,
// or says why the quorum could not answer.
func (l *Monitor) Incident(ctx context.Context, parent string, from time.Time) (*apitypes.Incident, error) {
	s, err := l.model.Snapshot(parent)
	if err != nil {
		return nil, err
	}
	full, err := l.assess(parent)
	if err != nil {
		return nil, err
	}
	visible := *full
	if l.visitor {
		l.publicAssessment(&visible)
	}
	i := &apitypes.Incident{Cluster: parent, From: from, To: l.Now(), Verdict: visible.Verdict}
	f := &incident.Facts{
		From: from, To: i.To, Snapshot: s, Sessions: l.knownSessions(ctx),
		Members: l.memberEvents(from, i.To), Attendance: l.attendance(ctx, from),
	}
	l.collectFindings(f, i, full)
	acls := l.checkACLs(ctx)
	for n, p := range f.Problems {
		f.Problems[n].Anomaly = l.publicFinding(acls, p.Anomaly)
	}
	if s.Cluster.Withheld {
		i.Untold = append(i.Untold, serverstate.DescribeUnread(s.Cluster)+".")
	}
	err = l.collectEvents(ctx, f, i)
	if err != nil {
		return nil, err
	}
	f.Loads, err = l.loads(ctx, i)
	if err != nil {
		return nil, err
	}
	t := incident.BuildEventLog(f)
	i.Verdicts, i.Open, i.Outages, i.Unusual, i.Routine = t.Verdicts, t.Open, t.Outages, t.Unusual, t.Routine
	i.Overview, i.Severity, i.Omitted, i.Rows = t.Overview, t.Severity, t.Omitted, t.Rows
	i.Members, i.Normal, i.Untold = t.Members, t.Normal, append(i.Untold, t.Untold...)
	return i, nil
}

// maxForeignChanges bounds how many changes an incident lists that were made by clients other than HBase's servers.
const maxForeignChanges = 500

// collectFindings adds the assessment's findings to f, and notes in i which ones may be missing.
func (l *Monitor) collectFindings(f *incident.Facts, i *apitypes.Incident, found *assessment) {
	for _, a := range found.Rows {
		f.Problems = append(f.Problems, incident.Problem{Anomaly: a})
	}
	collect := l.collectRemembered
	if l.IsPast() {
		collect = l.collectRecorded
	}
	forgotten := collect(f, found)
	f.Problems = slices.DeleteFunc(f.Problems, func(p incident.Problem) bool {
		return !p.Over.IsZero() && p.Over.Before(f.From)
	})
	f.FindingsIncomplete, i.Untold = len(forgotten) > 0 || found.Examined.IsZero(), append(i.Untold, forgotten...)
	skipped := map[string]bool{}
	for _, n := range found.NotExamined {
		skipped[n.Rule] = true
	}
	if len(skipped) > 0 {
		checks := textfmt.Count(len(skipped), "check was", "checks were")
		i.Untold = append(i.Untold, checks+" skipped or incomplete: `hquorum doctor` says why.")
	}
}

const probeOnlyOutages = "Outages that only calls to HBase show, such as offline regions"

// collectRecorded adds the findings and verdicts from the finding log. It returns notes on what may be missing.
func (l *Monitor) collectRecorded(f *incident.Facts, found *assessment) (lacks []string) {
	records := l.records(f.From)
	r, own := records[found.Cluster], records[""]
	f.Problems = append(f.Problems, found.endedFindings(r)...)
	f.MemberProblems, f.EndedMemberProblems = own.Found, own.Ended
	f.Verdicts, f.Readiness = r.Verdicts, r.Masters
	switch {
	case r.Watched(f.From, f.To):
		return nil
	case len(records) == 0 && l.Latest().IsPast():
		return []string{probeOnlyOutages + ": the files do not record them."}
	}
	return []string{probeOnlyOutages + ", while this server did not watch. Another member may know."}
}

// collectRemembered is like collectRecorded for a live Monitor, which takes them from memory.
func (l *Monitor) collectRemembered(f *incident.Facts, found *assessment) (lacks []string) {
	for _, e := range found.Ended {
		f.Problems = append(f.Problems, incident.Problem{Anomaly: e.Anomaly, Over: e.Over})
	}
	if m := l.Members(); m != nil {
		f.MemberProblems = m.Problems
	}
	f.Verdicts, f.Readiness = found.timeline.periods(), l.readiness(found.Cluster)
	return l.describeForgotten(f.From, f.To, found)
}

// describeForgotten returns notes on the findings between two times that this Monitor may not know.
func (l *Monitor) describeForgotten(from, to time.Time, found *assessment) (all []string) {
	first := func(until time.Time) string {
		return "the first " + textfmt.Duration(min(until.Sub(from), to.Sub(from)))
	}
	switch dayAgo := l.Now().Add(-maxEndedAge - time.Minute); {
	case l.began.After(later(from, dayAgo)):
		all = append(all, probeOnlyOutages+", in "+first(l.began)+
			": this process started later. Another member may know.")
	case dayAgo.After(from):
		all = append(all, probeOnlyOutages+", in "+first(dayAgo)+": they are kept for a day.")
	}
	if cut := found.EndedCut; !cut.IsZero() && !cut.Before(from) {
		all = append(all, fmt.Sprintf("Some problems of %s: only the latest %d are kept.", first(cut), MaxEnded))
	}
	return all
}

// collectEvents adds the events and their authors to f, and notes in i what is missing.
func (l *Monitor) collectEvents(ctx context.Context, f *incident.Facts, i *apitypes.Incident) error {
	events := l.model.Events(0, maxDifferences).Events
	if _, full := l.model.EventLimit(); full && len(events) > 0 && events[0].Time.After(f.From) {
		i.Known = events[0].Time
	}
	for _, e := range events {
		if e.Cluster == i.Cluster && !e.Time.Before(f.From) && !e.Time.After(f.To) {
			f.Events = append(f.Events, e)
		}
	}
	if historian, is := l.o.Quorum.(sourceapi.Historian); is {
		return errors.Join(l.collectChanges(ctx, f, i, historian), l.collectGaps(f, i))
	}
	i.Untold = append(i.Untold, "Who changed which znode: "+l.whyNoHistory()+".")
	known := l.began
	if l.o.KeepDepartures > 0 {
		known = later(known, f.To.Add(-l.o.KeepDepartures))
	}
	if known.After(f.From) {
		f.Unwatched, i.Known = true, later(i.Known, known)
	}
	return nil
}

func (l *Monitor) collectChanges(
	ctx context.Context, f *incident.Facts, i *apitypes.Incident, h sourceapi.Historian,
) error {
	listed, servers := map[int64]bool{}, sessionsOf(f.Snapshot)
	for _, e := range f.Events {
		listed[e.Zxid] = true
	}
	var foreign []*apitypes.Change
	acls := l.checkACLs(ctx)
	f.Authors = map[int64]string{}
	cluster := sourceapi.ChangeFilter{Path: i.Cluster, Below: true, Since: f.From}
	selects := func(_ string, c *sourceapi.Change) bool {
		if c.Owned != nil {
			servers[c.Session] = true
		}
		return listed[c.Zxid] || c.Owned == nil && c.Session != 0 && len(foreign) <= maxForeignChanges
	}
	known, err := someChanges(ctx, h, cluster, nil, selects, func(c sourceapi.Change) {
		switch change, err := l.change(&c); {
		case err != nil: // there is nothing to show
		case listed[c.Zxid]:
			f.Authors[c.Zxid] = change.By()
		case acls.showsChange(&c):
			foreign = append(foreign, change)
		}
	})
	if known.After(f.From) {
		i.Known = later(i.Known, known)
	}
	foreign = slices.DeleteFunc(foreign, func(c *apitypes.Change) bool { return servers[c.Session] })
	if len(foreign) > maxForeignChanges {
		i.Untold = append(i.Untold, fmt.Sprintf(
			"More than %d changes by clients other than HBase: `hquorum history %s -R` lists all.",
			maxForeignChanges, i.Cluster))
	}
	for _, c := range foreign[:min(len(foreign), maxForeignChanges)] {
		change := incident.Change{
			Time: c.Time, Zxid: c.Zxid, Kind: c.Kind, Path: c.Path, By: c.By(), Meaning: c.Meaning(),
		}
		if c.Kind == hbasemodel.ACLSet && len(c.Fields) == 1 {
			change.ACL = c.Fields[0]
		}
		f.ForeignChanges = append(f.ForeignChanges, change)
	}
	return err
}

// sessionsOf returns the sessions of all live and departed servers.
func sessionsOf(s *hbasemodel.Snapshot) map[hbasemodel.SessionID]bool {
	all := map[hbasemodel.SessionID]bool{}
	if s.Masters.Active != nil {
		all[s.Masters.Active.Session] = true
	}
	for _, b := range s.Masters.Backups {
		all[b.Session] = true
	}
	for _, r := range s.RegionServers.Rows {
		all[r.Session] = true
	}
	for _, d := range s.Departures.Rows {
		all[d.Session] = true
	}
	return all
}

// knownSessions returns the sessions, or nil if the quorum does not list them. The history does not record which member
// kept a session, so a view of the past takes that from the sessions that still exist.
func (l *Monitor) knownSessions(ctx context.Context) []*hbasemodel.Session {
	all, _ := l.namedSessions(ctx) // without sessions, servers are grouped by their names alone
	if l.o.Present == nil {
		return all
	}
	present := map[hbasemodel.SessionID]hbasemodel.Session{}
	for _, s := range l.o.Present.knownSessions(ctx) {
		present[s.ID] = *s
	}
	for _, s := range all {
		s.Shim, s.Member = present[s.ID].Shim, present[s.ID].Member
	}
	return all
}

// readiness returns what the cluster's masters last reported to this process about their initialization, by epoch.
func (l *Monitor) readiness(parent string) map[int64]*hbasemodel.Readiness {
	terms, err := l.Latest().model.Terms(parent)
	if err != nil { // the cluster has been removed since
		return nil
	}
	byEpoch := map[int64]*hbasemodel.Readiness{}
	for _, t := range terms.Rows {
		byEpoch[t.Epoch] = t.Readiness
	}
	return byEpoch
}

// loads returns how busy each member was during an incident. A server that runs alone has the empty name.
func (l *Monitor) loads(ctx context.Context, i *apitypes.Incident) (map[string][]sourceapi.Load, error) {
	source, ok := l.o.Quorum.(sourceapi.Loads)
	if !ok {
		return map[string][]sourceapi.Load{}, nil
	}
	since := i.From.Add(-time.Minute)
	// A minute is recorded only when it is over, and may then include a disruption from after the incident.
	unfinished := func(l sourceapi.Load) bool {
		return !l.At.Before(i.To) || l.Away == 0 && l.At.Add(time.Minute).After(i.To)
	}
	peers := l.Latest().o.PeerStatus
	if peers == nil || len(peers.Membership().Members) < 2 {
		own, err := source.Loads(since)
		return map[string][]sourceapi.Load{"": slices.DeleteFunc(own, unfinished)}, err
	}
	all, missing := peers.Loads(ctx, since)
	for name, loads := range all {
		all[name] = slices.DeleteFunc(loads, unfinished)
	}
	if len(missing) > 0 {
		i.Untold = append(i.Untold, "The load of "+strings.Join(missing, ", ")+", which did not answer.")
	}
	return all, nil
}

// attendance returns the periods in which each server of the quorum served no client. A server's files cover only that
// server.
func (l *Monitor) attendance(ctx context.Context, since time.Time) (a incident.Attendance) {
	type quorum interface {
		Attendance(ctx context.Context, since time.Time) incident.Attendance
	}
	type files interface {
		Absences(since time.Time) []incident.Absence
	}
	if q, is := l.Latest().o.PeerStatus.(quorum); is {
		return q.Attendance(ctx, since)
	}
	if f, is := l.o.Quorum.(files); is {
		a.Absences = map[string][]incident.Absence{a.Self: f.Absences(since)}
	}
	return a
}

// collectGaps notes in i the parts of its period whose events are missing although there is a history.
func (l *Monitor) collectGaps(f *incident.Facts, i *apitypes.Incident) error {
	type replay interface{ CompleteSince() time.Time }
	if r, is := l.o.Quorum.(replay); is && r.CompleteSince().After(f.From) {
		i.Known = later(i.Known, r.CompleteSince())
		i.Untold = append(i.Untold, "The events of the first "+textfmt.Duration(r.CompleteSince().Sub(f.From))+
			": too much was written since, or a file is damaged. Ask for a report that ends earlier.")
	}
	history, knows := l.o.Quorum.(sourceapi.Outages)
	if !knows {
		return nil
	}
	outages, err := history.Outages(f.From)
	peers := l.Latest().o.PeerStatus
	alone := peers == nil || len(peers.Membership().Members) < 2
	var missing time.Duration
	for _, o := range outages {
		if o.Until.IsZero() || o.Until.After(f.To) {
			o.Until = f.To
		}
		if o.Unwritten || !alone { // while the only server is down, nothing changes
			missing += o.Until.Sub(later(o.From, f.From))
		}
	}
	if missing > 0 {
		i.Untold = append(i.Untold, "What changed during "+textfmt.Duration(missing)+
			" that this server's history lacks.")
	}
	return err
}
