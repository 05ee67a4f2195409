package hbasetest

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/store/mem"
	"github.com/hquorum/hquorum/shim/znode"
)

const parent, anyPort = "/hbase/", "127.0.0.1:0"

// T is the part of testing.TB that a Cluster uses.
type T interface {
	Helper()
	Cleanup(func())
	Fatalf(format string, args ...any)
}

// Cluster is a fake HBase with its quorum. Create it with Start.
type Cluster struct {
	t       T
	ctx     context.Context // ends with the test
	running sync.WaitGroup
	server  *zkserver.Server
	address string          // of the quorum, for the fake's own sessions
	public  string          // of the quorum, for the program under test
	session *quorum.Session // writes the persistent znodes
	hbase   *fakehbase.HBase

	// mu guards the fields below.
	mu      sync.Mutex
	master  *process   // nil if none is active
	servers []*process // the live region servers
	meta    payload.ServerName
	regions []fakehbase.Region
	tables  []hbaserpc.TableSchema
	lastID  int64 // of a region or a process
	// closePublic closes the public port and its connections. It is nil while they are closed.
	closePublic func()
}

// Start starts a quorum, an active master and some region servers, of which the first has hbase:meta. All of them end
// with the test.
func Start(t T, regionServers int) *Cluster {
	t.Helper()
	if regionServers < 1 {
		t.Fatalf("hbasetest: got %d region servers; want at least 1", regionServers)
	}
	c := &Cluster{t: t, hbase: fakehbase.New()}
	c.startQuorum()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range []string{"", "rs", "backup-masters", "draining", "table", "splitWAL"} {
		_, err := c.session.Create(c.ctx, path.Join(parent, name), nil, 0, zk.WorldACL(zk.PermAll))
		c.must(err)
	}
	c.master = c.start("master", c.hbase.MasterServer)
	c.must(c.register(c.master, "master", payload.Master{Server: c.master.name}))
	c.must(c.write("hbaseid", payload.ClusterID{ID: rand.Text()}))
	c.must(c.write("running", payload.NewClusterUp(time.Now())))
	for range regionServers {
		c.startRegionServer()
	}
	c.must(c.write("table/hbase:meta", payload.Table{State: payload.TableEnabled}))
	c.must(c.moveMeta(c.servers[0].name))
	return c
}

func (c *Cluster) startQuorum() {
	c.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	c.ctx = ctx
	c.t.Cleanup(c.running.Wait)
	c.t.Cleanup(cancel)
	var err error
	c.server, err = zkserver.New(ctx, zkserver.Config{
		MaxClientCnxns: -1,
		Noted:          func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) },
	}, mem.New())
	c.must(err)
	c.t.Cleanup(func() {
		cancel()
		_ = c.server.Close() // its data is of no use any more
	})
	c.server.SetPublicity(publicity{})
	public := c.listen(anyPort)
	c.public = public.Addr().String()
	c.servePublic(public)
	port := c.listen(anyPort)
	c.address = port.Addr().String()
	c.running.Go(func() { _ = c.server.Serve(port) }) // until it is closed
	c.session, err = quorum.Connect(ctx, quorum.Options{Servers: []string{c.address}, Timeout: sessionTimeout})
	c.must(err)
	c.t.Cleanup(c.session.Close)
}

// publicity lets every client learn why a server has aborted, as hquorum does for an HBase without ACLs.
type publicity struct{}

func (publicity) MemberName(string) string { return "" }

func (publicity) Shows(znode.Path) (servers, abortReasons bool) { return false, true }

// servePublic serves the program under test.
func (c *Cluster) servePublic(port net.Listener) {
	open, cancel := context.WithCancel(c.ctx)
	c.closePublic = func() {
		_ = port.Close() // it has no data to lose
		cancel()
	}
	c.running.Go(func() { _ = c.server.Serve(listener{port, &process{alive: open}}) }) // until it is closed
}

// DisconnectQuorum takes the quorum away from the program under test: its connections end, and new ones are refused
// until reconnect is called. The fake HBase goes on, so you can crash servers and move regions meanwhile. The program's
// own sessions expire after their timeouts.
func (c *Cluster) DisconnectQuorum() (reconnect func()) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closePublic == nil {
		c.t.Fatalf("hbasetest: the quorum is already disconnected")
	}
	c.closePublic()
	c.closePublic = nil
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.servePublic(c.listen(c.public))
	})
}

func (c *Cluster) listen(address string) net.Listener {
	c.t.Helper()
	port, err := net.Listen("tcp", address)
	c.must(err)
	return port
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("hbasetest: %v", err)
	}
}

// write creates or replaces a persistent znode of the cluster.
func (c *Cluster) write(name string, value payload.Encodable) error {
	data := payload.Encode(c.master.role, value)
	_, err := c.session.Create(c.ctx, parent+name, data, 0, nil)
	if errors.Is(err, zk.ErrNodeExists) {
		_, err = c.session.Set(c.ctx, parent+name, data, -1)
	}
	return err
}

// nextID returns the time in milliseconds, as a start code or a region's id. No two results are the same.
func (c *Cluster) nextID() int64 {
	c.lastID = max(c.lastID+1, time.Now().UnixMilli())
	return c.lastID
}

// Quorum returns the quorum's address, for the field Servers of any package's Options.
func (c *Cluster) Quorum() []string { return []string{c.public} }

// Master returns the fake active master. After the end of that master, it returns the zero value until FailOver.
func (c *Cluster) Master() payload.ServerName {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.master == nil {
		return payload.ServerName{}
	}
	return c.master.name
}

// RegionServers returns the fake region servers that still run, in the order of their start.
func (c *Cluster) RegionServers() []payload.ServerName {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.live()
}

func (c *Cluster) live() (names []payload.ServerName) {
	for _, p := range c.servers {
		names = append(names, p.name)
	}
	return names
}

// find returns the live master or region server with that name.
func (c *Cluster) find(name payload.ServerName) *process {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.master != nil && c.master.name == name {
		return c.master
	}
	i := slices.Index(c.live(), name)
	if i < 0 {
		c.t.Fatalf("hbasetest: %s is not a live server of this cluster", name)
	}
	return c.servers[i]
}
