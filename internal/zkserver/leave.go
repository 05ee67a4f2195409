package zkserver

import (
	"context"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
	"github.com/hquorum/hquorum/shim/store"
)

// follows reports whether the tree is a copy of a ZooKeeper that is still serving.
func (s *Server) follows() bool {
	src := s.Source()
	return src != nil && src.Servers != ""
}

// Leave makes all servers of the store disconnect their clients and stop writing, so that a ZooKeeper can
// take over the tree as it is. Stay undoes it.
func (s *Server) Leave(ctx context.Context) error {
	if s.follows() {
		return commit.ErrCopy
	}
	if err := s.committer.Leave(ctx); err != nil {
		return err
	}
	s.step(serving.Left)
	return nil
}

// Left reports whether the tree is about to move back to a ZooKeeper, or has done so. See Leave.
func (s *Server) Left() bool {
	src := s.Source()
	return src != nil && src.Servers == ""
}

// Stay undoes Leave. Clients are served again, and the tree can still move back to a ZooKeeper later.
func (s *Server) Stay(ctx context.Context) error {
	if !s.Left() {
		return nil
	}
	_, err := s.store.Commit(ctx, store.Txn{Ops: []store.Op{{Key: record.SourceKey, Delete: true}}})
	return err
}

// StayForGood gives up the option of moving back to a ZooKeeper. After a Leave, it also serves clients again.
func (s *Server) StayForGood(ctx context.Context) error {
	if s.follows() {
		return commit.ErrCopy
	}
	_, err := s.store.Commit(ctx, store.Txn{Ops: []store.Op{{Key: record.SourceKey, Delete: true}, {Key: record.ReturnKey, Delete: true}}})
	return err
}
