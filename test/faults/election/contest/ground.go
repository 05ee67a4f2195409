package contest

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// Ground is the store below the shims.
type Ground interface {
	// Open is a process's connection. Those that are rough go wrong now and then,
	// when Rough says so.
	Open(prefix string, rough bool) (journal.Store, error)
	// Etcd is a client that ends with ctx.
	Etcd(ctx context.Context, rough bool) (*clientv3.Client, error)
	// Follow tells all changes below prefix from now on, until ctx ends. It closes
	// ready when nothing can be missed any more.
	Follow(ctx context.Context, prefix string, ready chan<- struct{}, tell func(judge.Revision)) error
	// NewLeader and Compact do to the store what their names say.
	NewLeader(ctx context.Context) error
	Compact(ctx context.Context) error
	// Rough is the chance, of a thousand, of a call to go wrong, and the most that
	// it takes on each way; a real store may ignore it.
	Rough(chance int, latency time.Duration)
}
