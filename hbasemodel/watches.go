package hbasemodel

import (
	"cmp"
	"fmt"

	"github.com/hquorum/hquorum/shim/znode"
)

// Watch is all that one session watches at one path.
type Watch struct {
	Path    string    `json:"path"`
	Session SessionID `json:"session"`
	Kinds   []string  `json:"kinds,omitempty" enum:"data,children,persistent,recursive" doc:"if it is known"`
}

// WatchFilter selects watches. The zero value selects all.
type WatchFilter struct {
	// Sessions, unless it is empty, selects the watches of these sessions.
	Sessions []SessionID
	// Path, unless it is empty, selects the watches at that path, and the recursive ones above it.
	Path string
}

// Validate returns an error that matches hbasemodel.ErrBadPath if the path is neither valid nor empty.
func (f WatchFilter) Validate() error {
	if err := znode.Path(cmp.Or(f.Path, "/")).Validate(); err != nil {
		return fmt.Errorf("%q: %w: %w", f.Path, ErrBadPath, err)
	}
	return nil
}

// WatchList is an answer to a WatchFilter, in any order.
type WatchList struct {
	Rows []Watch
	// Missing names the servers that have not answered for their clients.
	Missing []string
	// DataOnly means that the rows come from wchc. That omits watches of children, and names no kinds.
	DataOnly bool
}
