package embedded

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	etcderrors "go.etcd.io/etcd/server/v3/etcdserver/errors"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// These errors of a membership change are temporary.
var (
	ErrLearnerNotReady = etcderrors.ErrLearnerNotReady
	ErrLeaderChanged   = etcderrors.ErrLeaderChanged
)

// parseID parses a hexadecimal member ID. For invalid text it returns 0, which is no member's ID.
func parseID(hex string) uint64 {
	id, _ := types.IDFromString(hex)
	return uint64(id)
}

// Members returns the members as this one knows them, sorted by ID. A joining member knows none at first.
func (s *Server) Members() []bootstrap.Member { return files.Describe(s.server.Cluster().Members()) }

// Member returns the member with an ID, or nil.
func (s *Server) Member(id string) *bootstrap.Member {
	if m := s.server.Cluster().Member(types.ID(parseID(id))); m != nil {
		return &files.Describe([]*membership.Member{m})[0]
	}
	return nil
}

// Removed reports whether this member has learned of its own removal.
func (s *Server) Removed() bool { return s.HasRemoved(s.ID()) }

// HasRemoved reports whether this member has learned of a member's removal.
func (s *Server) HasRemoved(id string) bool { return s.server.IsIDRemoved(parseID(id)) }

// AddLearner adds a member without a vote.
func (s *Server) AddLearner(ctx context.Context, id, url string) error {
	_, err := s.server.AddMember(ctx, toEtcdMember(bootstrap.Member{ID: id, URLs: []string{url}, Learner: true}))
	return err
}

// Update publishes a member's URLs.
func (s *Server) Update(ctx context.Context, m bootstrap.Member) error {
	_, err := s.server.UpdateMember(ctx, toEtcdMember(m))
	return err
}

func toEtcdMember(m bootstrap.Member) membership.Member {
	return membership.Member{
		ID: types.ID(parseID(m.ID)), RaftAttributes: membership.RaftAttributes{PeerURLs: m.URLs, IsLearner: m.Learner},
	}
}

// Promote gives a learner its vote.
func (s *Server) Promote(ctx context.Context, id string) error {
	_, err := s.server.PromoteMember(ctx, parseID(id))
	return err
}

// Remove removes a member for good.
func (s *Server) Remove(ctx context.Context, id string) error {
	_, err := s.server.RemoveMember(ctx, parseID(id))
	return err
}

// ExplainRefusal wraps the error of a removal in fault.ErrMember or fault.ErrQuorum.
func ExplainRefusal(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, membership.ErrIDNotFound):
		return fmt.Errorf("%w: %w", fault.ErrMember, err)
	}
	return fmt.Errorf("%w: %w", fault.ErrQuorum, err) // timeouts: there is no leader
}
