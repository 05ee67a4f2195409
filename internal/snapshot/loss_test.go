package snapshot_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/shim/mem"
	"github.com/hquorum/hquorum/internal/shim/rollback"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// TestKeepSessionsAfterLoss saves a tree whose loss no server has settled yet. A stopped quorum can only be saved
// after `member survive`, so that note must not overrule --keep-sessions. The note of a restored etcd does.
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
				a := serve(t, mem.New())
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
