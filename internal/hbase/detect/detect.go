// Package detect finds out whether a Java HBase uses a parent znode. That keeps a Go program that has named no parent
// znode from joining such a cluster by accident.
//
// The evidence is the znode splitWAL. HBase creates it when it starts (ZKWatcher.createBaseZNodes), before it elects a
// master or lists the region servers. Go programs never create it.
package detect

import (
	"context"
	"errors"
	"path"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/quorum"
)

// ErrHBase means that a program has named no parent, and HBase uses the default one.
var ErrHBase = errors.New("HBase uses the default parent znode: name one of your own, such as /my-job, " +
	"or name HBase's to join it")

// retryDelay is the pause after a read has failed.
const retryDelay = 100 * time.Millisecond

// Client is a session. quorum.Session implements it.
type Client interface {
	Context() context.Context
	Watch(ctx context.Context, path string) (data []byte, stat *zk.Stat, changed <-chan struct{}, err error)
}

// Watch guards a program against sharing the default parent with HBase. setting is the parent that the program was
// configured with. If it is not empty, Watch does nothing.
//
// Otherwise, Watch returns ErrHBase if HBase has used the default parent. If HBase starts there later, the context
// arrived is cancelled, which happens for no other reason. ctx bounds only the call. The caller must call stop, even
// after an error.
func Watch(ctx context.Context, c Client, setting string) (arrived context.Context, stop func(), err error) {
	if setting != "" {
		return context.Background(), func() {}, nil
	}
	parent := znodepaths.Parent(setting)
	changed, err := Check(ctx, c, parent)
	if err != nil {
		return context.Background(), func() {}, err
	}
	arrived, arrive := context.WithCancelCause(context.Background())
	watching, cancel := context.WithCancel(c.Context())
	var group supervisor.Group
	group.Go(watching, func() {
		if await(watching, c, parent, changed) {
			arrive(ErrHBase)
		}
	})
	return arrived, func() { cancel(); group.Wait() }, nil
}

// await returns true when HBase starts under parent, and false when ctx ends.
func await(ctx context.Context, c Client, parent string, changed <-chan struct{}) bool {
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
		switch next, err := Check(ctx, c, parent); {
		case errors.Is(err, ErrHBase):
			return true
		case err == nil:
			changed = next
		case timeouts.Sleep(ctx, retryDelay) != nil:
			return false
		}
	}
}

// Check returns ErrHBase if HBase has used parent. Otherwise changed is closed when it does. Check retries while the
// session is disconnected.
func Check(ctx context.Context, c Client, parent string) (changed <-chan struct{}, err error) {
	for {
		_, stat, changed, err := c.Watch(ctx, path.Join(parent, "splitWAL"))
		if stat != nil || errors.Is(err, zk.ErrNoAuth) { // only a znode that exists has an ACL
			return nil, ErrHBase
		}
		if !errors.Is(err, quorum.ErrDisconnected) {
			return changed, err
		}
		if err := timeouts.Sleep(ctx, retryDelay); err != nil {
			return nil, err
		}
	}
}
