package snapshot_test

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/rs/zerolog"
)

func recordsOf(t *testing.T, file []byte) (map[string]snapshot.Record, snapshot.Info) {
	t.Helper()
	all := map[string]snapshot.Record{}
	info, err := snapshot.Read(bytes.NewReader(file), func(r snapshot.Record) error { all[r.Key] = r; return nil })
	if err != nil {
		t.Fatal(err)
	}
	return all, info
}

// firstRelease returns a store as build 70f9f03 left it when it saved format1.
func firstRelease(t *testing.T) *memstore.Store {
	t.Helper()
	st := other()
	records, info := recordsOf(t, format1(t))
	at := map[int64][]store.Op{}
	for _, r := range records {
		op := store.Op{Key: store.Key(r.Key), Value: r.Value}
		kind, _, id := record.ParseKey(r.Key)
		if kind == record.KindNode {
			if n, err := record.DecodeNode(r.Value); err == nil && n.Owner.Kind() == znode.Ephemeral {
				id = n.Owner.Session()
			}
		}
		if kind == record.KindNode || kind == record.KindSession {
			op.Lease = store.LeaseID(id)
		}
		if op.Lease != 0 {
			if _, err := st.Grant(t.Context(), op.Lease, time.Hour); err != nil &&
				!errors.Is(err, store.ErrLeaseExists) {
				t.Fatal(err)
			}
		}
		at[r.Revision] = append(at[r.Revision], op)
	}
	server := st.Server()
	for _, rev := range slices.Sorted(maps.Keys(at)) {
		server.Foreign(int(rev - int64(server.Revision()) - 1))
		if _, err := st.Commit(t.Context(), store.Txn{Ops: at[rev]}); err != nil {
			t.Fatal(err)
		}
	}
	server.Foreign(int(info.Revision - int64(server.Revision())))
	return st
}

// TestSaveTheFirstRelease checks that, before an upgrade, the new version saves what the old one would.
func TestSaveTheFirstRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := firstRelease(t)
		// The leftovers of an interrupted conversion are not part of the tree.
		left := []store.Op{{Key: "m/writer", Value: record.Writer{ID: "a"}.Append(nil)},
			{Key: store.Key(record.PageKey(1)), Value: []byte("p")},
			{Key: store.Key(record.RegistrationKey("/hbase/master", 1)), Value: []byte("o")}}
		if _, err := st.Commit(t.Context(), store.Txn{Ops: left}); err != nil {
			t.Fatal(err)
		}
		want, was := recordsOf(t, format1(t))
		got, info := recordsOf(t, save(t, st))
		if !maps.EqualFunc(got, want, func(a, b snapshot.Record) bool {
			return bytes.Equal(a.Value, b.Value) && a.Revision == b.Revision
		}) {
			t.Errorf("%d records, want %d; or others", len(got), len(want))
		}
		if info.Revision != was.Revision+1 || info.Base != was.Base || info.Format != 0 {
			t.Errorf("%+v, and it was %+v", info, was)
		}
	})
}

// TestRestoreOverTheFirstRelease checks that a restore removes all keys of format 1.
func TestRestoreOverTheFirstRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := firstRelease(t)
		before := st.Server().Revision()
		r := restore(t, st, format1(t), snapshot.RestoreOptions{Clear: true, KeepSessions: true})
		if znode.Zxid(r.Floor) <= record.LastZxid(0, int64(before)) {
			t.Errorf("the floor %v is below what was there", r.Floor)
		}
		for key := range keys(t, st) {
			if record.IsFormat1(string(key)) {
				t.Errorf("%s is left over", key)
			}
		}
		if office := record.RegistrationKey("/hbase/rs/alive,16020,1",
			0); !slices.ContainsFunc(slices.Collect(maps.Keys(keys(t, st))), func(key store.Key) bool {
			return strings.HasPrefix(string(key), office[:len(office)-16])
		}) {
			t.Error("a region server has lost its office")
		}
	})
}

// TestZxidsFollowTheClockAfterARestore checks that zxids after a restore follow the clock, and do not run ahead of it.
func TestZxidsFollowTheClockAfterARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := serve(t, memstore.New())
		file := save(t, a.store)
		a.close(t)
		time.Sleep(30 * 24 * time.Hour)
		r := restore(t, other(), file, snapshot.RestoreOptions{})
		if ahead := int64(r.Floor>>20) - time.Now().Unix(); ahead < 0 || ahead > 120 {
			t.Errorf("the floor is %d s ahead of the clock", ahead)
		}
	})
}

// TestRestoreRefusesAnOversizedRecordBeforeDeleting checks that a record that is too large for the store is detected
// before anything is deleted.
func TestRestoreRefusesAnOversizedRecordBeforeDeleting(t *testing.T) {
	limits := store.Limits{Ops: 8, Compares: 8, Bytes: 500_000}
	st := memstore.NewServer(memstore.Options{Limits: limits}).Open("/x/", nil)
	if _, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{{Key: "t/old", Value: []byte("x")}}}); err != nil {
		t.Fatal(err)
	}
	_, err := snapshot.Restore(t.Context(), st, bytes.NewReader(made(t, "", several()...)),
		snapshot.RestoreOptions{Clear: true})
	if !errors.Is(err, store.ErrTooLarge) || !strings.Contains(err.Error(), "z/n0") {
		t.Error(err)
	}
	if got := keys(t, st); len(got) != 1 {
		t.Errorf("there is %q", got)
	}
}

// TestRestoreLogsAnUnreadableRecordAndContinues checks that an unreadable record is reported, and is not fatal.
func TestRestoreLogsAnUnreadableRecordAndContinues(t *testing.T) {
	root := record.AppendNode(nil, record.Node{ACL: znode.OpenACL})
	file := made(t, "", snapshot.Record{Key: "z/", Value: root}, snapshot.Record{Key: "z/torn", Value: []byte{9}})
	var log strings.Builder
	restore(t, memstore.New(), file, snapshot.RestoreOptions{Log: zerolog.New(&log)})
	if text := log.String(); strings.Count(text, "\n") != 1 || !strings.Contains(text, "cannot be read") ||
		!strings.Contains(text, "z/torn") {
		t.Error(text)
	}
}
