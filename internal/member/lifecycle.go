package member

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/types"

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
//	 │  └──────┴──┼────────┴────────────┘ the quorum did not form, or this member must yield
//	 ▼            │
//	replace ──────┘ the data is damaged, or does not belong to the quorum
//
// A member that discovers such data while it serves stops with fault.ErrRestart. Its next process begins with check.
type state func(context.Context) (state, error)

const (
	// bootstrapTimeout is how long a server that bootstraps a quorum waits for its first leader. After that it probes
	// the others again, because they may have bootstrapped another quorum at the same moment.
	bootstrapTimeout = timeouts.Silence
	// maxStartAttempts limits the failed starts of an empty etcd. A start fails if the membership changes during it.
	maxStartAttempts = 5
)

// runStates runs the state machine until etcd serves.
func (m *member) runStates(ctx context.Context) (err error) {
	for next := state(m.check); next != nil && err == nil; {
		next, err = next(ctx)
	}
	return err
}

// check checks the data and opens the peer port, where the member serves its handshake from then on.
func (m *member) check(context.Context) (_ state, err error) {
	m.detach()
	if err := m.checkData(); err != nil {
		return nil, err
	}
	m.resetHandshake()
	if err := m.openPort(); err != nil {
		return nil, err
	}
	if m.retired != nil && m.data == nil {
		return m.replace, nil
	}
	return m.decide, nil
}

