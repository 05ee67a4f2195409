package locate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// longestWait is what a look-up of a row on a healthy server may take.
	longestWait = 250 * time.Millisecond
	// troubleTime outlasts a locator's TTL and its timeout.
	troubleTime = 18 * time.Second
)

var routed = payload.TableName{Qualifier: "routed"}

// TestRouter reads rows through a locator with default options, while everything but their server goes wrong.
func TestRouter(t *testing.T) {
	suite.In(t, suite.Lookups)
	c, ctx := startCluster(t, peer.HBase26), t.Context()
	locator, err := locate.New(locate.Options{Servers: []string{c.servers}})
	peer.Need(t, err)
	t.Cleanup(locator.Close)
	r := &router{t: t, locator: locator, rpc: hbaserpc.NewClient(hbaserpc.Options{})}
	t.Cleanup(r.rpc.Close)
	tb := c.table(t, routed.Qualifier)
	tb.run("create", "67", "6e") // at g and n
	victim := tb.arrange()
	r.await("a", "h", "k", "p")

	long, err := c.uncached.Locate(ctx, routed, bytes.Repeat([]byte("h"), 32767))
	if err != nil || string(long.Start) != "g" {
		t.Errorf("Locate() of the longest row = %+v, %v; want the region at g", long.Region, err)
	}
	r.through("a pause of meta's server", true, func() {
		peer.Need(t, victim.Signal(syscall.SIGSTOP))
		time.Sleep(troubleTime)
		r.wantStale(locate.ErrMeta)
		peer.Need(t, victim.Signal(syscall.SIGCONT))
	})
	r.through("a lost quorum", true, func() {
		peer.Need(t, errors.Join(c.members[0].Kill(), c.members[1].Kill()))
		poll.Until(t, time.Minute, "the survivor to send its clients away", func() bool {
			_, err := locator.Fresh(ctx, routed, []byte("a"))
			return errors.Is(err, locate.ErrQuorum)
		})
		time.Sleep(troubleTime)
		r.wantStale(locate.ErrQuorum)
		peer.Need(t, errors.Join(c.members[0].Launch(), c.members[1].Launch()))
	})
	r.through("a crash of meta's server", true, func() { peer.Need(t, victim.Kill()) })
	r.through("a split", false, func() { tb.run("split", "6a") })
}

// arrange puts hbase:meta and the last region on one server, which it returns, and the other regions on another.
func (tb *table) arrange() *peer.HBaseServer {
	ctx := tb.t.Context()
	meta, err := tb.uncached.Locate(ctx, locate.MetaTable, nil)
	peer.Need(tb.t, err)
	status, err := tb.java.Status(ctx)
	peer.Need(tb.t, err)
	victim := meta.Server.String()
	healthy := slices.DeleteFunc(status.RegionServers, func(s string) bool { return s == victim })[0]
	for i, server := range []string{healthy, healthy, victim} {
		peer.Need(tb.t, tb.java.Move(ctx, tb.run("regions")[i].Encoded, server))
		poll.Until(tb.t, time.Minute, "a region to move", func() bool { return tb.run("regions")[i].Server == server })
	}
	server, err := tb.hbase.ByName(victim)
	peer.Need(tb.t, err)
	return server
}

// router sends each read to the server of its row.
type router struct {
	t       *testing.T
	locator *locate.Locator
	rpc     *hbaserpc.Client
}

// outcome is how one read went.
type outcome struct {
	wait           time.Duration // the longest look-up
	locating, read error
}

func (r *router) read(row string) (o outcome) {
	ctx, cancel := context.WithTimeout(r.t.Context(), 30*time.Second)
	defer cancel()
	for _, find := range []func(context.Context, payload.TableName, []byte) (locate.Location, error){
		r.locator.Locate, r.locator.Fresh,
	} {
		began := time.Now()
		at, err := find(ctx, routed, []byte(row))
		o.wait = max(o.wait, time.Since(began))
		if o.locating, o.read = err, err; err != nil {
			break
		}
		if o.read = at.Err(); o.read != nil {
			break
		}
		get := &hbaserpc.GetRequest{Region: hbaserpc.RegionSpecifier{Name: at.Name},
			Get: hbaserpc.Get{Row: []byte(row)}}
		var answer hbaserpc.GetResponse
		_, o.read = r.rpc.Call(ctx, at.Server.Address(), hbaserpc.ClientService, "Get", get, nil, &answer)
		if !hbaserpc.Elsewhere(o.read) {
			break
		}
	}
	return o
}

// await waits until hbase:meta answers for these rows, and they can be read.
func (r *router) await(rows ...string) {
	r.t.Helper()
	for _, row := range rows {
		poll.UntilNil(r.t, 3*time.Minute, "row "+row, func() error {
			if _, err := r.locator.Fresh(r.t.Context(), routed, []byte(row)); err != nil {
				return err
			}
			return r.read(row).read
		})
	}
}

// through reads the rows of the healthy server during a trouble, and until all is well again. Unless steady is set,
// the region of h and k closes meanwhile, so that only their look-ups must succeed.
func (r *router) through(name string, steady bool, trouble func()) {
	ctx, stop := context.WithCancel(r.t.Context())
	var readers sync.WaitGroup
	defer readers.Wait()
	defer stop()
	for _, row := range []string{"a", "h", "k"} {
		readers.Go(func() {
			var reads int
			var worst outcome
			for ; timeouts.Sleep(ctx, 20*time.Millisecond) == nil; reads++ {
				o := r.read(row)
				worst = outcome{max(worst.wait, o.wait), cmp.Or(worst.locating, o.locating), cmp.Or(worst.read, o.read)}
			}
			got := fmt.Sprintf("%s, row %s: %d reads, longest look-up %v, first errors %v and %v",
				name, row, reads, worst.wait, worst.locating, worst.read)
			failed := worst.locating != nil || worst.read != nil && (steady || row == "a")
			if reads == 0 || failed || worst.wait > longestWait {
				r.t.Errorf("%s; want no failure, and no look-up over %v", got, longestWait)
			} else {
				r.t.Log(got)
			}
		})
	}
	trouble()
	r.await("p", "a", "h", "k")
}

// wantStale checks that the trouble is real: Locate tells its answer's age, and Fresh fails.
func (r *router) wantStale(why error) {
	r.t.Helper()
	at, err := r.locator.Locate(r.t.Context(), routed, []byte("a"))
	if age := time.Since(at.Read); err != nil || !at.Stale || age < troubleTime/2 {
		r.t.Errorf("Locate() = %+v, %v; want a stale place from before the trouble", at, err)
	}
	if _, err := r.locator.Fresh(r.t.Context(), routed, []byte("a")); !errors.Is(err, why) {
		r.t.Errorf("Fresh() = %v; want %v", err, why)
	}
}
