package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

var start = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

// cluster is a quorum with one cluster, which tells a real model and is examined.
type cluster struct {
	connection hbasemodel.Connection // of those who leave
	endedBy    string
	crashed    bool
	t          testing.TB
	m          *hbasemodel.Model
	examiner   *Evaluator
	now        time.Time
	zxid       int64
	nodes      map[string]hbasemodel.Znode
	about      hbasemodel.About
	// addresses are those of sessions' clients, others the sessions that own
	// nothing, changes what differs from a healthy session.
	addresses map[int64]string
	others    []hbasemodel.Session
	changes   map[int64]func(*hbasemodel.Session)
	watches   *hbasemodel.Watches
	traffic   *hbasemodel.Traffic
	// untold: the quorum tells nothing but znodes.
	untold bool
}

func newCluster(t testing.TB) *cluster {
	p := &cluster{
		t: t, now: start, nodes: map[string]hbasemodel.Znode{}, addresses: map[int64]string{},
		about:   hbasemodel.About{Kind: "hquorum", MaxClientCnxns: 60, MaxBuffer: 0xfffff, KeepsDepartures: true},
		changes: map[int64]func(*hbasemodel.Session){}, watches: &hbasemodel.Watches{}, traffic: &hbasemodel.Traffic{},
		examiner: NewEvaluator(DefaultThresholds()),
	}
	p.m = hbasemodel.New(hbasemodel.Options{Now: func() time.Time { return p.now }})
	return p
}

// The processes of a healthy cluster.
var (
	active = payload.ServerName{Host: "10.0.0.101", Port: 16000, StartCode: 1000}
	backup = payload.ServerName{Host: "10.0.0.102", Port: 16000, StartCode: 1000}
	rs     = []payload.ServerName{
		{Host: "10.0.0.1", Port: 16020, StartCode: 1000},
		{Host: "10.0.0.2", Port: 16020, StartCode: 1000},
		{Host: "10.0.0.3", Port: 16020, StartCode: 1000},
		{Host: "10.0.0.4", Port: 16020, StartCode: 1000},
	}
)

const (
	activeSession, backupSession = 101, 102
	version                      = "2.5.13"
)

// healthy makes a cluster with nothing to find.
func healthy(t testing.TB) *cluster {
	p := newCluster(t)
	p.put("", nil)
	p.write("hbaseid", payload.ClusterID{ID: "a"})
	p.write("running", payload.NewClusterUp(start))
	p.join("master", active, activeSession)
	p.join("backup-masters/"+backup.String(), backup, backupSession)
	for i, s := range rs {
		p.serve(s, int64(i+1), version)
	}
	p.write("meta-region-server", payload.MetaRegionServer{Server: rs[0], State: payload.RegionOpen})
	p.write("table/t", payload.Table{})
	p.m.Ready(p.zxid, p.now)
	p.wait(time.Hour)
	return p
}

// peer adds a replication peer.
func (p *cluster) peer() {
	p.put("replication/peers/1", []byte("zk:2181:/hbase"))
	p.write("replication/peers/1/peer-state", znodes.ReplicationState{State: payload.PeerEnabled})
}

// put creates or writes a znode, with its parents. Those below the cluster are
// named by their path below it.
func (p *cluster) put(rel string, data []byte) { p.own(rel, data, 0) }

func (p *cluster) own(rel string, data []byte, owner int64) {
	path := strings.TrimSuffix("/hbase/"+rel, "/")
	if above := path[:strings.LastIndexByte(path, '/')]; above != "" {
		if _, ok := p.nodes[above]; !ok {
			p.put(strings.TrimPrefix(above[len("/hbase"):], "/"), []byte{})
		}
	}
	p.zxid++
	z, ok := p.nodes[path]
	if ok {
		z.Stat.Version++
	} else {
		z = hbasemodel.Znode{Path: path, ACL: open, Stat: hbasemodel.Stat{Czxid: p.zxid, Ctime: p.now, EphemeralOwner: owner}}
	}
	z.Data, z.Stat.Mzxid, z.Stat.Mtime = data, p.zxid, p.now
	p.nodes[path] = z
	p.m.Put(z)
}

var open = []hbasemodel.ACLEntry{{Scheme: "world", ID: "anyone", Perms: "cdrwa"}}

func (p *cluster) write(rel string, m payload.Encodable) {
	p.put(rel, payload.Encode("master:16000", m))
}

