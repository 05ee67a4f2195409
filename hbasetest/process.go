package hbasetest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the fake masters and region servers, and the faults that a test can inject: crashes, stops, aborts,
// pauses and failovers.

// sessionTimeout is HBase's default.
const sessionTimeout = 90 * time.Second

// process is a master or a region server. All its connections pause and die with it.
type process struct {
	name         payload.ServerName
	role         string // such as master:16000, which HBase writes into the header of its znodes
	znode        string // the path of its ephemeral znode
	session      *quorum.Session
	alive        context.Context
	kill         func()
	deathHandled chan error // gets the result of Cluster.handleDeath

	// mu guards the fields below.
	mu      sync.Mutex
	pauses  int
	resumed chan struct{} // closed when the last pause ends
}

// start starts a process with a port and a session, but no znode yet.
func (c *Cluster) start(role string, newServer func(payload.ServerName) *hbaserpc.Server) *process {
	c.t.Helper()
	port := c.listen(anyPort)
	p := &process{deathHandled: make(chan error, 1)}
	p.name = payload.ServerName{Host: "127.0.0.1", Port: uint16(port.Addr().(*net.TCPAddr).Port), StartCode: c.nextID()}
	p.role = fmt.Sprint(role, ":", p.name.Port)
	server := newServer(p.name)
	alive, die := context.WithCancel(c.ctx)
	p.alive, p.kill = alive, func() {
		die()
		server.Close()
		_ = port.Close() // Serve may not have begun
	}
	c.running.Go(func() { _ = server.Serve(listener{port, p}) }) // until it is closed
	c.t.Cleanup(p.kill)
	var err error
	p.session, err = quorum.Connect(c.ctx, quorum.Options{
		Timeout: sessionTimeout,
		Dial: func(ctx context.Context) (net.Conn, error) {
			if err := alive.Err(); err != nil {
				return nil, err
			}
			return p.trackConn(new(net.Dialer).DialContext(ctx, "tcp", c.address))
		},
	})
	c.must(err)
	c.t.Cleanup(func() {
		p.kill()
		p.session.Close()
	})
	return p
}

func (p *process) pause() (resume func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pauses++; p.pauses == 1 {
		p.resumed = make(chan struct{})
	}
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.pauses--; p.pauses == 0 {
			close(p.resumed)
		}
	})
}

func (p *process) paused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pauses > 0
}

// waitWhilePaused waits while the process is paused. It fails if the process is dead.
func (p *process) waitWhilePaused() error {
	p.mu.Lock()
	paused, thawed := p.pauses > 0, p.resumed
	p.mu.Unlock()
	if paused {
		select {
		case <-thawed:
		case <-p.alive.Done():
		}
	}
	return p.alive.Err()
}

// trackConn ties a new connection to the process, so that it pauses and closes with it.
func (p *process) trackConn(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &conn{c, p, context.AfterFunc(p.alive, func() { _ = c.Close() })}, nil
}

type listener struct {
	net.Listener
	owner *process
}

func (l listener) Accept() (net.Conn, error) { return l.owner.trackConn(l.Listener.Accept()) }

// conn sends nothing while its process is paused.
type conn struct {
	net.Conn
	owner   *process
	untrack func() bool
}

