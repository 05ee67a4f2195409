package lookout

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/base/duration"
)

// Census knows the members of a quorum, and asks each for what it alone knows about its clients.
type Census interface {
	// Membership returns the state of the servers. It does not wait, and works without a majority.
	Membership() *hbasemodel.Membership
	// Events returns the events of the quorum itself, the oldest first.
	Events() []hbasemodel.MemberEvent
	// AddSessions completes the sessions that other members keep, and AddWatches adds their clients' watches. Both
	// return the names of the members that have not answered.
	AddSessions(ctx context.Context, sessions []*hbasemodel.Session) (missing []string)
	AddWatches(ctx context.Context, watches *hbasemodel.Watches) (missing []string)
	// Loads returns how busy each member has been since a time.
	Loads(ctx context.Context, since time.Time) (byMember map[string][]hbasemodel.Load, missing []string)
	// AddTraffic adds what the other members reported last. It must not block.
	AddTraffic(traffic *hbasemodel.Traffic)
	// MemberName returns the name of the server with an ID, or "" if it is not known. It must not block.
	MemberName(id string) string
}

// allTraffic returns what the clients of all members did.
func (l *Lookout) allTraffic(ctx context.Context) (*hbasemodel.Traffic, error) {
	t, err := l.o.Quorum.Traffic(ctx)
	if l.o.Census != nil && t != nil {
		l.o.Census.AddTraffic(t)
	}
	return t, err
}

// namedSessions returns the quorum's sessions with the names of the members that keep them. It asks no other member.
func (l *Lookout) namedSessions(ctx context.Context) ([]*hbasemodel.Session, error) {
	all, err := l.o.Quorum.Sessions(ctx)
	for _, s := range all {
		s.Member = cmp.Or(s.Member, l.model.MemberName(s.Shim))
	}
	return all, err
}

// Members are the quorum's own servers, and what is wrong with them.
type Members struct {
	hbasemodel.Membership
	Summary  string           `json:"summary" example:"3 of 3 members, zk2 leads, survives 1 failure"`
	Problems []doctor.Anomaly `json:"problems" doc:"the worst first"`
	Silenced []doctor.Anomaly `json:"silenced,omitempty" doc:"findings that do not count, because of --silence"`
}

// Members returns the quorum's members and their problems. It returns nil for a ZooKeeper, and for a moment of the
// past.
func (l *Lookout) Members() *Members {
	if l.o.Census == nil {
		return nil
	}
	l.own.mu.Lock()
	defer l.own.mu.Unlock()
	if l.own.examiner == nil {
		l.own.examiner = doctor.NewExaminer(*l.o.Thresholds)
	}
	m := l.o.Census.Membership()
	found := l.own.examiner.Examine(&doctor.Case{Now: l.Now(), Members: m, Silence: l.o.Silence})
	return &Members{Membership: *m, Summary: m.String(), Problems: found.Anomalies, Silenced: found.Silenced}
}

// ownCheckup examines the quorum itself. Unlike the clusters' checkup, it never waits for the quorum.
type ownCheckup struct {
	mu       sync.Mutex
	examiner *doctor.Examiner
}

// MemberEntries returns the events of the quorum itself between two times, the oldest first.
func (l *Lookout) MemberEntries(from, to time.Time) (entries []Entry) {
	census := l.Latest().o.Census
	if census == nil {
		return nil
	}
	for _, e := range census.Events() {
		if !e.Time.Before(from) && !e.Time.After(to) {
			entries = append(entries, memberEntry(e))
		}
	}
	return entries
}

func memberEntry(e hbasemodel.MemberEvent) Entry {
	lasted := duration.Text(time.Duration(e.LastedMs) * time.Millisecond)
	entry := Entry{Time: e.Time, Tone: Bad, Count: 1, weight: 3}
	switch e.Kind {
	case hbasemodel.MemberDown:
		entry.Text = "Quorum member " + e.Member + " went down"
		if e.Stopped {
			entry.Tone, entry.Text = Plain, "Quorum member "+e.Member+" was stopped cleanly"
		}
	case hbasemodel.MemberUp:
		entry.Tone, entry.Text = Good, "Quorum member "+e.Member+" joined"
		if e.LastedMs > 0 {
			entry.Text = fmt.Sprintf("Quorum member %s came back after %s", e.Member, lasted)
		}
		if e.Replaced {
			entry.Tone, entry.weight = Bad, 5
			entry.Text += ", and was replaced with a new copy of the data"
		}
	case hbasemodel.MemberLost:
		entry.weight, entry.Text = 5, "The quorum went back in time"
		if !e.To.IsZero() {
			entry.Text += ", and lost the writes between " + stamp(e.From) + " and " + stamp(e.To)
		}
	case hbasemodel.MemberLeads:
		entry.Tone, entry.Text = Plain, "Quorum member "+e.Member+" became the leader"
		if e.LastedMs > 0 {
			entry.Text += "; the election took " + lasted
		}
	case hbasemodel.MemberOutage:
		entry.weight, entry.Text = 5, "The quorum took no writes for "+lasted
	}
	if e.Reason != "" {
		entry.Text += ": " + e.Reason
	}
	if entry.move = describeMove(e); entry.move != "" {
		entry.Tone, entry.Text = Plain, "The quorum "+entry.move
	}
	return entry
}