// join makes the znode of a master.
func (p *cluster) join(rel string, s payload.ServerName, session int64) {
	p.addresses[session] = s.Host + ":40000"
	p.own(rel, payload.Encode("master:16000", payload.Master{Server: s}), session)
}

// serve makes the znode of a region server.
func (p *cluster) serve(s payload.ServerName, session int64, version string) {
	p.addresses[session] = s.Host + ":40000"
	info := payload.RegionServerInfo{InfoPort: 16030, Version: &payload.VersionInfo{Version: version}}
	p.own("rs/"+s.String(), payload.Encode("regionserver:16020", info), session)
}

// again starts a region server that had left.
func (p *cluster) again(s payload.ServerName, session int64) {
	s.StartCode += 1000
	p.serve(s, session, version)
}

// vanish deletes a znode without a word about why.
func (p *cluster) vanish(rel string) {
	p.zxid++
	if _, ok := p.nodes["/hbase/"+rel]; !ok {
		p.t.Fatalf("there is no %s", rel)
	}
	delete(p.nodes, "/hbase/"+rel)
	p.m.Delete("/hbase/"+rel, p.zxid)
}

// leave deletes an ephemeral znode, and says why.
func (p *cluster) leave(rel string, cause hbasemodel.Cause, by int64) {
	z := p.nodes["/hbase/"+rel]
	p.m.Departed(hbasemodel.Departure{
		Path: z.Path, Session: hbasemodel.SessionID(z.Stat.EphemeralOwner), Since: z.Stat.Ctime, Left: p.now, Cause: cause,
		Address: p.addresses[z.Stat.EphemeralOwner], TimeoutMs: 90_000, Heard: p.now.Add(-time.Second), Connection: p.connection,
		By: hbasemodel.SessionID(by), ByAddress: p.addresses[by], EndedBy: p.endedBy, Crashed: p.crashed,
	})
	p.vanish(rel)
}

// wait lets time pass.
func (p *cluster) wait(d time.Duration) { p.now = p.now.Add(d) }

// sessions gives those that own znodes, in good health, and the others.
func (p *cluster) sessions() []*hbasemodel.Session {
	all := map[int64]*hbasemodel.Session{}
	for _, path := range slices.Sorted(maps.Keys(p.nodes)) {
		owner := p.nodes[path].Stat.EphemeralOwner
		if owner == 0 {
			continue
		}
		if all[owner] == nil {
			all[owner] = &hbasemodel.Session{
				ID: hbasemodel.SessionID(owner), Address: p.addresses[owner], Connected: true, TimeoutMs: 90_000, Heard: p.now,
			}
		}
		all[owner].Ephemerals = append(all[owner].Ephemerals, path)
	}
	for _, s := range p.others {
		all[int64(s.ID)] = &s
	}
	sorted := []*hbasemodel.Session{}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if change := p.changes[id]; change != nil {
			change(all[id])
		}
		sorted = append(sorted, all[id])
	}
	p.m.Roles(sorted)
	return sorted
}

func (p *cluster) look() *Input {
	p.t.Helper()
	snapshot, err := p.m.Snapshot("/hbase")
	if err != nil {
		p.t.Fatal(err)
	}
	snapshot.Probes = cmp.Or(snapshot.Probes, &hbasemodel.Probes{})
	c := &Input{Now: p.now, Snapshot: snapshot, Parents: []string{"/hbase"}, PolledAt: p.now}
	for _, e := range p.m.Events(0, 4096).Events {
		if UsesEvent(e.Kind) {
			c.Events = append(c.Events, e)
		}
	}
	if p.untold {
		c.About = hbasemodel.About{Kind: "zookeeper"}
		c.MissingReasons = MissingReasons{Sessions: "4lw", Watches: "4lw", Traffic: "never"}
		return c
	}
	c.About, c.Sessions, c.Watches, c.Traffic = p.about, p.sessions(), p.watches, p.traffic
	return c
}

func (p *cluster) examine() *Report {
	p.t.Helper()
	return p.examiner.Evaluate(p.look())
}

// texts gives "M1 subject" of each anomaly.
func texts(all []Anomaly) []string {
	found := []string{}
	for _, a := range all {
		found = append(found, fmt.Sprintf("%s %s", a.Rule, a.Subject))
	}
	return found
}

// of gives a rule's anomalies.
func of(all []Anomaly, id string) (found []Anomaly) {
	for _, a := range all {
		if a.Rule == id {
			found = append(found, a)
		}
	}
	return found
}
