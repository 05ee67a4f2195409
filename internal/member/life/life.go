package life

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member/founding"
)

// A member goes through these states. Each is a method that returns the next one, and any of them may fail.
//
//	check ──► decide ──► start ──► awaitLeader ──► serving ──► stopped
//	  │ ▲       ▲          │            │
//	  │ └───────┼──────────┴────────────┘ the quorum did not form
//	  ▼         │
//	replace ────┘ the data is damaged
//
// A member that finds damage while it serves stops with fault.ErrRestart, and its next process begins with check.
type state func(context.Context) (state, error)

const (
	// foundingTimeout is how long a founder waits for its quorum's first leader. After that it greets the others
	// again, because they may have founded another quorum at the same moment.
	foundingTimeout = 10 * time.Second
	// existingTimeout is how long a server with Member.Existing looks for the other members.
	existingTimeout = 10 * time.Second
	// maxStartAttempts limits the failed starts of an empty etcd. A start fails if the membership changes during it.
	maxStartAttempts = 5
)

// live runs the states until etcd serves.
func (m *member) live(ctx context.Context) (err error) {
	for next := state(m.check); next != nil && err == nil; {
		next, err = next(ctx)
	}
	return err
}

// check examines the data, and opens the peer port, at which the member answers greetings from then on.
func (m *member) check(context.Context) (_ state, err error) {
	m.detach()
	if m.data, m.damage, err = m.examine(); err != nil {
		return nil, err
	}
	m.hold()
	if err := m.openPort(); err != nil {
		return nil, err
	}
	if m.damage != "" {
		return m.replace, nil
	}
	return m.decide, nil
}

// replace sets damaged data aside as soon as the others can do without it.
func (m *member) replace(ctx context.Context) (state, error) {
	err := m.await(ctx, func(self *founding.Greeting, others []founding.Reply) string {
		if reason := founding.Replaceable(self, others); reason != "" {
			return m.damage + "; " + reason
		}
		return ""
	})
	if err != nil {
		return nil, err
	}
	aside, err := datadir.SetAside(m.Dir.Path)
	if err != nil {
		return nil, err
	}
	m.Log.Warn().Msgf("%s. This member replaces itself with a copy from the others, and keeps its old data "+
		"in %s: check the disk, and then delete that directory", m.damage, aside)
	return m.decide, nil
}

// decide greets the others until a member with data may start, or an empty server may found or join a quorum.
func (m *member) decide(ctx context.Context) (state, error) {
	m.cluster = m.configuredCluster()
	switch {
	case m.data != nil:
		return m.start, m.await(ctx, founding.Conflict)
	case m.discovers(): // etcd finds the others
		return m.start, nil
	}
	step, err := m.awaitStep(ctx)
	if err != nil {
		return nil, err
	}
	return m.start, m.follow(step)
}

// start starts etcd, and lets the other members' etcds reach it.
func (m *member) start(ctx context.Context) (state, error) {
	e, err := embedded.Start(ctx, m.etcdConfig(m.cluster, m.checker))
	if err != nil {
		if m.data != nil || m.discovers() || errors.As(err, new(fault.Crash)) {
			return nil, embedded.StartError(m.Dir.Etcd(), err)
		}
		if m.failures++; m.failures == maxStartAttempts {
			return nil, fmt.Errorf("%w: %w", fault.ErrCluster, err)
		}
		return m.check, nil
	}
	if m.own.Listed && m.cluster.Join && e.ID() != m.stored.Load().ID { // a lagging member sent an old ID
		return m.check, cmp.Or(e.Close(), files.Forget(m.Dir.Etcd()))
	}
	m.attach(e)
	return m.awaitLeader, nil
}

// awaitLeader waits until etcd serves requests, and meanwhile reports why it does not.
func (m *member) awaitLeader(ctx context.Context) (state, error) {
	e, began := m.etcd.Load(), time.Now()
	gaveUp, err := m.whileUnready(ctx, func(self *founding.Greeting, others []founding.Reply) (giveUp bool) {
		m.waiting.report(founding.Leaderless(self, others))
		return self.Token != "" && len(self.List) > 1 && time.Since(began) > foundingTimeout
	})
	switch {
	case gaveUp:
		return m.check, e.Close()
	case err == nil:
		return nil, nil // it serves
	case errors.Is(err, embedded.ErrStopped) && m.changes.Removed():
		err = m.removedError()
	}
	return nil, errors.Join(err, e.Close())
}

// serving acts on a round of greetings while the member serves.
func (m *member) serving(self *founding.Greeting, others []founding.Reply) {
	if reason := founding.Yield(self, others); reason != "" {
		m.yielded.Set(fmt.Errorf("%w: %s", fault.ErrCluster, reason))
		m.etcd.Load().Stop()
		return
	}
	m.port.Tighten(self, others)
	m.reportForeign(founding.Foreign(self, others))
}

// AwaitVote waits until a member of a list is a voter. If the quorum has stored nothing yet, it also waits until a
// majority of the list are voters. So a ready member counts towards the majority, and the first write is never on one
// disk only.
func (s *Server) AwaitVote(ctx context.Context) error {
	for m := s.member; m != nil && m.own.Listed; {
		switch self := m.Greeting(); {
		case !self.Votes():
			m.waiting.report("this member is receiving the quorum's data, and will then get its vote")
		case s.Etcd.Revision() == 1 && !self.HasMajorityOf(self.List):
			m.waiting.report("this member has founded the quorum, and the others have yet to join; their logs say why")
		default:
			return nil
		}
		select {
		case <-s.Etcd.Stopped():
			return s.Err()
		default:
		}
		if err := m.waiting.pause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Err says why etcd has stopped. It may ask other members, for 2 s at most.
func (s *Server) Err() error {
	if m := s.member; m != nil && m.yielded.Get() != nil {
		return m.yielded.Get()
	}
	if err := cmp.Or(s.checker.Fatal(), s.Etcd.Crash()); err != nil {
		return err
	}
	if s.member != nil && s.Changes.Removed() {
		return s.member.removedError()
	}
	return errors.New("the embedded etcd has stopped; its last log lines say why")
}
