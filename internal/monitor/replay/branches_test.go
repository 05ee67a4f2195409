package replay

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// restoredTwice extends the history of away. The tree goes back to zxid 3 at second 100, and to 2 at second 200. One
// write follows each time.
func restoredTwice(t *testing.T) (dir string) {
	dir = away(t)
	all := []history.Run{{Since: second(0), Until: second(62)}, {Since: second(70), Until: second(80)}}
	for i, zxid := range []znode.Zxid{3, 2} {
		at := 100 * (i + 1)
		tree, _, err := Tree(t.Context(), Options{Dir: dir, At: Point{Zxid: zxid}})
		must(t, errors.Join(err, persistence.AbandonAfter(dir, zxid)))
		must(t, persistence.Keep(dir, zxid, func(out io.Writer) (znode.Zxid, error) { return zxid, tree.Write(out) }))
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
	since, err := q.Changes(t.Context(), sourceapi.Changed{Path: "/", Below: true, Since: second(5)},
		func(c sourceapi.Change) { got = append(got, c.After.Path) })
	if want := []string{"/5", "/11", "/12", "/4", "/3"}; !slices.Equal(got, want) || !since.Equal(second(5)) {
		t.Errorf("Changes = %q since %v, %v; want %q since %v", got, since, err, want, second(5))
	}
}

func TestReplayBeginsInEarlierBranches(t *testing.T) {
	q, err := New(Options{Dir: restoredTwice(t)})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	sink := &outages{ready: ready{&sourcetest.Mirror{}, q, stop}}
	err = q.Follow(ctx, sink)
	if !q.There() || len(sink.all) != 3 {
		t.Errorf("got the outages %v, %v; want one before the restores, and one for each", sink.all, err)
	}
}

func TestOnlyATreeThatWentBackAbandonsFiles(t *testing.T) {
	for zxid, want := range map[znode.Zxid]int{11: 1, 12: 0, 13: 0} {
		dir := away(t)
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
