package browser

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/quorum"
)

// sessionTimeout limits how long a server can be paused. It is reported as paused after a third of the timeout, and the
// pages are checked in the remaining time.
const sessionTimeout = 4 * time.Minute

var orders = payload.TableName{Namespace: "default", Qualifier: "orders"}

// fakeCluster simulates an HBase with one table on a real quorum. The first region server hosts hbase:meta.
type fakeCluster struct {
	t       *testing.T
	address string          // of a member of the quorum
	session *quorum.Session // writes the persistent znodes
	hbase   *fakehbase.HBase

	master, backup *process
	servers        []*process
	state          payload.TableState
	splits         []string // the regions' start keys, sorted; nil if there is no table
}

// process is a master or a region server.
type process struct {
	name    payload.ServerName
	session *quorum.Session
	crash   func()
	running sync.RWMutex // locked while the process is paused
}

func newFakeCluster(t *testing.T, address string) *fakeCluster {
	p := &fakeCluster{t: t, address: address, hbase: fakehbase.New()}
	p.session = p.start(0, p.hbase.MasterServer).session
	for _, name := range []string{"", "/rs", "/backup-masters", "/draining", "/table", "/splitWAL"} {
		p.create(p.session, name, nil, 0)
	}
	p.master = p.start(0, p.hbase.MasterServer)
	p.elect(p.master)
	p.startBackup(0)
	p.write("/hbaseid", payload.ClusterID{ID: "played"})
	p.write("/running", payload.NewClusterUp(time.Now()))
	for range 3 {
		p.startServer(0)
	}
	p.hbase.PlaceMeta(p.servers[0].name)
	p.write("/meta-region-server", payload.MetaRegionServer{Server: p.servers[0].name, State: payload.RegionOpen})
	p.createTable()
	return p
}

func (p *fakeCluster) need(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// start starts a fake server that has a session, but no znode yet. Port 0 selects any free port.
func (p *fakeCluster) start(port uint16, newServer func(payload.ServerName) *hbaserpc.Server) *process {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(port)})
	p.need(err)
	port = uint16(l.Addr().(*net.TCPAddr).Port)
	started := &process{name: payload.ServerName{Host: "127.0.0.1", Port: port, StartCode: time.Now().UnixMilli()}}
	server := newServer(started.name)
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(pausingListener{l, started}) }) // until it is closed
	alive, die := context.WithCancel(context.Background())
	started.crash = func() {
		server.Close()
		serving.Wait()
		die()
	}
	dial := func(context.Context) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(alive, "tcp", p.address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(alive, func() { _ = c.Close() })
		return pausingConn{c, started}, nil
	}
	started.session, err = quorum.Connect(p.t.Context(), quorum.Options{Timeout: sessionTimeout, Dial: dial})
	p.need(err)
	p.t.Cleanup(func() {
		started.crash()
		started.session.Close()
	})
	return started
}

func (p *fakeCluster) create(s *quorum.Session, name string, data []byte, flags int32) {
	_, err := s.Create(p.t.Context(), "/hbase"+name, data, flags, zk.WorldACL(zk.PermAll))
	p.need(err)
}

// write creates or replaces a persistent znode.
func (p *fakeCluster) write(name string, value payload.Encodable) {
	data := payload.Encode("master", value)
	if _, err := p.session.Set(p.t.Context(), "/hbase"+name, data, -1); !errors.Is(err, zk.ErrNoNode) {
		p.need(err)
		return
	}
	p.create(p.session, name, data, 0)
}

func (p *fakeCluster) elect(m *process) {
	p.create(m.session, "/master", payload.Encode("master", payload.Master{Server: m.name}), zk.FlagEphemeral)
}

func (p *fakeCluster) startBackup(port uint16) {
	p.backup = p.start(port, p.hbase.MasterServer)
	data := payload.Encode("master", payload.Master{Server: p.backup.name})
	p.create(p.backup.session, "/backup-masters/"+p.backup.name.String(), data, zk.FlagEphemeral)
}

// failOver lets the backup take over from a master that has lost its znode, and restarts that master as the backup.
func (p *fakeCluster) failOver() {
	crashed := p.master
	p.master = p.backup
	p.elect(p.master)
	p.need(p.master.session.Delete(p.t.Context(), "/hbase/backup-masters/"+p.master.name.String(), -1))
	p.startBackup(crashed.name.Port)
}

func (p *fakeCluster) startServer(port uint16) {
	s := p.start(port, p.hbase.RegionServerAt)
	data := payload.Encode("regionserver", payload.RegionServerInfo{})
	p.create(s.session, "/rs/"+s.name.String(), data, zk.FlagEphemeral)
	p.servers = append(p.servers, s)
}

func (p *fakeCluster) createTable() {
	p.splits = []string{"", "g", "p"}
	p.setState(payload.TableEnabled)
}

func (p *fakeCluster) setState(state payload.TableState) {
	p.state = state
	p.assign()
	p.write("/table/orders", payload.Table{State: state})
}

func (p *fakeCluster) dropTable() {
	p.splits = nil
	p.assign()
	p.need(p.session.Delete(p.t.Context(), "/hbase/table/orders", -1))
}

// assign writes hbase:meta. The live servers get the regions in turn.
func (p *fakeCluster) assign() {
	var regions []fakehbase.Region
	var tables []hbaserpc.TableSchema
	ends := append(slices.Clone(p.splits), "")
	for i, start := range p.splits {
		r := fakehbase.Region{Table: orders, Start: start, End: ends[i+1], State: "CLOSED"}
		if p.state == payload.TableEnabled {
			r.Server, r.State = p.servers[i%len(p.servers)].name, "OPEN"
		}
		regions = append(regions, r)
		tables = []hbaserpc.TableSchema{{Table: orders, Families: []hbaserpc.FamilySchema{{Name: "cf"}}}}
	}
	p.hbase.Set(regions, tables)
	p.hbase.SetState(orders, p.state)
}

type pausingListener struct {
	net.Listener
	process *process
}

func (l pausingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return pausingConn{c, l.process}, err
}

// pausingConn sends nothing while its process is paused.
type pausingConn struct {
	net.Conn
	process *process
}

func (c pausingConn) Write(b []byte) (int, error) {
	c.process.running.RLock()
	defer c.process.running.RUnlock()
	return c.Conn.Write(b)
}
