package hbasetest

import (
	"errors"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/shim/znode"
)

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
		case err := <-p.buried:
			c.need(err)
			return
		case <-retry:
		}
	}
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
	c.need(err)
	c.need(backup.session.Delete(c.ctx, backupPath(backup), -1))
	c.master = backup
	c.need(c.reassign())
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
	c.need(err)
	return p
}

// register creates the ephemeral znode of a process, and buries the process when it has lost that znode.
func (c *Cluster) register(p *process, name string, value payload.Encodable) error {
	_, err := p.session.Create(c.ctx, parent+name, payload.Encode(p.role, value), zk.FlagEphemeral, nil)
	if err == nil {
		c.running.Go(func() { p.buried <- c.bury(p, parent+name) })
	}
	return err
}

// bury waits until a process has lost its znode, and then does what it and the master would do.
func (c *Cluster) bury(p *process, path string) error {
	for {
		_, stat, changed, err := c.session.Watch(c.ctx, path)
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
