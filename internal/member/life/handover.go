package life

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/etcd/flush"
	"github.com/hquorum/hquorum/internal/member/founding"
)

// Resign implements poll.Local.
func (s *Server) Resign() {
	select {
	case s.resigning <- struct{}{}:
	default: // it is already trying
	}
}

// resignOnRequest does the work of Resign, until ctx ends.
func (s *Server) resignOnRequest(ctx context.Context) {
	for {
		select {
		case <-s.resigning:
			s.handOver(ctx, s.reach)
		case <-ctx.Done():
			return
		}
	}
}

// handOverToFaster hands leadership to a member whose disk is clearly faster than own.
func (s *Server) handOverToFaster(ctx context.Context, own flush.Disk) bool {
	return s.handOver(ctx, func(ctx context.Context, other founding.Member) error {
		g, err := s.member.peers.Reach(ctx, s.Etcd.Quorum(), other)
		if err == nil && !own.SlowerThan(g.Flush) {
			return errors.New("its disk is not clearly faster")
		}
		return err
	})
}

// handOver hands leadership to a member that suits, and reports whether it has done so.
func (s *Server) handOver(ctx context.Context, suits func(context.Context, founding.Member) error) bool {
	// While raft waits for the disk, this member cannot know whether it still leads. Its request would be delivered
	// later, and depose its successor.
	if s.member == nil || !s.Etcd.Leads() || !s.confirmsReads(ctx) {
		return false
	}
	return s.maintenance.HandOver(ctx, suits)
}

// confirmsReads reports whether a linearizable read succeeds.
func (s *Server) confirmsReads(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, patience.Silence)
	defer cancel()
	_, err := s.Etcd.KV().Range(ctx, &pb.RangeRequest{Key: []byte("/"), CountOnly: true})
	return err == nil
}
