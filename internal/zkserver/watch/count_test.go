package watch_test

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestCountsAreRightBySessionAndByPath(t *testing.T) {
	m := watch.New(encode)
	a, b, idle := &ear{id: 1}, &ear{id: 2}, &ear{id: 3}
	m.AddData("/x", a)
	m.AddData("/x", a) // again
	m.AddChild("/x", a)
	m.AddData("/x", b)
	m.AddPersistent("/p", b)
	m.AddRecursive("/", b)
	m.AddData("/gone", idle)
	fire(m, deleted, "/gone")
	sessions, paths := m.Counts()
	if want := map[znode.SessionID]int{1: 2, 2: 4}; !maps.Equal(sessions, want) ||
		!maps.Equal(m.CountBySession(), want) {
		t.Errorf("sessions %v, %v", sessions, m.CountBySession())
	}
	want := []watch.PathCount{{Path: "/", Count: 1}, {Path: "/p", Count: 2}, {Path: "/x", Count: 3}}
	if !slices.Equal(paths, want) || m.Count() != 6 {
		t.Errorf("paths %v of %d", paths, m.Count())
	}
}

// The walks over many watches release the lock on their way. They must still miss none that stays, and RemoveAll must
// leave none while events use some of them up.
func TestManyWatches(t *testing.T) {
	const n = 10_000
	m, leaves, stays := watch.New(encode), &ear{id: 1}, &ear{id: 2}
	path := func(i int) znode.Path { return znode.Path(fmt.Sprint("/", i)) }
	for i := range n {
		m.AddData(path(i), leaves)
		m.AddChild(path(i), leaves)
		m.AddRecursive(path(i), stays)
	}
	var others sync.WaitGroup
	others.Go(func() { m.RemoveAll(leaves) })
	others.Go(func() {
		for i := range n {
			fire(m, deleted, path(i))
		}
	})
	listed := 0
	m.ByPath(func(znode.Path, []znode.SessionID) { listed++ })
	if _, counted := m.Counts(); len(counted) != n || listed != n {
		t.Errorf("Counts has %d paths, and ByPath %d; want %d", len(counted), listed, n)
	}
	others.Wait()
	if got, want := m.CountBySession(), (map[znode.SessionID]int{2: n}); !maps.Equal(got, want) || m.Count() != n {
		t.Errorf("CountBySession() = %v, of %d; want %v", got, m.Count(), want)
	}
}
