package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// maxBlindTime is how long the move may lose sight of the stopped servers. In more time, they could start, elect a
// leader, acknowledge a write and stop again.
const maxBlindTime = 2 * time.Second

var (
	errReturned = errors.New("a majority of the ZooKeepers was started again")
	errBlind    = fmt.Errorf("for more than %v, hquorum could not see that the ZooKeepers stayed down", maxBlindTime)

	errCancelled = errors.New("cancelled, nothing has changed; start the ZooKeepers that you stopped")
)

// notTaken explains a move that has ended before the takeover.
func notTaken(why error) error {
	if errors.Is(why, context.Canceled) {
		return errCancelled
	}
	return fmt.Errorf("hquorum has not taken over, and nothing has changed; start the ZooKeepers again: %w", why)
}

// take makes the copy the quorum, unless ctx ends before it reports EventTaken. Each step can wait for etcd, so it keeps
// looking at the ZooKeepers throughout.
func (s *stopping) take(ctx context.Context, logs []persistence.Member) error {
	completing, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	err := watching(func() error { return s.complete(completing, logs) }, func() {
		if err := cmp.Or(s.stillDown(ctx), s.storeProblem()); err != nil {
			giveUp(err)
		}
	})
	switch {
	case completing.Err() != nil:
		return notTaken(context.Cause(completing))
	case err != nil:
		return err
	}
	s.report(Event{State: EventTaken, Text: "hquorum is taking over now: do not start any ZooKeeper again"})
	return s.release(context.WithoutCancel(ctx))
}

// watching calls look again and again while do runs, and once more after it has returned.
func watching(do func() error, look func()) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	for {
		select {
		case err := <-done:
			look()
			return err
		case <-time.After(pollInterval):
			look()
		}
	}
}

// stillDown looks at the ZooKeepers, and returns an error if they may have had a majority since the last look.
func (s *stopping) stillDown(ctx context.Context) error {
	s.seen = s.Ensemble.Look(ctx)
	switch voters := s.Ensemble.Voters(); {
	case voters.Sighting(s.seen).Majority:
		return errReturned
	case time.Since(s.looked) > maxBlindTime:
		return errBlind
	case !voters.Quorum(func(v ensemble.Server) bool { return !s.stopped(v) }):
		s.looked = time.Now()
	}
	return nil
}

// storeProblem returns an error if hquorum could not serve now.
func (m *cutover) storeProblem() error {
	if err := m.Server.Current(); err != nil {
		return fmt.Errorf("hquorum itself cannot serve (see hquorum quorum): %w", err)
	}
	return nil
}

// complete stores the last changes, and checks that this quorum may take over.
func (s *stopping) complete(ctx context.Context, logs []persistence.Member) error {
	s.Halt()
	rest, err := persistence.Rest(logs, s.Mirror.Status().Known)
	if err != nil {
		return notTaken(err)
	}
	if len(logs) > 0 {
		s.report(fine("read %d more transactions from the logs of the servers", len(rest)))
	}
	if err := s.Mirror.Finish(ctx, rest); err != nil {
		return notTaken(err)
	}
	switch rivalled, err := s.hasRival(ctx); {
	case err != nil:
		return notTaken(err)
	case rivalled:
		return errors.New("this hquorum has not taken over: " + rivalText +
			". Stop this one, and move its data directory aside. If no other one takes over, " +
			"start the ZooKeepers again")
	}
	return nil
}

// release hands the tree over, and withdraws that if the ZooKeepers have returned meanwhile.
func (s *stopping) release(ctx context.Context) error {
	began, returned := time.Now(), false
	warn := sync.OnceFunc(func() {
		s.report(warning("the takeover is delayed, and nobody serves the clients",
			"start the members of hquorum or etcd that are down, and no ZooKeeper"))
	})
	err := watching(func() error { return s.Mirror.Release(ctx) }, func() {
		returned = returned || s.returned(ctx)
		if time.Since(began) > maxBlindTime {
			warn()
		}
	})
	if err == nil {
		err = mirror.PositionOf(s.Server).Settle(ctx, returned)
	}
	switch {
	case mirror.PositionOf(s.Server).Withdrawn():
		return fmt.Errorf("hquorum has not taken over after all: %w; start the ZooKeepers that are still down, "+
			"and see hquorum status", errReturned)
	case errors.Is(err, mirror.ErrTaken):
		return notTaken(err)
	case err == nil && returned:
		return fmt.Errorf("hquorum has taken over, but %w: hquorum lacks any write that they have acknowledged "+
			"since; stop them, and see hquorum doctor", errReturned)
	}
	return err
}

// returned reports whether a majority of the ZooKeepers runs. By now an hquorum may have a standalone one's address.
func (s *stopping) returned(ctx context.Context) bool {
	if len(s.Logs) > 0 {
		return ensemble.Former(ctx, s.Client.Servers[0], s.Client.Access).Majority
	}
	return errors.Is(s.stillDown(ctx), errReturned)
}
