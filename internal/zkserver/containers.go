package zkserver

import (
	"iter"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// deleteContainers deletes empty containers and expired TTL znodes until Close, like ZooKeeper's
// ContainerManager. Each delete is checked again when it is planned, and a failure is harmless.
func (s *Server) deleteContainers() {
	gap := time.Minute / time.Duration(s.cfg.ContainerMaxPerMinute)
	s.every(s.cfg.ContainerCheckInterval, func() {
		for _, p := range s.expiredContainers() {
			began := time.Now()
			err := s.committer.Do(s.ctx, internalRequest(tree.DeleteContainer{Path: p})).Failure()
			s.log.Debug().Err(err).Str("path", string(p)).Msg("container or TTL znode reaped")
			if !wait(s.ctx, max(gap-time.Since(began), 0)) {
				return
			}
		}
	})
}

// expiredContainers returns the containers and TTL znodes that are due for deletion.
func (s *Server) expiredContainers() []znode.Path {
	var paths []znode.Path
	now := time.Now().UnixMilli()
	s.replica.View(func(v *replica.View) {
		for _, some := range []iter.Seq2[znode.Path, *tree.Node]{v.Containers(), v.TTLs()} {
			for p, n := range some {
				if n.Outdated(now) {
					paths = append(paths, p)
				}
			}
		}
	})
	slices.Sort(paths)
	return paths
}
