package history

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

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
func (k *Keeper) logLimit() int64 {
	return min(max(minLogBytes, logPerSnapshot*k.snapshotBytes()), k.o.Size/4)
}

// snapshotInterval returns the time after which a snapshot is due. It is longer than usual if the snapshots would
// otherwise take over half of Options.Size, and at most a quarter of Options.Age.
func (k *Keeper) snapshotInterval() time.Duration {
	share := min(2*float64(k.snapshotBytes())/float64(k.o.Size), 1)
	affordable := time.Duration(share * float64(k.o.Age))
	return max(min(max(usualSnapshotInterval, affordable), k.o.Age/4), minSnapshotInterval)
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

// logsFull reports whether the logs since the last snapshot have reached their limit.
func (w *writer) logsFull() bool { return w.rolled+w.log.Size() > w.k.logLimit() }

// snapshotDue reports whether the last snapshot is old, by the monotonic clock or by the one that dates the files. The
// two differ after a machine was suspended.
func (w *writer) snapshotDue() bool {
	return w.logsFull() || max(time.Since(w.begunAt), time.Since(w.begunAt.Round(0))) >= w.k.snapshotInterval()
}

// purge deletes what is too old, and the oldest of what is too much.
func (w *writer) purge() error {
	o := w.k.o
	oldest := time.Now().Add(-o.Age)
	err := errors.Join(purgeLoads(o.Dir, oldest, o.Size/16), purgeDepartures(o.Dir, oldest, o.Size/16))
	room := o.Size - FindingsSize(o.Size) - sizeOf(o.Dir, loadsFile) - sizeOf(o.Dir, departuresFile)
	return errors.Join(err, persistence.Purge(o.Dir, o.Age, room))
}

// olderLogs keeps Fillers from the logs while those are divided. Nobody waits for it: each side tries again later.
var olderLogs sync.RWMutex

// adopt brings within the limits what this writer has not written: the files of an earlier process, which may be a
// release that took no snapshot for months, and those that a Filler has fetched.
func (w *writer) adopt(ctx context.Context) error {
	o := w.k.o
	if w.kept == nil || sizeOf(o.Dir, filledFile) == w.adopted || !olderLogs.TryLock() {
		return nil
	}
	defer olderLogs.Unlock()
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
	w.adopted = sizeOf(o.Dir, filledFile)
	return err
}
