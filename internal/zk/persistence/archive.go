package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Archive reads past trees and transactions from the snapshots and logs of a ZooKeeper server, which may be running. It
// knows only the files that existed when it was opened.
type Archive struct {
	o           Options
	snapshots   []file
	logs        []file
	noOtherLogs bool // the caller has declared that there are no other logs
}

// Open lists the files in a ZooKeeper data directory. dir may also be a single snapshot file.
func Open(dir string, o Options) (*Archive, error) {
	a, err := openFiles(dir, o)
	if err != nil {
		return nil, err
	}
	if a.logsCoverSnapshots() {
		return a, nil
	}
	// A snapshot that is newer than the last log still shows the state at its time, so it serves as a log.
	last, err := a.Last()
	for _, f := range a.snapshots {
		if err == nil && (last == nil || f.zxid > last.Zxid) {
			a.logs = append(a.logs, file{f.path, f.zxid, modTime(f.path)})
		}
	}
	return a, nil
}

// OnlySnapshot reports whether dir has a single snapshot and no logs, which is what Write leaves in an empty directory.
func OnlySnapshot(dir string) bool {
	a := &Archive{}
	return a.listDir(dir) == nil && len(a.snapshots) == 1 && len(a.logs) == 0
}

// logsCoverSnapshots reports whether the last log is not empty and begins no earlier than the last snapshot, or
// there is no snapshot. It does not read the logs, because they are long.
func (a *Archive) logsCoverSnapshots() bool {
	if len(a.snapshots) == 0 || len(a.logs) == 0 {
		return len(a.snapshots) == 0
	}
	last := a.logs[len(a.logs)-1]
	if a.snapshots[len(a.snapshots)-1].zxid > last.zxid {
		return false
	}
	info, err := os.Stat(last.path)
	return err == nil && info.Size() > logHeaderBytes
}

// errStop stops the reading of a log early.
var errStop = errors.New("that is enough")

// ReadAfter calls each for the transactions after last, until each returns false. If some are missing, the error
// is a *Gap.
func (a *Archive) ReadAfter(last znode.Zxid, each func(*datatree.Txn) bool) error {
	return a.readAfter(last, decodeCopy, each)
}

// Scan is a faster ReadAfter. It decodes only the changes of the selected transactions, and each transaction
// overwrites the one before, including its data.
func (a *Archive) Scan(last znode.Zxid, selects datatree.Selector, each func(*datatree.Txn) bool) error {
	return a.readAfter(last, decodeInPlace(selects), each)
}

func (a *Archive) readAfter(last znode.Zxid, decode decoder, each func(*datatree.Txn) bool) error {
	err := readAfter(a.logs, last, decode, func(txn *datatree.Txn) error {
		if !each(txn) {
			return errStop
		}
		return nil
	})
	if errors.Is(err, errStop) {
		return nil
	}
	if gap, is := errors.AsType[*Gap](err); is && a.dividedAt(gap.Last) {
		return fmt.Errorf("%w: a log was divided while it was read", fs.ErrNotExist)
	}
	return err
}

// dividedAt reports whether a log has appeared at zxid since the archive was opened. See Division.
func (a *Archive) dividedAt(zxid znode.Zxid) bool {
	path := filepath.Join(filepath.Dir(a.logs[0].path), fmt.Sprintf("%s%x", logPrefix, uint64(zxid)))
	_, err := os.Stat(path)
	return err == nil && !slices.ContainsFunc(a.logs, func(f file) bool { return f.zxid == zxid })
}

// Last returns the last transaction without its changes, or nil if there is none.
func (a *Archive) Last() (last *datatree.Txn, err error) {
	var header datatree.Txn
	for _, f := range slices.Backward(a.logs) {
		err = scanLog(f, decodeInPlace(datatree.Headers), func(txn *datatree.Txn, _ znode.Zxid) error {
			header, last = *txn, &header
			return nil
		})
		if last != nil || err != nil {
			return last, err
		}
	}
	return nil, nil
}

// Oldest returns the zxid of the oldest snapshot. It returns 0 if there is no snapshot, or if the logs go back
// to the first transaction.
func (a *Archive) Oldest() znode.Zxid {
	if len(a.snapshots) == 0 || a.logsFromStart() {
		return 0
	}
	return a.snapshots[0].zxid
}

// LogAt returns the first zxid of the newest log that began at or before the given time, or 0 if no log is that old.
// The logs are not sorted by time, because a clock may have been set back.
func (a *Archive) LogAt(by time.Time) (znode.Zxid, error) {
	for i, f := range slices.Backward(a.logs) {
		begun, err := firstTxn(a.logs[i:])
		if err != nil {
			return 0, err
		}
		if begun != nil && begun.Time <= by.UnixMilli() {
			return f.zxid, nil
		}
	}
	return 0, nil
}

