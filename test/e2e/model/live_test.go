package model

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/root"
	"github.com/hquorum/hquorum/hbasemodel/shimsource"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestLive looks at a real HBase on hquorum: all that it ever writes decodes, the
// views show the servers that run, and events tell why they went.
func TestLive(t *testing.T) {
	suite.In(t, suite.Views)
	for _, version := range []peer.HBaseVersion{peer.HBase26, peer.HBase22} {
		t.Run(string(version), func(t *testing.T) { newLive(t, version).run() })
	}
}

type live struct {
	t       *testing.T
	quorum  string // host:port
	cluster *peer.HBase
	model   *hbasemodel.Model
	decoded *decoding
}

func newLive(t *testing.T, version peer.HBaseVersion) *live {
	addr := peer.FreeAddress(t)
	server := serve(t, embedded(t), addr, func(c *shim.Config) {
		c.Noted = func(p znode.Path) bool { return root.Noted(string(p), nil) }
	})
	source, err := shimsource.New(server)
	if err != nil {
		t.Fatal(err)
	}
	l := &live{t: t, quorum: addr, model: hbasemodel.New(hbasemodel.Options{})}
	l.decoded = &decoding{Model: l.model, kinds: map[payload.Kind]int{}, bad: map[string]string{}}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- source.Follow(ctx, l.decoded) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	l.cluster, err = peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: version, Quorum: l.quorum, Masters: 2, RegionServers: 2, Progress: func(line string) { t.Log(line) },
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, l.cluster.KillAll)
	return l
}

// decoding decodes all that the model is told, and keeps what is there and does not
// decode. HBase creates znodes of tables and namespaces empty, and writes them at
// once: these do not decode for a moment.
type decoding struct {
	*hbasemodel.Model

	mu    sync.Mutex
	kinds map[payload.Kind]int
	bad   map[string]string
}

func (d *decoding) Put(n hbasemodel.Znode) {
	d.Model.Put(n)
	if n.Path == parent {
		return
	}
	v := payload.Decode(strings.TrimPrefix(n.Path, parent+"/"), n.Data)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.kinds[v.Kind]++
	delete(d.bad, n.Path)
	if v.Err != nil || v.Kind == payload.KindUnknown {
		d.bad[n.Path] = fmt.Sprintf("%s: version %d, %s, %v", n.Path, n.Stat.Version, v.Kind, v.Err)
		if brief := n.Stat.Version == 0 && len(n.Data) == 0 && (v.Kind == payload.KindTable || v.Kind == payload.KindNamespace); !brief {
			d.bad["ever "+n.Path] = d.bad[n.Path]
		}
	}
}

func (d *decoding) Delete(path string, zxid int64) {
	d.Model.Delete(path, zxid)
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.bad, path)
}

const parent = "/hbase"

func (l *live) run() {
	l.use()
	status := l.status()
	l.seen(status)
	snapshot, err := l.model.Snapshot(parent)
	if err != nil {
		l.t.Fatal(err)
	}
	if got := snapshot.Cluster; got.ID == "" || !got.Up || got.Flavour != "2.x" || got.Access != "open" || len(got.Versions) != 1 {
		l.t.Errorf("%+v", got)
	}
	for _, r := range snapshot.RegionServers.Rows {
		if r.Session == 0 || r.Version == "" {
			l.t.Errorf("%+v", r)
		}
	}

	// Of the region servers one is stopped and one killed, and then the master is.
	stopped, killed := status.RegionServers[0], status.RegionServers[1]
	l.must(l.server(stopped).Signal(syscall.SIGTERM))
	// It deletes its znode, and then closes its session.
	l.left(hbasemodel.RegionServerOffline, stopped, hbasemodel.CauseClosed, hbasemodel.CauseWithdrawn)
	l.must(l.server(killed).Kill())
	l.left(hbasemodel.RegionServerOffline, killed, hbasemodel.CauseExpired)
	l.must(l.server(status.Active).Kill())
	l.left(hbasemodel.MasterLost, status.Active, hbasemodel.CauseExpired)
	l.await("a new master in office", func() error {
		masters, err := l.model.Masters(parent)
		switch {
		case err != nil:
			return err
		case masters.Active == nil || masters.Active.Server.String() != status.Backups[0]:
			return fmt.Errorf("active: %+v", masters.Active)
		}
		return nil
	})
	terms, err := l.model.Terms(parent)
	if err != nil || len(terms.Rows) < 2 || terms.Rows[1].Server.String() != status.Active || terms.Rows[1].Cause != hbasemodel.CauseExpired ||
		terms.Rows[0].TakeoverMs == 0 {
		l.t.Errorf("%+v %v", terms, err)
	}

	l.decoded.mu.Lock()
	defer l.decoded.mu.Unlock()
	for _, text := range l.decoded.bad {
		l.t.Error("not decoded:", text)
	}
	for _, kind := range slices.Sorted(maps.Keys(l.decoded.kinds)) {
		l.t.Logf("%s: %d", kind, l.decoded.kinds[kind])
	}
}

