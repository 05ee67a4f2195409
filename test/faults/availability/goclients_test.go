//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/roster"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// goParent is nested too deeply for hquorum status to mistake it for an HBase cluster.
const goParent = "/go/clients"

// goClients are a user's programs: a roster, a locator, a region server and a command. Each knows all servers. One
// set starts before the trouble, and another one in its middle.
type goClients struct {
	java    *clients
	servers []string
	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
	unready sync.WaitGroup // counts the programs that were not served yet

	mu    sync.Mutex
	waits []goWait
	lost  error // why region servers have lost their registrations
}

// startGo starts the first set, and waits until it is served. The caller must call close.
func (c *clients) startGo() (*goClients, error) {
	g := &goClients{java: c}
	g.ctx, g.stop = context.WithTimeout(c.t.Context(), 3*waitLimit)
	for _, s := range c.servers {
		g.servers = append(g.servers, s.addr)
	}
	session := peer.Client(c.t, g.servers[0], masterTimeout)
	defer session.Close()
	open := zk.WorldACL(zk.PermAll)
	meta := payload.MetaRegionServer{Server: payload.ServerName{Host: c.lab.IP, Port: 1}, State: payload.RegionOpen}
	_, err := session.Multi(&zk.CreateRequest{Path: "/go", Acl: open}, &zk.CreateRequest{Path: goParent, Acl: open},
		&zk.CreateRequest{Path: goParent + "/meta-region-server", Data: payload.Encode("test:1", meta), Acl: open})
	if err == nil {
		g.start("early", 0)
		g.unready.Wait()
	}
	return g, err
}

func (g *goClients) close() {
	g.stop()
	g.running.Wait()
}

// A goProgram reports the result of each attempt. If it returns an error, the test fails.
type goProgram func(report func(error)) error

// start starts a set of programs after a delay.
func (g *goClients) start(set string, delay time.Duration) {
	for name, program := range map[string]goProgram{
		"roster": g.roster, "locator": g.locator, "region server": g.regionServer, "command": g.command,
	} {
		g.unready.Add(1)
		g.running.Go(func() {
			_ = timeouts.Sleep(g.ctx, delay) // the program notices an early end
			g.run(set+" "+name, program)
		})
	}
}

// run records how long a program waits: for its first success, and from each failure to the next success.
func (g *goClients) run(name string, program goProgram) {
	ready := sync.OnceFunc(g.unready.Done)
	defer ready()
	wait := &goWait{who: name, from: time.Now()}
	end := func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		if wait != nil {
			wait.until = time.Now()
			g.waits, wait = append(g.waits, *wait), nil
		}
	}
	defer end()
	err := program(func(err error) {
		switch {
		case g.ctx.Err() != nil:
		case err == nil:
			end()
			ready()
		case wait == nil:
			wait = &goWait{who: name, from: time.Now(), failure: err}
		default:
			wait.failure = err
		}
	})
	if err != nil && g.ctx.Err() == nil {
		g.java.t.Errorf("the %s: got %v; want no error", name, err)
	}
}

func (g *goClients) roster(report func(error)) error {
	for _, err := range roster.Follow(g.ctx, roster.Options{Servers: g.servers, Parent: goParent}) {
		report(err)
	}
	return nil
}

func (g *goClients) locator(report func(error)) error {
	source, err := zksource.New(zksource.Options{Servers: g.servers, Roots: []string{goParent}})
	if err != nil {
		return err
	}
	l, err := locate.New(locate.Options{Source: source, Parent: goParent})
	if err != nil {
		return err
	}
	defer l.Close()
	for timeouts.Sleep(g.ctx, 50*ms) == nil {
		_, err := l.Fresh(g.ctx, locate.MetaTable, nil)
		report(err)
	}
	return nil
}

func (g *goClients) regionServer(report func(error)) error {
	port, err := net.Listen("tcp", g.java.lab.IP+":0") // without it, the server would seem to have crashed
	if err != nil {
		return err
	}
	peer.EndWith(g.java.t, port.Close)
	name := payload.ServerName{Host: g.java.lab.IP, Port: uint16(port.Addr().(*net.TCPAddr).Port), StartCode: 1}
	session, err := quorum.Connect(g.ctx, quorum.Options{Servers: g.servers, Timeout: masterTimeout})
	if err != nil {
		return err
	}
	defer session.Close()
	me, err := liveness.Register(g.ctx, session, liveness.Options{Server: name, Parent: goParent})
	if err != nil {
		return err
	}
	report(nil)
	<-g.ctx.Done()
	g.mu.Lock()
	defer g.mu.Unlock()
	if state := me.State(); state.Phase == liveness.Lost {
		g.lost = errors.Join(g.lost, errors.New(state.Explanation))
	}
	return nil
}

// command repeats hquorum zk until it succeeds. A site of ZooKeepers has no such command.
func (g *goClients) command(report func(error)) error {
	newest := g.java.servers[len(g.servers)-1].hquorum
	for newest != nil && g.ctx.Err() == nil {
		ls := g.java.outside.Command(newest.Binary(), "zk", "--zk", strings.Join(g.servers, ","), "ls", goParent)
		output, err := ls.CombinedOutput()
		if err == nil {
			break
		}
		report(fmt.Errorf("%w: %s", err, output))
		time.Sleep(500 * ms)
	}
	report(nil)
	return nil
}
