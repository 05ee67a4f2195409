package history_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

// undivided lets days pass as under release 1.6.0. On each, a region server is restarted.
func (w *world) undivided(days int) {
	for range days {
		w.join("a")
		for range 48 {
			time.Sleep(30 * time.Minute)
			w.must(w.stepper.WithoutSnapshots())
		}
		w.jump = 1 << 20
		w.leave("a", record.CauseClosed)
		time.Sleep(time.Second)
	}
	w.join("a")
}

func (w *world) restart() {
	w.must(w.stepper.Stop(true))
	time.Sleep(time.Second)
	w.start()
	w.pass(time.Second)
}

// The year-long log of an earlier release expires in parts, and costs no more than a young one.
func TestUpgradeWithOneLongLog(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for _, age := range []time.Duration{week, 100 * week} {
		var young float64
		inWorld(t, age, 1<<30, func(w *world) {
			w.undivided(2)
			w.restart()
			young = w.effort()
		})
		inWorld(t, age, 1<<30, func(w *world) {
			w.undivided(355)
			early := w.secret()
			w.undivided(7)
			late, then := w.secret(), time.Now()
			w.undivided(3)
			w.restart()
			if old := w.effort(); old > 1.5*young {
				w.Errorf("a report takes %.0f allocations, and %.0f after two days; want 1.5 times at most", old, young)
			}
			if got, want := w.keeps(early), age > week; got != want || !w.keeps(late) {
				w.Errorf("age %v: data of ten days ago are kept: %v; want %v, and later ones", age, got, want)
			}
			if i := w.report(5*day - time.Hour); lost(i) != 5 || !i.Known.IsZero() {
				w.Errorf("five days have %d departures from %v on; want 5 in all of them", lost(i), i.Known)
			}
			tree, _, err := replay.Tree(w.Context(), replay.Options{Dir: w.o.Dir, At: replay.Point{Time: then}})
			w.must(err)
			if got := tree.Node("/other").Version; got != 4 || tree.Clients[1].Address == "" {
				w.Errorf("the version was %d, and the clients %v; want 4, and the master", got, tree.Clients)
			}
		})
	}
}

// A reader that has listed a long log learns that it must begin again.
func TestReaderDuringDivision(t *testing.T) {
	inWorld(t, 100*week, 1<<30, func(w *world) {
		for range 3 {
			w.secret()
			time.Sleep(day)
		}
		w.must(w.stepper.Stop(true))
		w.start()
		w.secret()
		files, err := persistence.Open(w.o.Dir, persistence.Options{})
		w.must(err)
		w.pass(time.Second)
		err = files.ReadAfter(files.Oldest(), func(*datatree.Txn) bool { return true })
		if !errors.Is(err, fs.ErrNotExist) {
			w.Errorf("ReadAfter() = %v; want fs.ErrNotExist", err)
		}
	})
}

// Without a write, the files stop growing and old data go, but the tree can still be rescued.
func TestMonthWithoutWrite(t *testing.T) {
	inWorld(t, week, 1<<30, func(w *world) {
		secret := w.secret()
		w.idle(week - time.Hour)
		if !w.keeps(secret) {
			w.Error("data are gone after less than a week; want them kept")
		}
		w.idle(2 * day)
		size := len(w.files())
		w.idle(21 * day)
		if got := len(w.files()); got > size || w.keeps(secret) {
			w.Errorf("the files have grown from %d to %d bytes, or have old data; want neither", size, got)
		}
		w.pass(time.Second)
		tree, at, err := replay.Tree(w.Context(), replay.Options{Dir: w.o.Dir})
		if err != nil || tree.Node("/hbase/master") == nil || time.Since(at) > time.Minute {
			w.Errorf("Tree() is that of %v, %v; want the present one", at, err)
		}
		if i := w.report(week); !i.Known.IsZero() {
			w.Errorf("the report of the last week is complete from %v on; want all of it", i.Known)
		}
	})
}

// A transaction that is alone between two snapshots is replayed. Releases up to 1.6.0 look for it in the next log.
func TestSingleTransaction(t *testing.T) {
	inWorld(t, week, 1<<30, func(w *world) {
		w.join("a")
		w.idle(7 * time.Hour)
		w.leave("a", record.CauseClosed)
		w.idle(14 * time.Hour)
		w.secret()
		if got := lost(w.report(day)); got != 1 {
			w.Errorf("the report has %d departures; want 1", got)
		}
		logs, err := filepath.Glob(filepath.Join(w.o.Dir, "version-2", "log.*"))
		w.must(err)
		last, err := os.ReadFile(slices.MaxFunc(logs, func(a, b string) int {
			return max(-1, min(1, len(a)-len(b)))*2 + strings.Compare(a, b)
		}))
		if err != nil || !bytes.Contains(last, []byte("/hbase/rs/a,")) {
			w.Errorf("the next log is %q, %v; want it to begin with the departure", last, err)
		}
	})
}

// Another member gets the transaction after which a snapshot was taken, and not the empty one that dates the snapshot.
func TestShareFromLastTransactionOfSnapshot(t *testing.T) {
	inWorld(t, week, 1<<30, func(w *world) {
		since := time.Now()
		w.write([]byte("the missed write"))
		w.idle(7 * time.Hour)
		var answer bytes.Buffer
		r := history.Request{Since: since, Until: since, After: w.tree.Zxid() - 1, Last: w.tree.Zxid()}
		w.must(history.Share(w.o.Dir, r, &answer))
		if !bytes.Contains(answer.Bytes(), []byte("the missed write")) {
			w.Errorf("Share() = %q; want the missed write", answer.Bytes())
		}
	})
}

// A report has what happened just before a new log. If it must leave something out, it reports that.
func TestReportAcrossFullLogs(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	inWorld(t, week, 1<<30, func(w *world) {
		fill := func(megabytes int) {
			for range megabytes {
				w.write(make([]byte, 1<<20))
				w.pass(time.Second)
			}
		}
		w.join("a")
		w.idle(time.Hour)
		w.leave("a", record.CauseExpired)
		fill(66)
		if i := w.report(time.Hour); lost(i) != 1 || !i.Known.IsZero() {
			w.Errorf("after one log, the report has %d departures from %v on; want 1 in all", lost(i), i.Known)
		}
		fill(64)
		if i := w.report(time.Hour); i.Known.IsZero() || !strings.Contains(strings.Join(i.Untold, ""), "too much") {
			w.Errorf("after two, the report is complete from %v on, and lacks %q; want the gap", i.Known, i.Untold)
		}
	})
}

// A report names the time in which the history could not be written, even if that began before its period.
func TestReportNamesUnwrittenTime(t *testing.T) {
	inWorld(t, week, 1<<30, func(w *world) {
		w.pass(time.Hour)
		w.keeper.Replaced(time.Now())
		w.secret()
		w.pass(time.Hour)
		w.pass(30 * time.Minute)
		for last, want := range map[time.Duration]bool{time.Hour: true, 10 * time.Minute: false} {
			untold := strings.Join(w.report(last).Untold, "\n")
			if got := strings.Contains(untold, "history lacks"); got != want {
				w.Errorf("the report of %v lacks %q; want a gap: %v", last, untold, want)
			}
		}
	})
}
