package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/journal"
)

// ErrMissing means that a directory which a server has used no longer has etcd's data.
var ErrMissing = errors.New("etcd's data is missing")

// traces are the paths that a server creates in its data directory once its etcd has data.
var traces = []string{"ZXID", filepath.Join(journal.Link, "0"), filepath.Join("history", "version-2")}

// tracesFound returns the traces that exist in the data directory.
func (d Dir) tracesFound() (found []string) {
	for _, name := range traces {
		if _, err := os.Stat(filepath.Join(d.Path, name)); err == nil {
			top, _, _ := strings.Cut(name, string(filepath.Separator))
			found = append(found, top)
		}
	}
	return found
}

// HadData reports whether a directory that has no data now had some before.
func (d Dir) HadData() bool {
	return len(d.tracesFound()) > 0 && !d.Replace || len(DamagedDirs(d.Path)) > 0
}

// checkEmpty returns an error if no new etcd may be created in a directory that has none: HBase would mistake an
// empty quorum for a new cluster. A server with a member list may still join the other members.
func (d Dir) checkEmpty() error {
	switch found := d.tracesFound(); {
	case d.Listed > 0 && d.HadData():
	case len(found) > 0 && !d.Replace:
		return fmt.Errorf("%w: %w from %s, although a server has left %s there: put etcd/ back, "+
			"or restore a snapshot (hquorum snapshot restore), or, if there are other members, set --members as on "+
			"them; to start an empty quorum, move the directory aside",
			fault.ErrDir, ErrMissing, d.Path, strings.Join(found, ", "))
	case d.RequireData:
		return fmt.Errorf("%w: there is no hquorum data in %s: is the volume mounted, "+
			"and is this the right directory?",
			fault.ErrDir, d.Path)
	}
	return nil
}
