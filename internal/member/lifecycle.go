package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// A member goes through these states. Each is a method that returns the next one, and any of them may fail.
//
//	check ──► decide ──► start ──► awaitLeader ──► serving ──► stopped
//	 │  ▲      │  ▲        │            │
//	 │  └──────┴──┼────────┴────────────┘ the quorum did not form, or this member must give way
//	 ▼            │
//	replace ──────┘ the data is damaged, or does not belong to the quorum
//
// A member that finds that out while it serves stops with fault.ErrRestart, and its next process begins with check.
type state func(context.Context) (state, error)

const (
	// foundingTimeout is how long a founder waits for its quorum's first leader. After that it greets the others
	// again, because they may have founded another quorum at the same moment.
	foundingTimeout = timeouts.Silence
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
	if err := m.examine(); err != nil {
		return nil, err
	}
	m.hold()
	if err := m.openPort(); err != nil {
		return nil, err
	}
	if m.retired != nil && m.data == nil {
		return m.replace, nil
	}
	return m.decide, nil
}

// replace sets the data aside as soon as the others can do without it. Until then the member stays up, and says why.
func (m *member) replace(ctx context.Context) (state, error) {
	why := *m.retired
	if why.Removed && m.Waiting == nil { // nobody would learn why it waits
		return nil, m.removedError()
	}
	err := m.await(ctx, func(self *bootstrap.Handshake, others []bootstrap.Reply) string {
		reason := bootstrap.Replaceable(self, others, why)
		if m.damaged {
			reason = cmp.Or(m.Dir.WornOut(), reason)
		}
		if reason != "" {
			return why.Reason + "; " + reason
		}
		return ""
	})
	if err == nil {
		err = m.setAside()
	}
	return m.decide, err
}

// decide greets the others until a member with data may start, or an empty server may found or join a quorum.
func (m *member) decide(ctx context.Context) (state, error) {
	m.cluster = &embedded.Cluster{Name: m.own.Name, URLs: m.own.Advertise, TLS: m.tls, Members: m.own.Cluster}
	if m.data != nil {
		return m.prove, nil
	}
	step, err := m.awaitStep(ctx)
	if err != nil {
		return nil, err
	}
	return m.start, m.follow(step)
}

