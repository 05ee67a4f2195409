package history

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// maxScanBatch is how many znodes a scan reads at a time. No change can be applied meanwhile.
const maxScanBatch = 256

// startSnapshot writes a snapshot, starts a new log after it, and purges old files.
func (w *writer) startSnapshot(ctx context.Context) error {
	defer supervisor.Within(ctx, w.k.snapshotTime())()
	k, tree := w.k, w.k.first
	if k.first = nil; tree == nil {
		if known, some := k.takeMissing(); some { // from here on, the log gets every change that the snapshot may lack
			if err := w.fail(known); err != nil {
				return err
			}
		}
		tree = newScan(k.r)
	}
	if w.kept == nil { // a tree is loaded by a linearizable read, so it is behind its history only if it has gone back
		if err := persistence.AbandonAfter(k.o.Dir, tree.begun); err != nil {
			return err
		}
	}
	lead := w.lead(tree)
	err := persistence.Keep(k.o.Dir, tree.begun, func(out io.Writer) (znode.Zxid, error) {
		err := tree.write(ctx, out)
		return tree.seen, err
	})
	if err != nil {
		return err
	}
	switch {
	case w.log == nil:
	case w.kept == nil: // the old log is followed by a gap
		err = w.log.Close()
	default:
		err = w.finishLog(tree.begun)
	}
	if err != nil {
		return err
	}
	if err := w.beginLog(tree, lead); err != nil {
		return err
	}
	w.begun, w.begunAt, w.last, w.rolled = tree.begun, tree.at, tree.begun, 0
	if w.kept == nil {
		if w.kept, err = beginRun(k.o.Dir, tree.at, time.Now().Add(-k.o.Age)); err != nil {
			return err
		}
	}
	return w.purge()
}

// lead returns the last transaction of a new snapshot if its log should begin with that, or else nil.
//   - When a run begins, it dates the snapshot back to the last change, so that the earlier files expire in time.
//   - Releases up to 1.6.0 skip a log that has no other transaction.
func (w *writer) lead(tree *scan) (lead *datatree.Txn) {
	if w.kept != nil && tree.begun != w.begun+1 {
		return nil
	}
	files, err := persistence.Open(w.k.o.Dir, persistence.Options{})
	if err != nil {
		return nil
	}
	_ = files.ReadAfter(tree.begun-1, func(txn *datatree.Txn) bool { // the files need not have it
		if txn.Zxid == tree.begun {
			lead, txn.Clients = txn, tree.clients
		}
		return false
	})
	return lead
}

// beginLog opens the log of a new snapshot. If the tree has not changed, that log exists, and only its first entry
// matters.
func (w *writer) beginLog(tree *scan, lead *datatree.Txn) error {
	log, err := persistence.NewLog(w.k.o.Dir, 0, tree.begun)
	if err != nil {
		return err
	}
	w.log = log
	led, err := log.Rewind()
	if err == nil && !led && lead != nil {
		err = log.Write(lead.Append(nil))
	}
	if err != nil {
		return err
	}
	// An empty transaction records the snapshot's time and the clients of its sessions.
	empty := datatree.Txn{Zxid: tree.begun, Time: tree.at.UnixMilli(), Clients: tree.clients}
	return errors.Join(log.Write(empty.Append(nil)), log.Flush()) // a Filler that sees the new run must find its log
}

// finishLog writes the waiting transactions up to last, and closes the log. The rest go into the next log.
func (w *writer) finishLog(last znode.Zxid) error {
	return errors.Join(w.write(w.k.takeUpTo(last)), w.log.Close())
}

// takeUpTo removes the waiting transactions up to last, and returns them.
func (k *Keeper) takeUpTo(last znode.Zxid) (until entries) {
	k.mu.Lock()
	defer k.mu.Unlock()
	until, k.waiting = k.waiting.split(last) // do not copy: it may be long, and all writes wait for the lock
	return until
}

// scan reads r's tree while it changes. It skips znodes that were created after begun, because the log has them.
type scan struct {
	r           *replica.Replica
	begun, seen znode.Zxid // the tree's zxid at the first batch, and at the latest one
	at          time.Time  // the time of the first batch
	sessions    map[znode.SessionID]int32
	clients     map[znode.SessionID]record.Client
	acls        [][]znode.ACL
	walk        *replica.Walk
	found       []scannedNode // the znodes of the latest batch
}

type scannedNode struct {
	path znode.Path
	node datatree.Node
}

// newScan starts a scan and reads its first batch. A small tree fits in that batch, so its snapshot is exact.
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
		s.readBatch(v)
	})
	return s
}

// readBatch reads the next batch of znodes.
func (s *scan) readBatch(v *replica.View) {
	s.seen, s.found = v.Zxid(), s.found[:0]
	for p, n := range s.walk.Next(v, maxScanBatch) {
		if n.Czxid <= s.begun {
			s.found = append(s.found, scannedNode{p, datatree.Node{Node: n.Node, Creates: n.Creates, Pzxid: n.Pzxid}})
		}
	}
}

// write writes the tree in the format of ZooKeeper's snapshots.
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
		s.r.View(s.readBatch)
	}
}
