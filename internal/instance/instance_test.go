package instance

import (
	"errors"
	"testing"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
)

// A server that finds its tree half replaced prepares it again. If it cannot prepare a tree, it refuses to start.
func TestTreeIsReplacedDuringStart(t *testing.T) {
	beginRestore := func(s *Instance) error {
		marker := store.Op{Key: record.MetaKey, Value: record.Restoring{}.Append(nil)}
		_, err := s.Store.Commit(t.Context(), store.Txn{Ops: []store.Op{marker}})
		return err
	}
	o := Options{Prefix: "/hquorum/", ID: "1"}
	o.Backend.Embedded.Dir = t.TempDir()
	o.Configure = func(s *Instance) (zkserver.Config, error) { return zkserver.Config{}, beginRestore(s) }
	if _, err := Open(t.Context(), o); !errors.Is(err, record.ErrRestoring) {
		t.Fatalf("without Prepare: got %v, want %v", err, record.ErrRestoring)
	}

	calls := 0
	o.Configure = nil
	o.Prepare = func(s *Instance) error {
		calls++
		copying := snapshot.RestoreOptions{Source: &record.CopySource{Servers: "a:1"}}
		_, err := snapshot.RestoreTree(t.Context(), s.Store, datatree.New(), copying)
		if err != nil || calls > 1 {
			return err
		}
		return beginRestore(s)
	}
	s, err := Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if s.Source() == nil || calls != 2 {
		t.Errorf("got the source %v after %d calls of Prepare, want a copy after 2", s.Source(), calls)
	}
}