// use gives the cluster tables, a snapshot and a peer, which leave or pass
// through znodes.
func (l *live) use() {
	ctx := l.t.Context()
	client, err := l.cluster.Driver(ctx)
	l.must(err)
	l.must(client.Create(ctx, "t1", "f"))
	l.must(client.Create(ctx, "t2", "f"))
	l.must(client.Put(ctx, "t1", "row", "f:q", "value"))
	l.must(client.Disable(ctx, "t2"))
	l.must(client.Snapshot(ctx, "snap", "t1"))
	l.must(client.AddPeer(ctx, "dr", l.quorum+":/hbase-dr"))
}

func (l *live) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *live) status() peer.Status {
	client, err := l.cluster.Driver(l.t.Context())
	l.must(err)
	status, err := client.Status(l.t.Context())
	l.must(err)
	return status
}

func (l *live) server(name string) *peer.HBaseServer {
	server, err := l.cluster.ByName(name)
	l.must(err)
	return server
}

// seen fails unless the views show what HBase's client says.
func (l *live) seen(status peer.Status) {
	l.t.Helper()
	l.await("the views show what HBase says", func() error {
		s, err := l.model.Snapshot(parent)
		if err != nil {
			return err
		}
		var got peer.Status
		if s.Masters.Active != nil {
			got.Active = s.Masters.Active.Server.String()
		}
		for _, m := range s.Masters.Backups {
			got.Backups = append(got.Backups, m.Server.String())
		}
		for _, r := range s.RegionServers.Rows {
			got.RegionServers = append(got.RegionServers, r.Server.String())
		}
		slices.Sort(status.RegionServers)
		slices.Sort(got.RegionServers)
		if got.Active != status.Active || !slices.Equal(got.Backups, status.Backups) || !slices.Equal(got.RegionServers, status.RegionServers) {
			return fmt.Errorf("%+v, not %+v", got, status)
		}
		states := map[string]string{}
		for _, r := range s.Tables.Rows {
			states[r.Name] = r.State.String()
		}
		if states["t1"] != "ENABLED" || states["t2"] != "DISABLED" || len(s.Replication.Peers.Rows) != 1 || len(s.Meta.Rows) != 1 || !s.Meta.Rows[0].ServerLives {
			return fmt.Errorf("tables %v, peers %+v, meta %+v", states, s.Replication.Peers.Rows, s.Meta.Rows)
		}
		return nil
	})
}

// left fails unless an event tells that a server left, and why.
func (l *live) left(kind hbasemodel.EventKind, name string, causes ...hbasemodel.Cause) {
	l.t.Helper()
	l.await(name+" left", func() error {
		var told []string
		for _, e := range l.model.Events(0, 10000).Events {
			if e.Server.String() != name || e.Kind != kind && e.Kind != hbasemodel.DepartureExplained {
				continue
			}
			told = append(told, fmt.Sprintf("%s %s %s", e.Kind, e.Cause, e.Note))
			if slices.Contains(causes, e.Cause) && e.Note != "" {
				l.t.Logf("%s: %s: %s", name, e.Cause, e.Note)
				return nil
			}
		}
		return fmt.Errorf("told %q", told)
	})
}

// await is for what a real cluster does within patience.
func (l *live) await(what string, reached func() error) {
	l.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(100 * time.Millisecond) {
		err := reached()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			l.t.Fatalf("%s: %v", what, err)
		}
	}
}
