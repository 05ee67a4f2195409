package web

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// TestRecall checks that a restarted server knows what happened before, who did it, and when it was down.
func TestRecall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, store := t.TempDir(), memstore.New()
		start := func() *zkserver.Server {
			t.Helper()
			server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
			if err != nil {
				t.Fatal(err)
			}
			return server
		}
		server := start()
		hand := sourcetest.Connect(t, server.Dial)
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters", "/hbase/namespace", "/hbase/namespace/n")
		time.Sleep(5 * time.Second)
		if err := hand.Delete("/hbase/namespace/n", -1); err != nil {
			t.Fatal(err)
		}
		hand.Close()
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		began := time.Now()
		server = start()
		defer server.Close()
		seen, stop := recalled(t, server, dir, began)
		defer stop()
		notes := map[hbasemodel.EventKind]string{}
		for _, e := range seen.Model().Events(0, 100).Events {
			notes[e.Kind] = e.Note
		}
		if !strings.Contains(notes[hbasemodel.NamespaceRemoved], "deleted by session 0x") || notes[hbasemodel.OutageSeen] != "hquorum was down for 60 s" {
			t.Errorf("%q", notes)
		}
	})
}

// recalled runs a lookout for a server that started at began, and recalls the history before that. stop ends it.
func recalled(t *testing.T, server *zkserver.Server, dir string, began time.Time) (seen *monitor.Monitor, stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	seen, err := Watch(server, zkserver.History{Dir: dir, Age: 168 * time.Hour, Size: 1e9},
		monitor.Options{Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = seen.Run(ctx) }()
	newPastViews(ctx, seen, replay.Options{Dir: dir, Kind: "hquorum"}, zerolog.Nop()).recall(ctx, began)
	return seen, func() {
		cancel()
		synctest.Wait()
	}
}

// TestRecalledAnomaly checks that a restarted server knows about a problem that lasted for a minute, long ago.
func TestRecalledAnomaly(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	synctest.Test(t, func(t *testing.T) {
		dir, store := t.TempDir(), memstore.New()
		server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
		if err != nil {
			t.Fatal(err)
		}
		hand := sourcetest.Connect(t, server.Dial)
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/hbaseid")
		master := func() {
			t.Helper()
			data := payload.Encode("master:16000", payload.Master{Server: payload.ServerName{Host: "m1", Port: 16000, StartCode: 1}})
			if _, err := hand.Create("/hbase/master", data, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := hand.Create("/hbase/running", payload.Encode("master:16000", payload.NewClusterUp(time.Now())), 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
		master()
		time.Sleep(time.Hour)
		away := time.Now()
		if err := hand.Delete("/hbase/master", -1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		master()
		time.Sleep(suite.Size(time.Hour, 5*time.Hour))
		hand.Close()
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		began := time.Now()
		if server, err = zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store); err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		seen, stop := recalled(t, server, dir, began)
		defer stop()
		found, err := seen.Anomalies("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range found.Ended {
			if e.Rule == "M2" && e.Since.Sub(away).Abs() < 2*time.Second && e.Over.Sub(away) > time.Minute && e.Over.Sub(away) < 2*time.Minute {
				return
			}
		}
		t.Errorf("no master from %v on: %+v", away, found.Ended)
	})
}
