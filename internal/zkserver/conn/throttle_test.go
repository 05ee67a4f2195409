package conn_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// slowly is run over a store that takes a second to commit what clients write.
func slowly(t *testing.T, throttle conn.Throttle, test func(r *rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, store: memstore.NewServer(memstore.Options{})}
		var slow atomic.Bool
		var err error
		r.server, err = zkserver.New(context.Background(),
			zkserver.Config{Whitelist: []string{"*"}, Throttle: throttle},
			r.store.Open("/hquorum/", func(c memstore.Call) memstore.Fault {
				if slow.Load() && c.Method == memstore.Commit {
					return memstore.Fault{Before: time.Second}
				}
				return memstore.Fault{}
			}))
		if err != nil {
			t.Fatal(err)
		}
		defer r.server.Close()
		slow.Store(true)
		test(r)
	})
}

// figure is one of mntr's.
func (r *rig) figure(name string) string {
	r.Helper()
	nc, err := r.server.Dial(context.Background())
	if err != nil {
		r.Fatal(err)
	}
	for line := range strings.Lines(conntest.Text(r, nc, "mntr")) {
		if key, value, _ := strings.Cut(strings.TrimSpace(line), "\t"); key == "zk_"+name {
			return value
		}
	}
	r.Fatalf("there is no %s", name)
	return ""
}

func (r *rig) figures(want map[string]int) {
	r.Helper()
	for name, n := range want {
		if got := r.figure(name); got != fmt.Sprint(n) {
			r.Errorf("%s is %s, want %d", name, got, n)
		}
	}
}

func TestWritesWaitForEachOther(t *testing.T) {
	slowly(t, conn.Throttle{Requests: 1}, func(r *rig) {
		a, b, c := r.client(), r.client(), r.client()
		start := time.Now()
		a.Send(proto.OpCreate, create("/a", "", znode.ModePersistent))
		time.Sleep(150 * time.Millisecond)
		b.Send(proto.OpCreate, create("/b", "", znode.ModePersistent))
		synctest.Wait()
		c.Call(proto.OpExists, get("/", false)) // reads do not wait
		if took := time.Since(start); took != 150*time.Millisecond {
			t.Errorf("a read took until %v", took)
		}
		r.figures(map[string]int{"outstanding_requests": 1}) // whoever waits for its turn is none
		if f := a.Recv(); f.Err != proto.OK {
			t.Errorf("%+v", f)
		}
		if f := b.Recv(); f.Err != proto.OK {
			t.Errorf("%+v", f)
		}
		if took := time.Since(start); took != 2*time.Second {
			t.Errorf("both took %v, one after the other 2 s", took)
		}
		mk(b, "/c")
		// Told when it began, and each 100 ms.
		r.figures(map[string]int{"request_throttle_wait_count": 9, "throttled_ops": 0, "stale_requests": 0})
	})
}

// TestOneWaitIsCountedAtATime: ZooKeeper takes the next request when the one before it has gone on.
func TestOneWaitIsCountedAtATime(t *testing.T) {
	slowly(t, conn.Throttle{Requests: 1, Stall: 400 * time.Millisecond}, func(r *rig) {
		clients := []*conntest.Client{r.client(), r.client(), r.client(), r.client()}
		for i, c := range clients {
			c.Send(proto.OpCreate, create(znode.Path(fmt.Sprint("/", i)), "", znode.ModePersistent))
			synctest.Wait()
		}
		time.Sleep(500 * time.Millisecond)
		r.figures(map[string]int{"request_throttle_wait_count": 2}) // the second write's: at 0 and 400 ms
		for _, c := range clients {
			if f := c.Recv(); f.Err != proto.OK {
				t.Errorf("%+v", f)
			}
		}
		r.figures(map[string]int{"request_throttle_wait_count": 9}) // three for each that waited
	})
}

func TestThrottledOps(t *testing.T) {
	slowly(t, conn.Throttle{Requests: 1, OpWait: 500 * time.Millisecond}, func(r *rig) {
		a, b := r.client(), r.client()
		a.Send(proto.OpCreate, create("/a", "", znode.ModePersistent))
		synctest.Wait()
		b.Send(proto.OpCreate, create("/b", "", znode.ModePersistent))
		if f := b.Recv(); f.Err != proto.ThrottledOp || len(f.Body) > 0 {
			t.Errorf("%+v", f)
		}
		a.Recv()
		if f := b.Call(proto.OpGetData, get("/b", false)); f.Err != proto.NoNode {
			t.Errorf("%+v", f)
		}
		mk(b, "/b") // it has left
		r.figures(map[string]int{"throttled_ops": 1})

		// Of what comes at once, all has waited since then.
		var burst []byte
		for i := range 3 {
			burst = append(burst, conntest.Request(proto.Xid(100+i), proto.OpCreate, create(znode.Path(fmt.Sprint("/c", i)), "", znode.ModePersistent))...)
		}
		b.Write(burst)
		for i, want := range []proto.Code{proto.OK, proto.ThrottledOp, proto.ThrottledOp} {
			if f := b.Recv(); f.Err != want {
				t.Errorf("write %d: %+v", i, f)
			}
		}
	})
}

