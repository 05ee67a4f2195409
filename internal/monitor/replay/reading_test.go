package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

var began = time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC)

func second(n int) time.Time { return began.Add(time.Duration(n) * time.Second) }

// created returns a transaction that creates a znode named after its zxid.
func created(zxid znode.Zxid, at int) *datatree.Txn {
	txn := &datatree.Txn{Session: 1, Request: 1, Zxid: zxid, Time: second(at).UnixMilli()}
	txn.Add(record.Change{Kind: record.ZnodeCreated, Path: znode.Path(fmt.Sprintf("/%d", zxid)), ACL: znode.OpenACL},
		int32(zxid))
	return txn
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// files writes a history with one transaction per second. The clock was ten minutes ahead for some of them. The
// history begins with a snapshot after the transaction first.
func files(t *testing.T, first znode.Zxid) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tree := datatree.New()
	log, err := persistence.NewLog(dir, 0, max(first, 1))
	must(t, err)
	for i, at := range []int{1, 2, 603, 604, 5, 6} {
		txn := created(znode.Zxid(i+1), at)
		if txn.Zxid <= first {
			tree.Apply(txn)
		}
		if txn.Zxid >= first {
			must(t, log.Write(txn.Append(nil)))
		}
	}
	must(t, log.Close())
	must(t, persistence.WriteArchiveSnapshot(dir, first, func(out io.Writer) (znode.Zxid, error) {
		return first, tree.Write(out)
	}))
	return dir
}

// A clock that was ahead for a while hides no changes from that time or later.
func TestClockSetBack(t *testing.T) {
	whole, later := files(t, 0), files(t, 3)
	for _, c := range []struct {
		dir  string
		at   Point
		want znode.Zxid // 0 if the point is before the start of the history
	}{
		{whole, Point{}, 6},
		{whole, Point{Zxid: 6}, 6},
		{whole, Point{Zxid: 4}, 4},
		{whole, Point{Zxid: 2}, 2},
		{whole, Point{Time: second(2)}, 2},
		{whole, Point{Time: second(5)}, 5},
		{whole, Point{Time: second(60)}, 6},
		{whole, Point{Time: second(700)}, 6},
		{later, Point{}, 6},
		{later, Point{Zxid: 4}, 4},
		{later, Point{Time: second(60)}, 6},
		{later, Point{Time: second(2)}, 0},
	} {
		tree, _, err := Tree(t.Context(), Options{Dir: c.dir, At: c.at})
		switch {
		case errors.Is(err, ErrNotRecorded) && c.want == 0:
		case err != nil:
			t.Errorf("%+v: got the error %v; want none", c, err)
		case tree.Zxid != c.want:
			t.Errorf("%+v: the last transaction is %d", c, tree.Zxid)
		}
	}
}

// restarted writes a history in which the server has restarted before each log, and has missed a transaction. Each log
// has a snapshot and one change, a second later.
func restarted(t *testing.T, starts ...int) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tree := datatree.New()
	for _, at := range starts {
		tree.Apply(created(tree.Zxid+1, at))
		first := tree.Zxid
		must(t, persistence.WriteArchiveSnapshot(dir, first, func(out io.Writer) (znode.Zxid, error) {
			return first, tree.Write(out)
		}))
		log, err := persistence.NewLog(dir, 0, first)
		must(t, err)
		change := created(first+1, at+1)
		must(t, log.Write((&datatree.Txn{Zxid: first, Time: second(at).UnixMilli()}).Append(nil)))
		must(t, log.Write(change.Append(nil)))
		must(t, log.Close())
		tree.Apply(change)
		tree.Apply(created(tree.Zxid+1, at+1))
	}
	return dir
}

// Logs from a time when the clock was a year ahead do not hide the later ones, however many there are.
func TestClockCorrectedAtRestart(t *testing.T) {
	const year = 365 * 24 * 60 * 60
	for _, starts := range [][]int{{year, 50}, {year, year + 10, 50}, {0, year, year + 10, year + 20, 50}} {
		tree, _, err := Tree(t.Context(), Options{Dir: restarted(t, starts...), At: Point{Time: second(60)}})
		if err != nil {
			t.Fatalf("with starts at %v: got %v; want a tree", starts, err)
		}
		if want := znode.Zxid(3*len(starts) - 1); tree.Zxid != want {
			t.Errorf("with starts at %v: got the tree at %d; want %d", starts, tree.Zxid, want)
		}
	}
}

