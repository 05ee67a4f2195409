package snapshot_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestRestoreElsewhere: the whole tree is there, in a cluster whose revisions begin
// anew; a client that has seen later writes goes on with its session, and sees zxids
// rise.
func TestRestoreElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		at := pointTo(a)
		c := connect(t, at)
		fill(t, c)
		want := map[znode.Path]seen{}
		walk(t, c, znode.Root, want)
		file := save(t, a.store)
		for range 50 {
			create(t, c, "/jobs/lost-", znode.ModePersistentSequential)
		}
		_, late, err := c.Get(t.Context(), "/jobs/lost-0000000054", false)
		if err != nil {
			t.Fatal(err)
		}
		at.Store(nil)
		a.close(t)
		time.Sleep(10 * time.Second)

		st := other()
		report := restore(t, st, file, snapshot.RestoreOptions{KeepSessions: true})
		if report.Sessions != 1 || report.Ephemerals != 1 || report.DroppedEphemerals != 0 {
			t.Errorf("%+v", report)
		}
		b := serve(t, st)
		defer b.close(t)
		at.Store(b)
		got := map[znode.Path]seen{}
		id := c.ID()
		walk(t, c, znode.Root, got)
		same(t, got, want)
		if c.ID() != id || context.Cause(c.Context()) != nil {
			t.Errorf("session %x became %x: %v", id, c.ID(), context.Cause(c.Context()))
		}
		p := create(t, c, "/jobs/job-", znode.ModePersistentSequential)
		if p != "/jobs/job-0000000005" {
			t.Errorf("the next sequential name is %s", p)
		}
		_, stat, err := c.Get(t.Context(), p, false)
		if err != nil || stat.Czxid <= late.Czxid {
			t.Errorf("zxid %x after %x: %v", stat.Czxid, late.Czxid, err)
		}
		c.Close()
	})
}

// TestSessionsRunOut: a session whose client does not come back takes its ephemerals
// along, which is noted.
func TestSessionsRunOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		at := pointTo(a)
		c := connect(t, at)
		fill(t, c)
		file := save(t, a.store)
		st := other()
		restore(t, st, file, snapshot.RestoreOptions{KeepSessions: true})
		b := serve(t, st)
		defer b.close(t)
		d := connect(t, pointTo(b))
		defer d.Close()
		const rs = "/hbase/rs/a.example,16020,1700000000000"
		if _, _, err := d.Get(t.Context(), rs, false); err != nil {
			t.Errorf("at first: %v", err)
		}
		time.Sleep(time.Minute)
		if _, _, err := d.Get(t.Context(), rs, false); !errors.Is(err, proto.NoNode) {
			t.Errorf("after a minute: %v", err)
		}
		_, stat, err := d.Get(t.Context(), "/hbase/rs", false)
		if err != nil || stat.NumChildren != 0 || stat.Cversion != 2 {
			t.Errorf("/hbase/rs: %+v, %v", stat, err)
		}
		c.Close()
		a.close(t)
	})
}

// TestSessionsAreVoid: ephemerals are as if they had been deleted.
func TestSessionsAreVoid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		at := pointTo(a)
		c := connect(t, at)
		fill(t, c)
		want := map[znode.Path]seen{}
		walk(t, c, znode.Root, want)
		file := save(t, a.store)
		at.Store(nil)
		a.close(t)
		synctest.Wait() // the client knows

		st := other()
		report := restore(t, st, file, snapshot.RestoreOptions{})
		if report.Sessions != 0 || report.Ephemerals != 0 || report.DroppedEphemerals != 1 {
			t.Errorf("%+v", report)
		}
		b := serve(t, st)
		defer b.close(t)
		at.Store(b)
		if _, _, err := c.Get(t.Context(), "/", false); !errors.Is(err, zkclient.ErrExpired) {
			t.Errorf("the old session: %v", err)
		}
		d := connect(t, at)
		defer d.Close()
		got := map[znode.Path]seen{}
		walk(t, d, znode.Root, got)
		parent := want["/hbase/rs"]
		parent.stat.NumChildren, parent.stat.Cversion = 0, parent.stat.Cversion+1
		if got := got["/hbase/rs"].stat.Pzxid; got <= parent.stat.Pzxid {
			t.Errorf("pzxid %x, was %x", got, parent.stat.Pzxid)
		}
		parent.stat.Pzxid = got["/hbase/rs"].stat.Pzxid
		want["/hbase/rs"] = parent
		delete(want, "/hbase/rs/a.example,16020,1700000000000")
		same(t, got, want)
		c.Close()
		// Why it is gone is known, as of any server that died.
		tree, err := snapshot.Open(bytes.NewReader(save(t, st)))
		if err != nil || tree.Kinds["d"] != 1 {
			t.Errorf("%d departures, %v", tree.Kinds["d"], err)
		}
	})
}

