package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/test/bench/server"
)

// maxOthersShare is the share of the machine that other processes may use without causing a warning.
const maxOthersShare = 0.1

// rounds starts and prepares the servers. In each round it calls turn for each server while the others are paused.
func (b *Bench) rounds(ctx context.Context, names []server.Name, prepare func(context.Context, *server.Server) error, turn func(ctx context.Context, s *server.Server, round int) error) error {
	return b.roundsOfAll(ctx, names, prepare, func(servers []*server.Server, round int) error {
		for _, s := range servers {
			if err := b.whileResumed(ctx, func() error { return turn(ctx, s, round) }, s); err != nil {
				return fmt.Errorf("%s: %w", s.Name, err)
			}
		}
		return nil
	})
}

// roundsOfAll starts and prepares the servers, and calls play with all of them once per round. The
// servers are paused, and their order is reversed after each round.
func (b *Bench) roundsOfAll(ctx context.Context, names []server.Name, prepare func(context.Context, *server.Server) error, play func(servers []*server.Server, round int) error) (err error) {
	var servers []*server.Server
	defer func() {
		for _, s := range servers {
			err = errors.Join(err, s.Stop())
		}
	}()
	for _, name := range names {
		s, err := b.start(ctx, name)
		if err != nil {
			return err
		}
		servers = append(servers, s)
		b.say("%s is warming up", name)
		if err := errors.Join(prepare(ctx, s), s.Pause()); err != nil {
			return fmt.Errorf("prepare %s: %w", name, err)
		}
	}
	for round := range b.Rounds {
		if err := play(servers, round); err != nil {
			return fmt.Errorf("round %d: %w", round+1, err)
		}
		slices.Reverse(servers)
	}
	return nil
}

// whileResumed waits until the machine is quiet, resumes the servers, calls do, and pauses them again.
func (b *Bench) whileResumed(ctx context.Context, do func() error, servers ...*server.Server) error {
	if busy, err := server.AwaitQuiet(ctx, b.Quiet); err != nil {
		return err
	} else if busy > maxOthersShare {
		b.say("others use %.0f %% of this machine; the figures will tell more about them", 100*busy)
	}
	for _, s := range servers {
		if err := s.Resume(ctx); err != nil {
			return err
		}
	}
	err := do()
	for _, s := range servers {
		err = errors.Join(err, s.Pause())
	}
	return err
}
