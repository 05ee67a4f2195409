package monitor

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file polls the quorum for the facts that the doctor's rules need besides the znodes: its settings, sessions,
// watches and failed requests.

const (
	// pollTimeout bounds one poll. Collecting the responses of many servers takes a while.
	pollTimeout = 10 * time.Second
	// firstPollWait is how long the first evaluation waits for the first poll.
	firstPollWait = time.Second
	// slowPollInterval is how often About is polled, and how often a query that the quorum does not support is retried.
	slowPollInterval = 30 * time.Second
	// maxAnswerAge is how long the last answer is still used while queries fail.
	maxAnswerAge = 10 * time.Second
)

// answer caches the last result of one query.
type answer[A any] struct {
	value A         // the zero value if err is set
	err   error     // why there is no value
	at    time.Time // when the query last succeeded
	next  time.Time // when the query is due again
}

// poll repeats the query if it is due.
func (a *answer[A]) poll(
	ctx context.Context, now time.Time, every time.Duration, question func(context.Context) (A, error),
) {
	if now.Before(a.next) {
		return
	}
	a.next = now.Add(every)
	value, err := question(ctx)
	switch {
	case err == nil:
		a.value, a.err, a.at = value, nil, now
		return
	case errors.Is(err, hbasemodel.ErrNotTold):
		a.next = now.Add(max(every, slowPollInterval))
	case now.Sub(a.at) < maxAnswerAge:
		return
	}
	a.value, a.err = *new(A), err
}

// reason returns why there is no value, or "" if there is one.
func (a *answer[A]) reason() string {
	if a.err == nil {
		return ""
	}
	return a.err.Error()
}

// facts are the results of polling the quorum for the doctor's rules.
type facts struct {
	about    answer[hbasemodel.About]
	sessions answer[[]*hbasemodel.Session]
	watches  answer[*hbasemodel.Watches]
	traffic  answer[*hbasemodel.Traffic]
}

// pollLoop polls the quorum at most once a second, while it is reachable.
func (l *Monitor) pollLoop(ctx context.Context) {
	tick := time.NewTicker(tickInterval)
	defer tick.Stop()
	var f facts
	for {
		select {
		case <-tick.C:
		case <-l.connected:
		case <-ctx.Done():
			return
		}
		if l.live.Load() {
			f.poll(ctx, l)
			l.evaluations.setFacts(f)
		}
	}
}

// poll runs the queries that are due.
func (f *facts) poll(ctx context.Context, l *Monitor) {
	defer supervisor.Within(ctx, pollTimeout)()
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	now := l.o.Now()
	const every = tickInterval * 9 / 10 // a tick may come early
	f.about.poll(ctx, now, slowPollInterval, l.o.Quorum.About)
	if f.about.err != nil {
		f.about.next = now.Add(every)
	}
	f.sessions.poll(ctx, now, every, func(ctx context.Context) ([]*hbasemodel.Session, error) {
		rows, err := l.namedSessions(ctx)
		if err == nil && rows == nil {
			rows = []*hbasemodel.Session{}
		}
		l.completeSessions(ctx, rows)
		l.model.Roles(rows)
		return rows, err
	})
	f.watches.poll(ctx, now, every, l.watchTotals)
	f.traffic.poll(ctx, now, every, l.allTraffic)
}

// watchTotals counts the watches. It leaves out their paths if the source can, because no rule looks at those.
func (l *Monitor) watchTotals(ctx context.Context) (*hbasemodel.Watches, error) {
	if q, can := l.o.Quorum.(interface {
		WatchTotals(context.Context) (*hbasemodel.Watches, error)
	}); can {
		return q.WatchTotals(ctx)
	}
	return l.o.Quorum.Watches(ctx)
}

// completeSessions asks the other members about the sessions on which a finding depends: those of silent servers, or
// all sessions while a master listens only on loopback. Asking about all of them every second would cost too much.
func (l *Monitor) completeSessions(ctx context.Context, sessions []*hbasemodel.Session) {
	if l.o.PeerStatus == nil {
		return
	}
	loopback := slices.ContainsFunc(l.model.Clusters(), func(c *hbasemodel.Cluster) bool {
		p, _ := l.model.Probes(c.Parent) // nil if the cluster has just gone
		return p != nil && p.Master != nil && len(p.Master.RefusesAt) > 0
	})
	suspects := slices.DeleteFunc(slices.Clone(sessions), func(s *hbasemodel.Session) bool {
		return s.Told() || !loopback && s.SilentSince.IsZero()
	})
	if len(suspects) > 0 {
		l.o.PeerStatus.AddSessions(ctx, suspects) // those of a member that does not answer stay as they are
	}
}

// addTo copies the facts into the doctor's input.
func (f *facts) addTo(c *doctor.Input) {
	c.About = f.about.value
	c.Sessions, c.Watches, c.Traffic = f.sessions.value, f.watches.value, f.traffic.value
	c.PolledAt = f.sessions.at
	c.MissingReasons = doctor.MissingReasons{
		Sessions: f.sessions.reason(), Watches: f.watches.reason(), Traffic: f.traffic.reason(),
	}
}