// SnapshotAt returns the zxid of the newest snapshot that precedes the log of LogAt, or 0. That log itself may follow
// a jump of the zxids, because a transaction gets its time before it is applied, and from another server's clock.
func (a *Archive) SnapshotAt(by time.Time) (znode.Zxid, error) {
	log, err := a.LogAt(by)
	for _, f := range slices.Backward(a.snapshots) {
		if f.zxid <= log {
			return f.zxid, err
		}
	}
	return 0, err
}

// firstTxn returns the first transaction of the first log that has one, or nil. It skips empty and damaged logs,
// which a power failure can leave. The damage is reported when their transactions are read.
func firstTxn(logs []file) (first *datatree.Txn, err error) {
	for _, f := range logs {
		err := readLog(f, func(txn *datatree.Txn, _ znode.Zxid) error { first = txn; return errStop })
		if first != nil {
			return first, nil
		}
		if err != nil && !errors.Is(err, datatree.ErrDamaged) {
			return nil, err
		}
	}
	return nil, nil
}

// Within limits a replay from first to last to about size bytes of logs. It goes back from the log that contains last,
// and returns the first zxid of the log at which the total exceeds size. It returns first if that log does not begin
// after first, or is the oldest one.
func (a *Archive) Within(first, last znode.Zxid, size int64) znode.Zxid {
	for i, f := range slices.Backward(a.logs) {
		if f.zxid <= first || i == 0 {
			break
		}
		if f.zxid <= last && f.snapshotTime.IsZero() {
			size -= dataSize(f.path)
		}
		if size < 0 {
			return f.zxid
		}
	}
	return first
}

// HasSnapshot reports whether a snapshot was started right after the transaction zxid.
func (a *Archive) HasSnapshot(zxid znode.Zxid) bool {
	return slices.ContainsFunc(a.snapshots, func(f file) bool { return f.zxid == zxid })
}

// Tree returns the tree of the newest undamaged snapshot that is not newer than zxid. If there is none, it
// returns the oldest tree available. The tree may contain some later changes (see datatree.Tree.Whole).
// If scope is nil, it has all znodes.
func (a *Archive) Tree(zxid znode.Zxid, scope datatree.Scope) (*datatree.Tree, error) {
	var damaged error
	for i, f := range slices.Backward(a.snapshots) {
		if f.zxid > zxid && (i > 0 || a.logsFromStart()) {
			continue
		}
		t, err := readPart(f, scope)
		switch {
		case err == nil:
			a.addClients(t, f.zxid)
			return t, nil
		case errors.Is(err, datatree.ErrStopped):
			return nil, err
		}
		a.o.Log.Debug().Msg(err.Error())
		damaged = cmp.Or(damaged, err)
	}
	if a.logsFromStart() {
		return datatree.NewPart(scope), nil
	}
	return nil, damaged
}

// addClients adds the clients of the sessions to a snapshot's tree. hquorum stores them in one of the first two entries
// of the log that has the snapshot's zxid, which are never applied.
func (a *Archive) addClients(t *datatree.Tree, snapshot znode.Zxid) {
	i := slices.IndexFunc(a.logs, func(f file) bool { return f.zxid == snapshot })
	if i < 0 {
		return
	}
	entries := 0
	_ = readLog(a.logs[i], func(txn *datatree.Txn, _ znode.Zxid) error { // a later read of this log reports the error
		if entries++; entries > 2 || txn.Zxid > snapshot {
			return errStop
		}
		maps.Copy(t.Clients, txn.Clients)
		return nil
	})
}

// logFrom returns the index of the first log that begins at or after zxid.
func logFrom(logs []file, zxid znode.Zxid) int {
	return sort.Search(len(logs), func(i int) bool { return logs[i].zxid >= zxid })
}

// startTime returns the earliest time that a snapshot and its logs cover. It prefers the time of the first transaction,
// which does not change when the files are copied.
func startTime(logs []file, snapshot file) time.Time {
	if first, _ := firstTxn(logs[logFrom(logs, snapshot.zxid):]); first != nil {
		return time.UnixMilli(first.Time)
	}
	return modTime(snapshot.path)
}

// logsFromStart reports whether the logs go back to the first transaction. ZooKeeper 3.4 starts without a snapshot.
func (a *Archive) logsFromStart() bool {
	const ofEnsemble = 1<<32 + 1
	return len(a.logs) > 0 && a.logs[0].snapshotTime.IsZero() && (a.logs[0].zxid == 1 || a.logs[0].zxid == ofEnsemble)
}
