// Package terms ends the wait for a proposal as soon as its leader has been replaced, instead of after etcd's timeout.
// The outcome of such a proposal is unknown. All methods are safe for concurrent use.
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

// proposalGrace is how long a proposal may still wait when another leader has begun: it
// may have been made to that one, or its answer is on the way.
const proposalGrace = 20 * time.Millisecond

// externalGrace is proposalGrace for an external etcd, of whose leaders this process learns late.
const externalGrace = 500 * time.Millisecond

// Tracker ends the waiting for proposals that went down with a leader. A member hands
// them to the leader, and is not told when that dies; etcd lets them wait for 7 s,
// with PD's settings for 11 s, and with them the one batch that a shim has under
// way. But when the next leader's first entry is applied, all that is left of the
// terms before it has been applied, so that what has no answer by then is lost, or
// was only just proposed. Either way its outcome is unknown.
type Tracker struct {
	mu         sync.Mutex
	latestTerm uint64          // raft's number, of an external etcd
	term       context.Context // ends proposalGrace after the next leader has begun
	end        context.CancelFunc
}

// NewTracker returns Tracker that have seen no leader yet.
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

// Bound returns a copy of c whose proposals end with their term. toLeader is as type leader describes, and may be nil.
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

// startTerm begins a term and returns what ends the one before.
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

// leader returns the connection to the leader, where every transaction goes in the end
// and leases are renewed; nil, and what a nil leader returns: it is not known.
type leader func() grpc.ClientConnInterface

func (l leader) conn() grpc.ClientConnInterface {
	if l == nil {
		return nil
	}
	return l()
}

// boundedKV bounds transactions.
type boundedKV struct {
	pb.KVClient
	terms  *Tracker
	leader leader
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

// boundedLease bounds what is proposed about leases.
type boundedLease struct {
	pb.LeaseClient
	terms  *Tracker
	leader leader
}

// LeaseKeepAlive implements pb.LeaseClient. The stream ends with the term, since the next leader is the one to ask.
func (l boundedLease) LeaseKeepAlive(ctx context.Context, options ...grpc.CallOption) (pb.Lease_LeaseKeepAliveClient, error) {
	ctx, done := l.terms.withTerm(ctx)
	context.AfterFunc(ctx, done)
	if conn := l.leader.conn(); conn != nil {
		return pb.NewLeaseClient(conn).LeaseKeepAlive(ctx, options...)
	}
	return l.LeaseClient.LeaseKeepAlive(ctx, options...)
}

// LeaseGrant implements pb.LeaseClient.
func (l boundedLease) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest, options ...grpc.CallOption) (*pb.LeaseGrantResponse, error) {
	ctx, done := l.terms.withTerm(ctx)
	defer done()
	return l.LeaseClient.LeaseGrant(ctx, r, options...)
}

// LeaseRevoke implements pb.LeaseClient.
func (l boundedLease) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest, options ...grpc.CallOption) (*pb.LeaseRevokeResponse, error) {
	ctx, done := l.terms.withTerm(ctx)
	defer done()
	return l.LeaseClient.LeaseRevoke(ctx, r, options...)
}
