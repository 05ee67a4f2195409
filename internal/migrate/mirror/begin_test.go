package mirror_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// idleStream is the Stream of an idle ZooKeeper.
type idleStream struct{ ctx context.Context }

func (u idleStream) Next() (*datatree.Txn, error) { <-u.ctx.Done(); return nil, u.ctx.Err() }
func (u idleStream) Close() error                 { return nil }

// A server that has a copy switches to the copy that replaces it, and serves that one after Release.
func TestServerSwitchesToAReplacedCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		st := server.Open("/x/", nil)
		var turn *mirror.Turn
		copying := func(zxid znode.Zxid, path znode.Path) {
			t.Helper()
			var err error
			turn, err = mirror.Begin(t.Context(), st, turn, mirror.Copying{
				Join: func(ctx context.Context, _ znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
					tree := datatree.New()
					tree.Zxid = zxid
					tree.Put(path, datatree.Node{Node: record.Node{ACL: znode.OpenACL, Czxid: zxid, Mzxid: zxid},
						Pzxid: zxid})
					return idleStream{ctx}, tree, nil
				},
				Servers: func() string { return "a:1" }, Replace: mirror.ReplaceOlder,
				Restore: snapshot.RestoreOptions{Log: zerolog.Nop()},
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		copying(1, "/old")
		defer func() { turn.End() }()
		s, err := zkserver.New(t.Context(), zkserver.Config{}, server.Open("/x/", nil))
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		copying(1<<32, "/new")
		time.Sleep(time.Second)
		if _, _, there := s.Read("/old"); there || s.Current() != nil || s.Health() == nil {
			t.Errorf("the former copy is there: %v; current: %v, served: %v", there, s.Current(), s.Health())
		}
		if _, _, there := s.Read("/new"); !there || s.Zxid() != 1<<32 {
			t.Errorf("the new copy is there: %v, at 0x%x", there, int64(s.Zxid()))
		}
		m, err := mirror.New(t.Context(), s, nil, turn)
		if err == nil {
			err = m.Release(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		nc, err := s.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		c := conntest.New(t, nc)
		c.Open(time.Minute)
		c.Must(proto.OpCreate2, proto.CreateRequest{Path: "/new/child", ACL: znode.OpenACL}.Append,
			&proto.Create2Response{})
	})
}

// A ZooKeeper that was restored from a backup looks like one that runs on old data by mistake.
func TestOlderZooKeeperIsCopiedOnlyOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		for _, step := range []struct {
			zxid    znode.Zxid
			replace mirror.Replace
			want    error
		}{{9, mirror.ReplaceNone, nil}, {5, mirror.ReplaceOlder, mirror.ErrNewer}, {5, mirror.ReplaceAny, nil}} {
			turn, err := mirror.Begin(t.Context(), st, nil, mirror.Copying{
				Join: func(ctx context.Context, _ znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
					tree := datatree.New()
					tree.Zxid = step.zxid
					return idleStream{ctx}, tree, nil
				},
				Servers: func() string { return "a:1" }, Replace: step.replace,
			})
			if !errors.Is(err, step.want) {
				t.Errorf("Begin(%+v) = %v; want %v", step, err, step.want)
			}
			if turn != nil {
				turn.End()
			}
		}
	})
}

// Exists distinguishes a quorum that has been used from one that was only started. The latter is no sign that the
// ZooKeeper was replaced.
func TestExistsDistinguishesUsedFromUnusedTrees(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s, err := zkserver.New(t.Context(), zkserver.Config{}, server.Open("/x/", nil))
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		st := server.Open("/x/", nil)
		if _, err := mirror.Exists(t.Context(), st); !errors.Is(err, mirror.ErrUnused) {
			t.Errorf("a new quorum: %v", err)
		}
		nc, err := s.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		c := conntest.New(t, nc)
		c.Open(time.Minute)
		if _, err := mirror.Exists(t.Context(), st); !errors.Is(err, mirror.ErrOwn) {
			t.Errorf("a quorum with a client: %v", err)
		}
	})
}

// interleaved is a store on which another server acts between the caller's reads.
type interleaved struct {
	store.Store
	afterCommit, beforeLoad func()
}

func (s interleaved) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	defer s.afterCommit()
	return s.Store.Commit(ctx, txn)
}

func (s interleaved) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	s.beforeLoad()
	return s.Store.Load(ctx, each)
}

// ErrUnused advises to delete the data, so it must not describe a copy that another server is replacing.
func TestReplacedCopyIsNotUnused(t *testing.T) {
	for _, finished := range []bool{false, true} {
		st := memstore.New()
		finish := func() {
			o := snapshot.RestoreOptions{Source: &record.CopySource{Servers: "a:1"}}
			if _, err := snapshot.RestoreTree(t.Context(), st, datatree.New(), o); err != nil {
				t.Fatal(err)
			}
		}
		begin := func() {
			_, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{
				{Key: record.MetaKey, Value: record.Restoring{}.Append(nil)}, {Key: record.HeadKey, Delete: true},
				{Key: record.SourceKey, Delete: true}, {Key: record.ReturnKey, Delete: true},
			}})
			if err != nil {
				t.Fatal(err)
			}
		}
		finish()
		raced := interleaved{Store: st, afterCommit: begin, beforeLoad: func() {}}
		if finished {
			raced.beforeLoad = finish
		}
		if _, err := mirror.Exists(t.Context(), raced); err != nil {
			t.Errorf("finished %t: got %v, want no error", finished, err)
		}
	}
}
