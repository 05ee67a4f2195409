package persistence

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestArchiveFindsLogsByTimeAndSize(t *testing.T) {
	dir := snapshotDir(t, 9)
	writeLog(t, dir, 5, 12)
	writeLog(t, dir, 13, 14)
	a, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if last, err := a.Last(); err != nil || last.Zxid != 14 {
		t.Errorf("last: %+v, %v", last, err)
	}
	// All transactions in the logs have the time 5 ms.
	for at, want := range map[int64]int64{4: 0, 5: 13, 6: 13} {
		if got, err := a.LogAt(time.UnixMilli(at)); err != nil || int64(got) != want {
			t.Errorf("begun by %d ms: %v, %v, want %d", at, got, err, want)
		}
	}
	for size, want := range map[int64]znode.Zxid{0: 13, 1 << 20: 0} {
		if got := a.Within(0, 14, size); got != want {
			t.Errorf("within %d bytes: %d, want %d", size, got, want)
		}
	}
	if tree, err := a.Tree(3, nil); err != nil || tree.Zxid != 9 {
		t.Errorf("the oldest snapshot: %+v, %v", tree, err)
	}
	count := 0
	err = a.ReadAfter(9, func(*datatree.Txn) bool { count++; return count < 4 })
	if err != nil || count != 4 {
		t.Errorf("%d transactions, %v", count, err)
	}
	if err := a.ReadAfter(2, func(*datatree.Txn) bool { return true }); !errors.Is(err, datatree.ErrDamaged) {
		t.Errorf("after a log that is gone: %v", err)
	}
}

// ZooKeeper 3.4 starts without a snapshot.
func TestArchiveFromTheBeginning(t *testing.T) {
	dir := snapshotDir(t, 9)
	writeLog(t, dir, 1, 12)
	a, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for zxid, want := range map[znode.Zxid]znode.Zxid{8: 0, 9: 9, 12: 9} {
		if tree, err := a.Tree(zxid, nil); err != nil || tree.Zxid != want {
			t.Errorf("%d: %+v, %v, want %d", zxid, tree, err, want)
		}
	}
}

// A log that a full disk has truncated continues after its last complete transaction.
func TestLogGoesOn(t *testing.T) {
	dir := snapshotDir(t, 9)
	// size is how much of the log survives.
	for i, size := range []int64{0, logHeaderBytes - 5, logHeaderBytes, logHeaderBytes + entryFramingBytes + 3} {
		first := znode.Zxid(10 * (i + 1))
		write := func(zxid znode.Zxid) {
			t.Helper()
			log, err := NewLog(dir, 0, first)
			if err == nil {
				err = errors.Join(log.Write((&datatree.Txn{Zxid: zxid}).Append(nil)), log.Close())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		write(first)
		name := filepath.Join(dir, versionDir, fmt.Sprintf("%s%x", logPrefix, int64(first)))
		if err := os.Truncate(name, size); err != nil {
			t.Fatal(err)
		}
		write(first)
		write(first + 1)
		a, err := Open(dir, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if last, err := a.Last(); err != nil || last.Zxid != first+1 {
			t.Errorf("after %d bytes: %+v, %v", size, last, err)
		}
	}
}

// Open lists the files without reading a log.
func TestOpenIsQuick(t *testing.T) {
	dir := snapshotDir(t, 9)
	writeLog(t, dir, 9, 5000)
	allocated := testing.AllocsPerRun(1, func() {
		if _, err := Open(dir, Options{}); err != nil {
			t.Error(err)
		}
	})
	if allocated > 1000 {
		t.Errorf("%.0f allocations", allocated)
	}
}

// A damaged log does not prevent the history from being written.
func TestLogGoesOnAfterDamage(t *testing.T) {
	for _, start := range [][]byte{make([]byte, 100), []byte("this is not the head of a log")} {
		dir := snapshotDir(t, 9)
		write(t, filepath.Join(dir, versionDir, "log.a"), append(start, entry(10)...))
		log, err := NewLog(dir, 0, 10)
		if err == nil {
			err = errors.Join(log.Write((&datatree.Txn{Zxid: 10}).Append(nil)), log.Close())
		}
		a, unread := Open(dir, Options{})
		if err = errors.Join(err, unread); err != nil {
			t.Fatal(err)
		}
		if last, err := a.Last(); err != nil || last == nil || last.Zxid != 10 {
			t.Errorf("after %q: got %+v and %v; want transaction 10", start, last, err)
		}
	}
}

// A session's address is known even if no log has the session's start any more.
func TestClientsOfASnapshot(t *testing.T) {
	dir := snapshotDir(t, 3)
	if !OnlySnapshot(dir) {
		t.Errorf("%s has only a snapshot, but OnlySnapshot denies it", dir)
	}
	log, err := NewLog(dir, 0, 3)
	if err != nil {
		t.Fatal(err)
	}
	want := map[znode.SessionID]record.Client{7: {Address: "10.0.0.1:5", User: "digest:joe"}}
	if err := errors.Join(log.Write((&datatree.Txn{Zxid: 3, Clients: want}).Append(nil)), log.Close()); err != nil {
		t.Fatal(err)
	}
	a, err := Open(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if tree, err := a.Tree(3, nil); err != nil || !maps.Equal(tree.Clients, want) || OnlySnapshot(dir) {
		t.Errorf("got %+v, %v; want the clients %v, and a log", tree, err, want)
	}
}
