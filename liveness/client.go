package liveness

import (
	"context"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/quorum"
)

// Client is what is asked of a session at the quorum; quorum.Session is one. What
// the quorum answers are go-zookeeper's errors.
type Client interface {
	// Timeout is the session's as the quorum granted it.
	Timeout() time.Duration
	// Context ends when it is known that the session has. Its cause matches
	// quorum.ErrClosed if this program closed it.
	Context() context.Context
	// Connected says whether there is a connection, and returns a channel that is
	// closed when that changes.
	Connected() (bool, <-chan struct{})
	// Farewell bounds what is asked before the session is closed: the context ends with
	// ctx, and when it would be in vain to wait longer for a connection.
	Farewell(ctx context.Context) (context.Context, context.CancelFunc)

	// A call waits for a connection. One that ends with ctx's error, or one that
	// matches quorum.ErrDisconnected, may have been carried out or not.
	//
	// Create gives a znode the protection of its parent if acl is empty.
	Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error)
	Delete(ctx context.Context, path string, version int32) error
	Children(ctx context.Context, path string) ([]string, *zk.Stat, error)
	Get(ctx context.Context, path string) ([]byte, *zk.Stat, error)
	// Watch reads a znode, with a nil Stat if there is none; changed is closed when
	// that is no longer so, or the session has ended.
	Watch(ctx context.Context, path string) (data []byte, stat *zk.Stat, changed <-chan struct{}, err error)
	// Sync makes what is read after it no older than the call. When it returns without
	// an error the session lives for its Timeout from the call on at least, also if the
	// quorum is never heard of again.
	Sync(ctx context.Context, path string) error
	// ID is the session's, always the same one.
	ID() int64
}

var _ Client = (*quorum.Session)(nil)
