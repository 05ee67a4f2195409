package history

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/datadir"
	"github.com/hquorum/hquorum/internal/datatree"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// batch is how many znodes are looked at at once: no change is applied in the meantime.
	batch = 256
	// leastLog is the size of a log before there is a new snapshot: more if the tree is larger, and a
	// quarter of all that may be kept at most.
	leastLog = 64 << 20
)

// begin writes a snapshot, and makes the log begin anew behind it.
func (w *writer) begin(ctx context.Context) error {
	k, tree := w.k, w.k.first
	if k.first = nil; tree == nil {
		if known, some := k.takeMissing(); some { // from here on all is kept that the snapshot may lack
			if err := w.fail(known); err != nil {
				return err
			}
		}
		tree = newScan(k.r)
	}
	size := int64(0)
	err := datadir.Keep(k.o.Dir, tree.begun, func(out io.Writer) (znode.Zxid, error) {
		counted := &counter{Writer: out}
		err := tree.write(ctx, counted)
		size = counted.size
		return tree.seen, err
	})
	if err != nil {
		return err
	}
	switch {
	case w.log == nil:
	case w.kept == nil: // something is missing behind what it has
		err = w.log.Close()
	default:
		err = w.finish(tree.begun)
	}
	if err != nil {
		return err
	}
	// A transaction that does nothing says when this was the state, and whose the sessions are.
	if w.log, err = datadir.NewLog(k.o.Dir, 0, tree.begun); err != nil {
		return err
	}
	if err := w.log.Write((&datatree.Txn{Zxid: tree.begun, Time: tree.at.UnixMilli(), Clients: tree.clients}).Append(nil)); err != nil {
		return err
	}
	w.begun, w.last, w.most = tree.begun, tree.begun, min(max(leastLog, size), k.o.Size/4)
	oldest := time.Now().Add(-k.o.Age)
	if w.kept == nil {
		if w.kept, err = beginRun(k.o.Dir, tree.at, oldest); err != nil {
			return err
		}
	}
	return errors.Join(datadir.Purge(k.o.Dir, k.o.Age, k.o.Size), w.load.purge(k.o.Age), purgeDepartures(k.o.Dir, oldest))
}

// finish writes what waits up to a transaction to the log, and closes that: the next one begins behind it.
func (w *writer) finish(last znode.Zxid) error {
	k := w.k
	k.mu.Lock()
	until, behind := k.waiting.split(last)
	k.waiting = behind // no copy: it may be long, and all writes wait for the lock
	k.mu.Unlock()
	return errors.Join(w.write(until), w.log.Close())
}

type counter struct {
	io.Writer
	size int64
}

func (c *counter) Write(b []byte) (int, error) {
	c.size += int64(len(b))
	return c.Writer.Write(b)
}

// scan reads the tree that r shows, while it changes. What came behind begun is left out: the log has
// it.
type scan struct {
	r           *replica.Replica
	begun, seen znode.Zxid // the last transactions at the first look, and at the latest
	at          time.Time  // of the first
	sessions    map[znode.SessionID]int32
	clients     map[znode.SessionID]record.Client
	acls        [][]znode.ACL
	walk        *replica.Walk
	found       []place // by the latest look
}

type place struct {
	path znode.Path
	node datatree.Node
}

// newScan has had the first look, which is all that a small tree needs: so its moment is exact.
func newScan(r *replica.Replica) *scan {
	s := &scan{r: r, sessions: map[znode.SessionID]int32{}, clients: map[znode.SessionID]record.Client{}, walk: replica.NewWalk(znode.Root)}
	r.View(func(v *replica.View) {
		s.begun, s.at, s.acls = v.Zxid(), time.Now(), slices.Collect(v.ACLs())
		for id, session := range v.Sessions() {
			s.sessions[id] = session.Timeout
			if session.Client != (record.Client{}) {
				s.clients[id] = session.Client
			}
		}
		s.look(v)
	})
	return s
}

// look finds the next znodes.
func (s *scan) look(v *replica.View) {
	s.seen, s.found = v.Zxid(), s.found[:0]
	for p, n := range s.walk.Next(v, batch) {
		if n.Czxid <= s.begun {
			s.found = append(s.found, place{p, datatree.Node{Node: n.Node, Creates: n.Creates, Pzxid: n.Pzxid}})
		}
	}
}

// write writes the tree as ZooKeeper's snapshots have it.
func (s *scan) write(ctx context.Context, out io.Writer) error {
	w := datatree.NewWriter(out, s.sessions, slices.Values(s.acls))
	for {
		for i := range s.found {
			w.Node(s.found[i].path, &s.found[i].node)
		}
		if s.walk.Done() {
			return w.Close()
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		s.r.View(s.look)
	}
}
