package locate

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/dashboard"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestFakeAgreesWithHBase takes hbasetest and a real HBase through the same steps, and compares what a program sees.
func TestFakeAgreesWithHBase(t *testing.T) {
	suite.In(t, suite.Lookups)
	var fake, real []string
	t.Run("fake", func(t *testing.T) { fake = watchSteps(t, hbasetest.Start(t, 2)) })
	t.Run("real", func(t *testing.T) { real = watchSteps(t, startReal(t)) })
	if fake != nil && real != nil && !slices.Equal(fake, real) {
		t.Errorf("with hbasetest, a program sees\n%s\nwant, as with HBase,\n%s",
			strings.Join(fake, "\n"), strings.Join(real, "\n"))
	}
}

// controlledHBase is an HBase with two region servers that a test can control: either hbasetest or a real one.
type controlledHBase interface {
	Quorum() []string
	Master() payload.ServerName
	RegionServers() []payload.ServerName
	CreateTable(table string, splits ...string)
	Split(table, row string)
	Move(table, row string, to payload.ServerName)
	DisableTable(table string)
	DropTable(table string)
	AddRegionServer() payload.ServerName
	Stop(payload.ServerName)
	Abort(server payload.ServerName, reason string)
	Crash(payload.ServerName)
	Pause(payload.ServerName) (resume func())
	FailOver() payload.ServerName
	DisconnectQuorum() (reconnect func())
}

// abortReason is also in testdata/Fatal.java.
const abortReason = "the disk is full"

// watchSteps returns what a program has seen after each step.
func watchSteps(t *testing.T, hbase controlledHBase) []string {
	servers := hbase.RegionServers()
	hbase.CreateTable("orders")
	hbase.Move("hbase:meta", "", servers[0])
	hbase.Move("orders", "", servers[0])
	p := startProgram(t, hbase)

	p.await("the verdict", lookout.Healthy, p.verdict)
	p.record("liveness", []string{p.event(), p.event()})
	p.record("the dashboard has the region", strings.Contains(p.page("/table?name=orders"), p.locate("a").Encoded))
	p.record("a candidate without a parent stays out", errors.Is(p.campaign(""), election.ErrHBase))
	p.record("a candidate waits", errors.Is(p.campaign("/hbase"), context.DeadlineExceeded))

	whole := p.locate("a")
	hbase.Split("orders", "k")
	p.await("after a split", "[,k) rs0 live OPEN; [k,) rs0 live OPEN; ", p.regions)
	p.record("the parent region", p.get(whole))

	second := p.locate("m")
	hbase.Move("orders", "m", servers[1])
	p.await("after a move", "[,k) rs0 live OPEN; [k,) rs1 live OPEN; ", p.regions)
	p.record("the old place", p.get(second))

	second = p.locate("m")
	resume := hbase.Pause(servers[1])
	p.record("a paused server", p.get(second))
	p.record("during the pause", p.regions())
	resume()
	p.await("after the pause", "served", func() any { return p.get(second) })

	hbase.Crash(servers[1])
	p.record("a crashed server", p.get(second))
	p.await("after a crash", "[,k) rs0 live OPEN; [k,) rs0 live OPEN; ", p.regions)
	p.record("liveness", p.event())

	next := hbase.FailOver()
	p.names[next] = "m1"
	p.await("after a failover", "m1 with 0 backups", p.masters)
	p.record("after the failover", p.regions())

	p.watchExits(hbase)

	reconnect := hbase.DisconnectQuorum()
	p.record("liveness", p.event())
	p.await("without the quorum", "[,k) rs0 unknown OPEN; [k,) rs0 unknown OPEN; ", p.regions)
	reconnect()
	p.record("liveness", p.event())
	p.await("with the quorum", "[,k) rs0 live OPEN; [k,) rs0 live OPEN; ", p.regions)

	second = p.locate("m")
	hbase.DisableTable("orders")
	p.await("a disabled table", "DISABLED", p.tableState)
	p.record("its regions", p.regions())
	p.record("its last place", p.get(second))
	hbase.DropTable("orders")
	p.await("a dropped table", "none", p.tableState)
	p.record("its regions", p.regions())

	hbase.Stop(next)
	p.await("after the master's stop", "none", p.masters)
	p.record("departures", p.departures())
	return p.observations
}

