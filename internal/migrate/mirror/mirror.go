package mirror

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file is the receiving half of a Mirror. It queues the ZooKeeper's transactions, reconnects when their stream
// ends, and records what is known about the leader. write.go empties the queue.

// These errors end Run for good.
var (
	// ErrBehind means that the ensemble no longer has the transactions that the copy lacks. Make a new copy with Begin.
	ErrBehind = errors.New("the copy is so old that the ZooKeeper cannot bring it up to date any more")
	// ErrDiffers means that the copy does not match ZooKeeper's tree.
	ErrDiffers = errors.New("the copy differs from the ZooKeeper's tree")
)

// Mirror keeps a copy up to date.
type Mirror struct {
	server *zkserver.Server
	follow Join
	turn   *Turn
	id     string // the writer's ID in the records
	tree   *datatree.Tree

	// Only the writing goroutine uses these fields and tree: first Run, and after it has returned, Finish and Release.
	head       record.Head
	rev        store.Revision // the revision of record.HeadKey, which holds head
	checkpoint znode.Zxid     // the last record that was written with a checkpoint
	// carriedOver is the next transaction to go into a record, if it has already been applied to tree.
	carriedOver *record.Txn
	// pending is the record that is being written. tree already has its changes.
	pending *record.Record

	// mu guards the fields from queue to leader.
	mu sync.Mutex
	// queue holds the transactions after status.Zxid, up to status.Known, in order. They stay in it until their
	// record is committed.
	queue    []queuedTxn
	status   Status
	evidence Evidence
	leader   leader        // the leader of the last connection, or nil
	arrived  chan struct{} // size 1; wakes the writing goroutine
}

// queuedTxn is a transaction with the time of its arrival.
type queuedTxn struct {
	*datatree.Txn
	at time.Time
}

// Status describes the progress of a copy.
type Status struct {
	// Connected is true while the leader sends its transactions.
	Connected bool `json:"connected"`
	// Zxid is the last transaction in the copy. Known is the last one that was received.
	Zxid  znode.Zxid `json:"zxid"`
	Known znode.Zxid `json:"known"`
	// Waiting is the number of received transactions that are not in the copy yet. Behind is how long the
	// oldest of them has waited.
	Behind  time.Duration `json:"behind"`
	Waiting int           `json:"waiting"`
	// Copied counts the transactions copied since the start. Compared counts those whose digest matched.
	Copied   int `json:"copied"`
	Compared int `json:"compared"`
}

// New returns a Mirror for the server's copy, after waiting until the server has the copy that turn belongs to.
// Until ctx ends, the server's About reports the Mirror's progress.
func New(ctx context.Context, server *zkserver.Server, follow Join, turn *Turn) (*Mirror, error) {
	m := &Mirror{server: server, follow: follow, turn: turn, id: rand.Text(), arrived: make(chan struct{}, 1)}
	if err := m.server.Replica().Wait(ctx, turn.since); err != nil {
		return nil, err
	}
	m.server.Replica().View(func(v *replica.View) {
		m.head, m.rev = v.Head()
		m.tree = treeOf(v)
	})
	m.status.Zxid, m.status.Known = m.head.Zxid, m.head.Zxid
	server.ShowCopy(ctx, func() zkserver.Copy {
		s := m.Status()
		return zkserver.Copy{Connected: s.Connected, Behind: s.Behind, Waiting: s.Waiting, Compared: s.Compared}
	})
	return m, nil
}

// Status returns the progress of the copy.
func (m *Mirror) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.status
	if s.Waiting = len(m.queue); s.Waiting > 0 {
		s.Behind = time.Since(m.queue[0].at)
	}
	return s
}

// Run copies until ctx ends. The error is ctx's, ErrBehind, ErrDiffers, ErrTaken, or the store's.
func (m *Mirror) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { cancel(m.listen(ctx)) })
	err := m.write(ctx)
	cancel(err)
	m.fail(context.Cause(ctx))
	return context.Cause(ctx)
}

const (
	minPause = 50 * time.Millisecond
	maxPause = 2 * time.Second
)

// listen receives transactions from the current leader, and reconnects when the stream ends.
func (m *Mirror) listen(ctx context.Context) error {
	for wait := minPause; ; wait = min(2*wait, maxPause) {
		began := time.Now()
		err := m.observe(ctx)
		if ctx.Err() != nil || errors.Is(err, ErrBehind) {
			return err
		}
		m.server.Log().Info().Err(err).Msg("receiving nothing from the ZooKeeper; trying again")
		if time.Since(began) > maxPause {
			wait = minPause
		}
		if err := timeouts.Sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// observe queues the transactions of one stream until it ends.
func (m *Mirror) observe(ctx context.Context) error {
	stream, t, err := m.join(ctx, m.Status().Known)
	if err != nil {
		return err
	}
	defer stream.Close()
	if t != nil {
		return ErrBehind
	}
	m.connected(stream)
	defer m.disconnected()
	for {
		txn, err := stream.Next()
		if err != nil {
			return err
		}
		m.mu.Lock()
		m.queue = append(m.queue, queuedTxn{txn, time.Now()})
		m.status.Known = txn.Zxid
		m.mu.Unlock()
		select {
		case m.arrived <- struct{}{}:
		default:
		}
	}
}

// treeOf returns v's tree in ZooKeeper's form. The two trees share the znodes' data.
func treeOf(v *replica.View) *datatree.Tree {
	t := datatree.New()
	h, _ := v.Head()
	t.Zxid = h.Zxid
	for id, s := range v.Sessions() {
		t.Sessions[id] = s.Timeout
	}
	for p, n := range v.Nodes() {
		t.Put(p, datatree.Node{Node: n.Node, Creates: n.Creates, Pzxid: n.Pzxid})
	}
	return t
}

// Evidence is what a Mirror knows about the leader that it follows, or followed last.
type Evidence struct {
	// Answers are the leader's answers to Ask.
	observer.Answers
	// Ended is when the connection to the leader ended, or zero if it is still open.
	Ended time.Time
	// Failed is the reason why copying has stopped, or nil if it continues.
	Failed error
}

// Ask asks the connected leader, if any, whether it still leads. It does not wait for the answer, and returns
// what is known so far.
func (m *Mirror) Ask() Evidence {
	m.mu.Lock()
	l, ended := m.leader, !m.status.Connected
	m.mu.Unlock()
	if l != nil && !ended {
		_ = l.Ask() // a failure also ends the connection
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.evidence
	if l != nil {
		e.Answers = l.Answers()
	}
	return e
}

func (m *Mirror) connected(s Stream) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status.Connected = true
	m.evidence.Ended = time.Time{}
	if a, is := s.(*readAheadStream); is {
		s = a.Stream
	}
	m.leader, _ = s.(leader)
}

func (m *Mirror) disconnected() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status.Connected = false
	m.evidence.Ended = time.Now()
}

func (m *Mirror) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.evidence.Failed = err
}
