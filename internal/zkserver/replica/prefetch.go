package replica

import (
	"runtime"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// Prefetch loads the znodes at paths into the CPU's cache, for a caller that is about to process them one by one. Its
// loops are so short that the CPU overlaps several cache misses.
func (v *View) Prefetch(paths []znode.Path) {
	var found [32]*node
	for some := range slices.Chunk(paths, len(found)) {
		for i, p := range some {
			found[i] = v.nodes[p]
		}
		for _, n := range found[:len(some)] {
			if n != nil {
				runtime.KeepAlive(len(n.Data) + int(n.Pzxid)) // touch the first field and the last
			}
		}
	}
}

// prefetch calls Prefetch for the znodes that rec changes.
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
