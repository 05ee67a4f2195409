package monitor_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// What a stranger does to a cluster in hquorum is found by what hquorum itself
// tells of departures, sessions and traffic.
func TestOverHquorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, err := zkserver.New(t.Context(), zkserver.Config{
			Noted:           func(znode.Path) bool { return true },
			CountsAsMissing: func(p znode.Path) bool { return strings.HasSuffix(string(p), "/hbaseid") },
		}, memstore.New())
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		source, err := shimsource.New(server)
		if err != nil {
			t.Fatal(err)
		}
		l := monitor.New(monitor.Options{Quorum: source, Log: zerolog.Nop()})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- l.Run(ctx) }()
		defer func() { cancel(); <-done }()

		var clients []*zk.Conn
		for range 4 {
			c := sourcetest.Connect(t, server.Dial)
			defer c.Close()
			clients = append(clients, c)
		}
		master, backup, rs, stranger := clients[0], clients[1], clients[2], clients[3]
		create := func(c *zk.Conn, path string, data []byte, flags int32) {
			t.Helper()
			if _, err := c.Create(path, data, flags, zk.WorldACL(zk.PermAll)); err != nil {
				t.Fatal(err)
			}
		}
		found := func(wait time.Duration, want ...string) {
			t.Helper()
			time.Sleep(wait)
			synctest.Wait()
			a, err := l.Anomalies("/hbase")
			if err != nil {
				t.Fatal(err)
			}
			got := []string{}
			for _, row := range a.Rows {
				got = append(got, row.Rule)
				t.Logf("%s %s: %s", row.Rule, row.Subject, row.Message)
			}
			if !slices.Equal(got, want) {
				t.Fatalf("found %v, want %v; pending %v, not examined %v", got, want, a.Pending, a.NotExamined)
			}
		}
		one := payload.ServerName{Host: "one", Port: 16000, StartCode: 1}
		two := payload.ServerName{Host: "two", Port: 16000, StartCode: 1}
		three := payload.ServerName{Host: "three", Port: 16020, StartCode: 1}
		create(master, "/hbase", []byte{}, 0)
		create(master, "/hbase/rs", []byte{}, 0)
		create(master, "/hbase/master", payload.Encode("master:16000", payload.Master{Server: one}), zk.FlagEphemeral)
		create(rs, "/hbase/rs/"+three.String(), payload.Encode("regionserver:16020", payload.RegionServerInfo{}), zk.FlagEphemeral)
		create(master, "/hbase/meta-region-server", payload.Encode("master:16000", payload.MetaRegionServer{Server: three, State: payload.RegionOpen}), 0)
		create(master, "/hbase/hbaseid", payload.Encode("master:16000", payload.ClusterID{ID: "a"}), 0)
		create(master, "/hbase/running", payload.Encode("master:16000", payload.NewClusterUp(time.Now())), 0)
		found(2 * time.Minute)

		for range 3 {
			if _, _, err := stranger.Get("/hbase-unsecure/hbaseid"); err != zk.ErrNoNode {
				t.Fatal(err)
			}
		}
		found(2*time.Second, "Z1")

		if err := stranger.Delete("/hbase/master", -1); err != nil {
			t.Fatal(err)
		}
		create(backup, "/hbase/master", payload.Encode("master:16000", payload.Master{Server: two}), zk.FlagEphemeral)
		found(3*time.Second, "M1", "Z1")

		master.Close()
		found(2*time.Second, "Z1")

		if err := stranger.Delete("/hbase/rs/"+three.String(), -1); err != nil {
			t.Fatal(err)
		}
		found(2*time.Second, "R2", "R13", "Z1", "R8", "T1")
		found(40*time.Second, "R2", "R8", "R13", "T1", "M9", "Z1")
		found(20*time.Minute, "R13", "R8", "T1", "M9")
	})
}