func TestStaleRequestsAreDropped(t *testing.T) {
	for name, c := range map[string]struct {
		throttle conn.Throttle
		dropped  int
		stale    int
	}{
		"dropped": {conn.Throttle{Requests: 1, StaleAfterTimeout: true}, 1, 0},
		"in turn": {conn.Throttle{Requests: 1, StaleAfterTimeout: true, Stall: time.Minute}, 1, 0},
		"kept":    {conn.Throttle{Requests: 1, StaleAfterTimeout: true, KeepStale: true}, 0, 1},
		"ageless": {conn.Throttle{Requests: 1}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			slowly(t, c.throttle, func(r *rig) {
				many := []*conntest.Client{r.client(), r.client(), r.client(), r.client(), r.client(), r.client()}
				b := r.dial()
				b.Open(4 * time.Second) // the least that there is
				for i, a := range many {
					a.Send(proto.OpCreate, create(znode.Path(fmt.Sprint("/", i)), "", znode.ModePersistent))
					synctest.Wait()
				}
				b.Send(proto.OpCreate, create("/b", "", znode.ModePersistent))
				if c.dropped > 0 {
					b.Closed()
				} else if f := b.Recv(); f.Err != proto.OK {
					t.Errorf("%+v", f)
				}
				for _, a := range many {
					if f := a.Recv(); f.Err != proto.OK {
						t.Errorf("%+v", f)
					}
				}
				r.figures(map[string]int{"stale_requests_dropped": c.dropped, "stale_requests": c.stale})
				mk(many[0], "/end")
			})
		})
	}
}

func TestLargeRequests(t *testing.T) {
	big := func(p znode.Path) func([]byte) []byte {
		return create(p, strings.Repeat("x", 3000), znode.ModePersistent)
	}
	slowly(t, conn.Throttle{Large: 1000, MaxLarge: 5000}, func(r *rig) {
		a, b, c, d := r.client(), r.client(), r.client(), r.client()
		a.Send(proto.OpCreate, big("/a"))
		synctest.Wait()
		b.Send(proto.OpCreate, big("/b"))
		b.Closed()
		c.Write(conntest.Length(3000)) // nothing has to come for it to be too much
		c.Closed()
		mk(d, "/small")
		if f := a.Recv(); f.Err != proto.OK {
			t.Errorf("%+v", f)
		}
		// What is refused for another reason is let go, too.
		made := func(p znode.Path) {
			t.Helper()
			if f := d.Call(proto.OpCreate, big(p)); f.Err != proto.OK {
				t.Errorf("%s: %+v", p, f)
			}
		}
		made("/d")
		if f := d.Call(proto.OpCreate, big("/d")); f.Err != proto.NodeExists {
			t.Errorf("%+v", f)
		}
		if f := d.Call(proto.OpSetData, func(dst []byte) []byte { return append(append(dst, 0x7f), make([]byte, 3000)...) }); f.Err != proto.MarshallingError {
			t.Errorf("%+v", f)
		}
		made("/e")
		r.figures(map[string]int{"large_requests_rejected": 2})
	})
}

func TestConnectionsComeNotTooFast(t *testing.T) {
	addr := listen(t, zkserver.Config{Throttle: conn.Throttle{Connections: conn.Rate{Tokens: 2, FillTime: time.Hour}}})
	for i := range 3 {
		c := conntest.New(t, connect(t, addr))
		_, ok := c.Handshake(proto.ConnectRequest{Timeout: 10000, Password: make([]byte, 16)})
		if want := i < 2; ok != want {
			t.Errorf("connection %d: welcome %v", i, ok)
		}
		if ok {
			defer c.Close()
		}
	}
}

// A client that closes its session has not dropped its connection, nor has one that was
// answered a four-letter word.
func TestDroppedConnectionsAreCounted(t *testing.T) {
	run(t, zkserver.Config{Whitelist: []string{"*"}}, func(r *rig) {
		a, b := r.client(), r.client()
		a.Call(proto.OpCloseSession, nil)
		a.Closed()
		r.figures(map[string]int{"connection_drop_count": 0})
		b.Close()
		synctest.Wait()
		r.figures(map[string]int{"connection_drop_count": 1})
	})
}
