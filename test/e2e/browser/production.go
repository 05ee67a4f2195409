package browser

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// This file has clusters of any size whose hosts have names of 40 characters, as in production, and their quorum.

// productionParent returns the parent znode of the cluster with so many region servers.
func productionParent(servers int) string {
	if servers == pictured {
		return "/hbase-prod"
	}
	return fmt.Sprint("/hbase-", servers)
}

// pictured is the size of the cluster in the manual's pictures.
const pictured = 30

// productionServer names the n-th region server of a cluster. A rack has 10 servers, or 50 in a large cluster.
func productionServer(servers, n int) payload.ServerName {
	perRack := 10
	if servers > 100 {
		perRack = 50
	}
	host := fmt.Sprintf("hbase-r%02d-n%02d.prod.eu-west-1.example.com", n/perRack+1, n%perRack+1)
	return payload.ServerName{Host: host, Port: 16020, StartCode: 1795257560000}
}

// production adds a cluster with two masters, some tables, a peer, and so many region servers.
func production(q *sourcetest.Quorum, servers int) {
	at, session := productionParent(servers), hbasemodel.SessionID(servers<<20)
	register := func(path string, value payload.Encodable) {
		session++
		q.Meet(hbasemodel.Session{ID: session, Connected: true, TimeoutMs: 90_000, Heard: time.Now()})
		q.Write(at+path, value, session)
	}
	master := func(n int) payload.Master {
		host := fmt.Sprintf("hbase-master%d.prod.eu-west-1.example.com", n)
		server := payload.ServerName{Host: host, Port: 16000, StartCode: 1795257550000}
		return payload.Master{Server: server, InfoPort: 16010}
	}
	q.Write(at+"/hbaseid", payload.ClusterID{ID: fmt.Sprintf("40d1566f-8146-492e-9d35-%012d", servers)}, 0)
	q.Write(at+"/running", payload.NewClusterUp(time.Now()), 0)
	register("/master", master(1))
	register("/backup-masters/"+master(2).Server.String(), master(2))
	for n := range servers {
		info := payload.RegionServerInfo{InfoPort: 16030, Version: &payload.VersionInfo{Version: "2.6.4"}}
		register("/rs/"+productionServer(servers, n).String(), info)
	}
	meta := payload.MetaRegionServer{Server: productionServer(servers, 0), State: payload.RegionOpen}
	q.Write(at+"/meta-region-server", meta, 0)
	for _, table := range []string{"customers", "events", "inventory", "orders", "sessions"} {
		q.Write(at+"/table/"+table, payload.Table{State: payload.TableEnabled}, 0)
	}
	q.Put(at+"/replication/peers/dr", []byte("zk1.dr.example.com:2181:/hbase"), 0)
	q.Write(at+"/replication/peers/dr/peer-state", znodes.ReplicationState{State: payload.PeerEnabled}, 0)
}

// crashes lets the last region server crash in each cluster that production may have added.
func crashes(q *sourcetest.Quorum) {
	for _, servers := range []int{2, 30, 100, 1000} {
		d := hbasemodel.Departure{Cause: hbasemodel.CauseExpired, Crashed: true, TimeoutMs: 90_000, Heard: time.Now()}
		d.Left = d.Heard.Add(time.Second) // after all have started, by any clock
		q.Leave(productionParent(servers)+"/rs/"+productionServer(servers, servers-1).String(), d)
	}
}

// threeMembers is a healthy quorum whose other members have no clients.
type threeMembers struct{}

func (threeMembers) Membership() *membership.Membership {
	m := &membership.Membership{Survives: 1}
	for _, name := range []string{"zk1", "zk2", "zk3"} {
		m.Members = append(m.Members, membership.Member{
			Name: name, Role: membership.MemberFollower, Up: true, ClientAddress: name + ".example:2181",
			Condition: memberstatus.Evaluate(memberstatus.Evidence{Report: &memberstatus.Report{}}),
		})
	}
	m.Members[1].Role = membership.MemberLeader
	return m
}

func (threeMembers) Events() []membership.MemberEvent                            { return nil }
func (threeMembers) AddSessions(context.Context, []*hbasemodel.Session) []string { return nil }
func (threeMembers) AddWatches(context.Context, *hbasemodel.Watches) []string    { return nil }
func (threeMembers) AddTraffic(*hbasemodel.Traffic)                              {}
func (threeMembers) MemberName(string) string                                    { return "" }

func (threeMembers) Watchers(context.Context, sourceapi.WatchQuery) ([]sourceapi.WatchPage, []string) {
	return nil, nil
}

func (threeMembers) RegionLoads(context.Context, string, sourceapi.RegionFilter) []*hbasemodel.RegionLoad {
	return nil
}

func (threeMembers) Loads(context.Context, time.Time) (map[string][]sourceapi.Load, []string) {
	return nil, nil
}

// dialLoopback connects to the stage's fake servers. It does not look up the names of the others, which are made up.
func dialLoopback(ctx context.Context, network, address string) (net.Conn, error) {
	if at, err := netip.ParseAddrPort(address); err != nil || !at.Addr().IsLoopback() {
		return nil, &net.DNSError{Err: "no such host", Name: address, IsNotFound: true}
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}
