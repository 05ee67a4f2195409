package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// twoClusters returns the URL of a quorum with the clusters /hbase and /hbase-dr.
func twoClusters(t *testing.T) string {
	q := small()
	stock(q, "/hbase-dr", "2.6.4")
	url, _ := serve(t, q)
	return url
}

// outputOf returns what a command prints, whatever the doctor's exit code.
func outputOf(t *testing.T, env map[string]string, url, args string) string {
	t.Helper()
	out, _, err := run(t, env, append(strings.Fields(args), "--admin", url)...)
	if _, isCode := errors.AsType[ExitCode](err); err != nil && !isCode {
		t.Fatalf("%s: got %v; want no error", args, err)
	}
	return out
}

func TestListsCoverAllClusters(t *testing.T) {
	url := twoClusters(t)
	for _, args := range []string{"rs", "tables", "replication", "masters", "meta", "namespaces", "switches"} {
		out := outputOf(t, nil, url, args)
		for _, want := range []string{`(?m)^CLUSTER  `, `(?m)^/hbase  `, `(?m)^/hbase-dr  `} {
			if !regexp.MustCompile(want).MatchString(out) {
				t.Errorf("%s: got\n%s\nwant a line like %s", args, out, want)
			}
		}
		if one := outputOf(t, nil, url, args+" --cluster /hbase-dr"); strings.Contains(one, "CLUSTER") {
			t.Errorf("%s of one cluster: got\n%s\nwant no column for it", args, one)
		}
	}
	golden(t, "two-clusters", outputOf(t, nil, url, "replication"))
	out := outputOf(t, nil, url, "incident")
	if !strings.Contains(out, "/hbase ") || !strings.Contains(out, "/hbase-dr") {
		t.Errorf("incident: got\n%s\nwant both clusters", out)
	}
}

func TestJSONOfSeveralClustersHasAllRows(t *testing.T) {
	url := twoClusters(t)
	type list struct {
		Clusters []struct{ Cluster string }
		Rows     []struct{ Cluster, Name string }
	}
	get := func(args string) (l list) {
		if out := outputOf(t, nil, url, args+" -o json"); json.Unmarshal([]byte(out), &l) != nil {
			t.Fatalf("%s: got %s; want JSON", args, out)
		}
		return l
	}
	var want list
	for _, cluster := range []string{"/hbase", "/hbase-dr"} {
		one := get("rs --cluster " + cluster)
		if one.Clusters != nil || one.Rows[0].Cluster != "" {
			t.Errorf("got %+v for one cluster; want the API's response as it is", one)
		}
		want.Clusters = append(want.Clusters, struct{ Cluster string }{cluster})
		for _, row := range one.Rows {
			row.Cluster = cluster
			want.Rows = append(want.Rows, row)
		}
	}
	if got := get("rs"); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %+v; want %+v", got, want)
	}
	if got := get("incident"); fmt.Sprint(got.Clusters) != fmt.Sprint(want.Clusters) {
		t.Errorf("got the incidents of %+v; want those of %+v", got.Clusters, want.Clusters)
	}
}

func TestVariableSelectsTheClusterUnlessAFlagDoes(t *testing.T) {
	url, env := twoClusters(t), map[string]string{clusterVariable: "hbase-dr/"}
	for args, same := range map[string]string{
		"status": "status --cluster /hbase-dr", "tables": "tables --cluster /hbase-dr",
		"tables --cluster /hbase": "tables --cluster /hbase",
	} {
		if got, want := outputOf(t, env, url, args), outputOf(t, nil, url, same); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", args, got, want)
		}
	}
	env[zkVariable] = "127.0.0.1:1:/hbase"
	if _, _, err := run(t, env, "tables"); err == nil || !strings.Contains(err.Error(), "but HQUORUM_CLUSTER names") {
		t.Errorf("got %v for two variables that differ; want an error that names both", err)
	}
}

