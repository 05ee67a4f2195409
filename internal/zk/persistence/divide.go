package persistence

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// dividingDir holds the new files of a Division until they are complete.
const dividingDir = "dividing"

// Division adds snapshots between two that are far apart, and splits the logs to match. A reader then replays only what
// it needs, and Purge can delete the older parts.
type Division struct {
	Dir string
	// Every is the wanted time between two snapshots. None is added for the time before Since.
	Every time.Duration
	Since time.Time
	// Proceed is called for each transaction. Its error ends the work.
	Proceed func() error
}

// Run splits the logs that precede the newest snapshot. Nothing else may write to them meanwhile. It leaves damaged
// logs as they are. The files stay readable at every moment, even after a crash.
func (d Division) Run() error {
	a := &Archive{}
	if err := cmp.Or(os.RemoveAll(filepath.Join(d.Dir, dividingDir)), a.listDir(d.Dir)); err != nil {
		return err
	}
	for i := 1; i < len(a.snapshots); i++ {
		snapshot, next := a.snapshots[i-1], a.snapshots[i]
		logs := a.logs[logFrom(a.logs, snapshot.zxid):logFrom(a.logs, next.zxid)]
		began := startTime(a.logs, snapshot)
		if len(logs) == 0 || startTime(a.logs, next).Sub(began) <= 2*d.Every {
			continue
		}
		tree, err := readSnapshot(snapshot)
		if err == nil {
			a.addClients(tree, snapshot.zxid)
			err = (&divider{Division: d, tree: tree, began: began, end: next.zxid}).divide(logs)
		}
		if err != nil && !errors.Is(err, datatree.ErrDamaged) {
			return err
		}
	}
	return nil
}

// divider copies the logs between two snapshots, and applies them to the tree of the first.
type divider struct {
	Division
	tree  *datatree.Tree
	began time.Time  // the time of the last snapshot
	end   znode.Zxid // the zxid of the snapshot after the logs

	out            *Log
	lastChange     *datatree.Txn // the last transaction since the last snapshot
	lastEmptyEntry *datatree.Txn // the last empty entry after lastChange; such entries only record the time
	divided        bool
	entry          []byte
}

func (d *divider) workDir() string { return filepath.Join(d.Dir, dividingDir) }

func (d *divider) divide(logs []file) (err error) {
	defer func() { err = errors.Join(err, d.closeLog(), os.RemoveAll(d.workDir())) }()
	for _, f := range logs {
		first := true
		err := readLog(f, func(txn *datatree.Txn, before znode.Zxid) error {
			err := d.copy(txn, before, f, first)
			first = false
			return err
		})
		if err != nil {
			return err
		}
	}
	if err := d.closeLog(); err != nil || !d.divided {
		return err
	}
	return d.install()
}

// copy copies an entry of the log f. Each log keeps its name and its first entry.
func (d *divider) copy(txn *datatree.Txn, before znode.Zxid, f file, first bool) error {
	if err := d.Proceed(); err != nil {
		return err
	}
	last, at := d.tree.Zxid, time.UnixMilli(txn.Time)
	if txn.Zxid > last && before != last && !follows(last, txn.Zxid) {
		return &Gap{Last: last, Next: txn}
	}
	// A log must not have just the transaction of the next snapshot: releases up to 1.6.0 would skip it.
	if d.lastChange != nil && d.tree.Whole() && last+1 < d.end && at.After(d.Since) && at.Sub(d.began) > d.Every {
		if err := d.addSnapshot(); err != nil {
			return err
		}
	}
	if first {
		if err := d.openLog(before, f.zxid); err != nil {
			return err
		}
	}
	switch {
	case txn.Zxid > last:
		d.lastChange, d.lastEmptyEntry = txn, nil
		d.tree.Apply(txn)
	case !first:
		d.lastEmptyEntry = txn
		return nil
	}
	return d.write(txn)
}

// addSnapshot writes the tree as a snapshot, and starts a log for it. That log begins with the last transaction, which
// gives the snapshot its time.
func (d *divider) addSnapshot() error {
	zxid, lead := d.tree.Zxid, d.lastChange
	d.began, d.lastChange, d.lastEmptyEntry, d.divided = time.UnixMilli(lead.Time), nil, nil, true
	lead.Clients = d.tree.Clients
	err := WriteArchiveSnapshot(d.workDir(), zxid, func(out io.Writer) (znode.Zxid, error) {
		return zxid, d.tree.Write(out)
	})
	if err != nil {
		return err
	}
	if err := d.openLog(0, zxid); err != nil {
		return err
	}
	return d.write(lead)
}

func (d *divider) write(txn *datatree.Txn) error {
	d.entry = txn.Append(d.entry[:0])
	return d.out.Write(d.entry)
}

func (d *divider) openLog(before, first znode.Zxid) (err error) {
	if err := d.closeLog(); err != nil {
		return err
	}
	d.out, err = NewLog(d.workDir(), before, first)
	return err
}

func (d *divider) closeLog() (err error) {
	if d.out == nil {
		return nil
	}
	if d.lastEmptyEntry != nil {
		err = d.write(d.lastEmptyEntry)
	}
	err = errors.Join(err, d.out.Flush(), d.out.out.Sync(), d.out.Close())
	d.out, d.lastEmptyEntry = nil, nil
	return err
}

// install moves the new files into place. It moves the logs newest first, so that an old log is replaced by its first
// part only when the later parts are there.
func (d *divider) install() error {
	made := &Archive{}
	if err := made.listDir(d.workDir()); err != nil {
		return err
	}
	for _, f := range slices.Backward(slices.Concat(made.snapshots, made.logs)) {
		if err := os.Rename(f.path, filepath.Join(versionOf(d.Dir), filepath.Base(f.path))); err != nil {
			return err
		}
	}
	return nil
}
