package history

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file decides when a snapshot is due, writes it while the tree keeps changing, and deletes the files that exceed
// the limits on age and size.

// maxScanBatch is how many znodes a scan reads at a time. No change can be applied meanwhile.
const maxScanBatch = 256

// startSnapshot writes a snapshot, starts a new log after it, and purges old files.
func (w *writer) startSnapshot(ctx context.Context) error {
	defer supervisor.Within(ctx, w.k.snapshotTime())()
	k, tree := w.k, w.k.firstScan
	if k.firstScan = nil; tree == nil {
		// From here on, the log gets every change that the snapshot may lack.
		if completeUntil, dropped := k.takeMissing(); dropped {
			if err := w.fail(completeUntil); err != nil {
				return err
			}
		}
		tree = newScan(k.r)
	}
	if w.currentRun == nil { // a tree is loaded by a linearizable read, so only a rollback puts it behind its history
		if err := persistence.AbandonAfter(k.o.Dir, tree.startZxid); err != nil {
			return err
		}
	}
	lead := w.leadingTxn(tree)
	err := persistence.WriteArchiveSnapshot(k.o.Dir, tree.startZxid, func(out io.Writer) (znode.Zxid, error) {
		err := tree.write(ctx, out)
		return tree.lastZxid, err
	})
	if err != nil {
		return err
	}
	switch {
	case w.log == nil:
	case w.currentRun == nil: // the old log is followed by a gap
		err = w.log.Close()
	default:
		err = w.finishLog(tree.startZxid)
	}
	if err != nil {
		return err
	}
	if err := w.beginLog(tree, lead); err != nil {
		return err
	}
	w.snapshotZxid, w.snapshotAt, w.lastZxid, w.closedLogBytes = tree.startZxid, tree.startedAt, tree.startZxid, 0
	if w.currentRun == nil {
		if w.currentRun, err = beginRun(k.o.Dir, tree.startedAt, time.Now().Add(-k.o.Age)); err != nil {
			return err
		}
	}
	return w.purge()
}

// leadingTxn returns the last transaction of a new snapshot if the new log should begin with that transaction, and
// otherwise nil. There are two such cases:
//   - When a run begins, the transaction dates the snapshot back to the last change, so that the earlier files expire
//     in time.
//   - Releases up to 1.6.0 skip a log that has no other transaction.
func (w *writer) leadingTxn(tree *scan) (lead *datatree.Txn) {
	if w.currentRun != nil && tree.startZxid != w.snapshotZxid+1 {
		return nil
	}
	files, err := persistence.Open(w.k.o.Dir, persistence.Options{})
	if err != nil {
		return nil
	}
	_ = files.ReadAfter(tree.startZxid-1, func(txn *datatree.Txn) bool { // the files may not contain it
		if txn.Zxid == tree.startZxid {
			lead, txn.Clients = txn, tree.clients
		}
		return false
	})
	return lead
}

// beginLog opens the log of a new snapshot. If the tree has not changed, that log exists, and only its first entry
// matters.
func (w *writer) beginLog(tree *scan, lead *datatree.Txn) error {
	log, err := persistence.NewLog(w.k.o.Dir, 0, tree.startZxid)
	if err != nil {
		return err
	}
	w.log = log
	hasLead, err := log.Rewind()
	if err == nil && !hasLead && lead != nil {
		err = log.Write(lead.Append(nil))
	}
	if err != nil {
		return err
	}
	// An empty transaction records the snapshot's time and the clients of its sessions.
	empty := datatree.Txn{Zxid: tree.startZxid, Time: tree.startedAt.UnixMilli(), Clients: tree.clients}
	return errors.Join(log.Write(empty.Append(nil)), log.Flush()) // a Filler that sees the new run must find its log
}

// finishLog writes the waiting transactions up to last, and closes the log. The rest go into the next log.
func (w *writer) finishLog(last znode.Zxid) error {
	return errors.Join(w.write(w.k.takeUpTo(last)), w.log.Close())
}

// takeUpTo removes the waiting transactions up to last, and returns them.
func (k *Recorder) takeUpTo(last znode.Zxid) (until entries) {
	k.mu.Lock()
	defer k.mu.Unlock()
	until, k.waiting = k.waiting.split(last) // do not copy: it may be long, and all writes wait for the lock
	return until
}

// scan reads r's tree while it changes. It skips znodes that were created after startZxid, because the log has them.
type scan struct {
	r                   *replica.Replica
	startZxid, lastZxid znode.Zxid // the tree's zxid at the first batch, and at the latest one
	startedAt           time.Time  // the time of the first batch
	sessions            map[znode.SessionID]int32
	clients             map[znode.SessionID]record.Client
	acls                [][]znode.ACL
	walk                *replica.Walk
	batch               []scannedNode // the znodes of the latest batch
}

type scannedNode struct {
	path znode.Path
	node datatree.Node
}

