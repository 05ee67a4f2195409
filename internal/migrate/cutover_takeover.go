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

// This file is the takeover: it stores the last changes, and hands the tree over to hquorum. It keeps probing the
// ZooKeepers, and aborts or withdraws the handover if a majority of them starts again.

// maxProbeGap is how long the move may go without confirming that the servers are still stopped. Given more time, they
// could start, elect a leader, acknowledge a write and stop again.
const maxProbeGap = 2 * time.Second

var (
	errRestarted = errors.New("a majority of the ZooKeepers was started again")
	errProbeGap  = fmt.Errorf("for more than %v, hquorum could not see that the ZooKeepers stayed down", maxProbeGap)

	errCancelled = errors.New("cancelled, nothing has changed; start the ZooKeepers that you stopped")
)

// abortError returns the error for a move that has ended before the takeover.
func abortError(why error) error {
	if errors.Is(why, context.Canceled) {
		return errCancelled
	}
	return fmt.Errorf("hquorum has not taken over, and nothing has changed; start the ZooKeepers again: %w", why)
}

// takeOver makes the copy the quorum, unless ctx ends before it reports EventTaken. Each step can wait for etcd, so it
// keeps probing the ZooKeepers throughout.
func (s *stopWatcher) takeOver(ctx context.Context, logs []persistence.Member) error {
	completing, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	err := probeDuring(func() error { return s.completeCopy(completing, logs) }, func() {
		if err := cmp.Or(s.stillDown(ctx), s.storeProblem()); err != nil {
			giveUp(err)
		}
	})
	switch {
	case completing.Err() != nil:
		return abortError(context.Cause(completing))
	case err != nil:
		return err
	}
	s.report(Event{State: EventTaken, Text: "hquorum is taking over now: do not start any ZooKeeper again"})
	return s.release(context.WithoutCancel(ctx))
}

// probeDuring calls probe repeatedly while do runs, and once more after it has returned.
func probeDuring(do func() error, probe func()) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	for {
		select {
		case err := <-done:
			probe()
			return err
		case <-time.After(pollInterval):
			probe()
		}
	}
}

// stillDown probes the ZooKeepers, and returns an error if they may have had a majority since the last probe.
func (s *stopWatcher) stillDown(ctx context.Context) error {
	s.lastProbe = s.Ensemble.Probe(ctx)
	switch voters := s.Ensemble.Voters(); {
	case voters.Summarize(s.lastProbe).Majority:
		return errRestarted
	case time.Since(s.confirmedAt) > maxProbeGap:
		return errProbeGap
	case !voters.Quorum(func(v ensemble.Server) bool { return !s.stopped(v) }):
		s.confirmedAt = time.Now()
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

// completeCopy stores the last changes, and checks that this quorum may take over.
func (s *stopWatcher) completeCopy(ctx context.Context, logs []persistence.Member) error {
	s.Halt()
	rest, err := persistence.TxnsAfter(logs, s.Mirror.Status().Known)
	if err != nil {
		return abortError(err)
	}
	if len(logs) > 0 {
		s.report(passed("read %d more transactions from the logs of the servers", len(rest)))
	}
	if err := s.Mirror.Finish(ctx, rest); err != nil {
		return abortError(err)
	}
	switch rival, err := s.hasRival(ctx); {
	case err != nil:
		return abortError(err)
	case rival:
		return errors.New("this hquorum has not taken over: " + rivalText +
			". Stop this one, and move its data directory aside. If no other one takes over, " +
			"start the ZooKeepers again")
	}
	return nil
}

// release hands the tree over to hquorum, and withdraws the handover if the ZooKeepers have started again meanwhile.
func (s *stopWatcher) release(ctx context.Context) error {
	began, restarted := time.Now(), false
	warn := sync.OnceFunc(func() {
		s.report(warning("the takeover is delayed, and nobody serves the clients",
			"start the members of hquorum or etcd that are down, and no ZooKeeper"))
	})
	err := probeDuring(func() error { return s.Mirror.Release(ctx) }, func() {
		restarted = restarted || s.majorityRuns(ctx)
		if time.Since(began) > maxProbeGap {
			warn()
		}
	})
	if err == nil {
		err = mirror.PositionOf(s.Server).Settle(ctx, restarted)
	}
	switch {
	case mirror.PositionOf(s.Server).Withdrawn():
		return fmt.Errorf("hquorum has not taken over after all: %w; start the ZooKeepers that are still down, "+
			"and see hquorum status", errRestarted)
	case errors.Is(err, mirror.ErrTaken):
		return abortError(err)
	case err == nil && restarted:
		return fmt.Errorf("hquorum has taken over, but %w: hquorum lacks any write that they have acknowledged "+
			"since; stop them, and see hquorum doctor", errRestarted)
	}
	return err
}

// majorityRuns reports whether a majority of the ZooKeepers runs. For a standalone ZooKeeper an open port is not
// enough, because hquorum may be listening on its address by now.
func (s *stopWatcher) majorityRuns(ctx context.Context) bool {
	if len(s.Logs) > 0 {
		return ensemble.ProbeFormer(ctx, s.Client.Servers[0], s.Client.Access).Majority
	}
	return errors.Is(s.stillDown(ctx), errRestarted)
}
