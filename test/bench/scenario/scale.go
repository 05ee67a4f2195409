package scenario

import (
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/test/bench/load"
	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
)

// Scale returns the scenarios with many sessions, and many znodes, on quorums of
// three. They have one round; what must hold is an error where it
// does not.
func Scale() []Scenario {
	return []Scenario{{"disconnect", Disconnect}, {"restart", Restart}}
}

// Restart is a server that is killed and started again on more and more znodes:
// how long until it gives sessions, and with how much memory. It must have all of
// the znodes then.
func Restart(ctx context.Context, b *Bench) error {
	sizes := []int{10, 30, 100} // blocks
	if b.Smoke {
		sizes = []int{3, 10}
	}
	return b.alone(ctx, func(ctx context.Context, s *server.Server) error {
		have := 0
		for _, blocks := range sizes {
			began := time.Now()
			if err := b.createBlocks(ctx, s, have, blocks); err != nil {
				return err
			}
			took := time.Since(began)
			usage, err := s.Usage()
			if err != nil {
				return err
			}
			point := report.Point{Scenario: "restart", Server: s.Name.Side(), Shape: fmt.Sprintf("%d znodes", blocks*block)}
			point.Op, point.RSS, point.Rate = "loaded", usage.RSS, float64((blocks-have)*block)/took.Seconds()
			b.recordQuorum(0, s, point)
			have = blocks

			const which = 1
			r, err := s.Restart(ctx, which)
			if err != nil {
				return err
			}
			if err := hasBlocks(ctx, s.Addrs[which], blocks); err != nil {
				return err
			}
			point.Op, point.Took, point.Rate, point.RSS = "until it serves", r.Serves, 0, r.After.RSS
			point.More = map[string]float64{
				"MB of that server before": float64(r.Before.RSS >> 20),
				"CPU ms":                   float64(r.After.CPU.Milliseconds()),
			}
			b.recordQuorum(0, s, point)
		}
		return nil
	})
}

// hasBlocks tells whether a server has all children of so many blocks.
func hasBlocks(ctx context.Context, addr string, blocks int) error {
	control, err := load.Dial(ctx, addr)
	if err != nil {
		return err
	}
	for i := range blocks {
		n, err := control.NumChildren(blockPath(i))
		if err != nil {
			return err
		}
		if n != block {
			return fmt.Errorf("%s has %d children after the restart, not %d", blockPath(i), n, block)
		}
	}
	return control.Close()
}
