package commit_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// Once Leave has returned, the server's replica shows every write that any server has acknowledged, and no server
// writes any more, however busy it was.
func TestNoWritesAfterLeave(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { leave(t, seed) }) })
	}
}

func leave(t *testing.T, number uint64) {
	server := memstore.NewServer(memstore.Options{})
	seed(t, server)
	var clients sync.WaitGroup
	var mu sync.Mutex
	acked := map[znode.Path]bool{}
	servers := make([]*shim, 1+number%3)
	for i := range servers {
		r := &random{Rand: rand.New(rand.NewPCG(number, uint64(i)))}
		s := start(t, server.Open("", func(memstore.Call) memstore.Fault {
			return memstore.Fault{
				Before: r.upTo(3 * time.Millisecond), After: r.upTo(3 * time.Millisecond),
				Delay: r.upTo(20 * time.Millisecond),
			}
		}), commit.Options{})
		servers[i] = s
		for k := range 3 {
			clients.Go(func() {
				for n := 0; ; n++ {
					p := znode.Path(fmt.Sprintf("/s%d-%d-%d", i, k, n))
					out := s.do(create(p))
					if errors.Is(out.Err, commit.ErrCopy) {
						return
					}
					if out.Err != nil || out.Result.Err != nil {
						t.Errorf("%s: %+v", p, out)
						return
					}
					mu.Lock()
					acked[p] = true
					mu.Unlock()
				}
			})
		}
	}
	time.Sleep(200 * time.Millisecond)
	left := servers[len(servers)-1]
	if err := left.Leave(t.Context()); err != nil {
		t.Fatal(err)
	}
	last := left.replica.Zxid()
	clients.Wait()
	if len(acked) < 20 {
		t.Errorf("%d writes were acknowledged: too few to prove anything", len(acked))
	}
	left.replica.View(func(v *replica.View) {
		for p := range acked {
			if v.Node(p) == nil || v.Node(p).Czxid > last {
				t.Errorf("%s was acknowledged, and is not in the tree of who has left", p)
			}
		}
	})
	if now := left.replica.Zxid(); now != last {
		t.Errorf("0x%x was written after 0x%x, the last one", int64(now), int64(last))
	}
}
