package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options configure how a data directory is read.
type Options struct {
	// Logs is the directory of the logs (dataLogDir), if it is not the data directory. Setting it to the data
	// directory itself declares that there are no logs elsewhere.
	Logs string
	// Missing, if set, makes Read return what remains when data is missing or damaged. Read calls it with each such
	// error.
	Missing func(error)
	// Log receives progress messages at debug level.
	Log zerolog.Logger
}

// ErrNoLogs means that the logs that belong to the snapshots are missing.
var ErrNoLogs = errors.New("there is no transaction log")

// ErrNoSnapshot means that the logs have no snapshot to start from.
var ErrNoSnapshot = errors.New("there is no snapshot")

// Read returns the tree in the data directory of a stopped ZooKeeper server, or in a single snapshot file.
func Read(dir string, o Options) (*datatree.Tree, error) {
	a, err := openFiles(dir, o)
	if err != nil {
		return nil, err
	}
	var first error // the error from the newest snapshot
	var remaining *datatree.Tree
	for t, err := range a.trees() {
		if err == nil {
			err = a.replay(t)
		}
		if err == nil {
			return t, nil
		}
		o.Log.Debug().Msg(err.Error())
		first = cmp.Or(first, err)
		if remaining == nil || t != nil && t.Whole() && !remaining.Whole() {
			remaining = t
		}
	}
	if remaining == nil || o.Missing == nil {
		return nil, first
	}
	o.Missing(fmt.Errorf("%w; what is left ends with 0x%x", first, int64(remaining.Zxid)))
	if !remaining.Whole() {
		o.Missing(fmt.Errorf("only some of the changes from 0x%x to 0x%x are there",
			int64(remaining.Zxid)+1, int64(remaining.Newest())))
		remaining.Zxid = max(remaining.Zxid, remaining.Newest())
	}
	return remaining, nil
}

// trees yields the trees that the logs can be applied to. It starts with the newest snapshot and continues with
// older ones, because a server may have stopped while it wrote the newest, and the logs go back further. Last
// comes ZooKeeper's initial tree, if the logs go back that far.
func (a *Archive) trees() iter.Seq2[*datatree.Tree, error] {
	return func(yield func(*datatree.Tree, error) bool) {
		for _, f := range slices.Backward(a.snapshots) {
			t, err := readSnapshot(f)
			if err == nil {
				a.o.Log.Debug().Msgf("%s has %d znodes", f.path, t.Len())
			}
			if !yield(t, err) {
				return
			}
		}
		switch {
		case a.logsFromStart():
			yield(datatree.New(), nil)
		case len(a.snapshots) == 0:
			yield(nil, fmt.Errorf("%w, and the logs go back to 0x%x only", ErrNoSnapshot, int64(a.logs[0].zxid)))
		}
	}
}

// replay applies the logged transactions that are newer than the tree.
func (a *Archive) replay(t *datatree.Tree) error {
	begun, applied, compared := t.Zxid, 0, 0
	err := readAfter(a.logs, t.Zxid, decodeCopy, func(txn *datatree.Txn) error {
		// Use Fits only after an election. Before it, the zxids reveal a missing transaction, and the snapshot
		// may lack znodes that were deleted while it was written.
		if txn.Zxid>>32 > begun>>32 && t.Whole() && !t.Fits(txn) {
			return fmt.Errorf("%w: 0x%x depends on data that is not there, so a log between it and 0x%x is missing "+
				"(dataLogDir?)",
				datatree.ErrDamaged, int64(txn.Zxid), int64(t.Zxid))
		}
		t.Apply(txn)
		applied++
		if !txn.Digested || !t.Whole() {
			return nil
		}
		if compared++; txn.Digest != t.Digest() {
			return fmt.Errorf("%w: after 0x%x the digest of the tree is %x, and should be %x",
				datatree.ErrDamaged, int64(txn.Zxid), t.Digest(), txn.Digest)
		}
		return nil
	})
	if err != nil {
		return err
	}
	a.o.Log.Debug().Msgf("%d transactions follow it in the logs; the digests of %d were compared", applied, compared)
	if !t.Whole() {
		return fmt.Errorf("%w: the snapshot has changes of transactions that are not in any log (dataLogDir?)",
			datatree.ErrDamaged)
	}
	last := t.Zxid
	if last == begun && !a.noOtherLogs {
		logged, err := a.Last()
		if err != nil {
			return err
		}
		if last = 0; logged != nil {
			last = min(begun, logged.Zxid)
		}
	}
	return a.checkLogsReach(last, t)
}

// checkLogsReach returns an error if the logs, which end with last, stop short of the newest snapshot. A server
// logs every transaction that its snapshot contains, so some logs must then be missing.
func (a *Archive) checkLogsReach(last znode.Zxid, t *datatree.Tree) error {
	if len(a.snapshots) == 0 {
		return nil
	}
	newest := a.snapshots[len(a.snapshots)-1]
	// The first zxid of an epoch is not a transaction.
	if last >= newest.zxid || newest.zxid&counterMask == 0 && last >= t.Newest() {
		return nil
	}
	if last == 0 {
		return fmt.Errorf("%w, so the changes after 0x%x may be missing", ErrNoLogs, int64(newest.zxid))
	}
	return fmt.Errorf("%w after 0x%x, and %s goes to 0x%x, so newer logs are elsewhere",
		ErrNoLogs, int64(last), newest.path, int64(newest.zxid))
}

// Gap is the error for transactions that are in no log: those between Last and Next.
type Gap struct {
	Last znode.Zxid
	Next *datatree.Txn
	// Until is the latest time at which Last is known to have been the last transaction.
	Until time.Time
}

func (g *Gap) Error() string {
	return fmt.Sprintf("%v: 0x%x follows 0x%x, so a log is missing (dataLogDir?)", datatree.ErrDamaged,
		int64(g.Next.Zxid), int64(g.Last))
}

// Unwrap returns datatree.ErrDamaged: a gap counts as damage.
func (g *Gap) Unwrap() error { return datatree.ErrDamaged }

// readAfter calls each for the transactions after last. If some are missing, it returns a *Gap.
func readAfter(all []file, last znode.Zxid, decode decoder, each func(*datatree.Txn) error) error {
	var until int64
	for i, f := range all {
		// The log of a snapshot may have one transaction, whose zxid the next log only repeats.
		if i+1 < len(all) && all[i+1].zxid <= last+1 && f.zxid != last {
			continue // this log has nothing after last
		}
		err := scanLog(f, decode, func(txn *datatree.Txn, before znode.Zxid) error {
			switch {
			case txn.Zxid <= last:
				if txn.Zxid == last {
					until = txn.Time
				}
				return nil
			case before != 0 && before == last:
			case !follows(last, txn.Zxid):
				return &Gap{last, txn, time.UnixMilli(until)}
			}
			last, until = txn.Zxid, txn.Time
			return each(txn)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// counterMask selects the part of a zxid that counts a leader's transactions. The other part is the leader's epoch.
const counterMask = 1<<32 - 1

// follows reports whether next can directly follow last. Only a new leader restarts the counter.
func follows(last, next znode.Zxid) bool {
	return next == last+1 || next&counterMask == 1 && next>>32 > last>>32
}
