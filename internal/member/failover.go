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
	// WitnessPath is the endpoint at which a follower asks another one whether the leader's port refuses it, too.
	WitnessPath = "/hquorum/witness"
	// witnessTimeout bounds that request. Without an answer, raft's own election timeout applies.
	witnessTimeout = 300 * time.Millisecond
	// electionDelay separates the elections that two survivors start. The first one may lose if its log is shorter.
	electionDelay = 40 * time.Millisecond
	// redialInterval is the minimum time between two connections to a leader that seems to be alive.
	redialInterval = 100 * time.Millisecond
	// failoverMemory is how long the duration of a failover is reported.
	failoverMemory = 10 * time.Second
)

// failover starts an election as soon as the leader's process has died.
type failover struct {
	server *embedded.Server
	peers  *transport.Client
	// crashed is told when the leader's port refuses connections, and reports whether that is news.
	crashed func(leader bootstrap.Member) bool
	log     zerolog.Logger

	mu            sync.Mutex
	died, elected time.Time // when a leader was last found dead, and when its successor was elected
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
	if time.Since(s.died) > failoverMemory {
		return 0
	}
	return max(s.elected.Sub(s.died), 0)
}

func (s *failover) noteCrash(leader *bootstrap.Member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.crashed(*leader) {
		s.died = time.Now()
	}
}

func (s *failover) noteLeader() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.elected.Before(s.died) {
		s.elected = time.Now()
	} else {
		s.died = time.Time{}
	}
}

// testimony is the result of a follower's attempt to connect to the leader's peer port.
type testimony struct {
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
		if slices.ContainsFunc([]bool{true, true, false}, func(hold bool) bool { return portRefuses(ctx, leader, hold) }) {
			s.noteCrash(leader)
			s.campaign(ctx, leader)
		}
		if timeouts.Sleep(ctx, redialInterval-time.Since(began)) != nil || ctx.Err() != nil {
			return
		}
	}
}

// portRefuses reports whether a member's peer port refuses a connection. If hold is true and the port accepts, refuses
// blocks until the connection ends.
func portRefuses(ctx context.Context, m *bootstrap.Member, hold bool) bool {
	dialing, cancel := dialer.WithTimeout(ctx, witnessTimeout)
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

// campaign starts an election if the leader's port refuses a majority of the voters. A member that a firewall has cut
// off must not start one on its own: this election skips raft's pre-vote, and would depose a healthy leader.
func (s *failover) campaign(ctx context.Context, leader *bootstrap.Member) {
	own := s.server.ID()
	agreed := s.consult(ctx, leader)
	slices.SortFunc(agreed, func(a, b testimony) int {
		return cmp.Or(cmp.Compare(b.Committed, a.Committed), cmp.Compare(a.ID, b.ID))
	})
	rank := slices.IndexFunc(agreed, func(t testimony) bool { return t.ID.String() == own })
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

// consult asks the voters whether the leader's port refuses them. It returns their testimonies as soon as a majority
// confirms, and otherwise nil.
func (s *failover) consult(ctx context.Context, leader *bootstrap.Member) []testimony {
	ctx, cancel := context.WithTimeout(ctx, witnessTimeout)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	voters := slices.DeleteFunc(s.server.Members(), func(m bootstrap.Member) bool { return m.Learner })
	answers := make(chan testimony, len(voters))
	for _, m := range voters {
		asking.Go(func() { answers <- s.ask(ctx, m, leader.ID) })
	}
	var agreed []testimony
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

func (s *failover) ask(ctx context.Context, witness bootstrap.Member, leader string) (t testimony) {
	switch witness.ID {
	case leader:
	case s.server.ID():
		t = testify(s.server)
		t.Refused = true
	default:
		url := witness.URLs[0] + WitnessPath + "?leader=" + leader
		if _, err := s.peers.Call(ctx, http.MethodGet, url, nil, &t); err != nil || t.ID.String() != witness.ID {
			return testimony{}
		}
	}
	return t
}

// serveWitness dials the port of the leader that another follower suspects. A member that already follows a different
// leader does not confirm the suspicion.
func serveWitness(w http.ResponseWriter, r *http.Request, e *embedded.Server) {
	t, id := testify(e), r.FormValue("leader")
	if leader := e.Member(id); leader != nil && (e.Leader() == id || e.Leader() == "") {
		t.Refused = portRefuses(r.Context(), leader, false)
	}
	_ = json.NewEncoder(w).Encode(t) // the caller may have gone
}

func testify(e *embedded.Server) testimony {
	id, _ := types.IDFromString(e.ID()) // it is valid
	return testimony{ID: id, Committed: e.Committed()}
}

// hurryElection makes a member without a leader ask for votes sooner than raft's election timeout would. Call it on evidence
// that an election can succeed now. Each attempt ends the one before, which may only be slow, so hurryElection makes just
// three, and then leaves raft time for an undisturbed one. It returns after that, or as soon as there is a leader.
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
