// Package apitest provides the HBase cluster that the tests of package api query, both there and in
// test/compat/openapi.
package apitest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// Start is the time at which the quorum started.
var Start = time.Date(2026, 11, 21, 10, 0, 0, 0, time.UTC)

// ErrGone is the error of a quorum that has become unreachable. ErrSilent is the error of one that does not report on
// its clients.
var (
	ErrGone   = errors.New("it hung up")
	ErrSilent = fmt.Errorf("%w: say 4lw.commands.whitelist=*", hbasemodel.ErrNotTold)
)

// About describes an hquorum with these servers.
func About(servers ...string) hbasemodel.About {
	return hbasemodel.About{Kind: "hquorum", Version: "1.0", Servers: servers}
}

// NewQuorum returns a quorum whose changes are a millisecond apart.
func NewQuorum() *sourcetest.Quorum {
	var changes atomic.Int64
	q := sourcetest.NewQuorum(func() time.Time { return Start.Add(time.Duration(changes.Add(1)) * time.Millisecond) })
	q.SetAbout(About([]string{}...))
	q.SetWatches(hbasemodel.Watches{
		Total: 1, BySession: []hbasemodel.SessionCount{{Session: 0x12, Count: 1}},
		ByPath: []hbasemodel.PathCount{{Path: "/hbase/master", Count: 1}},
	})
	q.SetTraffic(hbasemodel.Traffic{
		Misses:   []hbasemodel.Miss{{Path: "/hbase-unsecure/hbaseid", Address: "10.0.0.9", Count: 3, Last: Start}},
		Refused:  []hbasemodel.Refusal{{Session: 0x13, Address: "10.0.0.8:4000", Count: 1, Last: Start}},
		Openings: []hbasemodel.AddressCount{{Address: "10.0.0.9", Count: 2}},
	})
	return q
}

// Server names a region server.
func Server(host string, start int64) payload.ServerName {
	return payload.ServerName{Host: host, Port: 16020, StartCode: start}
}

// The masters and region servers of the sample cluster.
var (
	Active = payload.ServerName{Host: "m1", Port: 16000, StartCode: 1700000000001}
	Backup = payload.ServerName{Host: "m2", Port: 16000, StartCode: 1700000000002}
	RS1    = Server("rs1", 1700000000003)
	RS2    = Server("rs2", 1700000000004)
	Dead   = Server("rs3", 1700000000005)
)

