package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/transport"
)

// This file starts an election as soon as the leader's process has died, instead of after raft's timeout of two to four
// seconds. Each follower keeps an idle connection to the leader's peer port. When that closes and the port refuses a
// new one, the follower asks the other voters to confirm the crash, and campaigns if a majority does.
//
// This only makes an election start sooner, so raft's safety does not depend on it. A member that a firewall has cut
// off never starts one by itself.

const (
	// CrashVotePath is the endpoint at which a follower asks another one whether the leader's port refuses it, too.
	CrashVotePath = "/hquorum/witness"
	// confirmTimeout bounds that request. Without a response, raft's own election timeout applies.
	confirmTimeout = 300 * time.Millisecond
	// electionDelay separates the elections that two survivors start. The first one may lose if its log is shorter.
	electionDelay = 40 * time.Millisecond
	// redialInterval is the minimum time between two connections to a leader that seems to be alive.
	redialInterval = 100 * time.Millisecond
	// failoverReportTTL is how long the duration of a failover is reported.
	failoverReportTTL = 10 * time.Second
)

// failover starts an election as soon as the leader's process has died.
type failover struct {
	server *embedded.Server
	peers  *transport.Client
	// crashed is called when the leader's port refuses connections. It reports whether the leader had counted as
	// present until then.
	crashed func(leader bootstrap.Member) bool
	log     zerolog.Logger

	mu sync.Mutex // guards diedAt and electedAt
	// diedAt is when a leader was last found dead, and electedAt is when its successor was elected. While electedAt is
	// before diedAt, there is no successor yet. Any later change of leader clears diedAt.
	diedAt, electedAt time.Time
}

// newFailover returns the failover of a member. crashed must not wait for a disk.
func newFailover(s *embedded.Server, peers *transport.Client, crashed func(bootstrap.Member) bool,
	log zerolog.Logger) *failover {
	return &failover{server: s, peers: peers, crashed: crashed, log: log}
}

// LastFailover returns how long this member was without a leader after the last leader crashed. It returns 0 unless
// the member noticed such a crash within the last few seconds.
func (s *failover) LastFailover() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.diedAt) > failoverReportTTL {
		return 0
	}
	return max(s.electedAt.Sub(s.diedAt), 0)
}

func (s *failover) noteCrash(leader *bootstrap.Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.crashed(*leader) {
		s.diedAt = time.Now()
	}
}

func (s *failover) noteLeader() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.electedAt.Before(s.diedAt) {
		s.electedAt = time.Now()
	} else {
		s.diedAt = time.Time{}
	}
}

// crashVote is the result of a follower's attempt to connect to the leader's peer port.
type crashVote struct {
	ID        types.ID `json:"id"`
	Refused   bool     `json:"refused"`
	Committed uint64   `json:"committed"` // the follower's commit index
}

// Run monitors each leader in turn until ctx ends.
func (s *failover) Run(ctx context.Context) {
	for ctx.Err() == nil {
		changed := s.server.LeaderChanged()
		term, end := context.WithCancel(ctx)
		var following sync.WaitGroup
		if leader := s.server.Member(s.server.Leader()); leader != nil && leader.ID != s.server.ID() {
			following.Go(func() { s.follow(term, leader) })
		}
		select {
		case <-changed:
			s.noteLeader()
		case <-ctx.Done():
		}
		end()
		following.Wait()
	}
}

// follow keeps a connection to the leader's peer port open. When the leader's process dies, the kernel closes the
// connection and refuses the next one.
func (s *failover) follow(ctx context.Context, leader *bootstrap.Member) {
	for {
		began := time.Now()
		// A connection can land in the backlog of a dying process, so dial again after it ends.
		refuses := func(hold bool) bool { return portRefuses(ctx, leader, hold) }
		if slices.ContainsFunc([]bool{true, true, false}, refuses) {
			s.noteCrash(leader)
			s.campaign(ctx, leader)
		}
		if timeouts.Sleep(ctx, redialInterval-time.Since(began)) != nil || ctx.Err() != nil {
			return
		}
	}
}

// portRefuses reports whether a member's peer port refuses a connection. If hold is true and the port accepts the
// connection, portRefuses blocks until the connection ends.
func portRefuses(ctx context.Context, m *bootstrap.Member, hold bool) bool {
	dialing, cancel := dialer.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	c, err := new(net.Dialer).DialContext(dialing, "tcp", bootstrap.Address(m.URLs[0]))
	if err != nil {
		return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET)
	}
	defer c.Close()
	if hold {
		defer context.AfterFunc(ctx, func() { _ = c.Close() })()
		_, _ = c.Read(make([]byte, 1)) // the peer sends nothing, so this waits for the close
	}
	return false
}

