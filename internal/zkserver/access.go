package zkserver

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Store returns what holds the tree. Its calls are measured, and it refuses writes once a later version has converted
// the tree.
func (s *Server) Store() store.Store { return s.store }

// Replica returns the tree in memory.
func (s *Server) Replica() *replica.Replica { return s.replica }

// Words returns what answers the four-letter words.
func (s *Server) Words() *admin.Words { return s.words }

// Log returns the server's log.
func (s *Server) Log() *zerolog.Logger { return &s.log }

// Noted returns Config.Noted, which may be nil.
func (s *Server) Noted() func(znode.Path) bool { return s.cfg.Noted }

// Lost returns an error if the store has lost data that the replica still has.
func (s *Server) Lost() error { return s.checks.lost.get() }

// HistoryProblem returns why the history cannot be written now, or nil.
func (s *Server) HistoryProblem() error { return s.history.Problem() }

// Withhold keeps clients away for a reason, until it is called with nil.
func (s *Server) Withhold(why error) { s.withheld.set(why) }

// StepAside asks the clients to move to faster servers, until it is called with nil.
func (s *Server) StepAside(why error) { s.aside.set(why) }

// Aside returns the reason that StepAside was last given.
func (s *Server) Aside() error { return s.aside.get() }

// FollowEtcd tells the server how long its embedded etcd needs for a flush, and for a round trip to a majority.
func (s *Server) FollowEtcd(flush, distance func() time.Duration) {
	s.committer.FollowEtcd(flush, distance)
}
