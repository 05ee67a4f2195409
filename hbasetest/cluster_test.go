package hbasetest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/quorum"
)

var items = payload.TableName{Namespace: "shop", Qualifier: "items"}

func need(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// client looks up and gets the row "h" of shop:items.
type client struct {
	t       *testing.T
	locator *locate.Locator
	rpc     *hbaserpc.Client
}

func start(t *testing.T) (*hbasetest.Cluster, client) {
	hbase := hbasetest.Start(t, 3)
	hbase.CreateTable("shop:items", "p", "g")
	locator, err := locate.New(locate.Options{Servers: hbase.Quorum()})
	need(t, err)
	t.Cleanup(locator.Close)
	rpc := hbaserpc.NewClient(hbaserpc.Options{})
	t.Cleanup(rpc.Close)
	return hbase, client{t, locator, rpc}
}

// await waits until the row is on a server with that liveness.
func (c client) await(server payload.ServerName, liveness locate.Liveness) (at locate.Location) {
	c.t.Helper()
	poll.Until(c.t, time.Minute, fmt.Sprintf("the row to be on %s, %s", server, liveness), func() bool {
		var err error
		if at, err = c.locator.Fresh(c.t.Context(), items, []byte("h")); err != nil {
			c.t.Log(err)
			return false
		}
		return at.Server == server && at.Liveness == liveness
	})
	return at
}

func (c client) get(ctx context.Context, at locate.Location) error {
	in := &hbaserpc.GetRequest{Region: hbaserpc.RegionSpecifier{Name: at.Name}, Get: hbaserpc.Get{Row: []byte("h")}}
	_, err := c.rpc.Call(ctx, at.Server.Address(), hbaserpc.ClientService, "Get", in, nil, &hbaserpc.GetResponse{})
	return err
}

func TestOnlyItsServerServesARegion(t *testing.T) {
	hbase, c := start(t)
	servers := hbase.RegionServers()
	at := c.await(servers[1], locate.Live)
	for name, change := range map[string]func(){
		"move":  func() { hbase.Move("shop:items", "h", servers[2]) },
		"split": func() { hbase.Split("shop:items", "k") },
	} {
		need(t, c.get(t.Context(), at))
		change()
		if err := c.get(t.Context(), at); !hbaserpc.Elsewhere(err) {
			t.Errorf("after a %s, Get at the old place = %v; want NotServingRegionException", name, err)
		}
		at = c.await(hbase.ServerOf("shop:items", "h"), locate.Live)
	}
	hbase.Move("hbase:meta", "", servers[1])
	if got := c.await(at.Server, locate.Live).Source; got != servers[1] {
		t.Errorf("after a move of hbase:meta, %s has answered; want %s", got, servers[1])
	}
}

func TestOnlyAMasterReassignsRegions(t *testing.T) {
	hbase, c := start(t)
	first, victim := hbase.Master(), hbase.ServerOf("shop:items", "h")
	hbase.Crash(first)
	hbase.Crash(victim)
	if err := c.get(t.Context(), c.await(victim, locate.Gone)); !errors.Is(err, hbaserpc.ErrUnreachable) {
		t.Errorf("Get at a crashed server = %v; want ErrUnreachable", err)
	}
	second := hbase.FailOver()
	hbase.Crash(hbase.ServerOf("hbase:meta", ""))
	need(t, c.get(t.Context(), c.await(hbase.RegionServers()[0], locate.Live)))
	if third := hbase.FailOver(); third == second || second == first || hbase.Master() != third {
		t.Errorf("got the masters %s, %s and %s, and Master() = %s; want three", first, second, third, hbase.Master())
	}
}

func TestPausedServerAnswersAfterResume(t *testing.T) {
	hbase, c := start(t)
	at := c.await(hbase.ServerOf("shop:items", "h"), locate.Live)
	resume := hbase.Pause(at.Server)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if err := c.get(ctx, at); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Get at a paused server = %v; want a timeout", err)
	}
	c.await(at.Server, locate.Live)
	resume()
	need(t, c.get(t.Context(), at))
	hbase.Pause(at.Server) // neither a crash nor the test's end waits for resume
	hbase.Crash(at.Server)
	hbase.Pause(hbase.Master())
}