func (c *conn) Write(b []byte) (int, error) {
	if err := c.owner.waitWhilePaused(); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

func (c *conn) Close() error {
	c.untrack()
	return c.Conn.Close()
}

// Crash kills the master or a region server. Its port refuses connections, and the quorum records a crash and deletes
// its znode. The master then gives its regions to the other servers. While no master is active, they stay on the dead
// server, and a candidate of package election can take over.
func (c *Cluster) Crash(server payload.ServerName) {
	c.t.Helper()
	p := c.find(server)
	p.kill()
	for retry := time.Tick(time.Millisecond); ; { // until the quorum has noticed the end of the connection
		c.server.EndCrashed(znode.SessionID(p.session.ID()))
		select {
		case err := <-p.deathHandled:
			c.must(err)
			return
		case <-retry:
		}
	}
}

// Stop stops the master or a region server as planned: it deletes its znode, and exits. Its regions move as after a
// Crash. The quorum then records that a region server has reported no error.
func (c *Cluster) Stop(server payload.ServerName) {
	c.t.Helper()
	c.exit(c.find(server), hbasemodel.ExitStopped, "")
}

// Abort ends a region server with a fatal error. As with HBase, that first looks like a Stop, and the quorum learns the
// reason a moment later.
func (c *Cluster) Abort(server payload.ServerName, reason string) {
	c.t.Helper()
	if server == c.Master() {
		c.t.Fatalf("hbasetest: the quorum cannot tell a master's abort from its stop: call Stop")
	}
	c.exit(c.find(server), hbasemodel.ExitAborted, reason)
}

// exit lets a process give up its znode, and records how a region server has ended, as hquorum's checks do.
func (c *Cluster) exit(p *process, how hbasemodel.Exit, reason string) {
	c.t.Helper()
	if p.paused() {
		c.t.Fatalf("hbasetest: %s is paused, and cannot exit: resume or crash it", p.name)
	}
	isMaster := p.name == c.Master()
	_, stat, err := c.session.Get(c.ctx, p.znode)
	c.must(err)
	// The process dies as soon as its znode is gone, perhaps before the reply.
	if err := p.session.Delete(p.alive, p.znode, -1); p.alive.Err() == nil {
		c.must(err)
	}
	c.must(<-p.deathHandled)
	if !isMaster {
		c.must(c.server.RecordExits(c.ctx, []zkserver.Departure{{
			Session: znode.SessionID(p.session.ID()), Since: time.UnixMilli(stat.Ctime),
			Exit: string(how), AbortReason: reason,
		}}))
	}
}

// AddRegionServer starts another region server, and returns its name. It gets only regions that have no live server.
func (c *Cluster) AddRegionServer() payload.ServerName {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	name := c.startRegionServer()
	c.must(c.reassign())
	return name
}

func (c *Cluster) startRegionServer() payload.ServerName {
	c.t.Helper()
	p := c.start("regionserver", c.hbase.RegionServerAt)
	c.servers = append(c.servers, p)
	info := payload.RegionServerInfo{Version: &payload.VersionInfo{Version: fakehbase.Version}}
	c.must(c.register(p, "rs/"+p.name.String(), info))
	return p.name
}

// Pause freezes the master or a region server, as SIGSTOP or a long garbage collection does. It accepts connections,
// but answers nothing and sends no heartbeats until resume is called. After 90 s its session expires, and it dies.
func (c *Cluster) Pause(server payload.ServerName) (resume func()) {
	c.t.Helper()
	return c.find(server).pause()
}

// FailOver starts a backup master, crashes the active one if it still runs, and lets the backup take over. It returns
// the new master. It fails the test if another candidate has become the master.
func (c *Cluster) FailOver() payload.ServerName {
	c.t.Helper()
	backup := c.startBackup()
	if active := c.Master(); active.Host != "" {
		c.Crash(active)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.register(backup, "master", payload.Master{Server: backup.name})
	if errors.Is(err, zk.ErrNodeExists) {
		c.t.Fatalf("hbasetest: another candidate has become the master")
	}
	c.must(err)
	c.must(backup.session.Delete(c.ctx, backupPath(backup), -1))
	c.master = backup
	c.must(c.reassign())
	return backup.name
}

func backupPath(p *process) string { return parent + "backup-masters/" + p.name.String() }

func (c *Cluster) startBackup() *process {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.start("master", c.hbase.MasterServer)
	data := payload.Encode(p.role, payload.Master{Server: p.name})
	_, err := p.session.Create(c.ctx, backupPath(p), data, zk.FlagEphemeral, nil)
	c.must(err)
	return p
}

// register creates the ephemeral znode of a process, and runs handleDeath in the background.
func (c *Cluster) register(p *process, name string, value payload.Encodable) error {
	p.znode = parent + name
	_, err := p.session.Create(c.ctx, p.znode, payload.Encode(p.role, value), zk.FlagEphemeral, nil)
	if err == nil {
		c.running.Go(func() { p.deathHandled <- c.handleDeath(p) })
	}
	return err
}

// handleDeath waits until a process has lost its znode. It then kills the process, and reassigns its regions as a
// master would.
func (c *Cluster) handleDeath(p *process) error {
	for {
		_, stat, changed, err := c.session.Watch(c.ctx, p.znode)
		if err != nil {
			return err
		}
		if stat == nil || stat.EphemeralOwner != p.session.ID() {
			break
		}
		select {
		case <-changed:
		case <-c.ctx.Done():
		}
	}
	p.kill()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.master == p {
		c.master = nil
	}
	c.servers = slices.DeleteFunc(c.servers, func(s *process) bool { return s == p })
	return c.reassign()
}
