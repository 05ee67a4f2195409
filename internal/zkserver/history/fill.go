package history

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file fills the gaps in a history. A Filler requests the missing transactions from other members, which respond
// with Share.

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

// upTo truncates runs at end, the end of the latest run. Anything later was recorded while the clock was ahead.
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

// Filler fetches from other members the parts that a history lacks: the periods in which its server was down or did not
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

// beginsHistory reports whether r belongs to this process and is the first run ever. Otherwise what came before it was
// purged, or was recorded by a clock that was ahead.
func (f Filler) beginsHistory(r Run) bool {
	own, err := Runs(f.Dir, time.Time{})
	earlier := func(o Run) bool { return o.Since.Before(own[0].Since) }
	return err == nil && !r.Since.Before(f.Began) && !slices.ContainsFunc(own, earlier)
}

// fill fetches the transactions of a gap, and writes them between the existing logs.
func (f Filler) fill(ctx context.Context, gap Request) error {
	if !olderLogsMu.TryRLock() {
		return errors.New("the logs are being divided")
	}
	defer olderLogsMu.RUnlock()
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

// gapWriter writes one member's answer to disk. It never touches the log after the gap, which the Recorder may have
// open.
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
		var p shareMessage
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
func (w *gapWriter) finish(p shareMessage) error {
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

// Request asks another member for the content of a gap: the transactions with zxids above After and up to Last, which
// were made between Since and Until. A member that has no earlier history leaves Since and After zero, and also
// receives a snapshot.
type Request struct {
	Since, Until time.Time
	After, Last  znode.Zxid
}

// shareMessage is one message of the answer: a chunk of the snapshot at Zxid, a transaction, or the final message with
// the runs and departures.
type shareMessage struct {
	Zxid          znode.Zxid
	Snapshot, Txn []byte
	Runs          []Run
	Departures    []byte
}

const chunkBytes = 1 << 20

func snapshotFile(dir string, zxid znode.Zxid) string {
	return filepath.Join(dir, "version-2", fmt.Sprintf("snapshot.%x", uint64(zxid)))
}

// Share answers a Request from the history in dir. If the history lacks some of the data, the answer has no
// final message.
func Share(dir string, r Request, to io.Writer) error {
	runs, err := Covered(dir)
	if err != nil {
		return err
	}
	if len(runs) == 0 || runs[len(runs)-1].Until.Before(r.Until) {
		return errors.New("this history has not reached that time")
	}
	files, err := persistence.Open(dir, persistence.Options{})
	if err != nil {
		return err
	}
	out := gob.NewEncoder(to)
	from := r.After
	if files.HasSnapshot(r.After + 1) { // its log begins with an empty transaction in place of the first one needed
		from--
	}
	if r.Since.IsZero() {
		if r, err = shareSnapshot(dir, files, runs, r, out); err != nil {
			return err
		}
		from = r.After
	}
	if err := shareTxns(files, from, r, out); err != nil {
		return err
	}
	end := shareMessage{Runs: clip(runs, r)}
	if end.Departures, err = departuresSince(dir, r.Since); err != nil {
		return err
	}
	return out.Encode(end)
}

// shareSnapshot sends the oldest snapshot from which the history is complete up to r.Until. It returns a
// request for what remains to be sent.
func shareSnapshot(dir string, files *persistence.Archive, runs []Run, r Request, out *gob.Encoder) (Request, error) {
	i := slices.IndexFunc(runs, func(run Run) bool { return run.Since.Before(r.Until) && !run.Until.Before(r.Until) })
	if i < 0 {
		return r, errors.New("this history did not run then")
	}
	zxid, err := files.SnapshotAt(runs[i].Since)
	if err != nil {
		return r, err
	}
	if !files.HasSnapshot(zxid) { // it was purged
		zxid = files.Oldest()
	}
	if r.Since, r.After = runs[i].Since, zxid-1; zxid >= r.Last {
		return r, errors.New("this history has nothing older")
	}
	in, err := os.Open(snapshotFile(dir, zxid))
	if err != nil {
		return r, err
	}
	defer in.Close()
	for chunk := make([]byte, chunkBytes); ; {
		n, err := in.Read(chunk)
		if errors.Is(err, io.EOF) {
			return r, nil
		}
		if err = errors.Join(err, out.Encode(shareMessage{Zxid: zxid, Snapshot: chunk[:n]})); err != nil {
			return r, err
		}
	}
}

// shareTxns sends the requested transactions. It starts to read the logs after the zxid from.
func shareTxns(files *persistence.Archive, from znode.Zxid, r Request, out *gob.Encoder) error {
	if r.After >= r.Last {
		return nil
	}
	var failed error
	err := files.ReadAfter(from, func(txn *datatree.Txn) bool {
		if txn.Zxid <= r.After || txn.Zxid > r.Last {
			return txn.Zxid < r.Last
		}
		r.After, failed = txn.Zxid, out.Encode(shareMessage{Zxid: txn.Zxid, Txn: txn.Append(nil)})
		return failed == nil && txn.Zxid < r.Last
	})
	if err == nil && failed == nil && r.After != r.Last {
		err = fmt.Errorf("this history ends at 0x%x", int64(r.After))
	}
	return errors.Join(err, failed)
}

// clip returns the parts of runs that lie between r.Since and r.Until.
func clip(runs []Run, r Request) (within []Run) {
	for _, run := range runs {
		if run.Since.Before(r.Since) {
			run.Since = r.Since
		}
		if run.Until.After(r.Until) {
			run.Until = r.Until
		}
		if run.Since.Before(run.Until) {
			within = append(within, run)
		}
	}
	return within
}
