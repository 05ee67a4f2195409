package replica

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Write stores the tree with zxids above floor, in several transactions that each check compares. It calls progress
// after each transaction but the last. committed is true if the whole tree was stored, and false if a compare failed.
func (i *Image) Write(
	ctx context.Context, st store.Store, compares []store.Compare, floor znode.Zxid, progress func(),
) (committed bool, err error) {
	txn, limits := store.Txn{Compares: compares}, st.Limits()
	for put := range i.Pages() {
		full := txn.Size()+len(put.Key)+len(put.Value) > limits.Bytes/2 || len(txn.Ops) >= limits.Ops/2
		if full && len(txn.Ops) > 0 {
			if committed, err := CommitOnce(ctx, st, txn); err != nil || !committed {
				return committed, err
			}
			progress()
			txn.Ops = nil
		}
		txn.Ops = append(txn.Ops, put)
	}
	txn.Ops = append(txn.Ops, i.First(time.Now(), floor)...)
	return CommitOnce(ctx, st, txn)
}

// retryInterval is the time between two attempts while the store does not answer.
const retryInterval = 200 * time.Millisecond

// Retry repeats call for at least 10 s while the store does not answer. This lets a start outlast several of etcd's
// elections, during which calls fail at once.
func Retry(ctx context.Context, call func() error) error {
	const attempts = 1 + int(10*time.Second/retryInterval)
	for attempt := 1; ; attempt++ {
		err := call()
		if !store.Unanswered(err) || errors.Is(err, store.ErrNoSpace) || attempt == attempts ||
			timeouts.Sleep(ctx, retryInterval) != nil {
			return err
		}
	}
}

// CommitOnce commits txn, and retries for as long as the store does not answer. The compares of txn must fail once it
// has been applied. committed reports whether they held.
func CommitOnce(ctx context.Context, st store.Store, txn store.Txn) (committed bool, err error) {
	for {
		_, err := st.Commit(ctx, txn)
		switch {
		case errors.Is(err, store.ErrConflict):
			return false, nil // an earlier attempt or another server has committed
		case errors.Is(err, store.ErrNoSpace): // waiting would not help
		case store.Unanswered(err):
			if timeouts.Sleep(ctx, retryInterval) == nil {
				continue
			}
		}
		return err == nil, err
	}
}

// Holds reports whether all compares hold.
func Holds(ctx context.Context, st store.Store, compares ...store.Compare) (bool, error) {
	_, err := st.Commit(ctx, store.Txn{Compares: compares}) // without ops it only compares
	if errors.Is(err, store.ErrConflict) {
		return false, nil
	}
	return err == nil, err
}
