package zkclient

import (
	"context"
	"time"

	"github.com/go-zookeeper/zk"
)

// Observation is the result of reading a znode.
type Observation struct {
	Data    []byte
	Stat    *zk.Stat        // nil if the znode does not exist
	Changed <-chan struct{} // closed when the znode changes or the session ends
	Asked   time.Time       // the session lives for at least its timeout from this time
}

// Watcher reads and watches znodes. quorum.Session implements it.
type Watcher interface {
	Sync(ctx context.Context, path string) error
	Watch(ctx context.Context, path string) (data []byte, stat *zk.Stat, changed <-chan struct{}, err error)
}

// Look returns a znode as the quorum's leader has it. It syncs first, because the session's server may have
// lost contact with the others.
func Look(ctx context.Context, w Watcher, path string) (Observation, error) {
	s := Observation{Asked: time.Now()}
	err := w.Sync(ctx, path)
	if err == nil {
		s.Data, s.Stat, s.Changed, err = w.Watch(ctx, path)
	}
	return s, err
}
