package embedded

import (
	"fmt"
	"math/rand/v2"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestHealthyFilesAreNotMistakenForDamage checks that no mix of puts, deletions, leases and compactions is mistaken for
// damage.
func TestHealthyFilesAreNotMistakenForDamage(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	t.Parallel()
	e, random := bareEtcd(t), rand.New(rand.NewPCG(1, 1))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	b := e.Conn()
	defer b.Client.Close()
	ctx, lease := t.Context(), clientv3.NoLease
	for step := range 1200 { // enough for a snapshot
		key := fmt.Sprint("k/", random.IntN(4))
		now, err := b.Client.Get(ctx, key)
		must(err)
		switch random.IntN(8) {
		case 0:
			_, err = b.Client.Delete(ctx, key)
		case 1:
			_, err = b.Client.Delete(ctx, "k/", clientv3.WithPrefix())
		case 2:
			_, _ = b.Client.Revoke(ctx, lease) // there is none at first
			granted, err := b.Client.Grant(ctx, 600)
			must(err)
			lease = granted.ID
		case 3:
			_, _ = b.Client.Compact(ctx, now.Header.Revision-random.Int64N(3)) // it may be compacted already
		case 4:
			_, err = b.Client.Put(ctx, key, "leased", clientv3.WithLease(lease))
		case 5:
			unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", now.Header.Revision)
			_, err = b.Client.Txn(ctx).If(unchanged).Then(clientv3.OpPut(key, fmt.Sprint(step))).Commit()
		default:
			_, err = b.Client.Put(ctx, key, fmt.Sprint(step))
		}
		must(err)
		if step%3 == 0 { // the files are now as kill -9 would leave them
			if step%2 == 0 {
				e.server.Backend().ForceCommit()
			}
			tx := e.server.Backend().BatchTx()
			tx.Lock()
			err := files.Inspect(e.etcd.Config().Dir, func(*files.Files) error { return nil })
			if tx.Unlock(); err != nil {
				t.Fatalf("step %d: got %v; want no error", step, err)
			}
		}
	}
}
