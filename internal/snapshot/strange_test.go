package snapshot_test

import (
	"bytes"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
)

// ZooKeeper cannot resume a session that was opened while no move back to ZooKeeper was planned.
func TestSessionsWithoutAWayBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := serve(t, memstore.New())
		defer q.close(t)
		c := connect(t, pointTo(q))
		defer c.Close()
		tree, err := snapshot.LoadTree(bytes.NewReader(save(t, q.store)))
		if err != nil || len(tree.Sessions) != 1 || tree.ForeignPasswords != 1 {
			t.Errorf("%+v, %v", tree, err)
		}
	})
}