// replace sets the data aside as soon as the others can do without it. Until then the member stays up, and reports why
// it waits.
func (m *member) replace(ctx context.Context) (state, error) {
	why := *m.retired
	if why.Removed && m.Waiting == nil { // there is no callback to report the wait to
		return nil, m.removedError()
	}
	err := m.await(ctx, func(self *bootstrap.Handshake, others []bootstrap.Reply) string {
		reason := bootstrap.WhyNotReplaceable(self, others, why)
		if m.damaged {
			reason = cmp.Or(m.Dir.TooManyReplacements(), reason)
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

// decide probes the others until a member with data may start, or an empty server may bootstrap or join a quorum.
func (m *member) decide(ctx context.Context) (state, error) {
	m.cluster = &embedded.Cluster{Name: m.own.Name, URLs: m.own.Advertise, TLS: m.tls, Members: m.own.Cluster}
	if m.data != nil {
		return m.decideWithData, nil
	}
	step, err := m.awaitStep(ctx)
	if err != nil {
		return nil, err
	}
	return m.start, m.applyStep(step)
}

// decideWithData is one round of decide for a member with data. etcd does not start until the data is known to belong
// to the quorum.
func (m *member) decideWithData(ctx context.Context) (state, error) {
	self := m.Handshake()
	s := bootstrap.DataState{Wait: bootstrap.ListMismatch(self, peers.ThisMachine().Among)}
	var others []bootstrap.Reply
	if s.Wait == "" {
		others = m.probeAtStart(ctx, self)
		s = m.evaluateData(self, others)
		s.Wait = cmp.Or(bootstrap.Conflict(self, others), s.Wait)
	}
	// The leader that has refused this data would refuse it again.
	if s == (bootstrap.DataState{}) && m.retired != nil && !bootstrap.DataNeeded(self, others) {
		if s.Wait = bootstrap.WhyNotReplaceable(self, others, *m.retired); s.Wait != "" {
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
		m.announceStart(false)
		m.waiting.report(s.Wait)
		return m.decideWithData, m.waiting.pause(ctx)
	}
	if m.announceStart(true); !self.Runs { // probe again, so that one of two racing servers sees the other
		return m.decideWithData, nil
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
		if m.failedStarts++; m.failedStarts == maxStartAttempts {
			return nil, fmt.Errorf("%w: %w", fault.ErrCluster, err)
		}
		return m.check, nil
	}
	if m.cluster.Join && e.ID() != m.baseHandshake.Load().ID { // a lagging member sent an old ID
		return m.check, cmp.Or(e.Close(), files.DeleteUninitialized(m.Dir.Etcd()))
	}
	m.attach(e)
	return m.awaitLeader, nil
}

// awaitLeader waits until etcd serves requests, and meanwhile reports why it does not.
func (m *member) awaitLeader(ctx context.Context) (state, error) {
	e, began := m.etcd.Load(), time.Now()
	var s bootstrap.DataState
	gaveUp, err := m.whileUnready(ctx, func(self *bootstrap.Handshake, others []bootstrap.Reply) (giveUp bool) {
		if m.data != nil {
			if s = m.evaluateData(self, others); s != (bootstrap.DataState{}) {
				return true
			}
		}
		reason, noMajority := bootstrap.WhyLeaderless(self, others)
		m.waiting.report(reason)
		if noMajority && m.NoMajority != nil {
			m.NoMajority(reason)
		}
		return self.Token != "" && len(self.List) > 1 && time.Since(began) > bootstrapTimeout
	})
	switch {
	case gaveUp && s.Retire != nil:
		return m.check, cmp.Or(m.closeEtcd(nil), m.Dir.Retire(*s.Retire))
	case gaveUp:
		return m.check, m.closeEtcd(nil)
	case err == nil:
		m.hasServed.Store(true)
		return nil, nil
	case ctx.Err() == nil:
		if err = cmp.Or(m.retireIfRefused(e), err); errors.Is(err, fault.ErrRemoved) {
			return m.check, m.closeEtcd(nil)
		}
	}
	return nil, m.closeEtcd(err)
}

// onPoll acts on a round of probes while the member serves. It stops etcd if this member must yield to another quorum
// or another copy, or if its data no longer belongs to the quorum.
func (m *member) onPoll(self *bootstrap.Handshake, others []bootstrap.Reply) {
	var end error
	s := bootstrap.Evaluate(self, others)
	if reason := cmp.Or(bootstrap.Yield(self, others), s.Wait); reason != "" {
		end = fmt.Errorf("%w: %s", fault.ErrCluster, reason)
	} else if s.Retire != nil {
		end = m.retire(*s.Retire)
	}
	if end != nil {
		m.stopReason.Set(end)
		m.etcd.Load().Stop()
		return
	}
	m.port.EnforceTLS()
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
	past := s.member.generations.Load()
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
		switch self := m.Handshake(); {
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

// Err reports why etcd has stopped. It may ask other members, for 3 s at most.
func (s *Server) Err() error {
	if m := s.member; m != nil && s.checker.Fatal() == nil {
		if err := m.stopReason.Get(); err != nil {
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

// awaitStep probes the others until this empty server may bootstrap or join a quorum.
func (m *member) awaitStep(ctx context.Context) (bootstrap.Step, error) {
	var last bootstrap.Step
	for since := time.Now(); ; {
		step := m.nextStep(ctx)
		if !step.Equal(last) {
			last, since = step, time.Now()
		} else if time.Since(since) >= step.StableFor {
			switch step.Action {
			case bootstrap.Bootstrap, bootstrap.Join:
				return step, nil
			case bootstrap.Ask:
				step.Reason = askToJoin(ctx, m.peers, m.Handshake(), step.From)
			case bootstrap.Wait:
			}
		}
		if step.Reason != "" && ctx.Err() == nil {
			m.waiting.report(step.Reason)
		}
		if err := m.waiting.pause(ctx); err != nil {
			return step, err
		}
	}
}

func (m *member) nextStep(ctx context.Context) bootstrap.Step {
	self := m.Handshake()
	callers := m.callers(self)
	self.Called = len(callers) > 0
	m.baseHandshake.Store(self)
	others := m.peers.ProbeAll(ctx, m.othersOf(self, callers...))
	return bootstrap.ForEmpty(self, others)
}

// applyStep configures etcd to bootstrap or join a quorum, as step has decided, and updates the handshake to match.
func (m *member) applyStep(step bootstrap.Step) error {
	g := *m.baseHandshake.Load()
	cluster := types.URLsMap{m.own.Name: m.own.Advertise} // a new quorum starts with this member alone
	if step.Action == bootstrap.Join {
		g.Quorum, g.Token, g.Members = step.From.Quorum, step.From.Token, step.From.Members
		var err error
		if cluster, err = m.clusterOf(g.Members); err != nil {
			return err
		}
	} else {
		g.Token = rand.Text()
		g.Quorum = g.Token // a placeholder until etcd derives the cluster ID from the token
	}
	m.cluster.Members, m.cluster.URLs, m.cluster.Token = cluster, cluster[m.own.Name], g.Token
	m.cluster.Join = step.Action == bootstrap.Join
	g.Former, g.Called = false, false
	m.baseHandshake.Store(&g)
	return nil
}

// clusterOf converts members to etcd's initial cluster. It keeps the URLs exactly as the other members spell them.
func (m *member) clusterOf(members []bootstrap.Member) (cluster types.URLsMap, err error) {
	cluster = types.URLsMap{}
	for _, peer := range members {
		name := peer.Name
		if peer.At(m.baseHandshake.Load().Own()) {
			name = m.own.Name
		} else if name == "" || name == m.own.Name || cluster[name] != nil {
			name = peer.ID
		}
		if cluster[name], err = types.NewURLs(peer.URLs); err != nil {
			return nil, fmt.Errorf("%w: member %s: %w", fault.ErrCluster, peer.ID, err)
		}
	}
	return cluster, nil
}

// startOrderTimeout is how long a member waits for members with newer data to start first.
const startOrderTimeout = 10 * time.Second

// evaluateData decides from a round of probes whether the member's etcd may run. It is used while the member does not
// serve.
func (m *member) evaluateData(self *bootstrap.Handshake, others []bootstrap.Reply) bootstrap.DataState {
	s := bootstrap.Evaluate(self, others)
	if s != (bootstrap.DataState{}) {
		return s
	}
	if s.Wait = bootstrap.StartOrder(self, others); s.Wait != "" && m.deferringSince.IsZero() {
		m.deferringSince = time.Now()
	}
	if time.Since(m.deferringSince) > startOrderTimeout {
		s.Wait = ""
	}
	return s
}

// retire records that the data must not be served again. It returns the error with which a running member exits.
func (m *member) retire(why bootstrap.Retirement) error {
	end := fmt.Errorf("%s; %w", why.Reason, fault.ErrRestart)
	if why.Removed && why.Lost == nil { // otherwise it must stay up, so that the quorum learns of the loss
		end = m.removedError()
	}
	return cmp.Or(m.Dir.Retire(why), end)
}

// retireIfRefused retires the data if the others have rejected this member's etcd, and returns the error with which the
// member exits. Otherwise it returns nil. It may ask the other members, for 3 s at most.
func (m *member) retireIfRefused(e *embedded.Server) error {
	switch {
	case e.Contradicted():
		return m.retire(bootstrap.Retirement{
			Reason: "this member's disk was rolled back: it lacks writes that it had acknowledged", Unsure: true,
		})
	case e.Crash() == nil && m.changes.Removed():
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		self := m.Handshake()
		s := bootstrap.Evaluate(self, m.peers.ProbeAll(ctx, m.othersOf(self))) // raft does not report lost writes
		return m.retire(*cmp.Or(s.Retire, &bootstrap.Removal))
	}
	return nil
}

const (
	// probeInterval is the time between two rounds of probes while a member starts.
	probeInterval = 100 * time.Millisecond
	// leaderlessProbeInterval replaces probeInterval while etcd runs without a leader.
	leaderlessProbeInterval = 250 * time.Millisecond
	// A reason to wait is first logged after firstLogDelay, and then once every reminderInterval.
	firstLogDelay, reminderInterval = 2 * time.Second, time.Minute
)

// waitReporter reports why a member does not serve yet.
type waitReporter struct {
	log    zerolog.Logger
	notify func(string) // may be nil
	reason string
	due    time.Time // when to log next
}

func (w *waitReporter) report(reason string) {
	if reason != w.reason {
		w.reason, w.due = reason, time.Now().Add(firstLogDelay)
		if w.notify != nil {
			w.notify(reason)
		}
	}
	if time.Now().After(w.due) {
		w.due = time.Now().Add(reminderInterval)
		w.log.Warn().Msg("waiting: " + reason)
	}
}

// pause waits for the next round of probes.
func (w *waitReporter) pause(ctx context.Context) error {
	if err := timeouts.Sleep(ctx, probeInterval); err != nil {
		return fmt.Errorf("%s: %w", w.reason, err)
	}
	return nil
}

// await probes the others repeatedly until evaluate returns no reason to wait.
func (m *member) await(ctx context.Context, evaluate func(*bootstrap.Handshake, []bootstrap.Reply) string) error {
	for {
		self := m.Handshake()
		others := m.probeAtStart(ctx, self)
		reason := evaluate(self, others)
		if reason == "" {
			return ctx.Err()
		}
		m.waiting.report(reason)
		if err := m.waiting.pause(ctx); err != nil {
			return err
		}
	}
}

// whileUnready waits until etcd serves. Meanwhile it passes each round of probes to evaluate, which may give up.
func (m *member) whileUnready(ctx context.Context, evaluate func(*bootstrap.Handshake, []bootstrap.Reply) (giveUp bool),
) (gaveUp bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var probing sync.WaitGroup
	probing.Go(func() {
		defer cancel()
		for !gaveUp && timeouts.Sleep(ctx, leaderlessProbeInterval) == nil {
			self := m.Handshake()
			others := m.peers.ProbeAll(ctx, m.othersOf(self))
			gaveUp = ctx.Err() == nil && evaluate(self, others)
		}
	})
	err = m.etcd.Load().AwaitReady(ctx)
	cancel()
	probing.Wait()
	return gaveUp && errors.Is(err, context.Canceled), err
}
