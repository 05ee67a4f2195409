package zkclient

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestWalkVisitsInOrderWithFewRoundTrips uses trees in which all znodes of a level have the same number of children.
func TestWalkVisitsInOrderWithFewRoundTrips(t *testing.T) {
	for _, widths := range [][]int{
		{}, {20000}, {400, 1, 50}, {2000, 1, 1, 1}, {30, 30, 30}, slices.Repeat([]int{2}, 14),
	} {
		t.Run(fmt.Sprint(widths), func(t *testing.T) {
			var want, got []znode.Path
			children := map[znode.Path][]string{}
			var grow func(p znode.Path, widths []int)
			grow = func(p znode.Path, widths []int) {
				want = append(want, p)
				for i := 0; len(widths) > 0 && i < widths[0]; i++ {
					children[p] = append(children[p], fmt.Sprintf("%05d", i))
					grow(p.Child(children[p][i]), widths[1:])
				}
				slices.Reverse(children[p])
			}
			grow(znode.Root, widths)
			batches, listed := 0, 0
			err := Walk(znode.Root, func(paths []znode.Path) (all []Listing, _ error) {
				batches, listed = batches+1, listed+len(paths)
				if ahead := listed - len(got); len(paths) > Window || ahead > Window*(len(widths)+1) {
					t.Fatalf("a batch of %d is %d znodes ahead; want at most %d a level", len(paths), ahead, Window)
				}
				for _, p := range paths {
					all = append(all, Listing{Path: p, Response: proto.GetChildren2Response{Children: children[p]}})
				}
				return all, nil
			}, func(l Listing) error {
				got = append(got, l.Path)
				return nil
			})
			if err != nil || !slices.Equal(got, want) || listed != len(want) {
				t.Errorf("Walk = %v, listed %d, visited %d; want all %d once, in order",
					err, listed, len(got), len(want))
			}
			if most := len(want)/100 + len(widths) + 1; batches > most {
				t.Errorf("%d znodes took %d round trips; want at most %d", len(want), batches, most)
			}
		})
	}
}

func TestBatchReturnsAResultForEachPath(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s, paths := r.open(t), []znode.Path{"/b", "/missing", "/a"}
		s.make(t, "/a", "/a/1", "/b")
		got := must[[]Listing](t)(s.ChildrenOfEach(t.Context(), paths, true))
		if got[0].Err != nil || !errors.Is(got[1].Err, proto.NoNode) || len(got[2].Response.Children) != 1 {
			t.Errorf("ChildrenOfEach(%v) = %v; want no child, NoNode and one child", paths, got)
		}
		r.cut()
		_, err := s.GetEach(t.Context(), paths)
		if !errors.Is(err, ErrConnectionLoss) && !errors.Is(err, ErrNoConnection) {
			t.Errorf("GetEach without a connection = %v; want an error that says so", err)
		}
	})
}

// TestBatchSetsWatches checks that the watches of a batch outlast their connection.
func TestBatchSetsWatches(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		s := r.open(t)
		s.make(t, "/a", "/b")
		must[[]Listing](t)(s.ChildrenOfEach(t.Context(), []znode.Path{"/a", "/b"}, true))
		_, _, changed := s.Connected()
		r.cut()
		<-changed
		r.other(t).make(t, "/b/1")
		r.up()
		must[znode.Stat](t)(s.Exists(t.Context(), "/b", false))
		if got, want := r.told(), []string{"children /b"}; !slices.Equal(got, want) {
			t.Errorf("events = %q; want %q", got, want)
		}
	})
}
