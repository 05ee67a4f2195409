package scenario

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

const (
	lookedUp = "/meta-region-server"
	// stormClients look up at the same moment, as the tasks of a batch job do when it starts.
	stormClients = 3000
	// warmLookUps is how many look-ups it takes until three JVMs have compiled the code for them. Their rate rises
	// so slowly that Bench.settle would stop much too early.
	warmLookUps = 120_000
)

// LookUps compares three servers of each kind for clients that open a session, read one znode and close the session.
func LookUps(ctx context.Context, b *Bench) error {
	prepare := func(ctx context.Context, s *server.Server) error {
		control, err := load.Dial(ctx, s.Addr)
		if err != nil {
			return err
		}
		if err := errors.Join(control.Create(lookedUp, make([]byte, 70)), control.Close()); err != nil {
			return err
		}
		for done := uint64(0); done == 0 || done < warmLookUps && !b.Smoke; {
			sample, err := lookUpsAt(s, 48).Run(ctx, 10*warmTime)
			if err != nil {
				return err
			}
			done += sample.Latency.Count()
			b.say("%s warm-up: %d look-ups, %.0f/s", s.Name, done, sample.Rate())
		}
		return nil
	}
	return b.roundsOfAll(ctx, b.quorums(), prepare, func(servers []*server.Server, round int) error {
		return b.whileResumed(ctx, func() error {
			for _, clients := range []int{1, 12, 48, stormClients} {
				if err := b.lookUps(ctx, servers, clients, round); err != nil {
					return err
				}
			}
			return nil
		}, servers...)
	})
}

func lookUpsAt(s *server.Server, clients int) load.LookUps {
	read := load.Get(lookedUp, false)
	return load.LookUps{Servers: s.Addrs, Read: read, Clients: clients, Apart: clients == stormClients}
}

// lookUps measures one number of clients, on quorums that alternate. In a storm, each client looks up once a turn.
func (b *Bench) lookUps(ctx context.Context, quorums []*server.Server, clients, round int) error {
	point := report.Point{Scenario: "look-ups", Op: "look-up", Shape: shape{clients, 1}.String()}
	unreachable := clients == stormClients && b.Zones != server.Zones{} // from loopback addresses
	if unreachable || !matches(b.Shapes, point.Shape) {
		return nil
	}
	total := b.Time
	if clients == stormClients {
		point.Op, total = "storm", turnTime
	}
	sides := make([]*side, len(quorums))
	for n, s := range quorums {
		sides[n] = &side{measurement: measurement{server: s, point: point}}
	}
	err := b.takeTurns(sides, total, func(s *side, d time.Duration) (bool, error) {
		if clients == stormClients {
			d = 0
		}
		profiled := b.profile(ctx, s.server, point, d)
		err := s.addSample(func() (load.Sample, error) { return lookUpsAt(s.server, clients).Run(ctx, d) })
		return false, errors.Join(err, profiled())
	})
	if err != nil {
		return fmt.Errorf("%d clients: %w", clients, err)
	}
	for _, s := range sides {
		b.recordQuorum(round, s.server, s.result())
	}
	return nil
}
