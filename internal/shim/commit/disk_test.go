package commit_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/shim/commit"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// Clients that wait for their answers share one flush, even if they began at different times. Nothing is sent twice.
func TestWriteCostsOneFlush(t *testing.T) {
	const flush, writes, think = 3 * time.Second, 10, time.Millisecond
	for clients, want := range map[int]int64{1: writes, 3: writes + 1} {
		synctest.Test(t, func(t *testing.T) {
			server := mem.NewServer(mem.Options{})
			seed(t, server)
			var flushes atomic.Int64
			s := start(t, server.Open("", func(call mem.Call) mem.Fault {
				if call.Method != mem.Commit {
					return mem.Fault{}
				}
				flushes.Add(1)
				return mem.Fault{Before: flush}
			}), commit.Options{ShouldWrite: func() bool { return true }})
			s.FollowDisk(func() time.Duration { return flush })
			began := time.Now()
			var writing sync.WaitGroup
			for i := range clients {
				writing.Go(func() {
					time.Sleep(time.Duration(i) * flush / 3)
					for range writes {
						s.do(sequential("/a"))
						time.Sleep(think)
					}
				})
			}
			writing.Wait()
			limit := time.Duration(want)*flush + flush/10
			if took := time.Since(began); flushes.Load() != want || took > limit {
				t.Errorf("%d clients: got %d flushes in %v; want %d in %v", clients, flushes.Load(), took, want, limit)
			}
		})
	}
}