func TestCandidateSucceedsTheMaster(t *testing.T) {
	hbase := hbasetest.Start(t, 1)
	session, err := quorum.Connect(t.Context(), quorum.Options{Servers: hbase.Quorum()})
	need(t, err)
	defer session.Close()
	me := payload.ServerName{Host: "127.0.0.1", Port: 1, StartCode: 1}
	candidate, err := election.New(election.Options{Client: session, Parent: "/hbase", Server: me})
	need(t, err)
	defer candidate.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := candidate.Campaign(ctx); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("Campaign() beside a master = %v; want a timeout", err)
	}
	hbase.Crash(hbase.Master())
	_, err = candidate.Campaign(t.Context())
	need(t, err)
}

func TestAddedServerGetsOrphanedRegions(t *testing.T) {
	hbase, c := start(t)
	for _, s := range hbase.RegionServers() {
		hbase.Stop(s)
	}
	need(t, c.get(t.Context(), c.await(hbase.AddRegionServer(), locate.Live)))
}

func TestDroppedTableCanBeCreatedAgain(t *testing.T) {
	hbase, c := start(t)
	at := c.await(hbase.ServerOf("shop:items", "h"), locate.Live)
	hbase.DisableTable("shop:items")
	if err := c.get(t.Context(), at); !hbaserpc.Elsewhere(err) {
		t.Errorf("Get in a disabled table = %v; want NotServingRegionException", err)
	}
	hbase.DropTable("shop:items")
	if _, err := c.locator.Fresh(t.Context(), items, nil); !errors.Is(err, locate.ErrNoTable) {
		t.Errorf("Fresh() in a dropped table = %v; want ErrNoTable", err)
	}
	hbase.CreateTable("shop:items")
	need(t, c.get(t.Context(), c.await(hbase.ServerOf("shop:items", "h"), locate.Live)))
}

func TestHBaseGoesOnWhileTheQuorumIsDisconnected(t *testing.T) {
	hbase, c := start(t)
	c.await(hbase.ServerOf("shop:items", "h"), locate.Live)
	for range 2 {
		reconnect := hbase.DisconnectQuorum()
		hbase.Crash(hbase.ServerOf("shop:items", "h"))
		hbase.Move("shop:items", "h", hbase.AddRegionServer())
		need(t, c.get(t.Context(), c.await(hbase.ServerOf("shop:items", "h"), locate.Unknown)))
		reconnect()
		c.await(hbase.ServerOf("shop:items", "h"), locate.Live)
	}
}

// panickingT turns the failure of a test into a panic.
type panickingT struct{ *testing.T }

func (panickingT) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func TestMistakesFailTheTest(t *testing.T) {
	hbase := hbasetest.Start(panickingT{t}, 1)
	hbase.CreateTable("a", "g")
	hbase.CreateTable("off")
	hbase.DisableTable("off")
	hbase.Pause(hbase.RegionServers()[0])
	hbase.DisconnectQuorum()
	for want, mistake := range map[string]func(){
		"want at least 1":          func() { hbasetest.Start(panickingT{t}, 0) },
		"the table a exists":       func() { hbase.CreateTable("a") },
		"want distinct rows":       func() { hbase.CreateTable("b", "g", "g") },
		"that are not empty":       func() { hbase.CreateTable("b", "") },
		"no table b":               func() { hbase.Split("b", "g") },
		"already starts at":        func() { hbase.Split("a", "g") },
		"not a live region server": func() { hbase.Move("a", "g", hbase.Master()) },
		"off is disabled":          func() { hbase.Split("off", "g") },
		"call DisableTable first":  func() { hbase.DropTable("a") },
		"call Stop":                func() { hbase.Abort(hbase.Master(), "why") },
		"is paused":                func() { hbase.Stop(hbase.RegionServers()[0]) },
		"already disconnected":     func() { hbase.DisconnectQuorum() },
		"not a live server":        func() { hbase.Crash(payload.ServerName{}) },
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("got the failure %q; want %q", got, want)
				}
			}()
			mistake()
		}()
	}
}

func BenchmarkStart(b *testing.B) {
	for b.Loop() {
		t := &exampleT{}
		hbasetest.Start(t, 3).CreateTable("orders", "g", "p")
		t.end()
	}
}
