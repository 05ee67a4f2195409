package terms

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// TestTerms: what was proposed in a term ends a moment after the next one has begun,
// and what was proposed since does not.
func TestTerms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		terms := New()
		terms.HandleStatus(&pb.StatusResponse{RaftTerm: 4, Leader: 1}) // the first that is heard of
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
