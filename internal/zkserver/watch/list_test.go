package watch_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestEachFiltersBySessionAndPath(t *testing.T) {
	m, a, b := watch.New(encode), &ear{id: 1}, &ear{id: 2}
	m.AddData("/x/y", a)
	m.AddChild("/x/y", a)
	m.AddChild("/x", a)
	m.AddPersistent("/x", b)
	m.AddRecursive("/x", b)
	m.AddData("/gone", b)
	fire(m, deleted, "/gone")
	for _, c := range []struct {
		sessions []znode.SessionID
		path     znode.Path
		want     string
	}{
		{nil, "", "{1 /x [1]} {1 /x/y [2 1]} {2 /x [4 5]}"},
		{[]znode.SessionID{3, 2}, "", "{2 /x [4 5]}"},
		{nil, "/x/y", "{1 /x/y [2 1]} {2 /x [5]}"},
		{[]znode.SessionID{1}, "/x/y/z", ""},
		{nil, "/xy", ""},
		{nil, "/", ""},
	} {
		var rows []string
		m.Each(c.sessions, c.path, func(w watch.Watch) {
			m.Count() // it would hang if Each held the lock
			kinds := slices.DeleteFunc([]watch.Kind{watch.Data, watch.Children, watch.Persistent, watch.Recursive},
				func(k watch.Kind) bool { return !w.Kinds.Has(k) })
			rows = append(rows, fmt.Sprintf("{%d %s %d}", w.Session, w.Path, kinds))
		})
		slices.Sort(rows)
		if got := strings.Join(rows, " "); got != c.want {
			t.Errorf("Each(%d, %q) = %s; want %s", c.sessions, c.path, got, c.want)
		}
	}
}
