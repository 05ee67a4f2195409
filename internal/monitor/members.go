package monitor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file covers the quorum's own members: it collects their status through PeerStatus, and evaluates the doctor's
// rules about the quorum itself.

// PeerStatus tracks the members of a quorum, and asks each one for the data about its clients that only it has.
type PeerStatus interface {
	// Membership returns the state of the servers. It does not wait, and works without a majority.
	Membership() *membership.Membership
	// Events returns the events of the quorum itself. Those of one member are in the order in which they happened.
	Events() []membership.MemberEvent
	// AddSessions completes the sessions that other members keep, and AddWatches adds their clients' watches. Both
	// return the names of the members that have not answered.
	AddSessions(ctx context.Context, sessions []*hbasemodel.Session) (missing []string)
	AddWatches(ctx context.Context, watches *hbasemodel.Watches) (missing []string)
	// Watchers returns the other members' answers from Monitor.OwnWatchers, in any order.
	Watchers(ctx context.Context, q sourceapi.WatchQuery) (pages []sourceapi.WatchPage, missing []string)
	// Loads returns how busy each member has been since a time.
	Loads(ctx context.Context, since time.Time) (byMember map[string][]sourceapi.Load, missing []string)
	// RegionLoads asks the member that runs the checks for some regions. It returns nil if none has them.
	RegionLoads(ctx context.Context, parent string, f sourceapi.RegionFilter) []*hbasemodel.RegionLoad
	// AddTraffic adds what the other members reported last. It must not block.
	AddTraffic(traffic *hbasemodel.Traffic)
	// MemberName returns the name of the server with an ID, or "" if it is not known. It must not block.
	MemberName(id string) string
}

// allTraffic returns what the clients of all members did.
func (l *Monitor) allTraffic(ctx context.Context) (*hbasemodel.Traffic, error) {
	source, records := l.o.Quorum.(sourceapi.TrafficRecorder)
	if !records {
		return nil, fmt.Errorf("%w: only hquorum records failed requests; ask it %s", hbasemodel.ErrNotTold,
			textfmt.AdminPort())
	}
	t, err := source.Traffic(ctx)
	if l.o.PeerStatus != nil && t != nil {
		l.o.PeerStatus.AddTraffic(t)
	}
	return t, err
}

// namedSessions returns the quorum's sessions with the names of the members that keep them. It asks no other member.
func (l *Monitor) namedSessions(ctx context.Context) ([]*hbasemodel.Session, error) {
	all, err := l.o.Quorum.Sessions(ctx)
	for _, s := range all {
		s.Member = cmp.Or(s.Member, l.model.MemberName(s.Shim))
	}
	return all, err
}

// Members returns the quorum's members and the findings about them. It returns nil for a ZooKeeper, and for a moment of
// the past.
func (l *Monitor) Members() *apitypes.Members {
	if l.o.PeerStatus == nil {
		return nil
	}
	m := l.o.PeerStatus.Membership()
	all := &apitypes.Members{Membership: *m, Summary: m.String(), Problems: []doctor.Anomaly{}}
	found, _ := supervisor.Call(l.parts.Load().Part("members"), evaluateTimeout, func() *doctor.Report {
		return l.base.evaluateMembers(m)
	})
	if found == nil {
		all.Summary += " (not examined: the doctor has failed)"
		return all
	}
	all.Problems, all.Silenced = found.Anomalies, found.Silenced
	return all
}

// ForgottenMembers returns the servers on an external etcd that went down in the last week, and that m does not list. A
// server lists only those that it has seen lately.
func (l *Monitor) ForgottenMembers(m *apitypes.Members) (names []string) {
	const maxAge = 7 * 24 * time.Hour
	if m == nil || len(m.Etcd) == 0 {
		return nil
	}
	down := map[string]bool{}
	for _, e := range l.o.PeerStatus.Events() {
		if e.Kind == membership.MemberDown || e.Kind == membership.MemberUp {
			down[e.Member] = e.Kind == membership.MemberDown && l.Now().Sub(e.Time) < maxAge
		}
	}
	for _, listed := range m.Members {
		delete(down, listed.Name)
	}
	maps.DeleteFunc(down, func(_ string, is bool) bool { return !is })
	return slices.Sorted(maps.Keys(down))
}

// Members never start at the same moment. So a finding that begins within firstPoll of the start of this process, and
// ends within maxStart, is not listed as resolved.
const firstPoll, maxStart = 5 * time.Second, time.Minute

func (l *Monitor) evaluateMembers(m *membership.Membership) *doctor.Report {
	l.quorumEval.mu.Lock()
	defer l.quorumEval.mu.Unlock()
	if l.quorumEval.evaluator == nil {
		l.quorumEval.evaluator = doctor.NewEvaluator(*l.o.Thresholds)
	}
	c := &doctor.Input{Now: l.Now(), Members: m, Silence: l.o.Silence}
	if l.o.Quorum != nil && !l.evaluations.hasFinding("Z3") { // which reports all refused logins
		c.Traffic, _ = l.allTraffic(context.Background()) // a member has that in memory
	}
	report := l.quorumEval.evaluator.Evaluate(c)
	l.quorumEval.logged = l.logChanges(l.quorumEval.logged, report.Anomalies, c.Now)
	l.record(incident.Evaluation{At: c.Now}, report)
	for _, a := range report.Cleared {
		if starting := c.Now.Sub(l.began) < maxStart && a.Since.Sub(l.began) < firstPoll; !starting {
			l.evaluations.addQuorumEnded(doctor.Ended{Anomaly: a, Over: c.Now})
		}
	}
	if len(report.Raised)+len(report.Cleared) > 0 {
		l.changes.broadcast()
	}
	return report
}

// quorumEvaluation holds the state of the doctor for the quorum itself. Unlike the evaluation of clusters, it never
// waits for the quorum.
type quorumEvaluation struct {
	mu        sync.Mutex // held during an evaluation; guards the other fields
	evaluator *doctor.Evaluator
	logged    []doctor.Anomaly // see Monitor.logChanges
}

// MemberEntries returns the events of the quorum itself between two times, the oldest first.
func (l *Monitor) MemberEntries(from, to time.Time) (entries []apitypes.Entry) {
	for _, e := range l.memberEvents(from, to) {
		entries = append(entries, incident.MemberEntry(e))
	}
	slices.SortStableFunc(entries, func(a, b apitypes.Entry) int { return a.Time.Compare(b.Time) })
	return entries
}

func (l *Monitor) memberEvents(from, to time.Time) (events []membership.MemberEvent) {
	peers := l.Latest().o.PeerStatus
	if peers == nil {
		return nil
	}
	for _, e := range peers.Events() {
		if !e.Time.Before(from) && !e.Time.After(to) {
			events = append(events, e)
		}
	}
	return events
}
