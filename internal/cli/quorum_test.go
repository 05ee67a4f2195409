package cli

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// newQuorum is one whose changes are a second apart, from an hour before noon on, and
// that tells nothing about its clients.
func newQuorum() *sourcetest.Quorum {
	var changes atomic.Int64
	q := sourcetest.NewQuorum(func() time.Time { return noon.Add(-time.Hour + time.Duration(changes.Add(1))*time.Second) })
	q.SetAbout(hbasemodel.About{Kind: "hquorum", Version: "1.2.3", Servers: []string{"zk1:2181"}, KeepsDepartures: true})
	q.Refuse(fmt.Errorf("%w: cons is not executed because it is not in the whitelist", hbasemodel.ErrNotTold), sourcetest.AskSessions)
	q.Refuse(fmt.Errorf("%w: wchs is not executed because it is not in the whitelist", hbasemodel.ErrNotTold), sourcetest.AskWatches)
	q.Put("/", []byte{}, 0)
	return q
}

func named(text string) payload.ServerName {
	s, err := payload.ParseServerName(text)
	if err != nil {
		return payload.ServerName{Host: text}
	}
	return s
}

const (
	m0  = "m0.example,16000,1772359200000"
	m1  = "m1.example,16000,1772359200001"
	m2  = "m2.example,16000,1772359200002"
	rs1 = "rs1.example,16020,1772359200003"
	rs2 = "rs2.example,16020,1772359200004"
	rs3 = "rs3.example,16020,1772359200005"
)

// stock puts a small HBase of that version under a parent.
func stock(q *sourcetest.Quorum, parent, version string) {
	at := func(name string) string { return parent + "/" + name }
	q.Write(at("hbaseid"), payload.ClusterID{ID: "40d1566f-8146-492e-9d35-ae9319a777b0"}, 0)
	q.Write(at("running"), payload.ClusterUp{StartDate: "Sun Mar 01 11:00:00 UTC 2026"}, 0)
	q.Write(at("master"), payload.Master{Server: named(m1), InfoPort: 16010}, 0xa1)
	q.Write(at("backup-masters/"+m2), payload.Master{Server: named(m2), InfoPort: 16010}, 0xa2)
	for i, rs := range []string{rs1, rs2} {
		q.Write(at("rs/"+rs), payload.RegionServerInfo{InfoPort: 16030, Version: &payload.VersionInfo{Version: version}}, hbasemodel.SessionID(0xb1+i))
	}
	q.Put(at("draining/"+rs2), []byte{}, 0)
	q.Write(at("meta-region-server"), payload.MetaRegionServer{Server: named(rs1), State: payload.RegionOpen}, 0)
	if strings.HasPrefix(version, "3") {
		return
	}
	q.Write(at("table/orders"), payload.Table{State: payload.TableEnabled}, 0)
	q.Write(at("table/ns1:old"), payload.Table{State: payload.TableDisabled}, 0)
	q.Put(at("table/torn"), []byte{0xff, 0, 0, 1}, 0)
	q.Write(at("namespace/ns1"), payload.Namespace{Name: "ns1"}, 0)
	q.Put(at("replication/peers/1"), []byte("other:2181:/hbase"), 0)
	q.Write(at("replication/peers/1/peer-state"), znodes.ReplicationState{State: payload.PeerEnabled}, 0)
	q.Write(at("replication/rs/"+rs1+"/1/rs1.example%2C16020%2C1772359200003.1772360000000"),
		znodes.Position{Position: 123456}, 0)
	q.Put(at("replication/rs/"+rs3+"/gone/rs3.example%2C16020%2C1772359200005.1772350000000"), []byte{}, 0)
}

// small is a quorum with a small HBase 2.4, where a region server has expired.
func small() *sourcetest.Quorum {
	q := newQuorum()
	stock(q, "/hbase", "2.4.18")
	q.Put("/other/note", []byte("hello\n"), 0)
	q.Past(
		hbasemodel.Departure{
			Path: "/hbase/master", Session: 0xa0, Since: noon.Add(-3 * time.Hour), Left: noon.Add(-time.Hour), Cause: hbasemodel.CauseClosed,
			Address: "10.0.0.10:40000", TimeoutMs: 90_000, Heard: noon.Add(-time.Hour), Shim: "a",
		},
		hbasemodel.Departure{
			Path: "/hbase/rs/" + rs3, Session: 0xb3, Since: noon.Add(-50 * time.Minute), Left: noon.Add(-3*time.Minute - 12*time.Second), Cause: hbasemodel.CauseExpired,
			Address: "10.0.0.3:40001", TimeoutMs: 10_000, Heard: noon.Add(-3*time.Minute - 22*time.Second - 300*time.Millisecond), SilenceMs: 3400, Shim: "a",
		},
	)
	q.Refuse(nil, sourcetest.AskSessions, sourcetest.AskWatches)
	q.Meet(
		hbasemodel.Session{ID: 0xa1, Address: "10.0.0.11:40000", Connected: true, TimeoutMs: 90_000, Established: noon.Add(-time.Hour), Heard: noon.Add(-2 * time.Second), Expires: noon.Add(88 * time.Second), SilenceMs: 30_100, Requests: 120, Watches: 3, Shim: "a"},
		hbasemodel.Session{ID: 0xb1, Address: "10.0.0.1:40000", Connected: true, TimeoutMs: 90_000, Established: noon.Add(-time.Hour), Heard: noon.Add(-70 * time.Second), Expires: noon.Add(20 * time.Second), SilenceMs: 70_000, Requests: 99, Watches: 1, Shim: "a"},
		hbasemodel.Session{ID: 0xc1, TimeoutMs: 30_000, Heard: noon.Add(-20 * time.Second), Expires: noon.Add(10 * time.Second), Shim: "a"},
	)
	q.SetWatches(hbasemodel.Watches{
		Total: 4, BySession: []hbasemodel.SessionCount{{Session: 0xa1, Count: 3}, {Session: 0xb1, Count: 1}},
		ByPath: []hbasemodel.PathCount{{Path: "/hbase/master", Count: 1}, {Path: "/hbase/rs", Count: 3}},
	})
	return q
}