// prove is one round of decide for a member with data. Raft does not see the data before it is shown to belong.
func (m *member) prove(ctx context.Context) (state, error) {
	self := m.Greeting()
	s := bootstrap.Standing{Wait: bootstrap.Strayed(self, peers.ThisMachine().Among)}
	var others []bootstrap.Reply
	if s.Wait == "" {
		others = m.greetAtStart(ctx, self)
		s = m.standing(self, others)
		s.Wait = cmp.Or(bootstrap.Conflict(self, others), s.Wait)
	}
	// The leader that has refused this data would refuse it again.
	if s == (bootstrap.Standing{}) && m.retired != nil && !bootstrap.Needed(self, others) {
		if s.Wait = bootstrap.Replaceable(self, others, *m.retired); s.Wait != "" {
			s.Wait = m.retired.Reason + "; " + s.Wait
		} else {
			s.Retire = &bootstrap.Retirement{Reason: m.retired.Reason}
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, m.waiting.pause(ctx)
	case s.Retire != nil:
		return m.check, m.Dir.Retire(*s.Retire)
	case s.Wait != "":
		m.claim(false)
		m.waiting.report(s.Wait)
		return m.prove, m.waiting.pause(ctx)
	}
	if m.claim(true); !self.Runs { // of two servers that claim at once, at least one sees the other
		return m.prove, nil
	}
	if m.retired != nil {
		return m.start, m.Dir.Reinstate()
	}
	return m.start, nil
}

// start starts etcd, and lets the other members' etcds reach it.
func (m *member) start(context.Context) (state, error) {
	config := m.etcdConfig(m.cluster, m.checker)
	config.Flush = m.disk.Latest
	e, err := embedded.Start(config)
	if err != nil {
		if m.data != nil || errors.As(err, new(fault.Crash)) {
			return nil, embedded.StartError(m.Dir.Etcd(), err)
		}
		if m.failures++; m.failures == maxStartAttempts {
			return nil, fmt.Errorf("%w: %w", fault.ErrCluster, err)
		}
		return m.check, nil
	}
	if m.cluster.Join && e.ID() != m.stored.Load().ID { // a lagging member sent an old ID
		return m.check, cmp.Or(e.Close(), files.Forget(m.Dir.Etcd()))
	}
	m.attach(e)
	return m.awaitLeader, nil
}

// awaitLeader waits until etcd serves requests, and meanwhile reports why it does not.
func (m *member) awaitLeader(ctx context.Context) (state, error) {
	e, began := m.etcd.Load(), time.Now()
	var s bootstrap.Standing
	gaveUp, err := m.whileUnready(ctx, func(self *bootstrap.Handshake, others []bootstrap.Reply) (giveUp bool) {
		if m.data != nil {
			if s = m.standing(self, others); s != (bootstrap.Standing{}) {
				return true
			}
		}
		reason, noMajority := bootstrap.Leaderless(self, others)
		m.waiting.report(reason)
		if noMajority && m.NoMajority != nil {
			m.NoMajority(reason)
		}
		return self.Token != "" && len(self.List) > 1 && time.Since(began) > foundingTimeout
	})
	switch {
	case gaveUp && s.Retire != nil:
		return m.check, cmp.Or(m.closeEtcd(nil), m.Dir.Retire(*s.Retire))
	case gaveUp:
		return m.check, m.closeEtcd(nil)
	case err == nil:
		m.served.Store(true)
		return nil, nil
	case ctx.Err() == nil:
		if err = cmp.Or(m.retireIfRefused(e), err); errors.Is(err, fault.ErrRemoved) {
			return m.check, m.closeEtcd(nil)
		}
	}
	return nil, m.closeEtcd(err)
}

// serving acts on a round of greetings while the member serves.
func (m *member) serving(self *bootstrap.Handshake, others []bootstrap.Reply) {
	var end error
	s := bootstrap.Judge(self, others)
	if reason := cmp.Or(bootstrap.Yield(self, others), s.Wait); reason != "" {
		end = fmt.Errorf("%w: %s", fault.ErrCluster, reason)
	} else if s.Retire != nil {
		end = m.retire(*s.Retire)
	}
	if end != nil {
		m.yielded.Set(end)
		m.etcd.Load().Stop()
		return
	}
	m.port.Tighten()
	m.reportForeign(bootstrap.Foreign(self, others))
}

// AwaitVote waits until a member is a voter. If the quorum has stored nothing yet, it also waits until a
// majority of the list are voters. So a ready member counts towards the majority, and the first write is never on one
// disk only. Then the member begins a generation, before its first client can write.
func (s *Server) AwaitVote(ctx context.Context) error {
	if s.member == nil {
		return nil
	}
	if err := s.awaitVote(ctx); err != nil {
		return err
	}
	past := s.member.past.Load()
	s.member.waiting.report("the quorum is storing this member's first write; if that takes long, check the disks")
	if err := past.Begin(ctx); errors.Is(err, embedded.ErrStopped) {
		return s.Err()
	} else if err != nil {
		return fmt.Errorf("the quorum has lost its leader: %w", err)
	}
	s.running.Go(func() { past.Lead(s.ctx) })
	return nil
}

func (s *Server) awaitVote(ctx context.Context) error {
	for m := s.member; ; {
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
}

// Err says why etcd has stopped. It may ask other members, for 3 s at most.
func (s *Server) Err() error {
	if m := s.member; m != nil && s.checker.Fatal() == nil {
		if err := m.yielded.Get(); err != nil {
			return err
		}
		if err := m.retireIfRefused(s.Etcd); err != nil {
			return err
		}
	}
	if err := cmp.Or(s.checker.Fatal(), s.Etcd.Crash()); err != nil {
		return err
	}
	return errors.New("the embedded etcd has stopped; its last log lines say why")
}
