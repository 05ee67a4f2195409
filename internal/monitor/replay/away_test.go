package replay

import (
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// away writes a history with one transaction per second, up to the fifth. The server is then down, and restarts
// on a tree that others have brought to the tenth.
func away(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tree := datatree.New()
	nothing := func(zxid znode.Zxid, at int) *datatree.Txn {
		return &datatree.Txn{Zxid: zxid, Time: second(at).UnixMilli()}
	}
	write := func(first znode.Zxid, all ...*datatree.Txn) {
		t.Helper()
		must(t, persistence.Keep(dir, first, func(out io.Writer) (znode.Zxid, error) { return tree.Zxid, tree.Write(out) }))
		log, err := persistence.NewLog(dir, 0, first)
		must(t, err)
		for _, txn := range all {
			must(t, log.Write(txn.Append(nil)))
			if txn.Zxid > tree.Zxid {
				tree.Apply(txn)
			}
		}
		must(t, log.Close())
	}
	write(0, created(1, 1), created(2, 2), created(3, 3), created(4, 4), created(5, 5), nothing(5, 60))
	for zxid := range znode.Zxid(5) {
		tree.Apply(created(6+zxid, 65))
	}
	write(10, nothing(10, 70), created(11, 71), created(12, 72))
	return dir
}

// A server's history lacks the changes that others made while it was down, and has everything else.
func TestAway(t *testing.T) {
	dir := away(t)
	for at, want := range map[Point]znode.Zxid{
		{}: 12, {Zxid: 3}: 3, {Zxid: 11}: 11,
		{Time: second(3)}: 3, {Time: second(30)}: 5, {Time: second(60)}: 5, {Time: second(65)}: 0, {Time: second(70)}: 10, {Time: second(71)}: 11,
	} {
		tree, _, err := Tree(t.Context(), Options{Dir: dir, At: at})
		if want == 0 && errors.Is(err, ErrNotRecorded) {
			continue
		}
		if err != nil || tree.Zxid != want {
			t.Errorf("%+v: %v", at, err)
		}
	}
	q, err := New(Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	q.end, q.last = second(72), 12
	var made []string
	if _, err := q.Changes(t.Context(), sourceapi.Changed{Path: "/", Below: true, Since: began},
		func(c sourceapi.Change) { made = append(made, c.After.Path) }); err != nil {
		t.Fatal(err)
	}
	if want := []string{"/1", "/2", "/3", "/4", "/5", "/11", "/12"}; !slices.Equal(made, want) {
		t.Errorf("the history has %q, want %q", made, want)
	}
}
