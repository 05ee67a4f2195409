package member

import (
	"context"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// Flush returns the longest recent flush of the disks that this server's writes need, or 0 if it is cut off.
func (s *Server) Flush() time.Duration {
	polled := s.Poller.Flush()
	if s.member != nil && polled == 0 {
		return 0
	}
	return max(polled, s.ownFlush()) // a hang must show at once
}

// ownFlush returns the longest recent flush of this server's disks.
func (s *Server) ownFlush() (longest time.Duration) {
	for _, meter := range s.disks {
		longest = max(longest, meter.Slowest())
	}
	return longest
}

// unopposed is for embedded.Server.Leases. It asks nobody while the disk is fast, because etcd then needs no help.
func (s *Server) unopposed(ctx context.Context) bool {
	return s.ownFlush() >= timeouts.Slow && (s.member == nil || s.member.unopposed(ctx))
}

// unopposed greets the other members, and reports whether a majority still names this one as its leader. Unlike a
// linearizable read, that needs no disk.
func (m *member) unopposed(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	var greeting sync.WaitGroup
	defer greeting.Wait()
	defer cancel()
	self := m.Greeting()
	urls := m.othersOf(self)
	replies := make(chan bootstrap.Reply, len(urls))
	for _, url := range urls {
		greeting.Go(func() { replies <- m.peers.Greet(ctx, url) })
	}
	var others []bootstrap.Reply
	for !self.Unopposed(others) {
		if len(others) == len(urls) {
			return false
		}
		others = append(others, <-replies)
	}
	return true
}