// TestNotEmpty: nothing is touched that is there, unless it is said to be cleared,
// and not while a server works on it.
func TestNotEmpty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		c := connect(t, pointTo(a))
		fill(t, c)
		file := save(t, a.store)
		target := memstore.NewServer(memstore.Options{ClusterID: 3})
		b := serve(t, target.Open("/other/", nil))
		d := connect(t, pointTo(b))
		old := create(t, d, "/old", znode.ModePersistent)
		for range 3000 { // further than the snapshot
			target.Foreign(1000)
		}
		stat, err := d.Set(t.Context(), old, nil, -1)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // the server has noted the time
		st := target.Open("/other/", nil)
		before := keys(t, st)
		if _, err := snapshot.Restore(t.Context(), st, bytes.NewReader(file), snapshot.RestoreOptions{}); !errors.Is(err, snapshot.ErrNotEmpty) {
			t.Errorf("into a tree: %v", err)
		}
		if r := restore(t, st, file, snapshot.RestoreOptions{Clear: true, DryRun: true}); r.Deleted != len(before)-1 || keys(t, st)[record.MetaKey] != before[record.MetaKey] {
			t.Errorf("dry run: %+v", r)
		}
		if _, err := snapshot.Restore(t.Context(), st, bytes.NewReader(file), snapshot.RestoreOptions{Clear: true}); !errors.Is(err, snapshot.ErrServed) {
			t.Errorf("under a server: %v", err)
		}
		if _, _, err := d.Get(t.Context(), old, false); err != nil {
			t.Errorf("what was there: %v", err)
		}
		d.Close()
		b.close(t)
		r := restore(t, st, file, snapshot.RestoreOptions{Clear: true})
		if znode.Zxid(r.Floor) <= stat.Mzxid {
			t.Errorf("floor %v, and there was %x", r.Floor, stat.Mzxid)
		}
		b = serve(t, st)
		d = connect(t, pointTo(b))
		if _, _, err := d.Get(t.Context(), old, false); !errors.Is(err, proto.NoNode) {
			t.Errorf("what was there before: %v", err)
		}
		p := create(t, d, "/new", znode.ModePersistent)
		if _, now, err := d.Get(t.Context(), p, false); err != nil || now.Czxid <= stat.Mzxid {
			t.Errorf("zxid %x after %x: %v", now.Czxid, stat.Mzxid, err)
		}
		d.Close()
		b.close(t)
		c.Close()
		a.close(t)
	})
}

// TestRestoreFills: a store in which the snapshot has no room is told as such, and not waited for.
func TestRestoreFills(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		c := connect(t, pointTo(a))
		fill(t, c)
		c.Close()
		defer a.close(t)
		limits := store.Limits{Ops: 8, Compares: 8, Bytes: 4096}
		target := memstore.NewServer(memstore.Options{ClusterID: 2, Limits: limits})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := snapshot.Restore(ctx, target.Open("/other/", nil), bytes.NewReader(save(t, a.store)), snapshot.RestoreOptions{
			Progress: func(int) { target.SetFull(true) },
		})
		if !errors.Is(err, store.ErrNoSpace) || ctx.Err() != nil {
			t.Errorf("%v, %v", err, ctx.Err())
		}
	})
}

