package zkserver

import (
	"errors"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/shim/store"
)

// Once the server has retired, writes fail and do not count as calls. Reads still work.
func TestRetiredStore(t *testing.T) {
	s, ctx, why := &retiringStore{TimedStore: metrics.NewTimedStore(memstore.New(), nil)}, t.Context(), errors.New("that is why")
	s.retire(why)
	_, commit := s.Commit(ctx, store.Txn{})
	_, grant := s.Grant(ctx, 1, time.Second)
	_, renew := s.Renew(ctx, []store.LeaseID{5})
	for i, err := range []error{s.retired(), commit, grant, renew, s.Revoke(ctx, 1)} {
		if !errors.Is(err, why) || !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("call %d: %v", i, err)
		}
	}
	if _, err := s.Sync(ctx); err != nil {
		t.Error(err)
	}
	for _, r := range s.Reports(time.Now()) {
		if count := r.Times.Count; count > 0 != (r.Call == metrics.Sync) {
			t.Errorf("%v: %d calls", r.Call, count)
		}
	}
}
