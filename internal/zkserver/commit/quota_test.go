package commit_test

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Whoever writes alone keeps to a hard limit exactly, however fast the writes come:
// batches are planned ahead, filled while others are under way, and folded.
func TestAHardLimitIsExact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		s := start(t, server.Open("", func(c memstore.Call) memstore.Fault {
			switch c.Method {
			case memstore.Commit:
				return memstore.Fault{Before: 3 * time.Millisecond, After: 2 * time.Millisecond}
			case memstore.Emit:
				return memstore.Fault{Before: 4 * time.Millisecond}
			}
			return memstore.Fault{}
		}), commit.Options{EnforceQuota: true, MaxBatch: 7})
		limits := create("/zookeeper/quota/q/zookeeper_limits")
		limits.Data = []byte("count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=21")
		for _, op := range []tree.Op{
			create("/q"), create("/zookeeper/quota/q"), limits, create("/zookeeper/quota/q/zookeeper_stats"),
		} {
			if out := s.do(op); out.Err != nil || out.Result.Err != nil {
				t.Fatal(out)
			}
		}
		client := s.open(7) // whose requests are not the server's own
		var replies []*reply
		for round := range 3 {
			for i := range 60 {
				replies = append(replies, s.submitFor(client, "", create(znode.Path(fmt.Sprintf("/q/%d-%d", round, i)))))
				if i%3 == 0 {
					time.Sleep(time.Millisecond)
				}
			}
			pass(time.Second)
			made, refused := 0, 0
			for _, r := range replies {
				switch {
				case r.Err != nil || r.times != 1:
					t.Fatal(r.Err, r.times)
				case r.Result.Err == nil:
					made++
					if out := s.do(tree.Delete{Path: r.Result.Path, Version: -1}); out.Result.Err != nil {
						t.Fatal(out)
					}
				case errors.Is(r.Result.Err, tree.ErrQuotaExceeded):
					refused++
				default:
					t.Fatal(r.Result.Err)
				}
			}
			if made != 20 || refused != 40 {
				t.Errorf("round %d: %d were made and %d refused, 20 may be", round, made, refused)
			}
			replies = nil
		}
		s.replica.View(func(v *replica.View) {
			if got := string(v.Node("/zookeeper/quota/q/zookeeper_stats").Data); got != "count=1,bytes=0" {
				t.Error(got)
			}
		})
	})
}

// So do several that write at once: each plans on what the others have done.
func TestAHardLimitOfSeveralWriters(t *testing.T) {
	const limit, batch = 60, 5
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		seed(t, server)
		slow := func(c memstore.Call) memstore.Fault {
			switch c.Method {
			case memstore.Commit:
				return memstore.Fault{Before: 3 * time.Millisecond, After: time.Millisecond}
			case memstore.Emit:
				return memstore.Fault{Before: 5 * time.Millisecond}
			}
			return memstore.Fault{}
		}
		o := commit.Options{EnforceQuota: true, MaxBatch: batch}
		a, b := start(t, server.Open("", slow), o), start(t, server.Open("", slow), o)
		limits := create("/zookeeper/quota/q/zookeeper_limits")
		limits.Data = fmt.Appendf(nil, "countHardLimit=%d", limit+3) // with the three znodes that there are
		for _, op := range []tree.Op{
			create("/q"), create("/q/a"), create("/q/b"), create("/zookeeper/quota/q"), limits, create("/zookeeper/quota/q/zookeeper_stats"),
		} {
			if out := a.do(op); out.Err != nil || out.Result.Err != nil {
				t.Fatal(out)
			}
		}
		pass(time.Second)
		first, second := a.open(7), b.open(8)
		var replies []*reply
		for i := range 2 * limit {
			replies = append(replies,
				a.submitFor(first, "", create(znode.Path(fmt.Sprintf("/q/a/%d", i)))), b.submitFor(second, "", create(znode.Path(fmt.Sprintf("/q/b/%d", i)))))
		}
		pass(time.Minute)
		made := 0
		for _, r := range replies {
			switch {
			case r.Err != nil || r.times != 1:
				t.Fatal(r.Err, r.times)
			case r.Result.Err == nil:
				made++
			case !errors.Is(r.Result.Err, tree.ErrQuotaExceeded):
				t.Fatal(r.Result.Err)
			}
		}
		if made != limit {
			t.Errorf("%d were made, %d may be", made, limit)
		}
		for _, s := range []*shim{a, b} {
			s.replica.View(func(v *replica.View) {
				if got, want := string(v.Node("/zookeeper/quota/q/zookeeper_stats").Data), fmt.Sprintf("count=%d,bytes=0", made+3); got != want {
					t.Errorf("%s is told, want %s", got, want)
				}
			})
		}
	})
}
