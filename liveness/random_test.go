package liveness

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestWhoFollowsTheEventsKnows: whatever happens to the tree, its source and the
// reader, nobody is told to come or go twice, and the events add up to what is.
func TestWhoFollowsTheEventsKnows(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	for seed := range suite.Size[uint64](50, 200) {
		synctest.Test(t, func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 6))
			q := &sham{rnd: rnd, tree: map[string]hbasemodel.Znode{}, model: hbasemodel.New(hbasemodel.Options{Parents: []string{"/hbase"}, Events: 16})}
			q.put("/hbase")
			q.put("/hbase/rs")
			q.model.Ready(1, time.Now())
			w := Watch(q.model, WatchOptions{})
			f := &follower{up: servers{}, draining: servers{}}
			for range 100 {
				for range rnd.IntN(12) {
					q.step()
				}
				for _, e := range told(t, w, time.Duration(rnd.IntN(3000))*time.Millisecond) {
					f.follow(t, e)
				}
			}
			for _, e := range told(t, w, time.Hour) {
				f.follow(t, e)
			}
			up, draining := servers{}, servers{}
			for _, r := range must(q.model.RegionServers("/hbase")).Rows {
				up.add(r.Server)
			}
			for _, r := range must(q.model.Draining("/hbase")).Rows {
				draining.add(r.Server)
			}
			if !maps.Equal(f.up, up) || !maps.Equal(f.draining, draining) {
				t.Fatalf("seed %d: told %v %v, is %v %v", seed, f.up, f.draining, up, draining)
			}
		})
	}
}

func must[T any](v T, _ error) T { return v }

// sham is a quorum with a few servers, which it changes at random.
type sham struct {
	rnd   *rand.Rand
	model *hbasemodel.Model
	tree  map[string]hbasemodel.Znode
	zxid  int64
}

func (q *sham) put(path string) {
	q.zxid++
	z := hbasemodel.Znode{Path: path, Stat: hbasemodel.Stat{Czxid: q.zxid, Ctime: time.Now(), Mtime: time.Now(), EphemeralOwner: q.zxid}}
	q.tree[path] = z
	q.model.Put(z)
}

func (q *sham) step() {
	time.Sleep(time.Duration(q.rnd.IntN(200)) * time.Millisecond)
	name := payload.ServerName{Host: string(rune('a' + q.rnd.IntN(6))), Port: 1, StartCode: int64(1 + q.rnd.IntN(2))}.String()
	path := "/hbase/rs/" + name
	if q.rnd.IntN(4) == 0 {
		path = "/hbase/draining/" + name
	}
	z, there := q.tree[path]
	switch {
	case q.rnd.IntN(60) == 0: // the source loses its connection, and something happens meanwhile
		delete(q.tree, path)
		q.model.Reset()
		for _, z := range q.tree {
			q.model.Put(z)
		}
		q.model.Ready(q.zxid, time.Now())
	case !there:
		q.put(path)
	default:
		q.zxid++
		delete(q.tree, path)
		d := hbasemodel.Departure{
			Path: path, Session: hbasemodel.SessionID(z.Stat.EphemeralOwner), Since: z.Stat.Ctime, Left: time.Now(), Czxid: z.Stat.Czxid,
			Cause: []hbasemodel.Cause{hbasemodel.CauseExpired, hbasemodel.CauseShimDied, hbasemodel.CauseClosed}[q.rnd.IntN(3)], TimeoutMs: 4000,
		}
		before := q.rnd.IntN(3)
		if before == 0 {
			q.model.Departed(d)
		}
		q.model.Delete(path, q.zxid)
		if before == 1 {
			time.Sleep(time.Duration(q.rnd.IntN(3000)) * time.Millisecond)
			q.model.Departed(d)
		}
	}
}

// follower knows only what it is told.
type follower struct{ up, draining servers }

func (f *follower) follow(t *testing.T, e Event) {
	t.Helper()
	ok := true
	switch e := e.(type) {
	case Online:
		ok = f.up.add(e.Server)
	case Restarted:
		ok = f.up.add(e.New) && e.Old.SameAddress(e.New) && e.Old.StartCode < e.New.StartCode
	case Offline:
		ok = f.up.remove(e.Server)
	case Explained:
	case BackendStall:
		for _, o := range e.Servers {
			ok = f.up.remove(o.Server) && ok
		}
		n := len(e.Servers) + len(e.Earlier)
		ok = ok && n*shareStalled >= e.Of && n >= leastStalled && n <= e.Of
	case DrainStarted:
		ok = f.draining.add(e.Server)
	case DrainStopped:
		ok = f.draining.remove(e.Server)
	}
	if !ok {
		t.Fatalf("%s makes no sense after what was told", fmt.Sprintf("%T %s", e, e))
	}
}
