package crash

import (
	"context"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// interrupted is a store that calls during in the middle of each commit.
type interrupted struct {
	store.Store
	during func()
}

func (s *interrupted) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	s.during()
	return s.Store.Commit(ctx, txn)
}

func TestNoteQueuedDuringAPostIsKept(t *testing.T) {
	st := &interrupted{Store: memstore.New()}
	defer st.Close()
	d := New(Options{Store: st})
	newer := limits.Put("1", limit{Option: "newer"})
	st.during = func() { d.postSoon(newer) }

	d.postSoon(limits.Put("1", limit{Option: "older"}))
	d.postUnposted(t.Context())
	if got := d.unposted[newer.Key].Value; string(got) != string(newer.Value) {
		t.Fatalf("after the first post, the queue has %q; want %q", got, newer.Value)
	}
	d.postUnposted(t.Context())
	if len(d.unposted) != 0 {
		t.Errorf("after the second post, the queue has %v; want nothing", d.unposted)
	}
}
