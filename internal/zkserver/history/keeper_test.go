package history

import (
	"context"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Transactions that are not written in time are dropped, and their memory is freed. Departures are kept.
func TestExcessTransactionsAreDropped(t *testing.T) {
	k := New(Options{})
	k.Departed(record.Ephemeral{Path: "/hbase/master"}, &record.Departure{})
	for i := range znode.Zxid(maxWaitingBytes>>20 + 1) {
		change := record.Change{Kind: record.DataSet, Path: "/a", Data: make([]byte, 1<<20)}
		k.Applied(i+1, &record.Txn{Changes: []record.Change{change}}, []int32{int32(i)})
	}
	if waiting, left, complete := k.takeEntries(nil); complete || len(waiting) > 0 || len(left) == 0 {
		t.Errorf("takeEntries = %d bytes, %q, %v; want 0 bytes, one departure, false", len(waiting), left, complete)
	}
}

func TestLoadsSurviveATornLine(t *testing.T) {
	dir, now := t.TempDir(), time.Now().Truncate(time.Second)
	m := newMeter(dir, func() Counts {
		return Counts{Requests: 120, Slow: 12, SlowWrites: 3, Leaders: 2, Refused: 1, Away: 1500 * time.Millisecond}
	})
	m.began, m.startCounts = now.Add(-time.Minute), Counts{Leaders: 1}
	old := Load{At: now.Add(-time.Hour), Requests: 5, Slow: 1, Leaders: -1}
	if err := writeLines(dir, loadsFile, os.O_TRUNC, old.line()); err != nil {
		t.Fatal(err)
	}
	if err := m.sample(time.Minute); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, loadsFile)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, append(text, "17"...), 0o600); err != nil { // a line torn by a power failure
		t.Fatal(err)
	}
	all, err := Loads(dir, now.Add(-2*time.Hour), time.Time{})
	if err != nil || len(all) != 2 || all[0] != old || all[1].Requests < 1.9 || all[1].Requests > 2 ||
		all[1].SlowWrites != 3 || all[1].Leaders != 1 || all[1].Refused != 1 || all[1].Away != 1500*time.Millisecond {
		t.Errorf("got %+v, %v; want the old load and the new one", all, err)
	}
	if err := purgeLoads(dir, now.Add(-30*time.Minute), 1<<20); err != nil {
		t.Fatal(err)
	}
	if left, err := Loads(dir, time.Time{}, time.Time{}); err != nil || !slices.Equal(left, all[1:]) {
		t.Errorf("got %+v, %v; want %+v", left, err, all[1:])
	}
}

// Each transaction that waits when a snapshot begins goes into either the log before it or the log after it.
func TestNextLog(t *testing.T) {
	k := New(Options{Dir: t.TempDir()})
	for zxid := range znode.Zxid(5) {
		change := record.Change{Kind: record.DataSet, Path: "/a"}
		k.Applied(zxid+1, &record.Txn{Changes: []record.Change{change}}, []int32{int32(zxid)})
	}
	log, err := persistence.NewLog(k.o.Dir, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	w := writer{k: k, log: log}
	if err := w.finishLog(3); err != nil {
		t.Fatal(err)
	}
	files, err := persistence.Open(k.o.Dir, persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var written, waiting []znode.Zxid
	err = files.ReadAfter(0, func(txn *datatree.Txn) bool { written = append(written, txn.Zxid); return true })
	if err != nil {
		t.Fatal(err)
	}
	rest, _, _ := k.takeEntries(nil)
	for zxid := range rest.all() {
		waiting = append(waiting, zxid)
	}
	if !slices.Equal(written, []znode.Zxid{1, 2, 3}) || !slices.Equal(waiting, []znode.Zxid{4, 5}) {
		t.Errorf("written %v, waiting %v", written, waiting)
	}
}

// startedWriter returns a writer that has written the first snapshot of a tree.
func startedWriter(t *testing.T) *writer {
	t.Helper()
	k := New(Options{Dir: t.TempDir(), Age: time.Hour, Size: 1 << 30, Count: func() Counts { return Counts{} }})
	k.Begin(replica.New(zerolog.Nop(), replica.Hooks{}))
	w := newWriter(k)
	if err := w.startSnapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.log.Close() })
	return w
}

