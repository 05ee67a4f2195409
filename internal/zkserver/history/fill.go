package history

import (
	"context"
	"encoding/gob"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// filledFile names the file that lists the periods whose history came from other members. It has the format of
// runsFile.
const filledFile = "filled"

// The delay between two attempts to fill a gap doubles, because the member that has the data may be down.
const minFillPause, maxFillPause = 500 * time.Millisecond, time.Hour

// Covered returns the periods for which the history is complete, whether this server recorded them or another one.
func Covered(dir string) (covered []Run, err error) {
	own, err := Runs(dir, time.Time{})
	if err != nil || len(own) == 0 {
		return nil, err
	}
	end := own[len(own)-1].Until
	own = upTo(own, end)
	others, err := readRuns(dir, filledFile, time.Time{})
	if err != nil || len(others) == 0 {
		return own, err
	}
	all := append(upTo(others, end), own...)
	slices.SortStableFunc(all, func(a, b Run) int { return a.Since.Compare(b.Since) })
	for _, r := range all {
		last := len(covered) - 1
		switch {
		case last < 0 || r.Since.After(covered[last].Until):
			covered = append(covered, r)
		case !r.Until.Before(covered[last].Until):
			covered[last].Until, covered[last].End = r.Until, r.End
		}
	}
	return covered, nil
}

// upTo cuts off what lies after the end of the latest run: a clock that was ahead has recorded it.
func upTo(runs []Run, end time.Time) (kept []Run) {
	for _, r := range runs {
		if r.Until.After(end) {
			r.Until = end
		}
		if !r.Since.After(end) {
			kept = append(kept, r)
		}
	}
	return kept
}

// Filler fetches from other members what a history lacks: the periods in which its server was down or did not
// exist yet.
type Filler struct {
	Dir string
	// Began is when this server started.
	Began time.Time
	// Ask sends r to the other members and passes their answers to read, until read accepts one.
	Ask func(ctx context.Context, r Request, read func(io.Reader) error) error
	Log zerolog.Logger
}

// Run fills gaps until ctx ends.
func (f Filler) Run(ctx context.Context) {
	done := map[time.Time]bool{} // filled gaps, by their end
	for wait := minFillPause; timeouts.Sleep(ctx, wait) == nil; wait = min(2*wait, maxFillPause) {
		runs, err := Covered(f.Dir)
		if err != nil || len(runs) == 0 || runs[len(runs)-1].Until.Before(f.Began) {
			wait = minFillPause // the first snapshot is still being written
			continue
		}
		for i, r := range runs {
			gap := Request{Until: r.Since}
			if i > 0 {
				gap.Since = runs[i-1].Until
			}
			if done[gap.Until] || gap.Until.Before(gap.Since) || i == 0 && !f.beginsHistory(r) {
				continue
			}
			if err := f.fill(ctx, gap); err != nil {
				f.Log.Debug().Err(err).Time("until", gap.Until).Msg("a gap in the history is not filled yet")
				continue
			}
			done[gap.Until] = true
		}
	}
}

// beginsHistory reports whether r is this process's, and the first run ever. Otherwise what came before it was purged,
// or was recorded by a clock that was ahead.
func (f Filler) beginsHistory(r Run) bool {
	own, err := Runs(f.Dir, time.Time{})
	earlier := func(o Run) bool { return o.Since.Before(own[0].Since) }
	return err == nil && !r.Since.Before(f.Began) && !slices.ContainsFunc(own, earlier)
}

// fill fetches the transactions of a gap, and writes them between the existing logs.
func (f Filler) fill(ctx context.Context, gap Request) error {
	if !olderLogs.TryRLock() {
		return errors.New("the logs are being divided")
	}
	defer olderLogs.RUnlock()
	files, err := persistence.Open(f.Dir, persistence.Options{})
	if err != nil {
		return err
	}
	if gap.Last, err = files.SnapshotAt(gap.Until); err != nil || gap.Last == 0 {
		return errors.Join(err, errors.New("the log after it is gone"))
	}
	w := gapWriter{dir: f.Dir, gap: gap}
	if !gap.Since.IsZero() {
		if w.name, err = files.LogAt(gap.Since); err != nil || w.name == 0 {
			return errors.Join(err, errors.New("the log before it is gone"))
		}
		w.gap.After = lastBefore(files, w.name, gap.Last)
	}
	return f.Ask(ctx, w.gap, func(answer io.Reader) error { return new(w).read(answer) })
}

// lastBefore returns the last transaction before end that can be reached from the start of log without a gap.
func lastBefore(files *persistence.Archive, log, end znode.Zxid) znode.Zxid {
	last := log
	_ = files.ReadAfter(log-1, func(txn *datatree.Txn) bool { // an error only marks the gap
		if txn.Zxid < end {
			last = txn.Zxid
		}
		return txn.Zxid < end
	})
	return last
}

// gapWriter writes one member's answer to disk. It never touches the log after the gap, which the Keeper may have open.
type gapWriter struct {
	dir      string
	gap      Request
	name     znode.Zxid // first zxid of the log that it appends to
	log      *persistence.Log
	snapshot *disk.File
}

func (w *gapWriter) read(answer io.Reader) (err error) {
	defer func() {
		if w.snapshot != nil {
			w.snapshot.Discard()
		}
		err = errors.Join(err, w.closeLog())
	}()
	for parts := gob.NewDecoder(answer); ; {
		var p part
		if err := parts.Decode(&p); err != nil {
			return err
		}
		switch {
		case p.Txn != nil:
			err = w.writeTxn(p.Zxid, p.Txn)
		case p.Snapshot != nil:
			err = w.writeSnapshot(p.Zxid, p.Snapshot)
		default:
			return w.finish(p)
		}
		if err != nil {
			return err
		}
	}
}

func (w *gapWriter) writeSnapshot(zxid znode.Zxid, chunk []byte) (err error) {
	if w.snapshot == nil {
		if w.snapshot, err = disk.Create(snapshotFile(w.dir, zxid)); err != nil {
			return err
		}
		w.name, w.gap.After = zxid, zxid-1 // its log begins with the same zxid
	}
	_, err = w.snapshot.Write(chunk)
	return err
}

func (w *gapWriter) writeTxn(zxid znode.Zxid, entry []byte) (err error) {
	before := znode.Zxid(0)
	if zxid != w.gap.After+1 { // another server became the writer, and the zxids jumped
		if err := w.closeLog(); err != nil {
			return err
		}
		before, w.name = w.gap.After, w.gap.After+1
	}
	if w.log == nil {
		if w.log, err = persistence.NewLog(w.dir, before, w.name); err != nil {
			return err
		}
	}
	w.gap.After = zxid
	return w.log.Write(entry)
}

func (w *gapWriter) closeLog() error {
	log := w.log
	if w.log = nil; log == nil {
		return nil
	}
	return log.Close()
}

// finish commits the answer: it keeps the snapshot, and records the departures and the periods that are now covered.
func (w *gapWriter) finish(p part) error {
	if err := w.closeLog(); err != nil {
		return err
	}
	if w.snapshot != nil {
		if err := w.snapshot.Keep(); err != nil {
			return err
		}
	}
	if err := writeLines(w.dir, departuresFile, os.O_APPEND, p.Departures); err != nil {
		return err
	}
	return writeLines(w.dir, filledFile, os.O_APPEND, runLines(p.Runs))
}

// purgeFilled forgets the filled periods that ended before oldest.
func purgeFilled(dir string, oldest time.Time) error {
	kept, err := readRuns(dir, filledFile, oldest)
	if err != nil {
		return err
	}
	return keepLines(dir, filledFile, runLines(kept), math.MaxInt64)
}
