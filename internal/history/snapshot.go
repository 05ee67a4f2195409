package history

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/zk/datadir"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// maxScanBatch is how many znodes a scan reads at a time. No change can be applied meanwhile.
	maxScanBatch = 256
	// A new snapshot is due when the log has at least minLogBytes and is logPerSnapshot times as large as a
	// snapshot. A snapshot costs several times as much CPU as a log of the same size, and delays writes.
	minLogBytes    = 64 << 20
	logPerSnapshot = 4
	// znodeOverheadBytes is the size of a znode in a snapshot, without its path and data.
	znodeOverheadBytes = 76
)

// FindingsSize returns the part of a history's size that is set aside for the doctor's findings. It is bounded, because
// a report may read all of them.
func FindingsSize(size int64) int64 { return min(size/16, 64<<20) }

// logLimit returns the size of the log at which a snapshot is due. It is at most a quarter of Options.Size.
func (k *Keeper) logLimit() int64 {
	return min(max(minLogBytes, logPerSnapshot*k.snapshotBytes()), k.o.Size/4)
}

// snapshotBytes estimates the size of a snapshot.
func (k *Keeper) snapshotBytes() (size int64) {
	k.r.View(func(v *replica.View) { size = v.DataSize() + znodeOverheadBytes*int64(v.NodeCount()) })
	return size
}

// snapshotTime returns how long a snapshot takes on a very slow disk, which writes one megabyte a second.
func (k *Keeper) snapshotTime() time.Duration {
	return time.Duration(k.snapshotBytes()) * time.Microsecond
}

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
		if err := datadir.AbandonAfter(k.o.Dir, tree.begun); err != nil {
			return err
		}
	}
	err := datadir.Keep(k.o.Dir, tree.begun, func(out io.Writer) (znode.Zxid, error) {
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
	// An empty transaction records the snapshot's time and the clients of its sessions.
	if w.log, err = datadir.NewLog(k.o.Dir, 0, tree.begun); err != nil {
		return err
	}
	if err := w.log.Write((&datatree.Txn{Zxid: tree.begun, Time: tree.at.UnixMilli(), Clients: tree.clients}).Append(nil)); err != nil {
		return err
	}
	err = w.log.Flush() // a Filler that sees the new run must find its log
	if err != nil {
		return err
	}
	w.begun, w.last = tree.begun, tree.begun
	oldest := time.Now().Add(-k.o.Age)
	if w.kept == nil {
		if w.kept, err = beginRun(k.o.Dir, tree.at, oldest); err != nil {
			return err
		}
	}
	size := k.o.Size - FindingsSize(k.o.Size)
	return errors.Join(datadir.Purge(k.o.Dir, k.o.Age, size), w.load.purge(k.o.Age), purgeDepartures(k.o.Dir, oldest))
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
