package zkclient

import (
	"context"
	"errors"
	"iter"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/zk/proto"
)

// This file helps packages whose interface uses the types and errors of github.com/go-zookeeper/zk. It translates a
// quorum's errors into that library's, and creates and watches znodes in its terms.

// libraryErrors maps the codes of refused requests, which have changed nothing, to the library's errors.
var libraryErrors = map[proto.Code]error{
	proto.BadArguments:            zk.ErrBadArguments,
	proto.NoNode:                  zk.ErrNoNode,
	proto.NoAuth:                  zk.ErrNoAuth,
	proto.BadVersion:              zk.ErrBadVersion,
	proto.NoChildrenForEphemerals: zk.ErrNoChildrenForEphemerals,
	proto.NodeExists:              zk.ErrNodeExists,
	proto.NotEmpty:                zk.ErrNotEmpty,
	proto.InvalidACL:              zk.ErrInvalidACL,
	proto.AuthFailed:              zk.ErrAuthFailed,
}

// ToGoZK translates an *Error into the library's equivalent. If there is none, it returns err.
func ToGoZK(err error) error {
	var refused *Error
	if errors.As(err, &refused) {
		if translated, ok := libraryErrors[refused.Code]; ok {
			return translated
		}
	}
	return err
}

// Creator creates znodes. quorum.Session implements it.
type Creator interface {
	Create(ctx context.Context, path string, data []byte, flags int32, acl []zk.ACL) (string, error)
}

// MakeDirectories creates a znode and its ancestors unless they exist, as every HBase server does when it
// starts (ZKWatcher.createBaseZNodes).
func MakeDirectories(ctx context.Context, c Creator, path string, acl []zk.ACL) error {
	_, err := c.Create(ctx, path, []byte{}, 0, acl)
	// Work from the bottom up, because even creating a znode that exists needs a permission on its parent.
	if slash := strings.LastIndexByte(path, '/'); slash > 0 && errors.Is(err, zk.ErrNoNode) {
		if err = MakeDirectories(ctx, c, path[:slash], acl); err == nil {
			_, err = c.Create(ctx, path, []byte{}, 0, acl)
		}
	}
	if errors.Is(err, zk.ErrNodeExists) {
		return nil
	}
	return err
}

// Observation is the result of reading a znode.
type Observation struct {
	Data    []byte
	Stat    *zk.Stat        // nil if the znode does not exist
	Changed <-chan struct{} // closed when the znode changes or the session ends
	Asked   time.Time       // when the read began; the session lives for at least its timeout from then
}

// Watcher reads and watches znodes. quorum.Session implements it.
type Watcher interface {
	Sync(ctx context.Context, path string) error
	Watch(ctx context.Context, path string) (data []byte, stat *zk.Stat, changed <-chan struct{}, err error)
}

// SyncAndWatch reads and watches a znode as the quorum's leader has it. It syncs first, because the session's server
// may have lost contact with the others.
func SyncAndWatch(ctx context.Context, w Watcher, path string) (Observation, error) {
	s := Observation{Asked: time.Now()}
	err := w.Sync(ctx, path)
	if err == nil {
		s.Data, s.Stat, s.Changed, err = w.Watch(ctx, path)
	}
	return s, err
}

// ReadsPerTimeout is the minimum number of times per session timeout that a held znode is read.
const ReadsPerTimeout = 6

// retryDelay is how long to wait after a failed read of a held znode.
const retryDelay = 100 * time.Millisecond

// ZnodeHolder is a session that holds a znode. quorum.Session implements it.
type ZnodeHolder interface {
	Watcher
	Timeout() time.Duration
}

// WatchWhileHeld reads a znode repeatedly: at once, whenever it changes, whenever again receives a value, and at
// regular intervals. It yields the result or the error of each read, until ctx ends or the znode that the transaction
// czxid created is gone.
func WatchWhileHeld(
	ctx context.Context, k ZnodeHolder, path string, czxid int64, again <-chan struct{},
) iter.Seq2[Observation, error] {
	return func(yield func(Observation, error) bool) {
		for {
			s, err := SyncAndWatch(ctx, k, path)
			gone := err == nil && (s.Stat == nil || s.Stat.Czxid != czxid)
			if gone || ctx.Err() != nil || !yield(s, err) {
				return
			}
			next := s.Asked.Add(k.Timeout() / ReadsPerTimeout)
			if err != nil {
				next = time.Now().Add(retryDelay)
			}
			timer := time.NewTimer(time.Until(next))
			select {
			case <-s.Changed:
			case <-again:
			case <-timer.C:
			case <-ctx.Done():
			}
			timer.Stop()
		}
	}
}
