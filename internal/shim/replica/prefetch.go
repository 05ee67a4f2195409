package replica

import (
	"runtime"
	"slices"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// Prefetch brings the znodes at these paths into the CPU's cache, for whoever is about to work on
// one after the other. In loops as short as these the CPU waits for several of them at once.
func (v *View) Prefetch(paths []znode.Path) {
	var found [32]*node
	for some := range slices.Chunk(paths, len(found)) {
		for i, p := range some {
			found[i] = v.nodes[p]
		}
		for _, n := range found[:len(some)] {
			if n != nil {
				runtime.KeepAlive(len(n.Data) + int(n.Pzxid)) // its first field and its last
			}
		}
	}
}

// prefetch is Prefetch for the znodes that a record changes.
func (r *Replica) prefetch(rec *record.Record) {
	for i := range rec.Txns {
		for j := range rec.Txns[i].Changes {
			r.paths = append(r.paths, rec.Txns[i].Changes[j].Path)
		}
	}
	r.view.Prefetch(r.paths)
	clear(r.paths)
	r.paths = r.paths[:0]
}
