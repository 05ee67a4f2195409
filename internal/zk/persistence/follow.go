package persistence

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file reads the logs of a running server: it follows them as they grow, and checks that they belong to that
// server.

const (
	// pollInterval is the time between two reads of a log.
	pollInterval = 10 * time.Millisecond
	// partialTimeout is how long the files may appear damaged because a server is writing them.
	partialTimeout = 10 * time.Second
)

// Tail delivers transactions as a server logs them. It is not safe for concurrent use.
type Tail struct {
	ctx     context.Context
	dir     string // the directory of the logs
	last    znode.Zxid
	log     *logFile
	waiting []*datatree.Txn
}

// Follow follows a running server through its data directory, starting after the transaction last. If last is
// 0, it also returns the current tree and starts after that. The error matches datatree.ErrDamaged if the logs
// do not go back far enough.
func Follow(ctx context.Context, dir string, o Options, last znode.Zxid) (*Tail, *datatree.Tree, error) {
	var t *datatree.Tree
	for began := time.Now(); last == 0; {
		var err error
		if t, err = Read(dir, o); err == nil {
			last = t.Zxid
			break
		}
		if !errors.Is(err, datatree.ErrDamaged) || time.Since(began) > partialTimeout {
			return nil, nil, err
		}
		if err := timeouts.Sleep(ctx, pollInterval); err != nil {
			return nil, nil, err
		}
	}
	if o.Logs == "" {
		o.Logs = dir
	}
	where, err := filesDir(o.Logs)
	if err != nil {
		return nil, nil, err
	}
	tail := &Tail{ctx: ctx, dir: where, last: last}
	if err := tail.poll(); err != nil {
		return nil, nil, errors.Join(err, tail.Close())
	}
	return tail, t, nil
}

// Close implements io.Closer.
func (t *Tail) Close() error {
	if t.log == nil {
		return nil
	}
	return t.log.in.Close()
}

// Next returns the next transaction as soon as it is logged.
func (t *Tail) Next() (*datatree.Txn, error) {
	for began := time.Now(); len(t.waiting) == 0; {
		switch err := t.poll(); {
		case err == nil && len(t.waiting) > 0:
			continue
		case err == nil:
			began = time.Now()
		case !errors.Is(err, datatree.ErrDamaged) || time.Since(began) > partialTimeout:
			return nil, err
		}
		if err := timeouts.Sleep(t.ctx, pollInterval); err != nil {
			return nil, err
		}
	}
	txn := t.waiting[0]
	t.waiting = t.waiting[1:]
	return txn, nil
}

// poll reads the transactions that were logged since the last call.
func (t *Tail) poll() error {
	for {
		all, err := list(t.dir, logPrefix) // list before reading: a log that has a successor is complete
		if err != nil {
			return err
		}
		if t.log != nil {
			if err := t.log.read(decodeCopy, t.take); err != nil {
				return err
			}
		}
		next := t.next(all)
		if next == nil {
			return nil
		}
		if err := t.Close(); err != nil {
			return err
		}
		if t.log, err = openLog(*next); err != nil {
			return err
		}
	}
}

// next returns the log after the open one or, if none is open, the log to start with. It returns nil if there
// is no such log.
func (t *Tail) next(all []file) *file {
	for i := range all {
		if t.log == nil && (i+1 == len(all) || all[i+1].zxid > t.last+1) || t.log != nil && all[i].zxid > t.log.zxid {
			return &all[i]
		}
	}
	return nil
}

func (t *Tail) take(txn *datatree.Txn) error {
	switch {
	case txn.Zxid <= t.last:
		return nil
	case !follows(t.last, txn.Zxid):
		return fmt.Errorf("%w: 0x%x follows 0x%x, so a log is missing", datatree.ErrDamaged, int64(txn.Zxid),
			int64(t.last))
	}
	t.waiting, t.last = append(t.waiting, txn), txn.Zxid
	return nil
}

// HasSessionStart reports whether the logs contain the creation of a session that a running ZooKeeper server has just
// granted. If so, they are that server's logs, because a server logs a session before it answers.
func HasSessionStart(dir string, o Options, id znode.SessionID) (began bool, err error) {
	a, err := openFiles(dir, o)
	if err != nil {
		return false, err
	}
	const latest = 2 // the server may have started a new log since
	for _, f := range slices.Backward(a.logs[max(len(a.logs)-latest, 0):]) {
		l, err := openLog(f)
		if err != nil {
			return false, err
		}
		err = l.read(decodeInPlace(datatree.Headers), func(txn *datatree.Txn) error {
			began = began || txn.Begins(id)
			return nil
		})
		l.in.Close()
		if err != nil || began {
			return began, err
		}
	}
	return false, nil
}
