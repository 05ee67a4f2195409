package persistence

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// The result is what a server has logged after the copy's last transaction. A snapshot cannot replace a log.
func TestTxnsAfterTheCopyComeOnlyFromLogs(t *testing.T) {
	const epoch = 2 << 32
	for name, c := range map[string]struct {
		snapshot, logged, copied znode.Zxid
		more                     int
		err                      error
	}{
		"the logs go on": {snapshot: 9, logged: 12, copied: 10, more: 2},
		"the leader has sent one more, in its tree": {snapshot: 13, logged: 12, copied: 12, err: datatree.ErrDamaged},
		"an epoch has begun":                        {snapshot: epoch, logged: 9, copied: 8, more: 1},
		"the copy is of the beginning of an epoch":  {snapshot: epoch, logged: 9, copied: epoch},
		"the copy has more": {snapshot: 9, logged: 12, copied: epoch + 1,
			err: datatree.ErrDamaged},
	} {
		t.Run(name, func(t *testing.T) {
			dir := snapshotDir(t, 9)
			writeLog(t, dir, 1, c.logged)
			files := filepath.Join(dir, versionDir)
			name := fmt.Sprintf("%s%x", snapshotPrefix, uint64(c.snapshot))
			err := os.Rename(filepath.Join(files, "snapshot.9"), filepath.Join(files, name))
			if err != nil {
				t.Fatal(err)
			}
			write(t, filepath.Join(files, "currentEpoch"), []byte("2"))
			txns, err := TxnsAfter([]Member{{ID: "1", Dir: dir}}, c.copied)
			if len(txns) != c.more || !errors.Is(err, c.err) {
				t.Errorf("%d more, %v", len(txns), err)
			}
		})
	}
}
