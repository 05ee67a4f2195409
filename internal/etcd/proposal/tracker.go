// Package proposal ends the wait for a proposal as soon as its leader has been replaced, instead of after etcd's
// timeout. The outcome of such a proposal is unknown. All methods are safe for concurrent use.
package proposal

import (
	"context"
	"errors"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// proposalGrace is how long a proposal may still wait after a new leader has taken over. The proposal may have been
// sent to the new leader, or its response may be on the way.
const proposalGrace = 20 * time.Millisecond

// externalGrace is proposalGrace for an external etcd, because this process learns late of its leader changes.
const externalGrace = 500 * time.Millisecond

// Tracker cancels the proposals that were lost with a leader.
//
// A member forwards proposals to the leader, and is not notified when the leader dies. Depending on its settings, etcd
// lets them wait for 7 to 11 s, which also stalls the one batch that a server has in flight. But once the next leader's
// first entry is applied, every surviving entry of earlier terms has been applied too. So a proposal that has no
// response by then is lost, or was only just made. Either way, its outcome is unknown.
type Tracker struct {
	mu sync.Mutex // guards all fields
	// latestTerm is the highest raft term in which an external etcd has had a leader. It never decreases, and stays 0
	// for an embedded etcd.
	latestTerm uint64
	// term is the context for new proposals, and end cancels it. Neither is ever nil. A new leader replaces both at
	// once, and the old context is canceled after the grace period.
	term context.Context
	end  context.CancelFunc
}

// NewTracker returns a Tracker that has seen no leader yet.
func NewTracker() *Tracker {
	t := &Tracker{}
	t.startTerm()
	return t
}

// Follow follows the leaders of an embedded etcd until ctx ends or stopped is closed. begun returns a channel that is
// closed when the next leader's first entry has been applied.
func (t *Tracker) Follow(ctx context.Context, begun func() <-chan struct{}, stopped <-chan struct{}) {
	defer func() { t.startTerm()() }()
	for {
		select {
		case <-begun():
			time.AfterFunc(proposalGrace, t.startTerm())
		case <-stopped:
			return
		case <-ctx.Done():
			return
		}
	}
}

// Bound returns a copy of c whose proposals end with their term. toLeader is a leaderConn, and may be nil.
func (t *Tracker) Bound(c etcd.Conn, toLeader func() grpc.ClientConnInterface) etcd.Conn {
	c.KV, c.Lease = boundedKV{c.KV, t, toLeader}, boundedLease{c.Lease, t, toLeader}
	return c
}

// HandleStatus follows the leaders of an external etcd by the status of its members.
func (t *Tracker) HandleStatus(s *pb.StatusResponse) {
	t.mu.Lock()
	before := t.latestTerm
	next := s.Leader != 0 && s.RaftTerm > before
	if next {
		t.latestTerm = s.RaftTerm
	}
	t.mu.Unlock()
	if next && before != 0 {
		time.AfterFunc(externalGrace, t.startTerm())
	}
}

// startTerm begins a term and returns the function that ends the previous one.
func (t *Tracker) startTerm() (end context.CancelFunc) {
	t.mu.Lock()
	defer t.mu.Unlock()
	end = t.end
	t.term, t.end = context.WithCancel(context.Background())
	return end
}

// withTerm returns a context that also ends with the term.
func (t *Tracker) withTerm(ctx context.Context) (context.Context, func()) {
	t.mu.Lock()
	term := t.term
	t.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(term, cancel)
	return ctx, func() { stop(); cancel() }
}

// leaderConn returns the connection to the leader, which ultimately handles every transaction and renews the leases. A
// nil function or a nil result means that the leader is unknown.
type leaderConn func() grpc.ClientConnInterface

func (l leaderConn) conn() grpc.ClientConnInterface {
	if l == nil {
		return nil
	}
	return l()
}

// boundedKV cancels a transaction when its term ends.
type boundedKV struct {
	pb.KVClient
	terms  *Tracker
	leader leaderConn
}

// Txn implements pb.KVClient. If the leader refuses the connection, it asks the other members, because a server
// disconnects its clients when the store refuses.
func (w boundedKV) Txn(ctx context.Context, r *pb.TxnRequest, options ...grpc.CallOption) (*pb.TxnResponse, error) {
	ctx, done := w.terms.withTerm(ctx)
	defer done()
	if conn := w.leader.conn(); conn != nil {
		response, err := pb.NewKVClient(conn).Txn(ctx, r, options...)
		if !errors.Is(etcd.Classify(err, store.ErrUnknown), store.ErrUnreachable) {
			return response, err
		}
	}
	return w.KVClient.Txn(ctx, r, options...)
}

// boundedLease cancels a lease request when its term ends.
type boundedLease struct {
	pb.LeaseClient
	terms  *Tracker
	leader leaderConn
}

// LeaseKeepAlive implements pb.LeaseClient. The stream ends with the term, since the next leader is the one to ask.
func (l boundedLease) LeaseKeepAlive(
	ctx context.Context, options ...grpc.CallOption,
) (pb.Lease_LeaseKeepAliveClient, error) {
	ctx, done := l.terms.withTerm(ctx)
	context.AfterFunc(ctx, done)
	if conn := l.leader.conn(); conn != nil {
		return pb.NewLeaseClient(conn).LeaseKeepAlive(ctx, options...)
	}
	return l.LeaseClient.LeaseKeepAlive(ctx, options...)
}

// LeaseGrant implements pb.LeaseClient.
func (l boundedLease) LeaseGrant(
	ctx context.Context, r *pb.LeaseGrantRequest, options ...grpc.CallOption,
) (*pb.LeaseGrantResponse, error) {
	ctx, done := l.terms.withTerm(ctx)
	defer done()
	return l.LeaseClient.LeaseGrant(ctx, r, options...)
}

// LeaseRevoke implements pb.LeaseClient.
func (l boundedLease) LeaseRevoke(
	ctx context.Context, r *pb.LeaseRevokeRequest, options ...grpc.CallOption,
) (*pb.LeaseRevokeResponse, error) {
	ctx, done := l.terms.withTerm(ctx)
	defer done()
	return l.LeaseClient.LeaseRevoke(ctx, r, options...)
}
