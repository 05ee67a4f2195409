package snapshot_test

import (
	"bytes"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store"
)

// TestKeepSessionsAfterLoss saves a tree with a note of data loss that no server has acted on yet. A stopped quorum can
// only be saved after `member survive`, so that command's note must not overrule --keep-sessions. The note of a
// restored etcd does overrule it.
func TestKeepSessionsAfterLoss(t *testing.T) {
	for name, row := range map[string]struct {
		survived bool
		want     error
	}{
		"member survive": {true, nil},
		"restored etcd":  {false, proto.NoNode},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := serve(t, memstore.New())
				at := pointTo(a)
				c := connect(t, at)
				defer c.Close()
				fill(t, c)
				at.Store(nil)
				a.close(t)
				stopped := a.store.Server().Open("/hquorum/", nil)
				defer stopped.Close()
				claim, err := rollback.Assume(t.Context(), stopped)
				if err != nil {
					t.Fatal(err)
				}
				claim.Survived = row.survived
				if err := claim.Note(t.Context()); err != nil {
					t.Fatal(err)
				}

				st := other()
				restore(t, st, save(t, stopped), snapshot.RestoreOptions{KeepSessions: true})
				b := serve(t, st)
				defer b.close(t)
				at.Store(b)
				time.Sleep(2 * time.Second)
				d := connect(t, at)
				defer d.Close()
				const ephemeral = "/hbase/rs/a.example,16020,1700000000000"
				if _, _, err := d.Get(t.Context(), ephemeral, false); !errors.Is(err, row.want) {
					t.Errorf("Get(%s) = %v; want %v", ephemeral, err, row.want)
				}
			})
		})
	}
}

// A region server may have run long after the snapshot was made. So its departure gets the time of the restore, unless
// its session is kept.
func TestRestoreDatesItsDepartures(t *testing.T) {
	for _, keep := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			a := serve(t, memstore.New())
			c := connect(t, pointTo(a))
			fill(t, c)
			ids := store.Op{Key: record.MemberIDsKey, Value: []byte(`{"n0":"1"}`)}
			if _, err := a.store.Commit(t.Context(), store.Txn{Ops: []store.Op{ids}}); err != nil {
				t.Fatal(err)
			}
			made, file, st := time.Now(), save(t, a.store), other()
			c.Close()
			a.close(t)
			time.Sleep(time.Hour)
			restored := time.Now()
			restore(t, st, file, snapshot.RestoreOptions{KeepSessions: keep})

			var left []record.Departure
			var notes []rollback.Restore
			_, err := snapshot.Read(bytes.NewReader(save(t, st)), func(r snapshot.Record) error {
				if note, is := rollback.Restores.Decode(store.KV{Key: store.Key(r.Key), Value: r.Value}); is {
					notes = append(notes, note)
				}
				if r.Key == record.MemberIDsKey {
					t.Errorf("got the IDs %s; want none of the former members", r.Value)
				}
				if kind, _, _ := record.ParseKey(r.Key); kind != record.KindDeparture {
					return nil
				}
				d, err := record.DecodeDeparture(r.Value)
				left = append(left, d)
				return err
			})
			if err != nil || len(notes) != 1 || !notes[0].Time.Equal(restored) || !notes[0].Made.Equal(made) {
				t.Errorf("got %v and %v; want one restore at %v of a snapshot from %v", notes, err, restored, made)
			}
			dated := len(left) == 1 && left[0].Left == restored.UnixMilli() && left[0].ByAddress == record.ByRestore
			if keep && len(left) > 0 || !keep && !dated {
				t.Errorf("keeping sessions: %t: got %+v; want a departure at the restore only without", keep, left)
			}
		})
	}
}

// ZooKeeper cannot resume a session that was opened while no move back to ZooKeeper was planned.
func TestSessionsHaveForeignPasswordsWithoutARollback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := serve(t, memstore.New())
		defer q.close(t)
		c := connect(t, pointTo(q))
		defer c.Close()
		tree, err := snapshot.LoadTree(bytes.NewReader(save(t, q.store)))
		if err != nil || len(tree.Sessions) != 1 || tree.ForeignPasswords != 1 {
			t.Errorf("got %+v, %v; want one session and one foreign password", tree, err)
		}
	})
}