// watchExits adds two region servers, of which one stops and the other aborts.
func (p *program) watchExits(hbase controlledHBase) {
	for _, want := range []hbasemodel.Exit{hbasemodel.ExitStopped, hbasemodel.ExitAborted} {
		added := hbase.AddRegionServer()
		p.names[added] = "the one that " + string(want)
		p.record("liveness", p.event())
		if want == hbasemodel.ExitStopped {
			hbase.Stop(added)
		} else {
			hbase.Abort(added, abortReason)
		}
		p.record("liveness", p.event())
		p.await("the exit", want, func() any { return p.snapshot().Departures.Rows[0].Exit })
		p.record("it has a reason", strings.Contains(p.snapshot().Departures.Rows[0].AbortReason, abortReason))
	}
}

// program uses the public packages, and knows only the quorum's address.
type program struct {
	t            *testing.T
	servers      []string
	names        map[payload.ServerName]string
	locator      *locate.Locator
	rpc          *hbaserpc.Client
	lookout      *lookout.Lookout
	watcher      *liveness.Watcher
	observations []string
}

var orders = payload.TableName{Qualifier: "orders"}

func startProgram(t *testing.T, hbase controlledHBase) *program {
	servers := hbase.RegionServers()
	p := &program{
		t: t, servers: hbase.Quorum(), rpc: hbaserpc.NewClient(hbaserpc.Options{}),
		names: map[payload.ServerName]string{hbase.Master(): "m0", servers[0]: "rs0", servers[1]: "rs1"},
	}
	t.Cleanup(p.rpc.Close)
	source, err := zksource.New(zksource.Options{Servers: p.servers})
	peer.Need(t, err)
	p.locator, err = locate.New(locate.Options{Servers: p.servers, TTL: -1, Timeout: time.Minute})
	peer.Need(t, err)
	t.Cleanup(p.locator.Close)
	p.lookout = lookout.New(lookout.Options{Quorum: source})
	var running sync.WaitGroup
	running.Go(func() { _ = p.lookout.Run(t.Context()) }) // until the test ends
	t.Cleanup(running.Wait)
	p.watcher = liveness.WatchSource(source.WithoutQueues(), liveness.WatchOptions{Parent: "/hbase"})
	t.Cleanup(p.watcher.Close)
	return p
}

func (p *program) record(what string, value any) {
	p.observations = append(p.observations, fmt.Sprint(what, ": ", value))
	p.t.Log(p.observations[len(p.observations)-1])
}

func (p *program) await(what string, want any, get func() any) {
	p.t.Helper()
	var last any
	poll.Until(p.t, 4*time.Minute, fmt.Sprintf("%s: %v", what, want), func() bool {
		if got := get(); got != last {
			last = got
			p.t.Logf("%s: got %v", what, got)
		}
		return last == want
	})
	p.record(what, last)
}

func (p *program) verdict() any {
	found, err := p.lookout.Anomalies("/hbase")
	if err != nil {
		return err.Error()
	}
	if v := found.Verdict; v.State != lookout.Healthy {
		return fmt.Sprintf("%s: %s (%s)", v.State, v.Headline, v.Unchecked)
	}
	return lookout.Healthy
}

func (p *program) page(target string) string {
	w := httptest.NewRecorder()
	dashboard.Handler(p.lookout, dashboard.Options{}).ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	return w.Body.String()
}

func (p *program) locate(row string) locate.Location {
	at, err := p.locator.Fresh(p.t.Context(), orders, []byte(row))
	peer.Need(p.t, err)
	return at
}

func (p *program) regions() any {
	all, err := p.locator.Regions(p.t.Context(), orders)
	if err != nil {
		return err.Error()
	}
	var text strings.Builder
	for _, r := range all {
		fmt.Fprintf(&text, "[%s,%s) %s %s %s; ", []byte(r.Start), []byte(r.End), p.names[r.Server], r.Liveness, r.State)
	}
	return text.String()
}

