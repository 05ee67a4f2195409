package scenario

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

// meanPause is the average time between an answer and the next write of a client that pauses.
const meanPause = 100 * time.Millisecond

// mix is a workload of setData requests that may slow down if the server waits for more writes to batch.
type mix struct {
	op, shape          string
	sessions           int
	program            func(i int) load.Program
	backgroundSessions int // sessions that never pause, and are not measured
}

var mixes = []mix{
	{"set", "30 pausing", 30, pausing, 0},
	{"set", "30 pausing beside 2", 30, pausing, 2},
	{"set 500 kB", "3×1", 3, picking(load.Set("/crud/parent"+load.Digits, make([]byte, 500_000)), crudParents), 0},
}

// mixes measures each mix on all quorums, which take turns.
func (b *Bench) mixes(ctx context.Context, quorums []*server.Server, record func(*server.Server, report.Point)) error {
	for _, m := range mixes {
		if !matches(b.Ops, m.op) || !matches(b.Shapes, m.shape) {
			continue
		}
		if err := b.mix(ctx, quorums, m, record); err != nil {
			return fmt.Errorf("%s, %s: %w", m.op, m.shape, err)
		}
	}
	return nil
}

func (b *Bench) mix(
	ctx context.Context, quorums []*server.Server, m mix, record func(*server.Server, report.Point),
) error {
	point := report.Point{Scenario: "three", Op: m.op, Shape: m.shape}
	var sides []*side
	var pools []*load.Pool
	for _, s := range quorums {
		measured, err := open(ctx, s, m.sessions, sessionTimeout)
		if err != nil {
			return err
		}
		busy, err := open(ctx, s, m.backgroundSessions, sessionTimeout)
		if err != nil {
			return err
		}
		busy.Start(1, picking(crudSet, crudNodes))
		sides, pools = append(sides, newSide(s, measured, point, m.sessions, m.program)), append(pools, measured, busy)
	}
	err := b.alternate(ctx, sides, 1, b.Time)
	for _, pool := range pools {
		err = errors.Join(err, leave(ctx, pool))
	}
	for _, s := range sides {
		record(s.server, s.result())
	}
	return err
}

// pauser sets a znode after each pause. Its pauses are distributed exponentially.
type pauser struct {
	load.Program
	random random
	paused bool
}

func pausing(i int) load.Program {
	return &pauser{Program: picking(crudSet, crudNodes)(i), random: seeded(crudNodes + i)}
}

func (p *pauser) Next(dst []byte, xid int32) ([]byte, time.Duration) {
	p.paused = !p.paused
	if !p.paused {
		return p.Program.Next(dst, xid)
	}
	uniform := float64(p.random.next()) / math.MaxUint64
	return dst, 1 + time.Duration(-math.Log(uniform)*float64(meanPause))
}
