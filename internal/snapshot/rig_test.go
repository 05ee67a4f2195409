package snapshot_test

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// quorum is a server over a store in memory.
type quorum struct {
	store  *memstore.Store
	server *zkserver.Server
}

func serve(t *testing.T, st *memstore.Store) *quorum {
	t.Helper()
	server, err := zkserver.New(t.Context(), zkserver.Config{Noted: noted}, st)
	if err != nil {
		t.Fatal(err)
	}
	return &quorum{st, server}
}

func noted(p znode.Path) bool { return strings.HasPrefix(string(p), "/hbase/rs/") }

func (q *quorum) close(t *testing.T) {
	t.Helper()
	if err := errors.Join(q.server.Close(), q.store.Close()); err != nil {
		t.Error(err)
	}
}

// other is an empty store in another cluster.
func other() *memstore.Store {
	return memstore.NewServer(memstore.Options{ClusterID: 2}).Open("/other/", nil)
}

// connect opens a session at whatever quorum at points to.
func connect(t *testing.T, at *atomic.Pointer[quorum]) *zkclient.Session {
	t.Helper()
	s, err := zkclient.Connect(t.Context(), zkclient.Options{
		Dial: func(ctx context.Context) (net.Conn, error) {
			q := at.Load()
			if q == nil {
				return nil, errors.New("nothing is there")
			}
			return q.server.Dial(ctx)
		},
		Timeout: 30 * time.Second, CallTimeout: 20 * time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func pointTo(q *quorum) *atomic.Pointer[quorum] {
	var at atomic.Pointer[quorum]
	at.Store(q)
	return &at
}

func create(t *testing.T, s *zkclient.Session, p znode.Path, mode znode.CreateMode) znode.Path {
	t.Helper()
	ttl := int64(0)
	if mode.TTL() {
		ttl = 3_600_000
	}
	made, err := s.Create(t.Context(), p, []byte("data of "+p), znode.OpenACL, mode, ttl)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	return made
}

// fill makes znodes of every kind.
func fill(t *testing.T, s *zkclient.Session) {
	t.Helper()
	for _, p := range []znode.Path{"/hbase", "/hbase/rs", "/hbase/table", "/hbase/table/t1", "/hbase/table/t2", "/empty", "/jobs"} {
		create(t, s, p, znode.ModePersistent)
	}
	create(t, s, "/hbase/rs/a.example,16020,1700000000000", znode.ModeEphemeral)
	create(t, s, "/jobs/container", znode.ModeContainer)
	create(t, s, "/jobs/ttl", znode.ModePersistentTTL)
	for range 3 {
		create(t, s, "/jobs/job-", znode.ModePersistentSequential)
	}
	ctx := t.Context()
	if err := s.Delete(ctx, "/hbase/table/t2", -1); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Create(ctx, "/null", nil, []znode.ACL{{Perms: znode.Read, ID: znode.Anyone}}, znode.ModePersistent, 0); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if _, err := s.Set(ctx, "/hbase/table/t1", []byte("ENABLED"), -1); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.SetACL(ctx, "/empty", []znode.ACL{{Perms: znode.All, ID: znode.Anyone}, {Perms: znode.Read, ID: znode.ID{Scheme: "ip", ID: "10.0.0.1"}}}, -1); err != nil {
		t.Fatal(err)
	}
}

// seen is a znode as a client sees it.
type seen struct {
	data string
	null bool
	acl  []znode.ACL
	stat znode.Stat
}

// walk reads all znodes.
func walk(t *testing.T, s *zkclient.Session, p znode.Path, into map[znode.Path]seen) {
	t.Helper()
	data, stat, err := s.Get(t.Context(), p, false)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	acl, _, err := s.ACL(t.Context(), p)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	names, _, err := s.Children(t.Context(), p, false)
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	into[p] = seen{string(data), data == nil, acl, stat}
	for _, name := range names {
		walk(t, s, p.Child(name), into)
	}
}

// same tells the differences of two trees.
func same(t *testing.T, got, want map[znode.Path]seen) {
	t.Helper()
	if g, w := slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)); !slices.Equal(g, w) {
		t.Errorf("znodes\n%q, want\n%q", g, w)
	}
	for p, w := range want {
		if g, ok := got[p]; ok && (g.data != w.data || g.null != w.null || !slices.Equal(g.acl, w.acl) || g.stat != w.stat) {
			t.Errorf("%s: %+v, want %+v", p, g, w)
		}
	}
}

// save gives a snapshot, as its own reader understands it.
func save(t *testing.T, st store.Store) []byte {
	t.Helper()
	var file bytes.Buffer
	info, err := snapshot.Save(t.Context(), st, &file, snapshot.Options{Prefix: "/hquorum/", Version: "test"})
	if err != nil {
		t.Fatal(err)
	}
	read, err := snapshot.Read(bytes.NewReader(file.Bytes()), nil)
	if err != nil {
		t.Fatal(err)
	}
	if read != info {
		t.Errorf("read %+v, saved %+v", read, info)
	}
	return file.Bytes()
}

func restore(t *testing.T, st store.Store, file []byte, o snapshot.RestoreOptions) snapshot.Report {
	t.Helper()
	r, err := snapshot.Restore(t.Context(), st, bytes.NewReader(file), o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}
