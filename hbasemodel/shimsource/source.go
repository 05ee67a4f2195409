// Package shimsource lets hbasemodel, lookout and liveness read the tree of a shim.Server in the same process. It
// needs no connection and no session, and does not copy the data:
//
//	source, err := shimsource.New(server, "/hbase")
//	l := lookout.New(lookout.Options{Quorum: source})
//
// A slow reader delays nobody: it skips states. While the server's store is unreachable, the source fails with the
// error of Server.Health. It knows why a master or region server has left.
package shimsource

import (
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim"
)

// New returns a source of the znodes below roots, which need not exist yet. Without roots, it finds the clusters of
// HBase by itself. It fails only if a root is no valid path. The source is safe for concurrent use, and needs no
// closing.
func New(server *shim.Server, roots ...string) (hbasemodel.Quorum, error) {
	source, err := shimsource.New((*zkserver.Server)(server), roots...)
	if err != nil {
		return nil, err
	}
	return source, nil
}
