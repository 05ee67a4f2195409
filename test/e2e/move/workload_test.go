package move

import (
	"fmt"
	"math/rand/v2"
	"path"
	"reflect"
	"sync"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/release/former"
)

var open = []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}

// timeout is the timeout, in milliseconds, of sessions that must survive a move.
const timeout = 40_000

func connect(t *testing.T, addr string, s former.Session, seen int64) *former.Client {
	t.Helper()
	c, err := former.Connect(addr, s, seen)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// createSampleZnodes creates a znode at the path below, and under it one znode of each kind, including a region
// server's.
func createSampleZnodes(t *testing.T, c *former.Client, below string) {
	t.Helper()
	own := []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}}
	for _, op := range []wire.Op{
		{Code: wire.Auth, Scheme: "digest", Data: []byte("app:word")},
		{Code: wire.Create, Path: below, ACL: open},
		{Code: wire.Create, Path: below + "/null", ACL: open},
		{Code: wire.Create, Path: below + "/empty", Data: []byte{}, ACL: open},
		{Code: wire.Create, Path: below + "/Zürich", Data: []byte("grüezi"), ACL: open},
		{Code: wire.Create, Path: below + "/large", Data: make([]byte, 300_000), ACL: open},
		{Code: wire.Create, Path: below + "/changed", Data: []byte("1"), ACL: open},
		{Code: wire.SetData, Path: below + "/changed", Data: []byte("2"), Version: 0},
		{Code: wire.SetACL, Path: below + "/changed", ACL: own, Version: -1},
		{Code: wire.Create, Path: below + "/private", Data: []byte("mine"), ACL: own},
		{Code: wire.Create, Path: below + "/n-", ACL: open, Flags: 2},
		{Code: wire.Create, Path: below + "/n-", ACL: open, Flags: 2},
		{Code: wire.Delete, Path: below + "/n-0000000007", Version: -1},
		{Code: wire.CreateContainer, Path: below + "/container", ACL: open, Flags: 4},
		{Code: wire.Create, Path: below + "/container/child", ACL: open},
		{Code: wire.CreateTTL, Path: below + "/ttl", ACL: open, Flags: 5, TTL: 1 << 39},
		{Code: wire.Multi, Ops: []wire.Op{
			{Code: wire.Create, Path: below + "/multi", ACL: open},
			{Code: wire.Create, Path: below + "/multi/a", ACL: open},
			{Code: wire.SetData, Path: below + "/multi", Data: []byte("both"), Version: -1},
		}},
		{Code: wire.Create, Path: below + "/rs", ACL: open},
		{Code: wire.Create, Path: below + "/rs/a,16020,1", Data: []byte("here"), ACL: open, Flags: 1},
	} {
		if _, err := c.Do(op); err != nil {
			t.Fatal(err)
		}
	}
}

// churn changes znodes at random from several clients, each of which opens and closes several sessions.
func churn(t *testing.T, addr string, seed uint64) {
	t.Helper()
	const clients, sessions, changes = 4, 5, 60
	top := fmt.Sprintf("/churn-%d", seed)
	first := connect(t, addr, former.Session{Timeout: timeout}, 0)
	for _, op := range []wire.Op{{Code: wire.Create, Path: top, ACL: open}, {Code: wire.CloseSession}} {
		if _, err := first.Do(op); err != nil {
			t.Fatal(err)
		}
	}
	var running sync.WaitGroup
	for i := range clients {
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		running.Go(func() {
			for range sessions {
				c, err := former.Connect(addr, former.Session{Timeout: timeout}, 0)
				if err != nil {
					t.Error(err)
					return
				}
				for range changes {
					_, _ = c.Do(randomOp(random, top)) // many are refused
				}
				if _, err := c.Do(wire.Op{Code: wire.CloseSession}); err != nil {
					t.Error(err)
				}
				c.Close()
			}
		})
	}
	running.Wait()
}

// randomOp returns a random request, which may or may not succeed.
func randomOp(random *rand.Rand, top string) wire.Op {
	at := path.Join(top, fmt.Sprint(random.IntN(9)))
	below := path.Join(at, fmt.Sprint(random.IntN(5)))
	data := make([]byte, random.IntN(200))
	switch random.IntN(9) {
	case 0:
		return wire.Op{Code: wire.Create, Path: at, Data: data, ACL: open}
	case 1, 2:
		return wire.Op{Code: wire.Create, Path: below, Data: data, ACL: open, Flags: int32(random.IntN(2))}
	case 3:
		return wire.Op{Code: wire.Create, Path: below + "-", ACL: open, Flags: 3}
	case 4:
		return wire.Op{Code: wire.SetData, Path: at, Data: data, Version: -1}
	case 5:
		return wire.Op{
			Code: wire.SetACL, Path: below,
			ACL:     append(open[:1:1], wire.ACL{Perms: int32(1 + random.IntN(30)), Scheme: "ip", ID: "127.0.0.1"}),
			Version: -1,
		}
	case 6, 7:
		return wire.Op{Code: wire.Delete, Path: below, Version: -1}
	}
	return wire.Op{Code: wire.Multi, Ops: []wire.Op{
		{Code: wire.Create, Path: below, Data: data, ACL: open},
		{Code: wire.SetData, Path: at, Data: data, Version: -1},
		{Code: wire.Delete, Path: below, Version: -1},
	}}
}

// readTree returns all znodes, and the highest zxid among them.
func readTree(t *testing.T, addr string) (all map[string]former.Znode, last int64) {
	t.Helper()
	znodes, err := former.Read(addr)
	if err != nil {
		t.Fatal(err)
	}
	all = map[string]former.Znode{}
	for _, z := range znodes {
		all[z.Path] = z
		last = max(last, z.Stat.Czxid, z.Stat.Mzxid, z.Stat.Pzxid)
	}
	return all, last
}

// expectSameTree reports each znode that differs between two trees.
func expectSameTree(t *testing.T, got, want map[string]former.Znode) {
	t.Helper()
	if len(want) < 30 {
		t.Fatalf("there are only %d znodes to compare", len(want))
	}
	for p, z := range want {
		if !reflect.DeepEqual(got[p], z) {
			t.Errorf("%s is\n%+v, want\n%+v", p, got[p], z)
		}
	}
	for p := range got {
		if _, ok := want[p]; !ok {
			t.Errorf("%s is new", p)
		}
	}
}
