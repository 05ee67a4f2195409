package snapshot

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestSequenceCounterSurvives(t *testing.T) {
	for _, want := range []int32{3, 1<<30 - 1, 1 << 30, 1<<30 + 5, math.MaxInt32} {
		for children := range 4 {
			stat := (&datatree.Node{Creates: want}).Stat(children)
			if got := createCount(stat.Cversion, children); got != want {
				t.Errorf("creates(%d, %d) = %d; want %d", stat.Cversion, children, got, want)
			}
		}
	}
}

// TestSaveWhileTheTreeChanges changes znodes whose ACLs have been read, but not yet their data.
func TestSaveWhileTheTreeChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		store := memstore.New()
		defer store.Close()
		server, err := zkserver.New(t.Context(), zkserver.Config{}, store)
		check(err)
		defer server.Close()
		s, err := zkclient.Connect(t.Context(), zkclient.Options{Dial: server.Dial, Timeout: 10 * time.Second})
		check(err)
		defer s.Close()
		path := func(n int) znode.Path { return znode.Path(fmt.Sprintf("/n%04d", n)) }
		const znodes, size = 900, maxDataInFlight / 100
		for n := range znodes {
			_, err := s.Create(t.Context(), path(n), bytes.Repeat([]byte{byte(n)}, size), znode.OpenACL, 0, 0)
			check(err)
		}
		_, err = s.Create(t.Context(), path(850).Child("child"), nil, znode.OpenACL, 0, 0)
		check(err)
		for n := range 400 {
			_, err := s.Create(t.Context(), path(1).Child(fmt.Sprint(n)), nil, znode.OpenACL, 0, 0)
			check(err)
		}
		_, err = s.Create(t.Context(), "/n0000/ephemeral", nil, znode.OpenACL, znode.ModeEphemeral, 0)
		check(err)

		// Progress is reported at 1,000 znodes, early in the batch that has the last 400.
		readOnly := []znode.ACL{{Perms: znode.Read, ID: znode.OpenACL[0].ID}}
		var file bytes.Buffer
		var changed []znode.Path
		_, err = SaveZooKeeper(t.Context(), s, &file, Options{Progress: func(int) {
			check(s.Delete(t.Context(), path(800), -1))
			_, err := s.SetACL(t.Context(), path(850), readOnly, -1)
			check(err)
			_, err = s.Set(t.Context(), path(2), nil, -1) // it is saved already, as it was at the start
			check(err)
			_, err = s.Set(t.Context(), path(860), bytes.Repeat([]byte{860 % 256}, size), -1)
			check(err)
			_, err = s.Create(t.Context(), path(870).Child("moved"), nil, znode.OpenACL, 0, 0)
			check(err)
		}}, func(p znode.Path) error { changed = append(changed, p); return nil })
		check(err)
		if want := []znode.Path{path(800), path(850), path(860), path(870), "/n0870/moved"}; !slices.Equal(
			slices.Compact(slices.Sorted(slices.Values(changed))), want) {
			t.Errorf("got the changes %v; want %v", changed, want)
		}
		tree, err := Open(&file)
		check(err)
		for n := range znodes {
			got := tree.Node(path(n))
			if (got == nil) != (n == 800) || got != nil && bytes.Count(got.Data, []byte{byte(n)}) != size {
				t.Fatalf("%s is saved: %t; want all but the deleted one, each with its data", path(n), got != nil)
			}
		}
		if got := tree.Node(path(850)); !slices.Equal(got.ACL, readOnly) || len(tree.Children[path(850)]) != 1 {
			t.Errorf("the changed znode has the ACL %v; want %v, and its child", got.ACL, readOnly)
		}
		if got := tree.Node(path(0)).Creates; got != 1 || tree.Info.Ephemerals != 0 {
			t.Errorf("%d creates, %d ephemeral znodes; want 1 and 0", got, tree.Info.Ephemerals)
		}
	})
}