// newScan starts a scan and reads its first batch. A small tree fits in that batch, so its snapshot is exact.
func newScan(r *replica.Replica) *scan {
	s := &scan{
		r: r, sessions: map[znode.SessionID]int32{}, clients: map[znode.SessionID]record.Client{},
		walk: replica.NewWalk(znode.Root),
	}
	r.View(func(v *replica.View) {
		s.startZxid, s.startedAt, s.acls = v.Zxid(), time.Now(), slices.Collect(v.ACLs())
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
	s.lastZxid, s.batch = v.Zxid(), s.batch[:0]
	for p, n := range s.walk.Next(v, maxScanBatch) {
		if n.Czxid <= s.startZxid {
			s.batch = append(s.batch, scannedNode{p, datatree.Node{Node: n.Node, Creates: n.Creates, Pzxid: n.Pzxid}})
		}
	}
}

// write writes the tree in the format of ZooKeeper's snapshots.
func (s *scan) write(ctx context.Context, out io.Writer) error {
	w := datatree.NewWriter(out, s.sessions, slices.Values(s.acls))
	for {
		for i := range s.batch {
			w.Node(s.batch[i].path, &s.batch[i].node)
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

const (
	// A new snapshot is due when the logs have at least minLogBytes and are logPerSnapshot times as large as a
	// snapshot. A snapshot costs several times as much CPU as a log of the same size, and delays writes.
	minLogBytes    = 64 << 20
	logPerSnapshot = 4
	// znodeOverheadBytes is the size of a znode in a snapshot, without its path and data.
	znodeOverheadBytes = 76
	// However little is written, a snapshot is due after some time, because files expire only with a later snapshot.
	minSnapshotInterval, usualSnapshotInterval = 5 * time.Second, 6 * time.Hour
)

// FindingsSize returns the part of a history's size that is set aside for the doctor's findings. It is bounded, because
// a report may read all of them.
func FindingsSize(size int64) int64 { return min(size/16, 64<<20) }

// logLimit returns the size of the logs at which a snapshot is due. It is at most a quarter of Options.Size.
func (k *Recorder) logLimit() int64 {
	return min(max(minLogBytes, logPerSnapshot*k.snapshotBytes()), k.o.Size/4)
}

// snapshotInterval returns the time after which a snapshot is due. It is longer than usual if the snapshots would
// otherwise take over half of Options.Size, and at most a quarter of Options.Age.
func (k *Recorder) snapshotInterval() time.Duration {
	share := min(2*float64(k.snapshotBytes())/float64(k.o.Size), 1)
	affordable := time.Duration(share * float64(k.o.Age))
	return max(min(max(usualSnapshotInterval, affordable), k.o.Age/4), minSnapshotInterval)
}

// snapshotBytes estimates the size of a snapshot.
func (k *Recorder) snapshotBytes() (size int64) {
	k.r.View(func(v *replica.View) { size = v.DataSize() + znodeOverheadBytes*int64(v.NodeCount()) })
	return size
}

// snapshotTime returns how long a snapshot takes on a very slow disk, which writes one megabyte a second.
func (k *Recorder) snapshotTime() time.Duration {
	return time.Duration(k.snapshotBytes()) * time.Microsecond
}

// logsFull reports whether the logs since the last snapshot have reached their limit.
func (w *writer) logsFull() bool { return w.closedLogBytes+w.log.Size() > w.k.logLimit() }

// snapshotDue reports whether the last snapshot is old, by the monotonic clock or by the wall clock. The two differ
// after a machine was suspended.
func (w *writer) snapshotDue() bool {
	return w.logsFull() || max(time.Since(w.snapshotAt), time.Since(w.snapshotAt.Round(0))) >= w.k.snapshotInterval()
}

// purge deletes what exceeds Options.Age, and then the oldest data until the rest fits into Options.Size.
func (w *writer) purge() error {
	o := w.k.o
	oldest := time.Now().Add(-o.Age)
	err := errors.Join(purgeLoads(o.Dir, oldest, o.Size/16), purgeDepartures(o.Dir, oldest, o.Size/16))
	room := o.Size - FindingsSize(o.Size) - sizeOf(o.Dir, loadsFile) - sizeOf(o.Dir, departuresFile)
	return errors.Join(err, persistence.Purge(o.Dir, o.Age, room))
}

// olderLogsMu keeps a Filler from writing logs while trimInheritedFiles splits them. Neither side blocks on it: each
// tries again later.
var olderLogsMu sync.RWMutex

// trimInheritedFiles applies the limits on age and size to files that this writer has not written: those that a Filler
// has fetched, and those of an earlier process, whose release may have taken no snapshot for months. It splits long
// logs, so that their parts can expire.
func (w *writer) trimInheritedFiles(ctx context.Context) error {
	o := w.k.o
	if w.currentRun == nil || sizeOf(o.Dir, filledFile) == w.filledSize || !olderLogsMu.TryLock() {
		return nil
	}
	defer olderLogsMu.Unlock()
	defer supervisor.Within(ctx, time.Duration(o.Size)*time.Microsecond)()
	oldest, flushed := time.Now().Add(-o.Age), time.Now()
	var failed error
	err := persistence.Division{Dir: o.Dir, Every: w.k.snapshotInterval(), Since: oldest, Proceed: func() error {
		if time.Since(flushed) >= flushInterval {
			flushed = time.Now()
			_, failed = w.flush()
		}
		return errors.Join(failed, ctx.Err())
	}}.Run()
	if failed != nil || ctx.Err() != nil {
		return failed
	}
	if err != nil {
		o.Log.Warn().Err(err).Msg("cannot divide the history's long logs, so they expire later")
	}
	err = errors.Join(purgeFilled(o.Dir, oldest), w.purge())
	w.filledSize = sizeOf(o.Dir, filledFile)
	return err
}
