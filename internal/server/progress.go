package server

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// progress tracks the state of the move from ZooKeeper, and of the way back.
type progress struct {
	server  *zkserver.Server
	address string        // of the client port; empty without a plain one
	via     access.Access // how the copy reached the ZooKeeper; zero without the option join
	members func() *membership.Membership
	waits   func() bool // for the client port
	seen    atomic.Pointer[ensemble.Sighting]
}

// formerInterval is the time between two looks for the former ZooKeeper.
const formerInterval = 2 * time.Second

// follow looks for the former ZooKeeper until ctx ends. That needs no majority.
func (p *progress) follow(ctx context.Context) error {
	for ctx.Err() == nil {
		p.look(ctx, formerInterval)
		_ = timeouts.Sleep(ctx, formerInterval) // the loop ends with ctx
	}
	return nil
}

// look looks for the former ZooKeeper now. If that has a majority, look withdraws a handover that is still pending.
func (p *progress) look(ctx context.Context, timeout time.Duration) ensemble.Sighting {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	at, servers, via := mirror.PositionOf(p.server), p.server.Replica().Former(), p.via
	if servers == "" && (p.server.Left() || p.waits()) { // its hosts are unknown, but it may have this server's port
		servers, via = p.address, access.Access{}
	}
	seen := ensemble.Former(ctx, servers, via)
	if !errors.Is(ctx.Err(), context.Canceled) {
		p.seen.Store(&seen)
	}
	if seen.Majority {
		_ = at.Settle(ctx, true) // the next look tries again
	}
	return seen
}

// last returns the result of the last look.
func (p *progress) last() ensemble.Sighting { return *cmp.Or(p.seen.Load(), &ensemble.Sighting{}) }

func (p *progress) stage(m *membership.Membership) migrate.Stage {
	left := p.server.Left()
	f := migrate.StageFacts{
		Loaded: true, Left: left, Copy: !left && p.server.Source() != nil,
		Withdrawn: left && mirror.PositionOf(p.server).Withdrawn(), CanReturn: p.server.Replica().CanReturn(),
		Majority: m.Survives >= 0, Running: p.last().Running,
	}
	for _, member := range m.Members {
		if member.Move == string(migrate.Copying) {
			f.Copier = member.Name
		}
		if member.Move == string(migrate.Moving) {
			f.Mover = member.Name
		}
	}
	return migrate.StageOf(f)
}

// now looks for the former ZooKeeper, and returns the stage.
func (p *progress) now(ctx context.Context) migrate.Stage {
	p.look(ctx, formerInterval)
	return p.stage(p.members())
}

// describe returns the stage for the API, or nil if no move is under way.
func (p *progress) describe(m *membership.Membership) *membership.Move {
	s := p.stage(m)
	if s.State == migrate.Settled {
		return nil
	}
	move := &membership.Move{State: string(s.State), Serves: s.Serves, Next: s.Next}
	if s.State == migrate.Contested {
		move.Rivals = p.last().Running
	}
	return move
}

// awaitTurn waits until this server may try to open its client ports, or ctx ends.
//
// A server that has found its port taken leaves it alone while the ZooKeepers have a majority. Otherwise the restart
// of one of them would put two quorums behind the addresses of one.
func (p *progress) awaitTurn(ctx context.Context) {
	const settleTimeout, lookTimeout = time.Second, 200 * time.Millisecond
	for began := time.Now(); ctx.Err() == nil; _ = timeouts.Sleep(ctx, 10*time.Millisecond) {
		switch {
		case p.server.Source() != nil, p.waits() && p.last().Majority:
			began = time.Now()
		case !mirror.PositionOf(p.server).Pending():
			return
		case time.Since(began) > settleTimeout: // the server that began the handover may have died
			seen := p.look(ctx, lookTimeout)
			if !seen.Majority {
				return
			}
		}
	}
}
