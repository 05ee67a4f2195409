package member

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/transport"
)

// This file transfers leadership to another member when the leader stops, is asked to resign, or is held up by its disk
// or its database.

const (
	// stopTimeout is how long a stopping leader tries to hand leadership over. The others may be stopping, too.
	stopTimeout = time.Second
	// selfCheckInterval is how often a leader checks its own database and disk.
	selfCheckInterval = 500 * time.Millisecond
	// lagInterval is the time between two probes of a member that has yet to apply the latest writes.
	lagInterval = 25 * time.Millisecond
)

// Resign implements PolledQuorum.
func (m *member) Resign() {
	select {
	case m.resigning <- struct{}{}:
	default: // it is already trying
	}
}

// resignWhenUnfit runs until ctx ends. It hands leadership over after a call of Resign, while the database is locked,
// and while the disk has a problem. Raft notices none of these, but all writes and all lease renewals wait for the
// leader.
func (s *Server) resignWhenUnfit(ctx context.Context) {
	for m := s.member; ctx.Err() == nil; {
		select {
		case <-m.resigning:
			s.handOver(ctx, s.checkCanLead)
		case <-time.After(selfCheckInterval):
			switch disk := m.disk.State(); {
			case !s.Etcd.Leads():
			case m.Handshake().Condition().Has(membership.DatabaseLocked) && s.handOver(ctx, s.checkCanLead):
				m.Log.Warn().Msg("this member has handed over leadership, because its database is locked")
			case disk.Problem != nil && s.handOver(ctx, s.fasterThan(disk)):
				m.Log.Warn().Err(disk.Problem).Msg("this member has handed over leadership because of its disk")
			}
		case <-ctx.Done():
		}
	}
}

// fasterThan returns a check that passes for a member that could lead now, and whose disk is clearly faster than own.
func (s *Server) fasterThan(own DiskState) embedded.Check {
	return func(ctx context.Context, other bootstrap.Member) error {
		g, err := s.member.peers.ProbeMember(ctx, s.Etcd.Quorum(), other)
		if err != nil {
			return err
		}
		if !own.SlowerThan(g.Flush) {
			return errors.New("its disk is not clearly faster")
		}
		return s.checkCanLead(ctx, other)
	}
}

// handOver transfers leadership to a member that passes the check, and reports whether it has done so.
func (s *Server) handOver(ctx context.Context, check embedded.Check) bool {
	return s.Etcd.Leads() && s.maintenance.HandOver(ctx, func(ctx context.Context, other bootstrap.Member) error {
		if err := check(ctx, other); err != nil {
			return err
		}
		// While raft waits for the disk, this member cannot know whether it still leads. Its request would be
		// delivered later, and depose its successor.
		return s.Etcd.ConfirmLead(ctx)
	})
}

// handOverAtStop spares the others an election, if one of them could lead now.
func (s *Server) handOverAtStop() {
	select {
	case <-s.Etcd.Stopped():
		if s.Etcd.Crash() == nil { // after a crash, raft usually still runs
			return
		}
	default:
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	s.maintenance.HandOver(ctx, s.checkCanLead)
}

// checkPresent returns an error if another member does not respond, or hangs.
func (s *Server) checkPresent(ctx context.Context, other bootstrap.Member) error {
	g, err := s.member.peers.ProbeMember(ctx, s.Etcd.Quorum(), other)
	if err == nil && g.Hangs() {
		return errors.New("it hangs")
	}
	return err
}

// checkCanLead returns an error unless another member could lead now. That member must catch up with this one, and read
// its database. The read also reveals a hang that has only just begun, or that the handshake of an older release does
// not report.
func (s *Server) checkCanLead(ctx context.Context, other bootstrap.Member) error {
	ctx, cancel := context.WithTimeout(ctx, transport.CallTimeout)
	defer cancel()
	for self := s.member.Handshake(); ; {
		switch g, err := s.member.peers.ProbeMember(ctx, self.Quorum, other); {
		case err != nil:
			return err
		case !g.Serves || g.Condition().Has(membership.Waits):
			return errors.New("it has no leader, or waits for its disk or its database")
		case !g.Lags(self):
			return s.member.peers.ReadDatabase(ctx, other)
		}
		if err := timeouts.Sleep(ctx, lagInterval); err != nil {
			return err
		}
	}
}
