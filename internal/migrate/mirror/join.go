package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/shim/znode"
)

// Join starts following a ZooKeeper after the transaction last, which is 0 if the caller has no tree. It
// returns a nil tree if the stream continues right after last. The error matches ErrBehind if the ZooKeeper
// cannot continue from there.
type Join func(ctx context.Context, last znode.Zxid) (Stream, *datatree.Tree, error)

// Stream delivers transactions in order, each exactly once. It ends with the context of its Join.
type Stream interface {
	Next() (*datatree.Txn, error)
	Close() error
}

// leader is implemented by a Stream that comes from an ensemble's leader, which can answer questions.
type leader interface {
	Ask() error
	Answers() observer.Answers
}

// Observe returns a Join that follows an ensemble as an observer. dial connects to the leader. After each
// connection, learn receives the ensemble's configuration, which is empty if the leader sends none.
func Observe(dial func(ctx context.Context) (net.Conn, error), learn func(config string)) Join {
	return func(ctx context.Context, last znode.Zxid) (Stream, *datatree.Tree, error) {
		conn, err := dial(ctx)
		if err != nil {
			return nil, nil, err
		}
		stop := context.AfterFunc(ctx, func() { conn.Close() })
		o, t, err := observer.Join(conn, last)
		if err != nil {
			stop()
			if errors.Is(err, observer.ErrAhead) {
				err = fmt.Errorf("%w: %w", ErrBehind, err)
			}
			return nil, nil, err
		}
		learn(o.Config())
		return observed{o, stop}, t, nil
	}
}

type observed struct {
	*observer.Observer
	stop func() bool
}

// Close implements Stream.
func (o observed) Close() error {
	o.stop()
	return o.Observer.Close()
}

// Read returns a Join that follows a ZooKeeper through its data directory. It is meant for a standalone server.
func Read(dir string, o persistence.Options) Join {
	return func(ctx context.Context, last znode.Zxid) (Stream, *datatree.Tree, error) {
		tail, t, err := persistence.Follow(ctx, dir, o, last)
		if errors.Is(err, datatree.ErrDamaged) && last != 0 {
			err = fmt.Errorf("%w: %w", ErrBehind, err)
		}
		if err != nil {
			return nil, nil, err
		}
		return tail, t, nil
	}
}
