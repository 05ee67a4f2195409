package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file reads the snapshots and logs up to a point in time, despite gaps, damaged files, and clocks that were set
// back.
//
// When a server's tree goes back to an earlier zxid, as after a restore, its files so far are set aside. Each such set
// of files is a branch, and the current files are the last branch.

// maxAhead limits the search for the last transaction before a time. The search stops after this many
// transactions with later times, although a clock that was set back could put an earlier one after them.
const maxAhead = 10_000

// ErrNotRecorded means that the files have no data for the requested time.
var ErrNotRecorded = errors.New("no data for that time")

// errNoTransaction means that the files end before the requested zxid.
var errNoTransaction = errors.New("there is no transaction")

// reading is one pass over the files, up to a point in time.
type reading struct {
	o     Options
	files *persistence.Archive
	runs  []history.Run
	// earlier has the branches that precede files. abandoned means that files is not the last branch.
	earlier   []*persistence.Archive
	abandoned bool
	end       time.Time
	last      znode.Zxid // the last transaction at or before end; 0 if the logs have none
	// skippedFrom is the time from which transactions are skipped because there are too many. It is zero if none are.
	skippedFrom time.Time
}

// maxAttempts is how often read tries when files are deleted while it reads them.
const maxAttempts = 3

// readSlots limits the number of concurrent reads, because each has its own tree.
var readSlots = make(chan struct{}, 2)

// readPoint calls answer with a reading that ends at o.At. It waits if a running hquorum has yet to write that point.
func (o Options) readPoint(ctx context.Context, answer func(*reading) error) error {
	readWritten := func(by time.Time) error {
		runs, unrecorded := o.waitForRuns(ctx, by) // before the files are listed, because a new log may begin
		return o.read(ctx, func(r *reading) error {
			if unrecorded != nil {
				return unrecorded
			}
			r.runs = runs
			if err := r.resolve(ctx, o.At); err != nil {
				return err
			}
			return answer(r)
		})
	}
	err := readWritten(o.At.Time)
	if errors.Is(err, errNoTransaction) && o.recording() {
		return readWritten(time.Now())
	}
	return err
}

