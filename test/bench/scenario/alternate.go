package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

// turnTime is how long one server is measured before the next one has its turn. A shared machine's
// speed changes within seconds, and both sides of a ratio must see the same speed.
const turnTime = 300 * time.Millisecond

// side is one server's part of a comparison.
type side struct {
	measurement
	programs []load.Program // by session; they continue from turn to turn
}

func newSide(s *server.Server, pool *load.Pool, p report.Point, sessions int, program func(i int) load.Program) *side {
	programs := make([]load.Program, sessions)
	for i := range programs {
		programs[i] = program(i)
	}
	return &side{measurement{pool: pool, server: s, point: p}, programs}
}

// alternate measures the programs of each side in short turns, for a total of d or until a program ends.
func (b *Bench) alternate(ctx context.Context, sides []*side, window int, d time.Duration) error {
	return b.takeTurns(sides, d, func(s *side, d time.Duration) (bool, error) {
		return b.addSteady(ctx, &s.measurement, window, func(i int) load.Program { return s.programs[i] }, d)
	})
}

// turn measures a side for d, and reports whether it has nothing more to do.
type turn func(s *side, d time.Duration) (over bool, err error)

// takeTurns gives each side short turns, for a total of d. A server is paused outside its turns, so its background work
// does not slow down the others.
func (b *Bench) takeTurns(sides []*side, d time.Duration, play turn) (err error) {
	turns := max(1, d/turnTime)
	if len(sides) == 1 || b.Profiles != "" { // a profile is taken in one piece
		turns = 1
	}
	for _, s := range sides {
		err = errors.Join(err, s.server.Pause())
	}
	order := slices.Clone(sides)
	for left, over := turns, false; left > 0 && !over && err == nil; left-- {
		over, err = oneTurnEach(order, d/turns, play)
		slices.Reverse(order)
	}
	for _, s := range sides {
		err = errors.Join(err, s.server.Continue())
	}
	return err
}

// oneTurnEach gives each side one turn, and reports whether one has nothing more to do.
func oneTurnEach(sides []*side, d time.Duration, play turn) (over bool, err error) {
	for _, s := range sides {
		if err := s.server.Continue(); err != nil {
			return false, err
		}
		ended, err := play(s, d)
		if err = errors.Join(err, s.server.Pause()); err != nil {
			return false, fmt.Errorf("%s: %w", s.server.Name, err)
		}
		over = over || ended
	}
	return over, nil
}
