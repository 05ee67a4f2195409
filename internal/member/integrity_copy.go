package member

import (
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
)

// A member that has received the leader's database has any damage of the leader's, too, so it is no second witness
// against a third member. The file copyMark says so, also after a restart, until all members have had the same hash.
func (c *integrityChecker) copyMark() string { return filepath.Join(c.Dir.Etcd(), "COPIED") }

// MarkCopies returns a handler that passes requests on to etcd's, and notes when this member is sent a database.
func (c *integrityChecker) MarkCopies(etcd http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if embedded.IsSnapshot(r) {
			if err := disk.Replace(c.copyMark(), nil); err != nil { // the quorum may need this member all the same
				c.Dir.Log.Warn().Err(err).Msg("cannot note that this member's data is a copy of the leader's")
			}
		}
		etcd.ServeHTTP(w, r)
	})
}

func (c *integrityChecker) isCopy() bool {
	_, err := os.Stat(c.copyMark())
	return err == nil
}

// confirmCopy makes this member a witness again.
func (c *integrityChecker) confirmCopy() {
	if err := os.Remove(c.copyMark()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.Dir.Log.Warn().Err(err).Msg("cannot note that the other members have confirmed this member's data")
	}
}
