package proposal

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/shim/store/etcd"
)

// A proposal is canceled shortly after the next term has begun. A proposal that was made in the new term is not.
func TestProposalEndsShortlyAfterItsTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		terms := NewTracker()
		terms.HandleStatus(&pb.StatusResponse{RaftTerm: 4, Leader: 1}) // the first term that the tracker sees
		old, done := terms.withTerm(t.Context())
		defer done()
		for _, same := range []*pb.StatusResponse{{RaftTerm: 4, Leader: 1}, {RaftTerm: 3, Leader: 2}, {RaftTerm: 5}} {
			terms.HandleStatus(same)
		}
		time.Sleep(time.Hour)
		if old.Err() != nil {
			t.Fatal("ended by a member that lags, or has no leader")
		}
		terms.HandleStatus(&pb.StatusResponse{RaftTerm: 5, Leader: 2})
		young, done := terms.withTerm(t.Context())
		defer done()
		time.Sleep(externalGrace - time.Nanosecond)
		if old.Err() != nil {
			t.Error("no reprieve")
		}
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if !errors.Is(old.Err(), context.Canceled) || young.Err() != nil {
			t.Errorf("old: %v, young: %v", old.Err(), young.Err())
		}

		given, cancel := context.WithCancel(t.Context())
		own, done := terms.withTerm(given)
		defer done()
		cancel()
		synctest.Wait()
		if own.Err() == nil {
			t.Error("not ended by the caller")
		}
		finished, done := terms.withTerm(t.Context())
		done()
		if finished.Err() == nil {
			t.Error("not ended when it was done")
		}
	})
}

// fixedErrorConn ends each call with err.
type fixedErrorConn struct {
	grpc.ClientConnInterface
	err error
}

func (a fixedErrorConn) Invoke(context.Context, string, any, any, ...grpc.CallOption) error {
	return a.err
}

func TestDeadLeaderIsNotTheStore(t *testing.T) {
	refused := status.Error(codes.Unavailable, "connection error: dial tcp: connect: connection refused")
	lost := status.Error(codes.Unavailable, "error reading from server: EOF")
	for name, c := range map[string]struct{ leader, others, want error }{
		"the leader answers":             {nil, refused, nil},
		"the leader is dead":             {refused, nil, nil},
		"all are dead":                   {refused, refused, refused},
		"the leader may have applied it": {lost, nil, lost},
	} {
		conn := NewTracker().Bound(etcd.Conn{KV: pb.NewKVClient(fixedErrorConn{err: c.others})},
			func() grpc.ClientConnInterface { return fixedErrorConn{err: c.leader} })
		_, err := conn.KV.Txn(t.Context(), &pb.TxnRequest{})
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v; want %v", name, err, c.want)
		}
	}
}
