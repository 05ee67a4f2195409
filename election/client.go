package election

import (
	"context"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/quorum"
)

// Client is what an Election needs of a session at a quorum; quorum.Session is
// one. Errors are go-zookeeper's, and quorum.ErrDisconnected where a request may
// have been carried out or not.
type Client interface {
	// ID is the session's, always the same one.
	ID() int64
	// Timeout is what the server granted. A session lives for that long after the
	// server heard of its client.
	Timeout() time.Duration
	// Context ends when the session is known to have ended, with the reason as
	// its cause.
	Context() context.Context
	// Farewell bounds what is asked before the session is closed: the context ends with
	// ctx, and when it would be in vain to wait longer for a connection.
	Farewell(ctx context.Context) (context.Context, context.CancelFunc)

	// Create gives a znode the protection of its parent if acl is empty.
	Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error)
	Delete(ctx context.Context, path string, version int32) error
	Get(ctx context.Context, path string) ([]byte, *zk.Stat, error)
	// Watch reads a znode, with a nil Stat if there is none; changed is closed
	// when that is no longer so, or the session has ended.
	Watch(ctx context.Context, path string) (data []byte, stat *zk.Stat, changed <-chan struct{}, err error)
	// Sync makes what is read after it no older than the call. When it returns without
	// an error the session lives for its Timeout from the call on at least, also if the
	// quorum is never heard of again.
	Sync(ctx context.Context, path string) error
}

var _ Client = (*quorum.Session)(nil)
