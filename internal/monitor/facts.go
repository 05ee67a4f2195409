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

const (
	// askTime bounds one round of questions; answers of many servers take a while.
	askTime = 10 * time.Second
	// firstAnswers is how long the first checkup waits for answers.
	firstAnswers = time.Second
	// askAgain is when a quorum that does not tell something is asked for it again,
	// and how often it is asked what it is.
	askAgain = 30 * time.Second
	// stale is for how long an answer stands in for one that failed to come.
	stale = 10 * time.Second
)

// answer is the last answer to a question.
type answer[A any] struct {
	value A         // the zero value where err says why it is not known
	err   error     // of the last question
	at    time.Time // when there was a value
	next  time.Time // when to ask again
}

// ask asks anew if it is time to.
func (a *answer[A]) ask(ctx context.Context, now time.Time, every time.Duration, question func(context.Context) (A, error)) {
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
		a.next = now.Add(max(every, askAgain))
	case now.Sub(a.at) < stale:
		return
	}
	a.value, a.err = *new(A), err
}

// reason says why there is no value, empty if there is one.
func (a *answer[A]) reason() string {
	if a.err == nil {
		return ""
	}
	return a.err.Error()
}

// facts are what the quorum was asked for the rules.
type facts struct {
	about    answer[hbasemodel.About]
	sessions answer[[]*hbasemodel.Session]
	watches  answer[*hbasemodel.Watches]
	traffic  answer[*hbasemodel.Traffic]
}

// askOften asks the quorum, once a second at most, while it is there.
func (l *Monitor) askOften(ctx context.Context) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	var f facts
	for {
		select {
		case <-tick.C:
		case <-l.woken:
		case <-ctx.Done():
			return
		}
		if l.live.Load() {
			f.ask(ctx, l)
			l.checkup.set(f)
		}
	}
}

// ask asks for what is due.
func (f *facts) ask(ctx context.Context, l *Monitor) {
	defer supervisor.Within(ctx, askTime)()
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	now := l.o.Now()
	const every = period * 9 / 10 // a tick may come early
	f.about.ask(ctx, now, askAgain, l.o.Quorum.About)
	if f.about.err != nil {
		f.about.next = now.Add(every)
	}
	f.sessions.ask(ctx, now, every, func(ctx context.Context) ([]*hbasemodel.Session, error) {
		rows, err := l.namedSessions(ctx)
		if err == nil && rows == nil {
			rows = []*hbasemodel.Session{}
		}
		l.completeSuspects(ctx, rows)
		l.model.Roles(rows)
		return rows, err
	})
	f.watches.ask(ctx, now, every, l.watchTotals)
	f.traffic.ask(ctx, now, every, l.allTraffic)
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

// completeSuspects asks the other members about those of their sessions on which a finding depends: that of a silent
// server, or all while a master listens only on loopback. Asking about all of them every second would cost too much.
func (l *Monitor) completeSuspects(ctx context.Context, sessions []*hbasemodel.Session) {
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

// add puts the answers into a case.
func (f *facts) add(c *doctor.Input) {
	c.About = f.about.value
	c.Sessions, c.Watches, c.Traffic = f.sessions.value, f.watches.value, f.traffic.value
	c.Asked = f.sessions.at
	c.Untold = doctor.Untold{Sessions: f.sessions.reason(), Watches: f.watches.reason(), Traffic: f.traffic.reason()}
}
