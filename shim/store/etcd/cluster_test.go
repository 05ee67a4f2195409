package etcd_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/shim/store"
)

func puts(key, value string) store.Txn {
	return store.Txn{Ops: []store.Op{{Key: store.Key(key), Value: []byte(value)}}}
}

// The store refuses the answers of any cluster other than the one that it found at the start.
func TestAnswersOfAnotherClusterAreRefused(t *testing.T) {
	t.Parallel()
	conn := embedded(t).Conn
	conn.ClusterID++
	s := open(t, conn, "/replaced/")
	defer s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := s.Sync(ctx); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "replaced") {
		t.Errorf("sync: %v", err)
	}
	if _, err := s.Load(ctx, nil); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("load: %v", err)
	}
	if _, err := s.Commit(ctx, puts("k", "")); !errors.Is(err, store.ErrUnknown) {
		t.Errorf("commit: %v", err)
	}
	if err := s.Watch(ctx, 1, nil); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("watch: %v", err)
	}
}

// etcd sends the answer to a progress request to every watch on the client's stream. That includes a watch that was
// opened after the request, and has not received its past events yet.
func TestProgressOfOthers(t *testing.T) {
	t.Parallel()
	conn := small(embedded(t).Conn)
	asking, late := open(t, conn, "/asking/"), open(t, conn, "/late/")
	ctx, cancel := context.WithCancel(t.Context())
	var others sync.WaitGroup
	defer others.Wait()
	defer cancel()
	others.Go(func() {
		_ = asking.Watch(ctx, 1, func(store.Change) error { return nil })
	})
	first, err := late.Commit(ctx, puts("k", ""))
	if err != nil {
		t.Fatal(err)
	}
	others.Go(func() {
		for ctx.Err() == nil {
			// Without a new write, there would be no progress to request.
			_, _ = asking.Commit(ctx, puts("k", ""))
			_, _ = asking.Sync(ctx)
		}
	})
	heard := errors.New("heard")
	for range 50 {
		err := late.Watch(ctx, first, func(c store.Change) error {
			if c.Revision != first || len(c.Events) != 1 {
				return fmt.Errorf("told of %d with %d events before the event at %d", c.Revision, len(c.Events), first)
			}
			return heard
		})
		if !errors.Is(err, heard) {
			t.Fatal(err)
		}
	}
}