// get reads a row at a location, and returns a word for the outcome.
func (p *program) get(at locate.Location) string {
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Second)
	defer cancel()
	in := &hbaserpc.GetRequest{Region: hbaserpc.RegionSpecifier{Name: at.Name}, Get: hbaserpc.Get{Row: []byte("m")}}
	_, err := p.rpc.Call(ctx, at.Server.Address(), hbaserpc.ClientService, "Get", in, nil, &hbaserpc.GetResponse{})
	switch {
	case err == nil:
		return "served"
	case hbaserpc.Elsewhere(err):
		return "elsewhere"
	case errors.Is(err, context.DeadlineExceeded):
		return "silent"
	case errors.Is(err, hbaserpc.ErrUnreachable), errors.Is(err, hbaserpc.ErrLost):
		return "unreachable"
	}
	return err.Error()
}

func (p *program) campaign(parent string) error {
	session, err := quorum.Connect(p.t.Context(), quorum.Options{Servers: p.servers})
	peer.Need(p.t, err)
	defer session.Close()
	me := payload.ServerName{Host: "127.0.0.1", Port: 1, StartCode: 1}
	candidate, err := election.New(election.Options{Client: session, Parent: parent, Server: me})
	peer.Need(p.t, err)
	defer candidate.Close()
	ctx, cancel := context.WithTimeout(p.t.Context(), 3*time.Second)
	defer cancel()
	_, err = candidate.Campaign(ctx)
	return err
}

// event returns the next event of package liveness. It skips Explained, which depends on when the cause is learned.
func (p *program) event() string {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	event, err := p.watcher.Next(ctx)
	peer.Need(p.t, err)
	switch e := event.(type) {
	case liveness.Explained:
		return p.event()
	case liveness.Offline:
		return fmt.Sprintf("%s is offline: %s, crashed: %v", p.names[e.Server], e.Cause, e.Departure.Crashed)
	}
	return fmt.Sprintf("%T", event)
}

func (p *program) masters() any {
	now, err := p.lookout.Model().Snapshot("/hbase")
	if err != nil || now.Masters.Active == nil {
		return "none"
	}
	return fmt.Sprintf("%s with %d backups", p.names[now.Masters.Active.Server], len(now.Masters.Backups))
}

func (p *program) snapshot() *hbasemodel.Snapshot {
	now, err := p.lookout.Model().Snapshot("/hbase")
	peer.Need(p.t, err)
	return now
}

func (p *program) tableState() any {
	for _, table := range p.snapshot().Tables.Rows {
		if table.Name == orders.Qualifier {
			return table.State.String()
		}
	}
	return "none"
}

// departures lists the departures of the cluster's own servers.
func (p *program) departures() (all []string) {
	for _, d := range p.snapshot().Departures.Rows {
		if name := p.names[d.Server]; name != "" {
			all = append(all, fmt.Sprintf("%s %s: %s, %s, failed: %v;", d.Role, name, d.Cause, d.Words(), d.Failed()))
		}
	}
	return all
}

// realHBase implements controlledHBase with real HBase processes.
type realHBase struct {
	*cluster
	t *testing.T
}

func startReal(t *testing.T) realHBase {
	h := realHBase{startCluster(t, peer.HBase26), t}
	peer.Need(t, h.hbase.AddClass(t.Context(), "testdata/Fatal.java"))
	// The members learn of aborts from the web UI.
	h.start(peer.Master, fmt.Sprint("hbase.master.info.port=", h.freePort()),
		"hbase.master.info.bindAddress=127.0.0.1", "hbase.regionserver.info.bindAddress=127.0.0.1")
	peer.Need(t, h.hbase.AwaitStatus(t.Context(), 4*time.Minute, "a backup master", func(s peer.Status) bool {
		return len(s.Backups) == 1
	}))
	return h
}

func (h realHBase) freePort() int {
	port, err := peer.FreePort()
	peer.Need(h.t, err)
	return port
}

