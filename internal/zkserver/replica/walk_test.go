package replica_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// step returns the next znodes of a walk.
func (p *probe) step(walk *replica.Walk, most int) (paths []znode.Path) {
	p.View(func(v *replica.View) {
		for path := range walk.Next(v, most) {
			paths = append(paths, path)
		}
	})
	return paths
}

func TestWalkOrder(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	w.must(p, create("/b"), create("/b/y"), create("/a"), create("/a/c"), create("/a/b"), create("/a/b/x"))
	for _, c := range []struct{ roots, want []znode.Path }{
		{nil, nil},
		{[]znode.Path{"/b", "/none", "/a/b"}, []znode.Path{"/b", "/b/y", "/a/b", "/a/b/x"}},
		{[]znode.Path{"/"}, []znode.Path{"/", "/a", "/a/b", "/a/b/x", "/a/c", "/b", "/b/y", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"}},
	} {
		for _, most := range []int{1, 3, 100} {
			var got []znode.Path
			for walk := replica.NewWalk(c.roots...); !walk.Done(); {
				found := p.step(walk, most)
				if got = append(got, found...); len(found) > most {
					t.Errorf("%v, at most %d were asked for", found, most)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("from %v, %d at a time: %v", c.roots, most, got)
			}
		}
	}
}

func TestWalkWhileTheTreeChanges(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	w.must(p, create("/a"), create("/a/1"), create("/a/2"), create("/a/3"))
	walk := replica.NewWalk("/a")
	p.step(walk, 2)
	w.must(p, remove("/a/2"), create("/a/3/new"), create("/a/4"))
	if got := p.step(walk, 100); !slices.Equal(got, []znode.Path{"/a/3", "/a/3/new"}) || !walk.Done() {
		t.Errorf("%v, done: %v", got, walk.Done())
	}
}

// All writes wait for a step of a walk, so a step must not allocate for each child of a znode.
func TestWalkDefersChildren(t *testing.T) {
	const children = 5000
	w := newWorld(t)
	p := loaded(t, w)
	ops := []tree.Op{create("/a")}
	for i := range children {
		ops = append(ops, create(znode.Path(fmt.Sprintf("/a/%05d", i))))
	}
	w.must(p, ops...)
	if n := testing.AllocsPerRun(5, func() { p.step(replica.NewWalk("/a"), 2) }); n > children/20 {
		t.Errorf("%v allocations", n)
	}
}
