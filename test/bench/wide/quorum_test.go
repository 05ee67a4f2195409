package wide

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// The usual size.
const (
	servers       = 100
	tables        = 300
	walsPerServer = 50
	otherZnodes   = 50_000
	floodSets     = 100_000
	watches       = 100_000
	addresses     = 4000 // in one ACL
)

const (
	table     = "table0"
	probePath = "/probe" // the znode that the measured client writes
	perFolder = 1000     // other znodes
	perMulti  = 500
	timeout   = 3 * time.Minute
)

// quorum is three members with the znodes of an HBase and of other applications.
type quorum struct {
	*peer.Hquorum // the leader, which gets all calls
	size          int
	dir           string   // for the files that commands write
	writer        *zk.Conn // the client whose write latency is measured
	positions     []string // the WAL that each region server ships
	filledAt      time.Time
	watcher       *wire.Conn
}

func start(b *testing.B, size int) *quorum {
	args := []string{
		"--max-client-cnxns=0", "--4lw-whitelist=*", "--hbase-checks=false",
		"--crash-detection=false", "--pprof",
	}
	leader, _, err := peer.Leader(b.Context(), peer.Serve(b, 3, peer.HquorumOptions{Admin: true, Args: args}))
	peer.Need(b, err)
	q := &quorum{Hquorum: leader, size: size, dir: b.TempDir(), writer: peer.Client(b, leader.Addr(), timeout)}
	all := append(q.startHBase(b), node(probePath, nil), node("/apps", nil))
	for n := range size * otherZnodes {
		folder := fmt.Sprint("/apps/", n/perFolder)
		if n%perFolder == 0 {
			all = append(all, node(folder, nil))
		}
		all = append(all, &zk.CreateRequest{Path: fmt.Sprint(folder, "/node", n), Data: fmt.Append(nil, n), Acl: open})
	}
	peer.Need(b, send(q.writer, all...))
	q.filledAt = time.Now()
	q.writePeriods(b)
	return q
}

var open = zk.WorldACL(zk.PermAll)

func node(path string, m payload.Encodable) *zk.CreateRequest {
	r := &zk.CreateRequest{Path: path, Acl: open}
	if m != nil {
		r.Data = payload.Encode("bench", m)
	}
	return r
}

func send(c *zk.Conn, ops ...any) error {
	for part := range slices.Chunk(ops, perMulti) {
		if _, err := c.Multi(part...); err != nil {
			return err
		}
	}
	return nil
}

// startHBase starts fake HBase servers, each with a session. It returns requests for the remaining znodes.
func (q *quorum) startHBase(b *testing.B) (rest []any) {
	for _, name := range []string{
		"", "/rs", "/backup-masters", "/draining", "/splitWAL", "/table", "/namespace",
		"/replication", "/replication/rs", "/replication/peers",
	} {
		peer.Need(b, send(q.writer, node("/hbase"+name, nil)))
	}
	join := func(r *zk.CreateRequest) {
		r.Flags = zk.FlagEphemeral
		peer.Need(b, send(peer.Client(b, q.Addr(), timeout), r))
	}
	hbase := fakehbase.Start(b)
	join(node("/hbase/master", payload.Master{Server: hbase.Master}))
	const clusterKeyField = "PBUF\x0a"
	replicationPeer := protowire.AppendString([]byte(clusterKeyField), q.Addr()+":/dr")
	rest = []any{
		node("/hbase/hbaseid", payload.ClusterID{ID: "40d1566f-8146-492e-9d35-ae9319a777b0"}),
		node("/hbase/running", payload.NewClusterUp(time.Now())),
		node("/hbase/meta-region-server", payload.MetaRegionServer{Server: hbase.Meta, State: payload.RegionOpen}),
		&zk.CreateRequest{Path: "/hbase/replication/peers/dr", Data: payload.Seal("bench", replicationPeer), Acl: open},
		node("/hbase/replication/peers/dr/peer-state", znodes.ReplicationState{}),
	}
	names := []payload.ServerName{hbase.Meta}
	for len(names) < q.size*servers {
		silent, err := net.Listen("tcp", "127.0.0.1:0") // the tests' range of ports is too small
		peer.Need(b, err)
		peer.EndWith(b, silent.Close)
		name := hbase.Meta
		name.Port = silent.Addr().(*net.TCPAddr).AddrPort().Port()
		names = append(names, name)
	}
	for _, s := range names {
		join(node("/hbase/rs/"+s.String(), payload.RegionServerInfo{}))
		owner := "/hbase/replication/rs/" + s.String()
		rest = append(rest, node(owner, nil), node(owner+"/dr", nil))
		wal := owner + "/dr/" + strings.ReplaceAll(s.String(), ",", "%2C") + "."
		for n := range walsPerServer {
			rest = append(rest, node(fmt.Sprint(wal, s.StartCode+int64(n)), nil))
		}
		q.positions = append(q.positions, fmt.Sprint(wal, s.StartCode))
	}
	var regions []fakehbase.Region
	var schemas []hbaserpc.TableSchema
	for n := range q.size * tables {
		name := payload.TableName{Namespace: "default", Qualifier: fmt.Sprint("table", n)}
		rest = append(rest, node("/hbase/table/"+name.String(), payload.Table{}))
		regions = append(regions, fakehbase.Region{Table: name, Server: names[n%len(names)]})
		schemas = append(schemas, hbaserpc.TableSchema{Table: name})
	}
	hbase.Set(regions, schemas)
	return rest
}