// read calls answer with the files that exist now. It retries if one disappears, because ZooKeeper deletes old
// files while it runs (autopurge). It turns a panic into an error, so that no content can crash the process.
func (o Options) read(ctx context.Context, answer func(*reading) error) error {
	select {
	case readSlots <- struct{}{}:
		defer func() { <-readSlots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	return o.readWithoutSlot(ctx, answer)
}

// readWithoutSlot is like read, and does not wait for a slot.
func (o Options) readWithoutSlot(ctx context.Context, answer func(*reading) error) (err error) {
	bug := supervisor.Of(ctx, o.Log).Part("past").Do(ctx, func(context.Context) { err = o.readFiles(answer) })
	return cmp.Or(bug, err)
}

func (o Options) readFiles(answer func(*reading) error) (err error) {
	for range maxAttempts {
		var all []*persistence.Archive
		if all, err = o.branches(); err != nil {
			return err
		}
		i := branchOf(all, o.At)
		r := &reading{o: o, files: all[i], earlier: all[:i], abandoned: i < len(all)-1}
		if err = answer(r); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return err
}

// departures returns the recorded reasons for the deletion of ephemeral znodes, which have more detail than the
// transactions. It covers the time from since to the point in time, plus a margin for servers whose clocks differ.
func (r *reading) departures(since time.Time) map[record.Ephemeral]*record.Departure {
	left, err := history.Departures(r.o.historyDir(), since.Add(-LookBack), r.end.Add(LookBack))
	if err != nil { // they only add detail
		r.o.Log.Debug().Err(err).Msg("cannot read why some servers left")
	}
	return left
}

// resolve sets r.end and r.last from the point at.
func (r *reading) resolve(ctx context.Context, at Point) (err error) {
	var txn *datatree.Txn
	switch {
	case r.abandoned && r.inOutage(at.Time):
		return timeErrorf("%w: this server recorded nothing at %s", ErrNotRecorded, at.Time)
	case !at.Time.IsZero():
		if len(r.runs) == 0 {
			err = r.checkNotFuture(at.Time)
		}
		if err == nil {
			r.end = at.Time
			r.last, err = r.lastTxnBy(ctx, at.Time)
		}
		return err
	case at.Zxid != 0 && at.Zxid < r.files.Oldest():
		return fmt.Errorf("%w: the history goes back to 0x%x", ErrNotRecorded, int64(r.files.Oldest()))
	case at.Zxid != 0:
		err = r.files.Scan(at.Zxid-1, datatree.Headers, func(next *datatree.Txn) bool { txn = next; return false })
		if err == nil && txn == nil {
			err = fmt.Errorf("%w %s yet in the history", errNoTransaction, at)
		}
	default:
		txn, err = r.files.Last()
	}
	if err != nil || txn == nil {
		r.end = time.Now()
		return err
	}
	r.end, r.last = time.UnixMilli(txn.Time), cmp.Or(at.Zxid, txn.Zxid)
	return nil
}

// checkNotFuture returns ErrFuture if at is in the future by both the local clock and ZooKeeper's, which may be ahead.
func (r *reading) checkNotFuture(at time.Time) error {
	if !at.After(time.Now()) {
		return nil
	}
	last, err := r.files.Last()
	if err == nil && (last == nil || at.After(time.UnixMilli(last.Time))) {
		err = timeErrorf("%s is %w", at, ErrFuture)
	}
	return err
}

// lastTxnBy returns the last transaction made at or before end, or 0 if the logs have none. If a clock was set
// back, some transactions before that one have later times.
func (r *reading) lastTxnBy(ctx context.Context, end time.Time) (last znode.Zxid, err error) {
	from, err := r.files.LogAt(end)
	if err != nil {
		return 0, err
	}
	ahead, by := 0, end.UnixMilli()
	err = r.files.Scan(max(from-1, r.files.Oldest()), datatree.Headers, func(txn *datatree.Txn) bool {
		if txn.Time > by {
			ahead++
		} else {
			last = txn.Zxid
		}
		return ahead < maxAhead && ctx.Err() == nil
	})
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if ahead > 0 && errors.Is(err, datatree.ErrDamaged) { // the gap or the damage comes after end
		return last, nil
	}
	if gap := (*persistence.Gap)(nil); errors.As(err, &gap) && gap.Next.Time > end.UnixMilli() {
		err = nil // unless end lies in the gap, and changes before it may be missing
		if r.inOutage(end) || end.After(gap.Until) && !r.covered(end) {
			err = timeErrorf("%w: the changes between %s and %s are not in any log",
				ErrNotRecorded, gap.Until, time.UnixMilli(gap.Next.Time))
		}
	}
	return last, err
}

// A loader loads the last snapshot at or before a transaction, limited to the znodes that a query needs.
type loader func(from znode.Zxid) (*datatree.Tree, error)

// loader returns the loader of the znodes in scope, or of all znodes if that is nil.
func (r *reading) loader(scope datatree.Scope) loader {
	return func(from znode.Zxid) (*datatree.Tree, error) { return r.files.Tree(from, scope) }
}

// fromSnapshot calls use with the tree of the last snapshot at or before from. If use fails, it tries another:
//   - if the snapshot has changes from after the point in time, an earlier one;
//   - if transactions are missing, as after a time in which hquorum was down, the one after the gap;
//   - if a file is damaged, the last one before the point in time, without the changes that led to it.
func (r *reading) fromSnapshot(from znode.Zxid, load loader, use func(*datatree.Tree) error) error {
	var damaged error
	var gap *persistence.Gap
	crossed := znode.Zxid(0) // the last gap that was crossed
	for {
		tree, err := load(from)
		switch {
		case errors.Is(err, datatree.ErrDamaged) && damaged == nil:
			damaged, from = err, r.last
			continue
		case err != nil:
			return err
		case tree == nil:
			return fmt.Errorf("%w: there is no snapshot, and the logs do not go back to the beginning", ErrNotRecorded)
		}
		begun := tree.Zxid
		switch err = use(tree); {
		case errors.Is(err, errFuzzySnapshot) && damaged == nil && begun != 0 && begun <= from:
			from = begun - 1
		case errors.As(err, &gap) && gap.Last > crossed && damaged == nil && r.files.HasSnapshot(gap.Next.Zxid):
			r.o.Log.Debug().Msgf("the changes between 0x%x and 0x%x are not known",
				int64(gap.Last), int64(gap.Next.Zxid))
			crossed, from = gap.Last, gap.Next.Zxid
		case errors.Is(err, datatree.ErrDamaged) && damaged == nil:
			damaged, from = err, r.last
		case errors.Is(err, datatree.ErrStopped):
			return err
		case err != nil:
			return cmp.Or(damaged, err)
		default:
			if damaged != nil {
				r.o.Log.Debug().Msgf("%v; everything before that is left out", damaged)
			}
			return nil
		}
	}
}

// errFuzzySnapshot means that a snapshot contains changes from after the point in time.
var errFuzzySnapshot = fmt.Errorf("%w: the oldest snapshot was being written then", ErrNotRecorded)

// apply calls each for the transactions after tree, up to r.last. each must apply them to tree, and not keep them.
func (r *reading) apply(ctx context.Context, tree *datatree.Tree, each func(*datatree.Txn)) error {
	var err, stopped error
	step := func(txn *datatree.Txn) bool {
		each(txn)
		stopped = cmp.Or(ctx.Err(), tree.Check())
		return txn.Zxid < r.last && stopped == nil
	}
	switch {
	case tree.Zxid >= r.last:
	case tree.HasScope():
		err = r.files.Scan(tree.Zxid, datatree.Everything, step)
	default:
		err = r.files.ReadAfter(tree.Zxid, step)
	}
	switch {
	case stopped != nil:
		return stopped
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && !tree.Whole():
		return errFuzzySnapshot
	}
	return err
}

// treeTime returns the time of a whole tree, which is never after the point in time. It returns ErrNotRecorded if the
// tree is newer than that point.
func (r *reading) treeTime(tree *datatree.Tree) (time.Time, error) {
	made := snapshotTime(r.files, tree)
	switch {
	case !made.After(r.end):
		return made, nil
	case tree.Zxid > r.last:
		return made, timeErrorf("%w: the history goes back to %s", ErrNotRecorded, made)
	}
	return r.end, nil // the clock has been set back since
}

// firstTimeAfter returns the first time in the transactions after zxid that is not after r.end, or else r.end.
func (r *reading) firstTimeAfter(zxid znode.Zxid) time.Time {
	first := r.end
	_ = r.files.Scan(zxid, datatree.Headers, func(txn *datatree.Txn) bool { // the replay reports errors
		if txn.Time > r.end.UnixMilli() {
			return txn.Zxid < r.last
		}
		first = time.UnixMilli(txn.Time)
		return false
	})
	return first
}

// timeOfFirstTxn returns the time of the first transaction at or after zxid, or the zero time if the files have none.
func timeOfFirstTxn(files *persistence.Archive, zxid znode.Zxid) (at time.Time) {
	err := files.Scan(max(zxid-1, 0), datatree.Headers, func(txn *datatree.Txn) bool {
		at = time.UnixMilli(txn.Time)
		return false
	})
	if err != nil {
		return time.Time{}
	}
	return at
}

// snapshotTime returns the time of the last transaction in a snapshot's tree. For a new tree it returns the time of
// the first transaction after it.
func snapshotTime(files *persistence.Archive, tree *datatree.Tree) time.Time {
	if at := timeOfFirstTxn(files, tree.Zxid); !at.IsZero() {
		return at
	}
	return time.UnixMilli(tree.LastWriteTime()) // the log of that time is gone
}

// branches opens the files that were abandoned when the tree went back, oldest first, and then the current ones.
func (o Options) branches() (all []*persistence.Archive, err error) {
	for _, dir := range persistence.Abandoned(o.historyDir()) {
		files, err := persistence.Open(dir, persistence.Options{Log: o.Log})
		if err != nil {
			o.Log.Debug().Err(err).Msg("the time before a restore is left out")
			all = nil // an older branch must not answer for this one's time
			continue
		}
		all = append(all, files)
	}
	current, err := persistence.Open(o.Dir, persistence.Options{Logs: o.Logs, Log: o.Log})
	return append(all, current), err
}

// branchOf returns the index of the newest branch that contains the point. If none does, it returns one whose reading
// fails with the right error.
func branchOf(all []*persistence.Archive, at Point) int {
	newest := len(all) - 1
	if newest == 0 || at == (Point{}) {
		return newest
	}
	for i, files := range slices.Backward(all) {
		if branchHasPoint(files, at) {
			return i
		}
	}
	if at.Time.IsZero() {
		return newest
	}
	return 0
}

// branchHasPoint reports whether the files have the point's transaction, or have begun by its time. Errors count as no.
func branchHasPoint(files *persistence.Archive, at Point) (found bool) {
	if !at.Time.IsZero() {
		log, _ := files.LogAt(at.Time)
		return log != 0
	}
	_ = files.Scan(at.Zxid-1, datatree.Headers, func(txn *datatree.Txn) bool {
		found = txn.Zxid == at.Zxid
		return false
	})
	return found
}

// eachEarlier calls use with a reading of each branch that precedes r's and ends after since, oldest first. These
// branches only add background to the point in time, so their errors are logged and not returned.
func (r *reading) eachEarlier(since time.Time, use func(*reading) error) {
	for _, files := range r.earlier {
		last, err := files.Last()
		if last != nil && last.Time >= since.UnixMilli() {
			err = use(&reading{o: r.o, files: files, runs: r.runs, end: r.end, last: last.Zxid})
		}
		if err != nil {
			r.o.Log.Debug().Err(err).Msg("some of the time before a restore is left out")
		}
	}
}

// timeError is an error whose message contains times, which a client in another time zone can format again.
type timeError struct {
	format string
	args   []any
}

// timeErrorf is like fmt.Errorf, and formats each time.Time with Format.
func timeErrorf(format string, args ...any) error { return &timeError{format, args} }

func (r *timeError) Error() string { return r.render(Format).Error() }
func (r *timeError) Unwrap() error { return errors.Unwrap(r.render(Format)) }

// Words returns the message, with each time formatted by write.
func (r *timeError) Words(write func(time.Time) string) string { return r.render(write).Error() }

func (r *timeError) render(write func(time.Time) string) error {
	args := slices.Clone(r.args)
	for i, arg := range args {
		if t, is := arg.(time.Time); is {
			args[i] = write(t)
		}
	}
	return fmt.Errorf(r.format, args...)
}
