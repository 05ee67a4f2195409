// Package historytest writes the transaction log of an HBase cluster at work, in ZooKeeper's format. The same
// transactions can fall into a burst or be spread over a day, which a real server cannot do in a test.
package historytest

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// Work describes a cluster under /hbase with one replication peer, and what happens to it.
type Work struct {
	Servers, Tables int
	// Rolls is how often a WAL is rolled. The region servers take turns, and each advances its position in between.
	Rolls int
	// Restarts is how many of those rolls come with a restart of the region server. It is at most Rolls.
	Restarts int
	// Failover, if set, is how long the cluster has no master, halfway through. It must be shorter than a turn.
	Failover time.Duration
}

// Write writes the log into dir. It spreads the work evenly between two times.
func (w Work) Write(dir string, from, until time.Time) error {
	log, err := persistence.NewLog(dir, 0, 1)
	if err != nil {
		return err
	}
	c := &cluster{log: log, now: from}
	c.start(w)
	turn := until.Sub(from) / time.Duration(w.Rolls)
	for n := range w.Rolls {
		c.now = from.Add(time.Duration(n) * turn)
		s := c.servers[n%w.Servers]
		if n == w.Rolls/2 && w.Failover > 0 {
			c.write(c.master, record.Change{Kind: record.ZnodeDeleted, Path: "/hbase/master"}, ended(c.master))
			c.now = c.now.Add(w.Failover)
			c.startMaster()
			continue
		}
		c.roll(s)
		if (n+1)*w.Restarts/w.Rolls > n*w.Restarts/w.Rolls {
			c.stop(s)
			c.now = c.now.Add(min(3*time.Second, turn/2))
			c.join(s)
		}
	}
	return errors.Join(c.err, log.Close())
}

type cluster struct {
	log     *persistence.Log
	err     error // the first error of log
	now     time.Time
	zxid    znode.Zxid
	master  znode.SessionID
	servers []*server
}

type server struct {
	name    payload.ServerName
	session znode.SessionID
	wal     string
}

func (s *server) queues() string { return "/replication/rs/" + s.name.String() }

func (c *cluster) start(w Work) {
	c.master = c.connect()
	for _, dir := range []string{
		"", "/rs", "/backup-masters", "/draining", "/table", "/replication", "/replication/rs", "/replication/peers",
	} {
		c.create(c.master, dir, nil)
	}
	c.startMaster()
	c.create(c.master, "/hbaseid", encode(payload.ClusterID{ID: "40d1566f-8146-492e-9d35-ae9319a777b0"}))
	c.create(c.master, "/running", encode(payload.NewClusterUp(c.now)))
	const clusterKeyField = "PBUF\x0a"
	peer := protowire.AppendString([]byte(clusterKeyField), "dr.test:2181:/hbase")
	c.create(c.master, "/replication/peers/dr", payload.Seal("master:16000", peer))
	c.create(c.master, "/replication/peers/dr/peer-state", encode(znodes.ReplicationState{}))
	for n := range w.Tables {
		c.create(c.master, fmt.Sprint("/table/table", n), encode(payload.Table{}))
	}
	for n := range w.Servers + 1 { // the last one has hbase:meta, and takes no turn
		c.servers = append(c.servers, &server{name: payload.ServerName{Host: fmt.Sprintf("rs%d.test", n), Port: 16020}})
		c.join(c.servers[n])
	}
	meta := payload.MetaRegionServer{Server: c.servers[w.Servers].name, State: payload.RegionOpen}
	c.create(c.master, "/meta-region-server", encode(meta))
}

func (c *cluster) startMaster() {
	c.master = c.connect()
	name := payload.ServerName{Host: "master.test", Port: 16000, StartCode: c.now.UnixMilli()}
	c.register(c.master, "/master", encode(payload.Master{Server: name}))
}

func (c *cluster) join(s *server) {
	s.name.StartCode, s.session = max(c.now.UnixMilli(), s.name.StartCode+1), c.connect()
	c.register(s.session, "/rs/"+s.name.String(), payload.Encode("regionserver:16020", payload.RegionServerInfo{}))
	c.create(s.session, s.queues(), nil)
	c.create(s.session, s.queues()+"/dr", nil)
	c.openWAL(s)
}

func (c *cluster) openWAL(s *server) {
	name := strings.ReplaceAll(s.name.String(), ",", "%2C")
	s.wal = fmt.Sprint(s.queues(), "/dr/", name, ".", c.now.UnixMilli()+int64(c.zxid))
	c.create(s.session, s.wal, encode(znodes.Position{}))
}

func (c *cluster) roll(s *server) {
	old := s.wal
	position := encode(znodes.Position{Position: int64(c.zxid)})
	c.write(s.session, record.Change{Kind: record.DataSet, Path: path(old), Data: position})
	c.openWAL(s)
	c.write(s.session, deleted(old))
}

func (c *cluster) stop(s *server) {
	c.write(s.session, deleted(s.wal), deleted(s.queues()+"/dr"), deleted(s.queues()))
	c.write(s.session, deleted("/rs/"+s.name.String()))
	c.write(s.session, ended(s.session))
}

func (c *cluster) connect() znode.SessionID {
	id := znode.SessionID(c.zxid + 1)
	c.write(id, record.Change{Kind: record.SessionSet, ID: id, Session: &record.Session{Timeout: 90_000}})
	return id
}

func (c *cluster) create(by znode.SessionID, rel string, data []byte) {
	c.write(by, record.Change{Kind: record.ZnodeCreated, Path: path(rel), Data: data, ACL: znode.OpenACL})
}

func (c *cluster) register(by znode.SessionID, rel string, data []byte) {
	c.write(by, record.Change{
		Kind: record.ZnodeCreated, Path: path(rel), Data: data, ACL: znode.OpenACL, Owner: znode.Owner(by),
	})
}

func (c *cluster) write(by znode.SessionID, changes ...record.Change) {
	c.zxid++
	txn := &datatree.Txn{Session: by, Request: 1, Zxid: c.zxid, Time: c.now.UnixMilli()}
	for _, change := range changes {
		txn.Add(change, 1)
	}
	if c.err == nil {
		c.err = c.log.Write(txn.Append(nil))
	}
}

func path(rel string) znode.Path        { return znode.Path("/hbase" + rel) }
func encode(m payload.Encodable) []byte { return payload.Encode("master:16000", m) }
func deleted(rel string) record.Change {
	return record.Change{Kind: record.ZnodeDeleted, Path: path(rel)}
}
func ended(id znode.SessionID) record.Change { return record.Change{Kind: record.SessionEnded, ID: id} }
