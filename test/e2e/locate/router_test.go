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
	// longestWait is how long a look-up of a row on a healthy server may take.
	longestWait = 250 * time.Millisecond
	// faultDuration outlasts a locator's TTL and its timeout.
	faultDuration = 18 * time.Second
)

var routed = payload.TableName{Qualifier: "routed"}

// TestRouterKeepsReadingDuringFaults reads rows through a locator with default options, while everything except the
// rows' own region server fails.
func TestRouterKeepsReadingDuringFaults(t *testing.T) {
	suite.In(t, suite.Lookups)
	c, ctx := startCluster(t, peer.HBase26), t.Context()
	locator, err := locate.New(locate.Options{Servers: []string{c.servers}})
	peer.Need(t, err)
	t.Cleanup(locator.Close)
	r := &router{t: t, locator: locator, rpc: hbaserpc.NewClient(hbaserpc.Options{})}
	t.Cleanup(r.rpc.Close)
	tb := c.table(t, routed.Qualifier)
	tb.run("create", "67", "6e") // at g and n
	victim := tb.placeRegions()
	r.await("a", "h", "k", "p")

	long, err := c.uncached.Locate(ctx, routed, bytes.Repeat([]byte("h"), 32767))
	if err != nil || string(long.Start) != "g" {
		t.Errorf("Locate() of the longest row = %+v, %v; want the region at g", long.Region, err)
	}
	r.readDuring("a pause of meta's server", true, func() {
		peer.Need(t, victim.Signal(syscall.SIGSTOP))
		time.Sleep(faultDuration)
		r.wantStale()
		peer.Need(t, victim.Signal(syscall.SIGCONT))
	})
	r.readDuring("a lost quorum", true, func() {
		peer.Need(t, errors.Join(c.members[0].Kill(), c.members[1].Kill()))
		poll.Until(t, time.Minute, "the survivor to send its clients away", func() bool {
			at, err := locator.Fresh(ctx, routed, []byte("a"))
			peer.Need(t, err)
			return at.Liveness == locate.Unknown
		})
		time.Sleep(faultDuration)
		if at, err := locator.Fresh(ctx, routed, []byte("p")); err != nil || at.Liveness != locate.Unknown {
			t.Errorf("Fresh() without a quorum = %+v, %v; want a place on a server of unknown liveness", at, err)
		}
		peer.Need(t, errors.Join(c.members[0].Launch(), c.members[1].Launch()))
	})
	r.readDuring("a crash of meta's server", true, func() { peer.Need(t, victim.Kill()) })
	r.readDuring("a split", false, func() { tb.run("split", "6a") })
}

// placeRegions puts hbase:meta and the last region on one server, which it returns, and the other regions on another.
func (tb *table) placeRegions() *peer.HBaseServer {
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

// outcome is the result of one read.
type outcome struct {
	wait               time.Duration // the longest look-up
	locateErr, readErr error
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
		if o.locateErr, o.readErr = err, err; err != nil {
			break
		}
		if o.readErr = at.Err(); o.readErr != nil {
			break
		}
		get := &hbaserpc.GetRequest{Region: hbaserpc.RegionSpecifier{Name: at.Name},
			Get: hbaserpc.Get{Row: []byte(row)}}
		var answer hbaserpc.GetResponse
		_, o.readErr = r.rpc.Call(ctx, at.Server.Address(), hbaserpc.ClientService, "Get", get, nil, &answer)
		if !hbaserpc.Elsewhere(o.readErr) {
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
			return r.read(row).readErr
		})
	}
}

// readDuring reads the rows of the healthy server during a fault, and until the cluster has recovered. Unless
// regionStaysOpen is set, the region of the rows h and k closes meanwhile, so for them only the look-ups must succeed.
func (r *router) readDuring(name string, regionStaysOpen bool, fault func()) {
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
				worst = outcome{
					max(worst.wait, o.wait), cmp.Or(worst.locateErr, o.locateErr), cmp.Or(worst.readErr, o.readErr),
				}
			}
			got := fmt.Sprintf("%s, row %s: %d reads, longest look-up %v, first errors %v and %v",
				name, row, reads, worst.wait, worst.locateErr, worst.readErr)
			failed := worst.locateErr != nil || worst.readErr != nil && (regionStaysOpen || row == "a")
			if reads == 0 || failed || worst.wait > longestWait {
				r.t.Errorf("%s; want no failure, and no look-up over %v", got, longestWait)
			} else {
				r.t.Log(got)
			}
		})
	}
	fault()
	r.await("p", "a", "h", "k")
}

// wantStale checks that the fault has taken effect: Locate returns a stale location with its age, and Fresh fails.
func (r *router) wantStale() {
	r.t.Helper()
	at, err := r.locator.Locate(r.t.Context(), routed, []byte("a"))
	if age := time.Since(at.Read); err != nil || !at.Stale || age < faultDuration/2 {
		r.t.Errorf("Locate() = %+v, %v; want a stale place from before the trouble", at, err)
	}
	if _, err := r.locator.Fresh(r.t.Context(), routed, []byte("a")); !errors.Is(err, locate.ErrMeta) {
		r.t.Errorf("Fresh() = %v; want ErrMeta", err)
	}
}
