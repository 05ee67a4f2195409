package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// ErrStopped means that etcd has stopped by itself before it served.
var ErrStopped = errors.New("stopped while starting; its log says why")

// proposalInterval is the time between a starting member's own proposals, and how long it waits for each.
const proposalInterval = 500 * time.Millisecond

// AwaitReady waits until the server serves.
//
// etcd is ready when it has applied a proposal that announces the member. If that gets lost, etcd waits 9 s before it
// tries again. For a member that has been announced before, any other proposal proves as much.
func (s *Server) AwaitReady(ctx context.Context) error {
	own := s.server.Cluster().Member(s.server.MemberID())
	announced := own != nil && own.Name == s.Name() && len(own.ClientURLs) > 0
	for {
		select {
		case <-s.server.ReadyNotify():
			return nil
		case <-s.stopped:
			return cmp.Or(s.Crash(), fmt.Errorf("etcd in %s %w", s.etcd.Config().Dir, ErrStopped))
		case <-ctx.Done():
			return fmt.Errorf("etcd in %s is not ready: %w", s.etcd.Config().Dir, ctx.Err())
		case <-time.After(proposalInterval):
		}
		if announced && s.Leader() != "" {
			err := s.proposeNothing(ctx)
			if err == nil {
				return nil
			}
		}
	}
}

// proposeNothing sends a request through raft's log that changes nothing, and waits until this member has applied it.
func (s *Server) proposeNothing(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, proposalInterval)
	defer cancel()
	_, err := s.server.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
	return err
}
