package embedded

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// Check asks another member something, and returns an error unless the answer is yes. It returns when ctx ends.
type Check func(context.Context, bootstrap.Member) error

// HandOver hands leadership to a voter that suits, if this member has it. It asks all at once, so that a silent one
// delays nothing. It reports whether another member is the leader afterwards.
func (m *Maintenance) HandOver(ctx context.Context, suits Check) bool {
	if m.leads() {
		m.moveLeader(ctx, suits)
	}
	return !m.leads() && m.etcd.Leader() != ""
}

func (m *Maintenance) moveLeader(ctx context.Context, suits Check) {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	others := m.etcd.OtherVoters()
	heirs := make(chan string, len(others)) // "" for a member that does not suit
	for _, other := range others {
		asking.Go(func() {
			if err := suits(ctx, other); err != nil {
				other.ID = ""
			}
			heirs <- other.ID
		})
	}
	for i := 0; i < len(others) && m.leads(); i++ {
		if heir := <-heirs; heir != "" && m.leads() {
			m.transfer(ctx, heir)
		}
	}
}

// transfer returns when there is a new leader, whoever that is. etcd would keep waiting for heir.
func (m *Maintenance) transfer(ctx context.Context, heir string) {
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
	err := m.server.MoveLeader(limited, uint64(m.server.MemberID()), parseID(heir))
	if err != nil && !errors.Is(limited.Err(), context.Canceled) && ctx.Err() == nil {
		m.log.Warn().Err(err).Str("to", heir).Msg("cannot hand over leadership; will retry")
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