// SampleQuorum returns a quorum with two clusters: one under /hbase that has every kind of znode, and a minimal one.
func SampleQuorum() *sourcetest.Quorum {
	q := NewQuorum()
	version := &payload.VersionInfo{Version: "2.2.3"}
	q.Write("/hbase/hbaseid", payload.ClusterID{ID: "40d1566f-8146-492e-9d35-ae9319a777b0"}, 0)
	q.Write("/hbase/running", payload.NewClusterUp(Start), 0)
	q.Write("/hbase/master", payload.Master{Server: Active, InfoPort: 16010}, 0x11)
	q.Write("/hbase/backup-masters/"+Backup.String(), payload.Master{Server: Backup}, 0x12)
	q.Write("/hbase/rs/"+RS1.String(), payload.RegionServerInfo{InfoPort: 16030, Version: version}, 0x13)
	q.Write("/hbase/rs/"+RS2.String(), payload.RegionServerInfo{InfoPort: 16030, Version: version}, 0x14)
	q.Put("/hbase/draining/"+RS2.String(), []byte{}, 0)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: RS1, State: payload.RegionOpen}, 0)
	q.Write("/hbase/meta-region-server-1", payload.MetaRegionServer{Server: RS2, State: payload.RegionOpening}, 0)
	for name, state := range map[string]payload.TableState{"a": payload.TableEnabled, "b": payload.TableDisabled,
		"ns:c": payload.TableEnabled} {
		q.Write("/hbase/table/"+name, payload.Table{State: state}, 0)
	}
	q.Put("/hbase/table/broken", []byte("PBUF\x01"), 0)
	q.Write("/hbase/namespace/ns", payload.Namespace{Name: "ns"}, 0)
	q.Write("/hbase/balancer", znodes.Switch{On: true}, 0)
	q.Put("/hbase/replication/peers/1", []byte("PBUF\x0a\x0dzk1:2181:/far"), 0)
	q.Write("/hbase/replication/peers/1/peer-state", znodes.ReplicationState{State: payload.PeerEnabled}, 0)
	q.Write("/hbase/replication/rs/"+RS1.String()+"/1/"+RS1.Escaped()+".1700000001000",
		znodes.Position{Position: 4711}, 0)
	q.Put("/hbase/replication/rs/"+RS1.String()+"/1/"+RS1.Escaped()+".1700000002000", []byte{}, 0)
	q.Put("/hbase/replication/rs/"+RS1.String()+"/2-"+Dead.String()+"/"+Dead.Escaped()+".1700000000900", []byte{}, 0)
	q.Put("/hbase/replication/rs/"+RS2.String(), []byte{}, 0)
	q.Put("/hbase/replication/hfile-refs/1/f1", []byte{}, 0)
	q.Put("/hbase/replication/hfile-refs/1/f2", []byte{}, 0)
	q.Put("/hbase/splitWAL/hdfs%3A%2F%2Fnn%2Fwal", []byte("garbage"), 0)
	q.Put("/hbase/online-snapshot/acquired/s", []byte("PBUF\x0a\x01s\x12\x01a"), 0)
	q.Put("/hbase/online-snapshot/acquired/s/"+RS1.String(), []byte{}, 0)
	q.Put("/hbase/master-maintenance/hbck-1", nil, 0x15)
	q.Put("/hbase/acl/a", []byte("garbage"), 0)
	q.Put("/hbase/visibility/labels", []byte("garbage"), 0)
	q.Put("/hbase/tokenauth/keys/1", []byte("a secret that nobody may see"), 0)
	q.Put("/hbase/rsgroup/g", []byte("garbage"), 0)
	q.Put("/hbase/region-in-transition/1588230740", []byte("garbage"), 0)
	q.Put("/hbase/recovering-regions/1588230740/"+Dead.String(), []byte("garbage"), 0)
	q.Put("/hbase/table-lock/a/write-1", []byte("garbage"), 0x13)
	q.Write("/a/b/hbaseid", payload.ClusterID{ID: "small"}, 0)
	q.Put("/plain", []byte("text"), 0)
	q.Past(hbasemodel.Departure{
		Path: "/hbase/rs/" + Dead.String(), Session: 0x9, Since: Start, Left: Start.Add(time.Hour),
		Cause:   hbasemodel.CauseExpired,
		Address: "10.0.0.3:4242", TimeoutMs: 10_000, Heard: Start.Add(time.Hour - 12*time.Second), SilenceMs: 3400,
		Shim: "s1",
	}, hbasemodel.Departure{
		Path: "/hbase/master", Session: 0x8, Since: Start.Add(-time.Hour), Left: Start, Cause: hbasemodel.CauseClosed,
	})
	q.Meet(
		hbasemodel.Session{ID: 0x11, Address: "10.0.0.1:1", Connected: true, TimeoutMs: 90_000, Heard: Start,
			Expires: Start.Add(90 * time.Second)},
		hbasemodel.Session{ID: 0x13, Address: "10.0.0.3:1", Connected: true, TimeoutMs: 90_000},
		hbasemodel.Session{ID: 0x16, TimeoutMs: 30_000},
	)
	return q
}

// Monitor monitors a quorum until the test ends. It returns once the monitor is watching.
func Monitor(t testing.TB, q *sourcetest.Quorum, parents ...string) *monitor.Monitor {
	t.Helper()
	l := monitor.New(monitor.Options{Quorum: q, Parents: parents, Events: 64})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() { defer close(ended); _ = l.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-ended })
	Await(t, l, func() bool { return l.State().Phase == monitor.Watching })
	return l
}

// Await waits until holds returns true. It checks again after each change in the monitor.
func Await(t testing.TB, l *monitor.Monitor, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for changes := l.Changes(); !holds(); {
		if err := changes.Next(ctx); err != nil {
			t.Fatal("it never came to be")
		}
	}
}

// Ask sends a GET request to h. header alternates names and values.
func Ask(h http.Handler, target string, header ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, target, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// MonitorWithLookups monitors the sample cluster with region lookups enabled. The server meta holds hbase:meta, and
// master is the active master.
func MonitorWithLookups(t testing.TB, meta, master payload.ServerName) *monitor.Monitor {
	t.Helper()
	q := SampleQuorum()
	q.Write("/hbase/rs/"+meta.String(), payload.RegionServerInfo{}, 0x91)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: meta, State: payload.RegionOpen}, 0)
	q.Write("/hbase/master", payload.Master{Server: master}, 0x92)
	l := Monitor(t, q, "/hbase")
	a := regions.New(regions.Options{Model: l.Model(), Away: l.Away, Timeout: 2 * time.Second})
	t.Cleanup(a.Close)
	l.UseLocators(a)
	return l
}