// withReports gives the cluster /hbase of small a hot region on rs1, and a peer dr that has stalled.
func withReports(l *monitor.Monitor) {
	hot := &hbasemodel.RegionLoad{
		Table: "orders", Encoded: "9f2c4e6a8b0d1f3e5a7c9b1d3f5e7a90", Server: rs1, Bytes: 3 << 30,
		Rates: &hbasemodel.Rates{Reads: 1250.2, Writes: 0.4},
	}
	moved := &hbasemodel.RegionLoad{Table: "orders", Encoded: "0a1b2c3d4e5f60718293a4b5c6d7e8f9", Server: rs1}
	load := hbasemodel.Load{Regions: 2, Bytes: 3 << 30, Requests: new(1250.6)}
	l.Model().Writer().SetProbes("/hbase", &hbasemodel.Probes{Reports: &hbasemodel.Reports{
		At: noon, Expires: noon.Add(time.Minute), Busiest: hot,
		Servers: map[string]hbasemodel.Load{rs1: load}, Tables: map[string]hbasemodel.Load{"orders": load},
		Regions: map[string][]*hbasemodel.RegionLoad{rs1: {hot, moved}},
		Peers:   map[string]hbasemodel.PeerLag{"dr": {LagMs: new(int64(571_000)), Server: rs1, Stalled: true}},
	}})
	l.Reevaluate()
}

func withPeer(q *sourcetest.Quorum, key string) {
	q.Put("/hbase/replication/peers/dr", []byte(key), 0)
	q.Write("/hbase/replication/peers/dr/peer-state", znodes.ReplicationState{State: payload.PeerEnabled}, 0)
}

func TestLoadLeadsToTheHotRegion(t *testing.T) {
	url, l := serve(t, small())
	withReports(l)
	golden(t, "load", outputOf(t, nil, url, "rs")+outputOf(t, nil, url, "tables")+outputOf(t, nil, url, "rs rs1"))
	for name, want := range map[string]string{"rs9": "no live region server is called", "rs2": "has not reported"} {
		if _, _, err := run(t, nil, "rs", name, "--admin", url); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("rs %s: got %v; want %q", name, err, want)
		}
	}
}

func TestVisitorSeesFiguresButNoProtectedName(t *testing.T) {
	q := small()
	withPeer(q, "zk:2181:/dr")
	for _, path := range []string{"/hbase/table", "/hbase/replication"} {
		q.SetACL(path, hbasemodel.ACLEntry{Scheme: "sasl", ID: "hbase", Perms: "cdrwa"})
	}
	url, l := serve(t, q)
	withReports(l)
	all := ""
	for _, args := range []string{"rs", "tables", "replication", "status", "doctor", "rs rs1"} {
		out, _, err := run(t, nil, append(strings.Fields(args), "--admin", url, "-o", "json")...)
		all += fmt.Sprintln(out, err)
	}
	for text, want := range map[string]bool{
		"orders": false, "9f2c4e6a": false, `"dr"`: false, "eer dr": false,
		`"lagMs": 571000`: true, `"requestsPerSecond": 1250.6`: true, "the regions are hidden": true,
	} {
		if strings.Contains(all, text) != want {
			t.Errorf("got %q in the output: %t; want %t", text, !want, want)
		}
	}
}

// A wrong cause would keep the peer's warning from paging.
func TestSinkIsTheCauseOnlyOnThisQuorum(t *testing.T) {
	for _, c := range []struct {
		key, want, cause string
		running          bool
	}{
		{"zk1,zk2:2181:/dr", "behind. Its cluster /dr is down.", "/dr", true},
		{"hbase+zk://ZK2.example.com:2181/dr", "behind. Its cluster /dr is down.", "/dr", true},
		{"zk2:2181:/dr", "behind. Its cluster /dr is down.", "", false}, // no page for a planned shutdown
		{"far:2181:/dr", "The peer may be this quorum's cluster /dr, which is down.", "", true},
		{"zk2:2182:/dr", "The peer may be this quorum's cluster /dr, which is down.", "", true},
		{"zk2:2181:/other", "is furthest behind.", "", true},
	} {
		q := small()
		q.SetAbout(hbasemodel.About{Kind: "hquorum", Servers: []string{"zk2:2181"}})
		withPeer(q, c.key)
		q.Write("/dr/hbaseid", payload.ClusterID{ID: "dr"}, 0)
		if c.running {
			q.Write("/dr/running", payload.NewClusterUp(noon.Add(-time.Hour)), 0)
		}
		_, l := serve(t, q)
		withReports(l)
		found, err := l.Anomalies("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		var got doctor.Anomaly
		for _, a := range found.Rows {
			if a.Subject == "peer dr" && a.Rule == "P3" {
				got = a
			}
		}
		if !strings.HasSuffix(got.Message, c.want) || got.CauseCluster != c.cause {
			t.Errorf("%s: got %q with the cause %q; want %q and %q",
				c.key, got.Message, got.CauseCluster, c.want, c.cause)
		}
	}
}
