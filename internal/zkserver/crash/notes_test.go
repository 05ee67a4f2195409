package crash

import (
	"context"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// hookedStore is a store that calls during in the middle of each commit.
type hookedStore struct {
	store.Store
	during func()
}

func (s *hookedStore) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	s.during()
	return s.Store.Commit(ctx, txn)
}

func TestNoteQueuedDuringAPostIsKept(t *testing.T) {
	st := &hookedStore{Store: memstore.New()}
	defer st.Close()
	d := New(Options{Store: st})
	newer := limitRejections.Put("1", limitRejection{Option: "newer"})
	st.during = func() { d.queueNote(newer) }

	d.queueNote(limitRejections.Put("1", limitRejection{Option: "older"}))
	d.postQueuedNotes(t.Context())
	if got := d.queuedNotes[newer.Key].Value; string(got) != string(newer.Value) {
		t.Fatalf("after the first post, the queue has %q; want %q", got, newer.Value)
	}
	d.postQueuedNotes(t.Context())
	if len(d.queuedNotes) != 0 {
		t.Errorf("after the second post, the queue has %v; want nothing", d.queuedNotes)
	}
}
