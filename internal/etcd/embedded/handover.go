package embedded

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// Check tests a condition of another member, and returns an error unless it holds. It returns when ctx ends.
type Check func(context.Context, bootstrap.Member) error

// HandOver transfers leadership to a voter that passes the check, if this member is the leader. It checks all voters
// concurrently, so that a silent one delays nothing. It reports whether another member is the leader afterwards.
func (m *Maintenance) HandOver(ctx context.Context, check Check) bool {
	if m.leads() {
		m.moveLeader(ctx, check)
	}
	return !m.leads() && m.etcd.Leader() != ""
}

func (m *Maintenance) moveLeader(ctx context.Context, check Check) {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	others := m.etcd.OtherVoters()
	successors := make(chan string, len(others)) // "" for a member that fails the check
	for _, other := range others {
		asking.Go(func() {
			if err := check(ctx, other); err != nil {
				other.ID = ""
			}
			successors <- other.ID
		})
	}
	for i := 0; i < len(others) && m.leads(); i++ {
		if successor := <-successors; successor != "" && m.leads() {
			m.transfer(ctx, successor)
		}
	}
}

// transfer asks raft to make successor the leader. It returns as soon as any member is the new leader, whereas etcd
// would keep waiting for successor.
func (m *Maintenance) transfer(ctx context.Context, successor string) {
	limited, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	changed := m.etcd.LeaderChanged()
	var watching sync.WaitGroup
	watching.Go(func() {
		select {
		case <-changed:
			cancel()
		case <-limited.Done():
		}
	})
	err := m.server.MoveLeader(limited, uint64(m.server.MemberID()), parseID(successor))
	if err != nil && !errors.Is(limited.Err(), context.Canceled) && ctx.Err() == nil {
		m.log.Warn().Err(err).Str("to", successor).Msg("cannot hand over leadership; will retry")
	}
	cancel()
	watching.Wait()
}

// OtherVoters returns the other members that count towards a majority.
func (s *Server) OtherVoters() []bootstrap.Member {
	return slices.DeleteFunc(s.Members(), func(m bootstrap.Member) bool { return m.Learner || m.ID == s.ID() })
}

// ConfirmLead returns nil as soon as raft has committed another entry with this member as the leader. While raft waits
// for the disk, Leads cannot be trusted. Unlike a read, this needs no database.
func (s *Server) ConfirmLead(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	var proposing sync.WaitGroup
	defer proposing.Wait()
	defer cancel()
	before := s.Committed()
	proposing.Go(func() { _ = s.proposeNothing(ctx) }) // any other entry proves as much
	for s.Committed() == before {
		if err := timeouts.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
	if !s.Leads() {
		return errors.New("this member no longer leads")
	}
	return nil
}