// flood advances the positions of WALs as fast as four clients can.
func (q *quorum) flood(b *testing.B) (usage, error) {
	const clients = 4
	var flooding sync.WaitGroup
	for range clients {
		c := peer.Client(b, q.Addr(), timeout)
		flooding.Go(func() {
			defer c.Close()
			for done := 0; done < q.size*floodSets/clients; done += perMulti {
				var sets []any
				for n := done; n < done+perMulti; n++ {
					data := payload.Encode("bench", znodes.Position{Position: int64(n)})
					wal := q.positions[n%len(q.positions)]
					sets = append(sets, &zk.SetDataRequest{Path: wal, Data: data, Version: -1})
				}
				if err := send(c, sets...); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	flooding.Wait()
	return usage{}, nil
}

// setRestricted calls setData 500 times on a znode whose ACL lists many addresses. The client's address comes last.
func (q *quorum) setRestricted(b *testing.B) (usage, error) {
	r := &zk.CreateRequest{Path: "/restricted"}
	for n := range min(q.size, 10) * addresses { // more do not fit into a request
		r.Acl = append(r.Acl, zk.ACL{Perms: zk.PermAll, Scheme: "ip", ID: fmt.Sprintf("10.0.%d.%d", n>>8, n&255)})
	}
	r.Acl[len(r.Acl)-1].ID = "127.0.0.1"
	c := peer.Client(b, q.Addr(), timeout)
	defer c.Close()
	_, err := c.Create(r.Path, nil, 0, r.Acl)
	for n := 0; n < 500 && err == nil; n++ {
		_, err = c.Set(r.Path, nil, -1)
	}
	return usage{}, errors.Join(err, c.Delete(r.Path, -1))
}

// watch makes one client watch many znodes that do not exist.
func (q *quorum) watch(b *testing.B) (_ usage, err error) {
	if q.watcher, err = wire.Dial(q.Addr()); err != nil {
		return usage{}, err
	}
	peer.EndWith(b, q.watcher.Close)
	hello := wire.ConnectRequest{Timeout: int32(timeout.Milliseconds()), Password: make([]byte, 16)}
	_, err = q.watcher.Handshake(hello.Frame(), timeout)
	for done := 0; done < q.size*watches && err == nil; done += perMulti {
		op := wire.Op{Code: wire.SetWatches, Lists: [5][]string{{}, {}, {}}}
		for n := done; n < done+perMulti; n++ {
			op.Lists[1] = append(op.Lists[1], fmt.Sprint("/apps/missing/node", n))
		}
		if _, err = q.watcher.Write(op.Frame(wire.XidSetWatches)); err == nil {
			_, err = q.watcher.Payload(timeout)
		}
	}
	return usage{}, err
}

// unwatch closes the watching client's session, and waits until its watches are gone.
func (q *quorum) unwatch(*testing.B) (usage, error) {
	_, err := q.watcher.Write(wire.Op{Code: wire.CloseSession}.Frame(1))
	for answer := ""; err == nil && !strings.Contains(answer, "Total watches:0\n"); time.Sleep(50 * time.Millisecond) {
		answer, err = q.fourLetterWord("wchs")
	}
	return usage{}, err
}