func (h realHBase) start(role peer.Role, properties ...string) *peer.HBaseServer {
	process, err := h.hbase.StartAt(role, h.freePort(), properties...)
	peer.Need(h.t, err)
	return process
}

func (h realHBase) Quorum() []string { return []string{h.servers} }

func (h realHBase) status() peer.Status {
	status, err := h.java.Status(h.t.Context())
	peer.Need(h.t, err)
	return status
}

func (h realHBase) parse(name string) payload.ServerName {
	server, err := payload.ParseServerName(name)
	peer.Need(h.t, err)
	return server
}

func (h realHBase) Master() payload.ServerName { return h.parse(h.status().Active) }

func (h realHBase) RegionServers() (all []payload.ServerName) {
	for _, name := range slices.Sorted(slices.Values(h.status().RegionServers)) {
		all = append(all, h.parse(name))
	}
	return all
}

func (h realHBase) CreateTable(table string, splits ...string) {
	peer.Need(h.t, h.java.Create(h.t.Context(), table, "cf"))
	for _, row := range splits {
		h.Split(table, row)
	}
}

func (h realHBase) Split(table, row string) { h.table(h.t, table).run("split", fmt.Sprintf("%x", row)) }

func (h realHBase) Move(table, row string, to payload.ServerName) {
	name, err := locate.ParseTable(table)
	peer.Need(h.t, err)
	poll.Until(h.t, 2*time.Minute, "a region to move", func() bool {
		at, err := h.uncached.Locate(h.t.Context(), name, []byte(row))
		if err == nil && at.Server != to {
			peer.Need(h.t, h.java.Move(h.t.Context(), at.Encoded, to.String()))
		}
		return err == nil && at.Server == to && at.Err() == nil
	})
}

func (h realHBase) process(server payload.ServerName) *peer.HBaseServer {
	process, err := h.hbase.ByName(server.String())
	peer.Need(h.t, err)
	return process
}

func (h realHBase) Crash(server payload.ServerName) { peer.Need(h.t, h.process(server).Kill()) }

func (h realHBase) Pause(server payload.ServerName) (resume func()) {
	peer.Need(h.t, h.process(server).Signal(syscall.SIGSTOP))
	return func() { peer.Need(h.t, h.process(server).Signal(syscall.SIGCONT)) }
}

func (h realHBase) FailOver() payload.ServerName {
	status := h.status()
	h.Crash(h.parse(status.Active))
	return h.parse(status.Backups[0])
}

func (h realHBase) DisableTable(table string) { h.table(h.t, table).run("disable") }

func (h realHBase) DropTable(table string) { h.table(h.t, table).run("drop") }

func (h realHBase) AddRegionServer() payload.ServerName {
	h.awaitMaster()
	process := h.start(peer.RegionServer, "hbase.coprocessor.regionserver.classes=Fatal")
	poll.Until(h.t, 4*time.Minute, "another region server", func() bool { return process.Said("Serving as") })
	all := h.RegionServers()
	return all[slices.IndexFunc(all, func(s payload.ServerName) bool { return int(s.Port) == process.Port })]
}

func (h realHBase) awaitMaster() { peer.Need(h.t, h.java.AwaitInitialised(h.t.Context())) }

// Stop asks the master to stop, because SIGTERM may end it without a word to the quorum.
func (h realHBase) Stop(server payload.ServerName) {
	if process := h.process(server); process.Role == peer.RegionServer {
		peer.Need(h.t, process.Signal(syscall.SIGTERM))
		return
	}
	peer.Need(h.t, h.java.Do(h.t.Context(), nil, "run", "Fatal", "stop-master"))
}

func (h realHBase) Abort(server payload.ServerName, _ string) {
	peer.Need(h.t, h.java.Do(h.t.Context(), nil, "run", "Fatal", "abort", server.String()))
}

func (h realHBase) DisconnectQuorum() (reconnect func()) {
	for _, m := range h.members {
		peer.Need(h.t, m.Kill())
	}
	return func() {
		for _, m := range h.members {
			peer.Need(h.t, m.Launch())
		}
	}
}
