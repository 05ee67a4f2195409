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

// awaitStep greets the others until this empty server may found or join a quorum.
func (m *member) awaitStep(ctx context.Context) (bootstrap.Step, error) {
	var last bootstrap.Step
	for since := time.Now(); ; {
		step := m.nextStep(ctx)
		if !step.Equal(last) {
			last, since = step, time.Now()
		} else if time.Since(since) >= step.Patience {
			switch step.Action {
			case bootstrap.Found, bootstrap.Join:
				return step, nil
			case bootstrap.Ask:
				step.Reason = askToJoin(ctx, m.peers, m.Greeting(), step.From)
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
	self := m.Greeting()
	callers := m.callers(self)
	self.Called = len(callers) > 0
	m.stored.Store(self)
	others := m.peers.GreetAll(ctx, m.othersOf(self, callers...))
	return bootstrap.ForEmpty(self, others)
}

// follow sets etcd up to found or join a quorum as step says, and updates the greeting to match.
func (m *member) follow(step bootstrap.Step) error {
	g := *m.stored.Load()
	cluster := types.URLsMap{m.own.Name: m.own.Advertise} // a founder is alone, and the others join later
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
	m.stored.Store(&g)
	return nil
}

// clusterOf converts members to etcd's initial cluster. It keeps the URLs exactly as the other members spell them.
func (m *member) clusterOf(members []bootstrap.Member) (cluster types.URLsMap, err error) {
	cluster = types.URLsMap{}
	for _, known := range members {
		name := known.Name
		if known.At(m.stored.Load().Own()) {
			name = m.own.Name
		} else if name == "" || name == m.own.Name || cluster[name] != nil {
			name = known.ID
		}
		if cluster[name], err = types.NewURLs(known.URLs); err != nil {
			return nil, fmt.Errorf("%w: member %s: %w", fault.ErrCluster, known.ID, err)
		}
	}
	return cluster, nil
}

// turnPatience is how long a member lets members with newer data go first.
const turnPatience = 10 * time.Second

// standing judges the member's data by a round of greetings, while it does not serve.
func (m *member) standing(self *bootstrap.Handshake, others []bootstrap.Reply) bootstrap.Standing {
	s := bootstrap.Judge(self, others)
	if s != (bootstrap.Standing{}) {
		return s
	}
	if s.Wait = bootstrap.Turn(self, others); s.Wait != "" && m.outOfTurn.IsZero() {
		m.outOfTurn = time.Now()
	}
	if time.Since(m.outOfTurn) > turnPatience {
		s.Wait = ""
	}
	return s
}

// retire records that the data must not be served again. It returns the error with which a running member ends.
func (m *member) retire(why bootstrap.Retirement) error {
	end := fmt.Errorf("%s; %w", why.Reason, fault.ErrRestart)
	if why.Removed && why.Lost == nil { // otherwise it must stay up, so that the quorum learns of the loss
		end = m.removedError()
	}
	return cmp.Or(m.Dir.Retire(why), end)
}

// retireIfRefused returns the error with which the member ends if the others have refused its etcd, and otherwise nil.
// It may ask them, for 3 s at most.
func (m *member) retireIfRefused(e *embedded.Server) error {
	switch {
	case e.Contradicted():
		return m.retire(bootstrap.Retirement{
			Reason: "this member's disk was rolled back: it lacks writes that it had acknowledged", Unsure: true,
		})
	case e.Crash() == nil && m.changes.Removed():
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		self := m.Greeting()
		s := bootstrap.Judge(self, m.peers.GreetAll(ctx, m.othersOf(self))) // raft does not say what is lost
		return m.retire(*cmp.Or(s.Retire, &bootstrap.Removal))
	}
	return nil
}

const (
	// greetInterval is the time between two rounds of greetings while a member starts.
	greetInterval = 100 * time.Millisecond
	// explainInterval is that time while etcd runs without a leader.
	explainInterval = 250 * time.Millisecond
	// A reason to wait is first logged after firstLogDelay, and then once every reminderInterval.
	firstLogDelay, reminderInterval = 2 * time.Second, time.Minute
)

// waiting reports why a member does not serve yet.
type waiting struct {
	log    zerolog.Logger
	tell   func(string) // may be nil
	reason string
	due    time.Time // when to log next
}

func (w *waiting) report(reason string) {
	if reason != w.reason {
		w.reason, w.due = reason, time.Now().Add(firstLogDelay)
		if w.tell != nil {
			w.tell(reason)
		}
	}
	if time.Now().After(w.due) {
		w.due = time.Now().Add(reminderInterval)
		w.log.Warn().Msg("waiting: " + reason)
	}
}

// pause waits for the next round of greetings.
func (w *waiting) pause(ctx context.Context) error {
	if err := timeouts.Sleep(ctx, greetInterval); err != nil {
		return fmt.Errorf("%s: %w", w.reason, err)
	}
	return nil
}

// await greets the others repeatedly until judge returns no reason to wait.
func (m *member) await(ctx context.Context, judge func(*bootstrap.Handshake, []bootstrap.Reply) string) error {
	for {
		self := m.Greeting()
		others := m.greetAtStart(ctx, self)
		reason := judge(self, others)
		if reason == "" {
			return ctx.Err()
		}
		m.waiting.report(reason)
		if err := m.waiting.pause(ctx); err != nil {
			return err
		}
	}
}

// whileUnready waits until etcd serves. Meanwhile it passes each round of greetings to judge, which may give up.
func (m *member) whileUnready(ctx context.Context, judge func(*bootstrap.Handshake, []bootstrap.Reply) (giveUp bool),
) (gaveUp bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var greeting sync.WaitGroup
	greeting.Go(func() {
		defer cancel()
		for !gaveUp && timeouts.Sleep(ctx, explainInterval) == nil {
			self := m.Greeting()
			others := m.peers.GreetAll(ctx, m.othersOf(self))
			gaveUp = ctx.Err() == nil && judge(self, others)
		}
	})
	err = m.etcd.Load().AwaitReady(ctx)
	cancel()
	greeting.Wait()
	return gaveUp && errors.Is(err, context.Canceled), err
}
