package replica

import (
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

const (
	// maxDeletesPerTxn and deleteInterval slow the deletion down, because clients are served at the same time.
	maxDeletesPerTxn = 100
	deleteInterval   = 10 * time.Millisecond
)

// DeleteFormat1 deletes the keys of build 70f9f03 that remain after a conversion.
func DeleteFormat1(ctx context.Context, st store.Store) error {
	var old []store.Op
	_, err := st.Load(ctx, func(kv store.KV) error {
		if record.IsFormat1(string(kv.Key)) {
			old = append(old, store.Op{Key: kv.Key, Delete: true})
		}
		return nil
	})
	for part := range slices.Chunk(old, min(st.Limits().Ops, maxDeletesPerTxn)) {
		if _, err := st.Commit(ctx, store.Txn{Ops: part}); err != nil {
			return err
		}
		if err := timeouts.Sleep(ctx, deleteInterval); err != nil {
			return err
		}
	}
	return err
}
