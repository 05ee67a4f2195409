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

// PeerStatus knows the members of a quorum, and asks each for what it alone knows about its clients.
type PeerStatus interface {
	// Membership returns the state of the servers. It does not wait, and works without a majority.
	Membership() *membership.Membership
	// Events returns the events of the quorum itself. Those of one member are in the order in which they happened.
	Events() []membership.MemberEvent
	// AddSessions completes the sessions that other members keep, and AddWatches adds their clients' watches. Both
	// return the names of the members that have not answered.
	AddSessions(ctx context.Context, sessions []*hbasemodel.Session) (missing []string)
	AddWatches(ctx context.Context, watches *hbasemodel.Watches) (missing []string)
	// Watchers returns the watches of the other members' clients, in any order.
	Watchers(ctx context.Context, f hbasemodel.WatchFilter) (rows []hbasemodel.Watch, missing []string)
	// Loads returns how busy each member has been since a time.
	Loads(ctx context.Context, since time.Time) (byMember map[string][]sourceapi.Load, missing []string)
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

// Members returns the quorum's members and their problems. It returns nil for a ZooKeeper, and for a moment of the
// past.
func (l *Monitor) Members() *apitypes.Members {
	if l.o.PeerStatus == nil {
		return nil
	}
	m := l.o.PeerStatus.Membership()
	all := &apitypes.Members{Membership: *m, Summary: m.String(), Problems: []doctor.Anomaly{}}
	found, _ := supervisor.Call(l.parts.Load().Part("members"), examineTimeout, func() *doctor.Report {
		return l.whole.examineMembers(m)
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

// Members never start at the same moment. So a problem that a new process finds within firstPoll, and that ends within
// maxStart, does not enter the list of resolved ones.
const firstPoll, maxStart = 5 * time.Second, time.Minute

func (l *Monitor) examineMembers(m *membership.Membership) *doctor.Report {
	l.own.mu.Lock()
	defer l.own.mu.Unlock()
	if l.own.examiner == nil {
		l.own.examiner = doctor.NewEvaluator(*l.o.Thresholds)
	}
	c := &doctor.Input{Now: l.Now(), Members: m, Silence: l.o.Silence}
	if l.o.Quorum != nil && !l.checkup.finds("Z3") { // which reports all refused logins
		c.Traffic, _ = l.allTraffic(context.Background()) // a member has that in memory
	}
	report := l.own.examiner.Evaluate(c)
	l.own.announced = l.announce(l.own.announced, report.Anomalies, c.Now)
	l.record(incident.Evaluation{At: c.Now}, report)
	for _, a := range report.Cleared {
		if starting := c.Now.Sub(l.began) < maxStart && a.Since.Sub(l.began) < firstPoll; !starting {
			l.checkup.rememberOwn(doctor.Ended{Anomaly: a, Over: c.Now})
		}
	}
	if len(report.Raised)+len(report.Cleared) > 0 {
		l.changes.add()
	}
	return report
}

// ownCheckup examines the quorum itself. Unlike the clusters' checkup, it never waits for the quorum.
type ownCheckup struct {
	mu        sync.Mutex
	examiner  *doctor.Evaluator
	announced []doctor.Anomaly // see Monitor.announce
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
	census := l.Latest().o.PeerStatus
	if census == nil {
		return nil
	}
	for _, e := range census.Events() {
		if !e.Time.Before(from) && !e.Time.After(to) {
			events = append(events, e)
		}
	}
	return events
}
