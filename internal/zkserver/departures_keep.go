package zkserver

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// maxDepartures is how many departures are kept for each cluster: the latest.
	maxDepartures = 10_000
	// pruneInterval is the time between two looks for those to be forgotten, and pruneAtOnce
	// how many a request forgets.
	pruneInterval = time.Minute
	pruneAtOnce   = 500
)

// pruneDepartures forgets the departures that are too old or too many, until Close. The server
// that writes does so for all.
func (s *Server) pruneDepartures() {
	s.every(pruneInterval, func() {
		s.renewFeed(noDepartures)
		if _, writes := s.committer.Head(); !writes || s.cfg.Noted == nil {
			return
		}
		old := s.oldDepartures(time.Now().Add(-s.cfg.KeepDepartures).UnixMilli())
		for part := range slices.Chunk(old, pruneAtOnce) {
			s.committer.Do(s.ctx, internalRequest(tree.ForgetDepartures{Znodes: part})) // or the next time
		}
		s.pruneExits()
	})
}

// internalRequest is a request of this server's.
func internalRequest(op tree.Op) tree.Request {
	return tree.Request{Internal: true, Now: time.Now().UnixMilli(), Op: op}
}

// oldDepartures returns those that were before the time since, or are not among the latest of their cluster. The
// clusters that have been deleted count as one, so the size of the tree bounds what is kept.
func (s *Server) oldDepartures(since int64) []record.Ephemeral {
	type departure struct {
		stay    record.Ephemeral
		left    int64
		cluster znode.Path
	}
	var all []departure
	s.replica.View(func(v *replica.View) {
		for stay, d := range v.Departures() {
			cluster := s.clusterOf(stay.Path)
			if v.Node(cluster) == nil {
				cluster = ""
			}
			all = append(all, departure{stay, d.Left, cluster})
		}
	})
	slices.SortFunc(all, func(a, b departure) int {
		return cmp.Or(cmp.Compare(a.left, b.left), a.stay.Compare(b.stay))
	})
	var old []record.Ephemeral
	newer := map[znode.Path]int{}
	for _, d := range slices.Backward(all) {
		if newer[d.cluster]++; d.left < since || newer[d.cluster] > maxDepartures {
			old = append(old, d.stay)
		}
	}
	slices.Reverse(old)
	return old
}