// campaign starts an election if a majority of the voters find the leader's port closed. A member that a firewall has
// cut off must not start one on its own: this election skips raft's pre-vote, and would depose a healthy leader.
func (s *failover) campaign(ctx context.Context, leader *bootstrap.Member) {
	own := s.server.ID()
	agreed := s.collectVotes(ctx, leader)
	slices.SortFunc(agreed, func(a, b crashVote) int {
		return cmp.Or(cmp.Compare(b.Committed, a.Committed), cmp.Compare(a.ID, b.ID))
	})
	rank := slices.IndexFunc(agreed, func(t crashVote) bool { return t.ID.String() == own })
	if rank < 0 || timeouts.Sleep(ctx, time.Duration(rank)*electionDelay) != nil {
		return
	}
	switch s.server.Leader() {
	case leader.ID:
		s.server.Campaign(ctx, leader.ID)
	case "": // another member is campaigning, and may be about to win
		s.server.PreVote(ctx)
	default:
		return
	}
	s.log.Warn().Msgf("the leader %s has crashed, so this member has started an election", leader.Name)
	hurryElection(ctx, s.server) // the vote may split
	<-ctx.Done()                 // once is enough for one leader
}

// collectVotes asks the voters whether the leader's port refuses their connections. It returns the confirming votes as
// soon as they are a majority, and otherwise nil.
func (s *failover) collectVotes(ctx context.Context, leader *bootstrap.Member) []crashVote {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	voters := slices.DeleteFunc(s.server.Members(), func(m bootstrap.Member) bool { return m.Learner })
	answers := make(chan crashVote, len(voters))
	for _, m := range voters {
		asking.Go(func() { answers <- s.askVote(ctx, m, leader.ID) })
	}
	var agreed []crashVote
	for range voters {
		if t := <-answers; t.Refused {
			agreed = append(agreed, t)
		}
		if 2*len(agreed) > len(voters) {
			return agreed
		}
	}
	return nil
}

func (s *failover) askVote(ctx context.Context, voter bootstrap.Member, leader string) (t crashVote) {
	switch voter.ID {
	case leader:
	case s.server.ID():
		t = ownVote(s.server)
		t.Refused = true
	default:
		url := voter.URLs[0] + CrashVotePath + "?leader=" + leader
		if _, err := s.peers.Call(ctx, http.MethodGet, url, nil, &t); err != nil || t.ID.String() != voter.ID {
			return crashVote{}
		}
	}
	return t
}

// serveCrashVote dials the port of a leader that another follower believes to have crashed. A member that already
// follows a different leader never confirms the crash.
func serveCrashVote(w http.ResponseWriter, r *http.Request, e *embedded.Server) {
	t, id := ownVote(e), r.FormValue("leader")
	if leader := e.Member(id); leader != nil && (e.Leader() == id || e.Leader() == "") {
		t.Refused = portRefuses(r.Context(), leader, false)
	}
	_ = json.NewEncoder(w).Encode(t) // the caller may have gone
}

func ownVote(e *embedded.Server) crashVote {
	id, _ := types.IDFromString(e.ID()) // it is valid
	return crashVote{ID: id, Committed: e.Committed()}
}

// hurryElection makes a member without a leader ask for votes sooner than raft's election timeout would. Call it on
// evidence that an election can succeed now. Each attempt ends the one before, which may only be slow, so hurryElection
// makes just three, and then leaves raft time for an undisturbed one. It returns after that, or as soon as there is a
// leader.
func hurryElection(ctx context.Context, s *embedded.Server) {
	elected := s.LeaderChanged()
	leaderless := func(d time.Duration) bool {
		select {
		case <-time.After(d):
			return s.Leader() == ""
		case <-elected:
		case <-s.Stopped():
		case <-ctx.Done():
		}
		return false
	}
	for d := timeouts.Election / 16; d <= timeouts.Election/4; d *= 2 {
		if !leaderless(d + rand.N(d)) { // at random, so that the members do not split the vote
			return
		}
		s.PreVote(ctx)
	}
	leaderless(2 * timeouts.Election)
}
