//go:build linux

package availability

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// jumpClock makes a process's wall clock jump forward and back by minutes. At the end the clock is
// either corrected or stays wrong for the rest of the round. addr is where the process reports its time.
func (s *injection) jumpClock(ctx context.Context, p *peer.Process, addr string) error {
	began := time.Now()
	for ; time.Since(began) < s.hold && ctx.Err() == nil; _ = timeouts.Sleep(ctx, 300*time.Millisecond) {
		by := time.Duration(1+s.rng.IntN(10)) * time.Minute
		if s.rng.IntN(2) == 0 {
			by = -by
		}
		if err := p.ShiftClock(by); err != nil {
			return err
		}
		if ahead, err := peer.ClockOf(addr); err == nil && ahead.Abs() >= time.Minute/2 {
			s.hits++
		}
	}
	if s.rng.IntN(2) == 0 {
		return p.ShiftClock(0)
	}
	return nil
}
