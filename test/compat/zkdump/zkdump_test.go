package zkdump

import (
	"context"
	_ "embed"
	"net"
	"net/http/httptest"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	front "github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java/Dump.java
var dumper []byte

// patience bounds every wait for something that must happen.
const patience = time.Minute

func TestAgainstHBase(t *testing.T) {
	suite.In(t, suite.Compat)
	for _, c := range []struct{ version, class string }{{"2.2.3", "ZKUtil"}, {"2.4.18", "ZKUtil"}, {"2.6.4", "ZKDump"}} {
		t.Run(c.version, func(t *testing.T) {
			server, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 5*patience)
			defer cancel()
			peer.Own(t, server)
			client := peer.Client(t, server.Addr(), patience)
			furnish(t, client, c.version)
			l := look(t, server.Addr())
			compare(t, l, ctx, c.version, c.class, server.Addr(), "as furnished")

			if err := client.Delete("/hbase/master", -1); err != nil {
				t.Fatal(err)
			}
			opening := payload.MetaRegionServer{Server: rs1, State: payload.RegionOpening}
			if _, err := client.Set("/hbase/meta-region-server", payload.Encode("test:1", opening), -1); err != nil {
				t.Fatal(err)
			}
			await(t, l, func() bool {
				masters, err1 := l.Model().Masters("/hbase")
				meta, err2 := l.Model().MetaLocations("/hbase")
				return err1 == nil && err2 == nil && masters.Active == nil && meta.Rows[0].State == payload.RegionOpening
			})
			compare(t, l, ctx, c.version, c.class, server.Addr(), "without a master, hbase:meta being opened")
		})
	}
}

// compare prints both and compares them.
func compare(t *testing.T, l *monitor.Monitor, ctx context.Context, version, class, addr, what string) {
	t.Helper()
	classpath, err := peer.Classpath(ctx, "hbase-"+version, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	classes, err := peer.CompileJava(ctx, "Dump.java", dumper, classpath)
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(addr)
	theirs, err := exec.CommandContext(ctx, "java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-cp", classes+":"+classpath, "Dump", class, port).Output()
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	api.Handler((*front.Lookout)(l), api.Options{}).ServeHTTP(w,
		httptest.NewRequest("GET", "/v1/clusters/hbase/zkdump", nil))
	want, got := comparable(string(theirs)), comparable(w.Body.String())
	if !slices.Equal(got, want) {
		t.Errorf("%s: we print\n%s\nHBase prints\n%s", what, w.Body, theirs)
	}
}

// comparable gives the lines that do not depend on who asks and when, in an order:
// HBase lists children as ZooKeeper gives them, in none.
func comparable(dump string) []string {
	var lines []string
	for line := range strings.Lines(dump) {
		line = strings.TrimSuffix(line, "\n")
		// Below the servers only those of their statistics that stay are compared.
		if strings.HasPrefix(line, "  ") && !strings.HasPrefix(line, "  Zookeeper version:") && !strings.HasPrefix(line, "  Mode:") {
			continue
		}
		lines = append(lines, line)
	}
	slices.Sort(lines[slices.Index(lines, "Region servers:"):])
	return lines
}

// look follows a ZooKeeper until the test ends, and is back when it was seen.
func look(t *testing.T, addr string) *monitor.Monitor {
	t.Helper()
	source, err := zksource.New(zksource.Options{Servers: []string{addr}, SessionTimeout: 6 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	l := monitor.New(monitor.Options{Quorum: source})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() { defer close(ended); _ = l.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-ended })
	await(t, l, func() bool { return l.State().Phase == monitor.Watching })
	return l
}

func await(t *testing.T, l *monitor.Monitor, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for changes := l.Changes(); !holds(); {
		if err := changes.Next(ctx); err != nil {
			t.Fatalf("it never came to be: %+v", l.State())
		}
	}
}

func server(host string) payload.ServerName {
	return payload.ServerName{Host: host, Port: 16020, StartCode: 1700000000000}
}

var m1, m2, rs1, rs2, gone = server("m1"), server("m2"), server("rs1"), server("rs2"), server("gone")

// furnish makes the znodes of a cluster that has something in every section.
func furnish(t *testing.T, client *zk.Conn, version string) {
	t.Helper()
	var put func(p string, data []byte)
	put = func(p string, data []byte) {
		if parent := path.Dir(p); parent != "/" {
			if there, _, err := client.Exists(parent); err != nil {
				t.Fatal(err)
			} else if !there {
				put(parent, []byte{})
			}
		}
		if _, err := client.Create(p, data, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatalf("%s: %v", p, err)
		}
	}
	write := func(p string, m payload.Encodable) { put(p, payload.Encode("test:1", m)) }
	write("/hbase/hbaseid", payload.ClusterID{ID: "40d1566f-8146-492e-9d35-ae9319a777b0"})
	write("/hbase/master", payload.Master{Server: m1})
	write("/hbase/backup-masters/"+m2.String(), payload.Master{Server: m2})
	for _, rs := range []payload.ServerName{rs1, rs2} {
		write("/hbase/rs/"+rs.String(), payload.RegionServerInfo{Version: &payload.VersionInfo{Version: version}})
		put("/hbase/replication/rs/"+rs.String(), []byte{})
	}
	write("/hbase/meta-region-server", payload.MetaRegionServer{Server: rs1, State: payload.RegionOpen})
	queues := "/hbase/replication/rs/" + rs1.String()
	write(queues+"/1/"+rs1.Escaped()+".1700000001000", znodes.Position{Position: 4711})
	put(queues+"/1/"+rs1.Escaped()+".1700000002000", []byte{})
	put(queues+"/1-"+gone.String()+"/"+gone.Escaped()+".1700000000900", []byte{})
	put("/hbase/replication/peers/1", []byte("PBUF\x0a\x0dzk1:2181:/far"))
	write("/hbase/replication/peers/1/peer-state", znodes.ReplicationState{State: payload.PeerDisabled})
	put("/hbase/replication/hfile-refs/1/f1", []byte{})
}
