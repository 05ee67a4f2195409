package life

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/pause"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/etcd/flush"
	"github.com/hquorum/hquorum/internal/member/founding"
)

// AwaitRoom waits until the disk has room for etcd to start with its data. etcd would crash on a full disk, and the
// process would be restarted again and again. Without Config.Waiting, nobody would learn why it waits, so it fails.
func AwaitRoom(ctx context.Context, c Config) error {
	w := waiting{log: c.Log, tell: c.Waiting}
	for {
		full := c.Dir.CheckRoom()
		switch {
		case full == nil && w.reason != "":
			w.report("opening the database")
			return nil
		case full == nil, c.Waiting == nil:
			return full
		}
		w.report(full.Error())
		if err := pause.For(ctx, roomInterval); err != nil {
			return errors.Join(full, err)
		}
	}
}

// roomInterval is the time between two checks of a full disk.
const roomInterval = 500 * time.Millisecond

// handOver hands leadership to a member whose disk is clearly faster than own, and reports whether it has done so.
func (s *Server) handOver(ctx context.Context, own flush.Disk) bool {
	// While raft waits for the disk, this member cannot know whether it still leads. Its request would be delivered
	// later, and depose its successor.
	if s.member == nil || !s.Etcd.Leads() || !s.confirmsReads(ctx) {
		return false
	}
	return s.maintenance.HandOver(ctx, func(ctx context.Context, other founding.Member) error {
		g, err := s.member.peers.Reach(ctx, s.Etcd.Quorum(), other)
		if err == nil && !own.SlowerThan(g.Flush) {
			return errors.New("its disk is not clearly faster")
		}
		return err
	})
}

// confirmsReads reports whether a linearizable read succeeds.
func (s *Server) confirmsReads(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, patience.Silence)
	defer cancel()
	_, err := s.Etcd.KV().Range(ctx, &pb.RangeRequest{Key: []byte("/"), CountOnly: true})
	return err == nil
}
