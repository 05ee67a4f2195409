package locate

import (
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// The errors, found by errors.Is.
var (
	// ErrQuorum: the quorum is unreachable.
	ErrQuorum = hbaseclient.ErrQuorum
	// ErrMeta: where hbase:meta is is not known, or its server is unreachable, or
	// did not answer. hbaserpc's errors are inside where it is one of those.
	ErrMeta = errors.New("hbase:meta cannot be read")
	// ErrUnassigned: the quorum does not say where hbase:meta is; beside ErrMeta.
	ErrUnassigned = errors.New("no master has assigned it")
	// ErrNoTable: hbase:meta has no region of this table.
	ErrNoTable = errors.New("no such table")
	// ErrNoRegion: for now no region has the row. It is being split or merged, or
	// hbase:meta has a hole.
	ErrNoRegion = errors.New("no region has this row")
	// ErrServer: the region's server is gone, or the region has none (Location.Err).
	ErrServer = errors.New("the region is not served")
	// ErrTooMany: the table has more regions than Options.MaxRegions.
	ErrTooMany = errors.New("too many regions")
	// ErrTableName: the text is no name of a table.
	ErrTableName = errors.New("not the name of a table")
	// ErrRow: a row's key has more bytes than HBase allows, 32,767.
	ErrRow = errors.New("row key too long")
	// ErrClosed: the Locator was closed.
	ErrClosed = errors.New("locate: closed")
)

// MetaError says which server of hbase:meta failed, and how. It matches ErrMeta.
type MetaError struct {
	Server payload.ServerName
	// Gone: its znode is gone, and the quorum does not say yet where hbase:meta went.
	Gone bool
	// Err is hbaserpc's error, nil where the server is gone.
	Err error
}

// Error names the server.
func (e *MetaError) Error() string {
	if e.Gone {
		return fmt.Sprintf("%v: its server %s is gone, and the quorum does not say yet where it went", ErrMeta, e.Server)
	}
	return fmt.Sprintf("%v: its server %s: %v", ErrMeta, e.Server, e.Err)
}

// Unwrap gives ErrMeta and Err.
func (e *MetaError) Unwrap() []error {
	if e.Err == nil {
		return []error{ErrMeta}
	}
	return []error{ErrMeta, e.Err}
}