// restoredTwice extends the history of away. The tree goes back to zxid 3 at second 100, and to 2 at second 200. One
// write follows each time.
func restoredTwice(t *testing.T) (dir string) {
	dir = historyWithGap(t)
	all := []history.Run{{Since: second(0), Until: second(62)}, {Since: second(70), Until: second(80)}}
	for i, zxid := range []znode.Zxid{3, 2} {
		at := 100 * (i + 1)
		tree, _, err := Tree(t.Context(), Options{Dir: dir, At: Point{Zxid: zxid}})
		must(t, errors.Join(err, persistence.AbandonAfter(dir, zxid)))
		must(t, persistence.WriteArchiveSnapshot(dir, zxid, func(out io.Writer) (znode.Zxid, error) {
			return zxid, tree.Write(out)
		}))
		log, err := persistence.NewLog(dir, 0, zxid)
		must(t, err)
		first := &datatree.Txn{Zxid: zxid, Time: second(at).UnixMilli()}
		must(t, errors.Join(log.Write(first.Append(nil)), log.Write(created(zxid+1, at+5).Append(nil)), log.Close()))
		all = append(all, history.Run{Since: second(at), Until: second(at + 10)})
	}
	for i := range all {
		all[i].End = history.Stopped
	}
	runs(t, dir, all...)
	return dir
}

func TestEveryBranchIsReadable(t *testing.T) {
	dir := restoredTwice(t)
	for at, want := range map[Point]znode.Zxid{
		{}: 3, {Zxid: 11}: 11, {Time: second(4)}: 4, {Time: second(75)}: 12, {Time: second(90)}: 0,
		{Time: second(101)}: 3, {Time: second(106)}: 4, {Time: second(201)}: 2, {Time: second(206)}: 3,
	} {
		tree, _, err := Tree(t.Context(), Options{Dir: dir, At: at})
		if want == 0 && !errors.Is(err, ErrNotRecorded) || want != 0 && (err != nil || tree.Zxid != want) {
			t.Errorf("Tree(%v) = %v, %v; want the zxid %d", at, tree, err, want)
		}
	}
	q, err := New(Options{Dir: dir})
	must(t, err)
	q.end, q.last = second(210), 3
	var got []string
	since, err := q.Changes(t.Context(), sourceapi.ChangeFilter{Path: "/", Below: true, Since: second(5)},
		func(c sourceapi.Change) { got = append(got, c.After.Path) })
	if want := []string{"/5", "/11", "/12", "/4", "/3"}; !slices.Equal(got, want) || !since.Equal(second(5)) {
		t.Errorf("Changes = %q since %v, %v; want %q since %v", got, since, err, want, second(5))
	}
}

func TestReplayBeginsInEarlierBranches(t *testing.T) {
	q, err := New(Options{Dir: restoredTwice(t)})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	sink := &outageSink{stopAtPoint: stopAtPoint{&sourcetest.Mirror{}, q, stop}}
	err = q.Follow(ctx, sink)
	if !q.ReachedPoint() || len(sink.all) != 3 {
		t.Errorf("got the outages %v, %v; want one before the restores, and one for each", sink.all, err)
	}
}

func TestOnlyATreeThatWentBackAbandonsFiles(t *testing.T) {
	for zxid, want := range map[znode.Zxid]int{11: 1, 12: 0, 13: 0} {
		dir := historyWithGap(t)
		must(t, persistence.AbandonAfter(dir, zxid))
		if got := persistence.Abandoned(dir); len(got) != want {
			t.Errorf("a tree at %d has abandoned %q; want %d directories", zxid, got, want)
		}
	}
}

func TestBranchesArePurged(t *testing.T) {
	always := time.Since(second(0)) + time.Hour
	for _, c := range []struct {
		age    time.Duration
		size   int64
		oldest int
	}{{always, 1 << 20, 1}, {always, 1, 200}, {-time.Hour, 1 << 20, 200}} {
		dir := restoredTwice(t)
		must(t, persistence.Purge(dir, c.age, c.size))
		if got := Oldest(dir); !got.Equal(second(c.oldest)) {
			t.Errorf("after Purge(%v, %d), the history begins at %v; want %v", c.age, c.size, got, second(c.oldest))
		}
	}
}