func keys(t *testing.T, st store.Store) map[store.Key]string {
	t.Helper()
	all := map[store.Key]string{}
	if _, err := st.Load(t.Context(), func(kv store.KV) error {
		all[kv.Key] = string(kv.Value)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

// TestInterrupted ends a restore at each of its steps: no server takes what is there
// for a tree, and the next restore makes it whole, with zxids no lower.
func TestInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		c := connect(t, pointTo(a))
		fill(t, c)
		for i := range 6 { // each fills a transaction
			if _, err := c.Create(t.Context(), znode.Path(fmt.Sprintf("/large%d", i)), make([]byte, 80<<10), znode.OpenACL, znode.ModePersistent, 0); err != nil {
				t.Fatal(err)
			}
		}
		want := map[znode.Path]seen{}
		walk(t, c, znode.Root, want)
		file := save(t, a.store)
		defer a.close(t)
		defer c.Close()
		steps := 0
		for last := 0; ; last++ {
			limits := store.Limits{Ops: 8, Compares: 8, Bytes: 100 << 10}
			server := memstore.NewServer(memstore.Options{ClusterID: 2, Limits: limits})
			step := 0
			dying := server.Open("/x/", func(call memstore.Call) memstore.Fault {
				if call.Method != memstore.Commit {
					return memstore.Fault{}
				}
				if step++; step > last {
					return memstore.Fault{Outcome: memstore.Unavailable}
				}
				return memstore.Fault{}
			})
			first, err := snapshot.Restore(t.Context(), dying, bytes.NewReader(file), snapshot.RestoreOptions{KeepSessions: true})
			if err == nil {
				break
			}
			steps++
			st := server.Open("/x/", nil)
			if last > 0 {
				if _, err := zkserver.New(t.Context(), zkserver.Config{}, st); !errors.Is(err, record.ErrRestoring) {
					t.Fatalf("after %d steps: %v", last, err)
				}
				if err := saves(t, st); !errors.Is(err, record.ErrRestoring) {
					t.Fatalf("after %d steps: save: %v", last, err)
				}
			}
			again := restore(t, st, file, snapshot.RestoreOptions{KeepSessions: true})
			if again.Resumed != (last > 0) || again.Floor < first.Floor {
				t.Errorf("after %d steps: %+v", last, again)
			}
			tree, err := snapshot.Open(bytes.NewReader(save(t, st)))
			if err != nil {
				t.Fatal(err)
			}
			tree.Walk(znode.Root, func(p znode.Path, n *datatree.Node) {
				stat := n.Stat(len(tree.Children[p]))
				if stat.EphemeralOwner.Kind() != znode.Ephemeral {
					stat.EphemeralOwner = 0 // clients are not told which containers and TTL znodes are
				}
				if w := want[p]; string(n.Data) != w.data || stat != w.stat {
					t.Errorf("after %d steps: %s %+v, want %+v", last, p, stat, w.stat)
				}
			})
			if tree.Info.Znodes != len(want) {
				t.Errorf("after %d steps: %d znodes, want %d", last, tree.Info.Znodes, len(want))
			}
		}
		if steps < 7 {
			t.Errorf("only %d steps", steps)
		}
	})
}

func saves(t *testing.T, st store.Store) error {
	var out bytes.Buffer
	_, err := snapshot.Save(t.Context(), st, &out, snapshot.Options{})
	if err != nil {
		if _, read := snapshot.Read(&out, nil); !errors.Is(read, snapshot.ErrUnfinished) {
			t.Errorf("what a failed save wrote reads as %v", read)
		}
	}
	return err
}

func TestNothingToSave(t *testing.T) {
	if err := saves(t, memstore.New()); !errors.Is(err, snapshot.ErrNothing) {
		t.Error(err)
	}
}

// TestTablesOfGoClusters are restored with their earlier versions, whose revisions
// are below all that are to come.
func TestTablesOfGoClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		defer a.close(t)
		var txn store.Txn
		for i := range 40 {
			txn.Ops = append(txn.Ops, store.Op{Key: store.Key(fmt.Sprintf("h/app//default:t/%016x", 1000+i)), Value: fmt.Appendf(nil, "v%d", i)})
		}
		txn.Ops = append(txn.Ops, store.Op{Key: "t/app//default:t", Value: []byte("now")}, store.Op{Key: "e/app/master/7", Value: []byte("candidate"), Lease: 7})
		if _, err := a.store.Grant(t.Context(), 7, time.Hour); err != nil {
			t.Fatal(err)
		}
		if _, err := a.store.Commit(t.Context(), txn); err != nil {
			t.Fatal(err)
		}
		st := other()
		restore(t, st, save(t, a.store), snapshot.RestoreOptions{})
		got := keys(t, st)
		for i := range 40 {
			if key := fmt.Sprintf("h/app//default:t/%016x", 1+i); got[store.Key(key)] != fmt.Sprintf("v%d", i) {
				t.Errorf("%s: %q", key, got[store.Key(key)])
			}
		}
		if got["t/app//default:t"] != "now" {
			t.Errorf("the table: %q", got["t/app//default:t"])
		}
		if _, ok := got["e/app/master/7"]; ok {
			t.Error("a candidate was restored")
		}
		if _, err := st.Load(t.Context(), func(kv store.KV) error {
			if kv.Key == "t/app//default:t" && kv.ModRevision <= 40 {
				t.Errorf("the table has version %d", kv.ModRevision)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	})
}
