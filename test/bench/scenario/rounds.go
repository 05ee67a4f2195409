package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/test/bench/server"
)

// noisy is the share of the machine that others may use without a warning.
const noisy = 0.1

// rounds starts the servers, prepares each, and calls turn for each of them in
// each round, with the others stopped.
func (b *Bench) rounds(ctx context.Context, names []server.Name, prepare func(context.Context, *server.Server) error, turn func(ctx context.Context, s *server.Server, round int) error) error {
	return b.roundsOfAll(ctx, names, prepare, func(servers []*server.Server, round int) error {
		for _, s := range servers {
			if err := b.resumed(ctx, func() error { return turn(ctx, s, round) }, s); err != nil {
				return fmt.Errorf("%s: %w", s.Name, err)
			}
		}
		return nil
	})
}

// roundsOfAll starts the servers, prepares each, and calls play in each round with
// all of them. They are paused, and their order is reversed from round to round.
func (b *Bench) roundsOfAll(ctx context.Context, names []server.Name, prepare func(context.Context, *server.Server) error, play func(servers []*server.Server, round int) error) (err error) {
	var servers []*server.Server
	defer func() {
		for _, s := range servers {
			err = errors.Join(err, s.Stop())
		}
	}()
	for _, name := range names {
		s, err := server.Start(ctx, name, b.Profiles != "", b.Against, b.Say)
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

// resumed waits for a quiet machine, and lets paused servers run while do does.
func (b *Bench) resumed(ctx context.Context, do func() error, servers ...*server.Server) error {
	if busy, err := server.AwaitQuiet(ctx, b.Quiet); err != nil {
		return err
	} else if busy > noisy {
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
