package snapshot_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// A restore keeps a snapshot's lead over the clock, and adds only a minute, whatever the kind and age of the snapshot.
func TestOneFloorForAllSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, lead := range []time.Duration{-time.Hour, 0, 23 * time.Hour} {
			tree, st := datatree.New(), other()
			tree.Zxid = replica.NextZxid(0, time.Now().Add(lead))
			var history bytes.Buffer
			if _, err := snapshot.SaveTree(tree, &history, snapshot.Options{}); err != nil {
				t.Fatal(err)
			}
			copying := snapshot.RestoreOptions{Source: &record.CopySource{Servers: "a:1"}} // keeps the zxid
			if _, err := snapshot.RestoreTree(t.Context(), st, tree, copying); err != nil {
				t.Fatal(err)
			}
			files := map[string][]byte{"from the history": history.Bytes(), "with a way back": save(t, st)}
			stay := store.Txn{Ops: []store.Op{{Key: record.ReturnKey, Delete: true}}}
			if _, err := st.Commit(t.Context(), stay); err != nil {
				t.Fatal(err)
			}
			files["without a way back"] = save(t, st)
			for kind, file := range files {
				time.Sleep(time.Hour)
				floor := restore(t, other(), file, snapshot.RestoreOptions{}).Floor
				got := time.Until(time.Unix(int64(floor>>replica.ZxidTimeShift), 0))
				if want := max(lead, 0) + time.Minute; got != want {
					t.Errorf("a snapshot %s and a lead of %v puts zxids %v ahead; want %v", kind, lead, got, want)
				}
			}
		}
	})
}
