package browser

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// startDashboard runs `hquorum dashboard` in UTC, and returns its URL.
func startDashboard(t *testing.T, args ...string) string {
	address := peer.FreeAddress(t)
	command := append([]string{"env", "TZ=UTC", peer.Current(t), "dashboard", "--listen", address}, args...)
	process, err := peer.Start(filepath.Join(t.TempDir(), "dashboard.log"), command...)
	peer.Need(t, err)
	peer.EndWith(t, process.Kill)
	poll.Until(t, time.Minute, "the dashboard has read the quorum", func() bool {
		answer, err := http.Get("http://" + address + "/v1/state")
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		state, _ := io.ReadAll(answer.Body) // a partial body does not match
		return strings.Contains(string(state), `"watching"`)
	})
	return "http://" + address + "/"
}

// TestDashboardOfAZooKeeper runs zookeeper.mjs against `dashboard --zk`. The dashboard has credentials for ZooKeeper
// that its visitors lack.
func TestDashboardOfAZooKeeper(t *testing.T) {
	suite.In(t, suite.Views)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{Progress: logTo(t)})
	peer.Need(t, err)
	peer.Own(t, zookeeper)
	p, client := newFakeCluster(t, zookeeper.Addr()), peer.Client(t, zookeeper.Addr(), time.Minute)
	p.need(client.AddAuth("digest", []byte("joe:pw")))
	joe := zk.DigestACL(zk.PermAll, "joe", "pw")
	_, err = client.Create("/config", []byte(strings.Repeat("x", 5000)+"the end"), 0,
		append(zk.WorldACL(zk.PermRead), joe...))
	p.need(err)
	_, err = client.Create("/private", []byte("zzsecret"), 0, joe)
	p.need(err)
	actions := map[string]func() error{
		"/watch": func() (err error) {
			for _, path := range []string{"/config", "/private/zzsecret"} {
				if _, _, _, err = client.ExistsW(path); err != nil {
					break
				}
			}
			return err
		},
		"/set":   func() error { _, err := client.Set("/config", []byte("short"), -1); return err },
		"/leave": func() error { p.servers[2].session.Close(); return nil },
		"/kill":  zookeeper.Kill,
	}
	control := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := actions[r.URL.Path](); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
	defer control.Close()
	page := startDashboard(t, "--zk", zookeeper.Addr(), "--zk-auth", "digest:joe:pw")
	runChecks(t, "zookeeper.mjs", 8, "PAGE="+page, "CUES="+control.URL, "HASH="+strings.TrimPrefix(joe[0].ID, "joe:"))
}

// TestDaysWithAChangeOfClocks runs days.mjs on five days of history, in which Berlin's clocks go back from 03:00 to
// 02:00.
func TestDaysWithAChangeOfClocks(t *testing.T) {
	suite.In(t, suite.Views)
	dir, tree, zxid := t.TempDir(), datatree.New(), znode.Zxid(99) // the earlier transactions have been purged
	log, err := persistence.NewLog(dir, 0, zxid+1)
	peer.Need(t, err)
	write := func(when string, session znode.SessionID, changes ...record.Change) {
		at, err := time.Parse(time.DateTime, "2025-10-"+when)
		peer.Need(t, err)
		for _, c := range changes {
			zxid++
			txn := &datatree.Txn{Session: session, Request: 1, Zxid: zxid, Time: at.UnixMilli()}
			c.ID, c.ACL = session, znode.OpenACL
			txn.Add(c, int32(zxid))
			tree.Apply(txn)
			peer.Need(t, log.Write(txn.Append(nil)))
		}
	}
	create := func(path znode.Path, data []byte, owner znode.Owner) record.Change {
		return record.Change{Kind: record.ZnodeCreated, Path: path, Data: data, Owner: owner}
	}
	set := func(data string) record.Change {
		return record.Change{Kind: record.DataSet, Path: "/config", Data: []byte(data)}
	}
	connect := record.Change{Kind: record.SessionSet, Session: &record.Session{Timeout: 90_000}}
	elect := func(host string, session znode.Owner) record.Change {
		master := payload.Master{Server: payload.ServerName{Host: host, Port: 16000, StartCode: 1}}
		return create("/hbase/master", payload.Encode("master", master), session)
	}
	write("23 12:00:00", 1, connect, create("/hbase", nil, 0), create("/hbase/rs", nil, 0), elect("summer", 1),
		create("/hbase/hbaseid", payload.Encode("master", payload.ClusterID{ID: "days"}), 0),
		create("/config", []byte("first"), 0))
	write("23 12:00:00", 3, connect, create("/hbase/rs/worker,16020,1", nil, 3))
	peer.Need(t, persistence.WriteArchiveSnapshot(dir, zxid, func(out io.Writer) (znode.Zxid, error) {
		return zxid, tree.Write(out)
	}))
	write("26 00:20:00", 1, set("summer time"))
	write("26 01:10:00", 1, set("winter time"), record.Change{Kind: record.ZnodeDeleted, Path: "/hbase/master"})
	write("26 01:20:00", 2, connect, elect("winter", 2))
	write("28 12:00:00", 2, set("last"))
	peer.Need(t, log.Close())
	runChecks(t, "days.mjs", 7, "PAGE="+startDashboard(t, "--zk-data", dir))
}
