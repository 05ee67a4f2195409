package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the sources of a ZooKeeper's transactions: an observer's connection to the leader, or a standalone
// server's logs. It also buffers a stream while the initial copy is being stored.

// Join starts following a ZooKeeper after the transaction last, which is 0 if the caller has no tree. It
// returns a nil tree if the stream continues right after last. The error matches ErrBehind if the ZooKeeper
// cannot continue from there.
type Join func(ctx context.Context, last znode.Zxid) (Stream, *datatree.Tree, error)

// Stream delivers transactions in order, each exactly once. It ends with the context of its Join.
type Stream interface {
	Next() (*datatree.Txn, error)
	Close() error
}

// leader is implemented by a Stream that comes from an ensemble's leader, which can be asked whether it still leads.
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
		return observerStream{o, stop}, t, nil
	}
}

type observerStream struct {
	*observer.Observer
	stop func() bool
}

// Close implements Stream.
func (o observerStream) Close() error {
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

// readAheadStream is a Stream that reads ahead. It buffers the transactions that arrive while the tree is written to
// the store, because a leader keeps only the most recent ones for a learner that reconnects.
type readAheadStream struct {
	Stream
	last    znode.Zxid // the stream starts after this transaction
	cancel  func()     // cancels the context of its Join
	running sync.WaitGroup

	mu      sync.Mutex // guards waiting and err
	waiting []*datatree.Txn
	err     error         // the error that ended the stream
	arrived chan struct{} // size 1
}

func readAhead(s Stream, last znode.Zxid, cancel func()) *readAheadStream {
	a := &readAheadStream{Stream: s, last: last, cancel: cancel, arrived: make(chan struct{}, 1)}
	a.running.Go(a.read)
	return a
}

func (a *readAheadStream) read() {
	for {
		txn, err := a.Stream.Next()
		a.mu.Lock()
		if err == nil {
			a.waiting = append(a.waiting, txn)
		}
		a.err = err
		a.mu.Unlock()
		select {
		case a.arrived <- struct{}{}:
		default:
		}
		if err != nil {
			return
		}
	}
}

// Next implements Stream.
func (a *readAheadStream) Next() (*datatree.Txn, error) {
	for {
		a.mu.Lock()
		if len(a.waiting) > 0 {
			txn := a.waiting[0]
			a.waiting[0], a.waiting = nil, a.waiting[1:]
			a.mu.Unlock()
			return txn, nil
		}
		err := a.err
		a.mu.Unlock()
		if err != nil {
			return nil, err
		}
		<-a.arrived
	}
}

// Close implements Stream.
func (a *readAheadStream) Close() error {
	a.cancel()
	a.running.Wait()
	return a.Stream.Close()
}

// join returns the stream that has been reading ahead since the copy began, if it starts right after last.
// Otherwise it opens a new one.
func (m *Mirror) join(ctx context.Context, last znode.Zxid) (Stream, *datatree.Tree, error) {
	a := m.turn.readAhead
	if m.turn.readAhead = nil; a == nil {
		return m.follow(ctx, last)
	}
	if a.last != last {
		_ = a.Close() // it is not needed
		return m.follow(ctx, last)
	}
	context.AfterFunc(ctx, a.cancel)
	return a, nil, nil
}
