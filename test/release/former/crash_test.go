package former_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

const (
	folders         = 100 // enough for the conversion to take a moment
	znodesPerFolder = 1000
	rounds          = 3
	converted       = "the data is converted"
)

// TestConversionSurvivesAKill kills the server (kill -9) at random moments of a conversion. Nothing
// may be lost, and the next start must finish the conversion.
func TestConversionSurvivesAKill(t *testing.T) {
	suite.In(t, suite.Upgrade)
	old, current := peer.Release(t, peer.FirstBuild), peer.Current(t)
	s := peer.Serve(t, 1, peer.HquorumOptions{Binary: old})[0]
	fill(t, s.Addr())
	want := digest(t, s.Addr())
	if err := s.Terminate(time.Minute); err != nil {
		t.Fatal(err)
	}
	was := filepath.Join(t.TempDir(), "was")
	if err := os.Rename(s.DataDir(), was); err != nil {
		t.Fatal(err)
	}
	s.Replace(current)
	// launch starts the server on build 70f9f03's data, and returns once the conversion has begun.
	launch := func() {
		t.Helper()
		err := errors.Join(s.Kill(), os.RemoveAll(s.DataDir()), os.CopyFS(s.DataDir(), os.DirFS(was)),
			os.Truncate(s.LogFile, 0), s.Launch())
		if err != nil {
			t.Fatal(err)
		}
		peer.Logged(t, s, "converting the data of build 70f9f03")
	}
	launch()
	began := time.Now()
	peer.Logged(t, s, converted)
	takes := time.Since(began)

	seed := uint64(began.UnixNano())
	t.Logf("a conversion takes %v; seed %d", takes, seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for interrupted := 0; interrupted < rounds; {
		if takes < time.Millisecond {
			t.Fatalf("%d conversions were interrupted, want %d", interrupted, rounds)
		}
		launch()
		time.Sleep(time.Duration(random.Int64N(int64(takes))))
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
		if log, err := os.ReadFile(s.LogFile); err != nil || !strings.Contains(string(log), converted) {
			interrupted++
		} else {
			takes /= 2 // the machine is faster than it was
		}
		if err := s.Restart(); err != nil {
			t.Fatal(err)
		}
		if digest(t, s.Addr()) != want {
			t.Error("the tree has changed")
		}
	}
}

func folder(i int) string { return fmt.Sprintf("/folder-%d", i) }

// fill creates a large tree.
func fill(t *testing.T, addr string) {
	t.Helper()
	c, err := former.Connect(addr, former.Session{Timeout: 30_000}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	for i := range folders {
		ops := []wire.Op{{Code: wire.Create, Path: folder(i), ACL: open}}
		for j := range znodesPerFolder {
			ops = append(ops, wire.Op{Code: wire.Create, Path: fmt.Sprintf("%s/%d", folder(i), j), Data: fmt.Appendf(nil, "%0200d", i*j), ACL: open})
		}
		if _, err := c.Do(wire.Op{Code: wire.Multi, Ops: ops}); err != nil {
			t.Fatal(err)
		}
	}
}

// digest returns a hash of all znodes that fill has created, including their stats.
func digest(t *testing.T, addr string) (sum [sha256.Size]byte) {
	t.Helper()
	c, err := former.Connect(addr, former.Session{Timeout: 30_000}, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	all := sha256.New()
	for i := range folders {
		names, err := c.Do(wire.Op{Code: wire.GetChildren, Path: folder(i)})
		if err != nil || len(names.Children) != znodesPerFolder {
			t.Fatalf("%s has %d children: %v", folder(i), len(names.Children), err)
		}
		slices.Sort(names.Children)
		ops := []wire.Op{{Code: wire.GetData, Path: folder(i)}}
		for _, name := range names.Children {
			ops = append(ops, wire.Op{Code: wire.GetData, Path: path.Join(folder(i), name)})
		}
		replies, err := c.DoAll(ops)
		if err != nil {
			t.Fatal(err)
		}
		for j, r := range replies {
			fmt.Fprintf(all, "%s %q %+v\n", ops[j].Path, r.Data, *r.Stat)
		}
	}
	return [sha256.Size]byte(all.Sum(nil))
}
