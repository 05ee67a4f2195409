package zkserver

import (
	"context"
	"time"
)

// Source is the ZooKeeper that a tree is a copy of.
type Source struct {
	// Since is when copying began, in milliseconds since the Unix epoch.
	Since int64
	// Servers lists the ZooKeeper's servers as in its zoo.cfg. It is empty if the tree is about to move back
	// to a ZooKeeper.
	Servers string
}

// Source returns the ZooKeeper that the tree is a copy of, or nil if the tree is not a copy.
func (s *Server) Source() *Source { return (*Source)(s.replica.Source()) }

// ShowCopy makes About report the state of the copy from progress, until ctx ends. progress need not set Copy.Of.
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

func (s *Server) copy() *Copy {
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
