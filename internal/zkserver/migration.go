package zkserver

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/serving"
	"github.com/hquorum/hquorum/shim/store"
)

// This file holds the server's part in a live move from ZooKeeper, and back. While the tree is a copy of a ZooKeeper's,
// or is about to become a ZooKeeper's again, the server holds it but does not serve it.

// Source describes the ZooKeeper from which a tree is copied.
type Source struct {
	// Since is when copying began, in milliseconds since the Unix epoch.
	Since int64
	// Servers lists the ZooKeeper's servers as in its zoo.cfg. It is empty if the tree is about to move back
	// to a ZooKeeper.
	Servers string
}

// Source returns the ZooKeeper that the tree is a copy of, or nil if the tree is not a copy.
func (s *Server) Source() *Source { return (*Source)(s.replica.Source()) }

// ShowCopy makes About call progress for the state of the copy, until ctx ends. progress need not set Copy.Of.
func (s *Server) ShowCopy(ctx context.Context, progress func() Copy) {
	s.copyProgress.Store(&progress)
	context.AfterFunc(ctx, func() { s.copyProgress.CompareAndSwap(&progress, nil) })
}

// Copy describes a tree that the server holds as a copy of a ZooKeeper's, and does not serve.
type Copy struct {
	// Of names the ZooKeeper's servers. It is empty if the tree is about to move back to a ZooKeeper.
	Of []string
	// Connected says that the ZooKeeper is sending its changes, as far as this server knows.
	Connected bool
	// Behind is how long the oldest change that is not in the copy has been waiting. Waiting is the number of
	// such changes.
	Behind  time.Duration
	Waiting int
	// Compared counts the changes since the start whose digest matched ZooKeeper's.
	Compared int
}

func (s *Server) copyStatus() *Copy {
	src := s.replica.Source()
	if src == nil {
		return nil
	}
	c := Copy{Connected: true}
	if progress := s.copyProgress.Load(); progress != nil {
		c = (*progress)()
	}
	c.Of = src.Names()
	return &c
}

// copiesLiveZooKeeper reports whether the tree is a copy of a ZooKeeper that is still serving.
func (s *Server) copiesLiveZooKeeper() bool {
	src := s.Source()
	return src != nil && src.Servers != ""
}

// Leave makes all servers of the store disconnect their clients and stop writing, so that a ZooKeeper can
// take over the tree as it is. Stay undoes it.
func (s *Server) Leave(ctx context.Context) error {
	if s.copiesLiveZooKeeper() {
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
	if s.copiesLiveZooKeeper() {
		return commit.ErrCopy
	}
	ops := []store.Op{{Key: record.SourceKey, Delete: true}, {Key: record.ReturnKey, Delete: true}}
	_, err := s.store.Commit(ctx, store.Txn{Ops: ops})
	return err
}

// formerCheckInterval is the time between two checks of the ZooKeeper that the tree has moved from.
const formerCheckInterval = 5 * time.Second

// watchFormer logs an error when the ZooKeeper servers that this quorum replaced are running again. Clients
// would find them at the old addresses, and see the data from before the move. It runs until Close.
func (s *Server) watchFormer() {
	if s.cfg.FormerRunning == nil {
		return
	}
	s.every(formerCheckInterval, func() {
		running := s.cfg.FormerRunning(s.ctx, s.replica.FormerEnsemble())
		s.listeners.mu.Lock()
		before := s.formerRunning
		s.formerRunning = running
		s.listeners.mu.Unlock()
		if len(running) > 0 && !slices.Equal(running, before) {
			s.log.Error().Msgf("the ZooKeeper that hquorum replaced is running again at %s: "+
				"its clients see stale data; stop it, and whatever started it",
				strings.Join(running, ", "))
		}
	})
}