// A Filler looks up the log of a run as soon as it sees the run. With an older log, it would find nothing to fill.
func TestLogIsReadableWhenItsRunBegins(t *testing.T) {
	w := startedWriter(t)
	w.currentRun, w.k.firstScan = nil, newScan(w.k.r)
	w.k.firstScan.startZxid, w.k.firstScan.startedAt = 7, time.Now().Add(-time.Second) // the snapshot takes a second
	if err := w.startSnapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	files, err := persistence.Open(w.k.o.Dir, persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	got, err := files.LogAt(w.currentRun.Since)
	if got != 7 || err != nil {
		t.Errorf("LogAt(the start of the run) = %d, %v; want 7", got, err)
	}
}

// Beyond the snapshot that ends a gap, another member may have writes that a restore has undone.
func TestGapEndsAtItsSnapshot(t *testing.T) {
	w := startedWriter(t)
	w.currentRun, w.k.firstScan = nil, newScan(w.k.r)
	w.k.firstScan.startZxid = 7
	w.k.Applied(100, &record.Txn{Time: w.k.firstScan.startedAt.UnixMilli()}, nil)
	if err := w.startSnapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := w.flush(); err != nil {
		t.Fatal(err)
	}
	var got Request
	f := Filler{Dir: w.k.o.Dir, Ask: func(_ context.Context, r Request, _ func(io.Reader) error) error {
		got = r
		return nil
	}}
	err := f.fill(t.Context(), Request{Until: w.currentRun.Since})
	if got.Last != 7 || err != nil {
		t.Errorf("fill has asked for %+v, %v; want the transactions up to 7", got, err)
	}
}

// The larger the tree is, the longer a log may grow before the next snapshot.
func TestLogLimit(t *testing.T) {
	const mb = 1 << 20
	st := memstore.NewServer(memstore.Options{}).Open("", nil)
	replicatest.Create(t, st)
	k := New(Options{Size: 1024 * mb})
	k.r = replicatest.Stored(t, st)
	data, znodes := make([]byte, mb), 0
	for _, step := range []struct{ znodes, limit int }{{1, 64}, {30, 120}, {100, 256}, {20, 80}} {
		var txn record.Txn
		for ; znodes < step.znodes; znodes++ {
			txn.Changes = append(txn.Changes, record.Change{
				Kind: record.ZnodeCreated, Path: znode.Root.Child(strconv.Itoa(znodes)), Data: data,
			})
		}
		for ; znodes > step.znodes; znodes-- {
			txn.Changes = append(txn.Changes, record.Change{
				Kind: record.ZnodeDeleted, Path: znode.Root.Child(strconv.Itoa(znodes - 1)),
			})
		}
		next := &record.Record{Head: record.Head{Zxid: k.r.Zxid() + 1}, Before: k.r.Zxid(), Txns: []record.Txn{txn}}
		if err := k.r.Apply(store.Change{}, next, nil); err != nil {
			t.Fatal(err)
		}
		if got := k.logLimit() / mb; got != int64(step.limit) {
			t.Errorf("with %d znodes of 1 MB a log may have %d MB, want %d", znodes, got, step.limit)
		}
	}
}

// A small amount of data waits for flushInterval, and a large amount is written at once.
func TestLargeBacklogIsFlushedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startedWriter(t)
		done := make(chan error)
		go func() { done <- w.wait(t.Context()) }()
		for i, size := range []int{flushBytes / 2, flushBytes / 2, 10} {
			change := record.Change{Kind: record.DataSet, Path: "/a", Data: make([]byte, size)}
			w.k.Applied(znode.Zxid(i+1), &record.Txn{Changes: []record.Change{change}}, []int32{1})
			synctest.Wait()
			if want := []znode.Zxid{0, 2, 2}[i]; w.lastZxid != want {
				t.Errorf("after %d transactions, %d are written", i+1, w.lastZxid)
			}
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// When transactions are dropped, the run ends as Failed at the time up to which the Recorder saw all changes.
func TestDroppedTransactionsFailTheRun(t *testing.T) {
	for what, leaveOut := range map[string]func(k *Recorder, completeUntil time.Time){
		"replaced": func(k *Recorder, completeUntil time.Time) { k.Replaced(completeUntil) },
		"too much": func(k *Recorder, _ time.Time) { k.dropped = true },
	} {
		w := startedWriter(t)
		completeUntil := w.currentRun.Since.Add(time.Minute).Truncate(time.Millisecond)
		until := completeUntil
		if what == "replaced" {
			until = completeUntil.Add(time.Minute)
		}
		if err := w.currentRun.extend(until); err != nil {
			t.Fatal(err)
		}
		leaveOut(w.k, completeUntil)
		if err := w.startSnapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		all, err := Runs(w.k.o.Dir, time.Time{})
		if err != nil || len(all) != 2 || all[0].End != Failed || !all[0].Until.Equal(completeUntil) ||
			all[1].End != Running {
			t.Errorf("%s: got %+v, %v; want a run that failed at %v and a running one", what, all, err, completeUntil)
		}
		if _, _, complete := w.k.takeEntries(nil); !complete {
			t.Errorf("%s: something is missing after the new snapshot", what)
		}
	}
}

// snapshotDeleted returns true only if the snapshot is certainly gone.
func TestSnapshotCountsAsDeletedOnlyIfCertain(t *testing.T) {
	w := startedWriter(t)
	if w.snapshotDeleted() {
		t.Error("it is there")
	}
	dir := w.k.o.Dir
	w.k.o.Dir = filepath.Join(dir, "runs", "none") // runs is a file, so the error proves nothing
	if w.snapshotDeleted() {
		t.Error("nobody knows")
	}
	w.k.o.Dir = dir
	if err := os.RemoveAll(filepath.Join(dir, "version-2")); err != nil {
		t.Fatal(err)
	}
	if !w.snapshotDeleted() {
		t.Error("it is gone")
	}
}

// A file keeps its content if the disk is full, however long its lines are.
func TestFullDisk(t *testing.T) {
	dir := t.TempDir()
	stay := record.Ephemeral{Session: 1, Since: 5, Path: znode.Path("/" + strings.Repeat("a", 100<<10))}
	line := appendDeparture(nil, stay, &record.Departure{Cause: record.CauseClosed, Left: 10})
	if err := writeLines(dir, departuresFile, os.O_APPEND, slices.Concat(line, line)); err != nil {
		t.Fatal(err)
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		t.Fatal(err)
	}
	signal.Ignore(syscall.SIGXFSZ) // the signal would end the process
	defer signal.Reset(syscall.SIGXFSZ)
	lowered := syscall.Rlimit{Cur: uint64(len(line)) / 2, Max: limit.Max}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &lowered); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
			t.Error(err)
		}
	}()
	if err := purgeDepartures(dir, time.Time{}, 1<<20); err == nil {
		t.Error("the disk is full")
	}
	if all, err := Departures(dir, time.Time{}, time.Time{}); err != nil || len(all) != 1 {
		t.Errorf("%d are left, %v", len(all), err)
	}
}

func TestProblemLastsUntilTheHistoryIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "history")
		if err := os.WriteFile(dir, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		k := New(Options{Dir: dir, Age: time.Hour, Size: 1 << 30, Count: func() Counts { return Counts{} }})
		k.Begin(replica.New(zerolog.Nop(), replica.Hooks{}))
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = k.Run(t.Context()) })
		synctest.Wait()
		before := k.Problem()
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * retryDelay)
		if after := k.Problem(); before == nil || after != nil {
			t.Errorf("Problem() = %v, and %v after the repair; want an error, and then nil", before, after)
		}
	})
}
