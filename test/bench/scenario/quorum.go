package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

// quorums are the servers of a scenario that is about three of them.
func (b *Bench) quorums() []server.Name {
	if b.Zones != (server.Zones{}) {
		return b.chosen(server.Members, server.Ensemble)
	}
	return b.chosen(server.Members, server.OverEtcds, server.Ensemble)
}

// recordQuorum hands over a point of a quorum. Each way to run three hquorums has
// a table of its own, and the ZooKeepers stand in all of them.
func (b *Bench) recordQuorum(round int, s *server.Server, p report.Point) {
	scenario := p.Scenario
	for _, table := range []struct {
		name  string
		under server.Name
	}{
		{"three hquorums that form a cluster", server.Members},
		{"three hquorums over three etcds", server.OverEtcds},
	} {
		if s.Name == table.under || s.Name == server.Ensemble && slices.Contains(b.quorums(), table.under) {
			p.Scenario = scenario + ": " + table.name
			b.record(round, p)
		}
	}
}

// alone starts the quorums one after the other, calls turn for each, and stops it.
func (b *Bench) alone(ctx context.Context, turn func(ctx context.Context, s *server.Server) error) (err error) {
	for _, name := range b.quorums() {
		s, e := b.start(ctx, name)
		if e != nil {
			return errors.Join(err, e)
		}
		if e := errors.Join(turn(ctx, s), s.Stop()); e != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, e))
		}
		if ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
	}
	return err
}
