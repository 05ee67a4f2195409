//go:build linux

package availability

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/harness/link"
)

// forwarded counts the writes that servers have handed to another one: without them a round shows nothing of that.
func (w *world) forwarded(out *Result) error {
	all, err := w.usage()
	if err != nil {
		return err
	}
	for _, u := range all {
		out.Forwarded += u.forwarded
	}
	return nil
}

// cutSide breaks what the servers hear of each other.
func (s *injection) cutSide(ctx context.Context, r link.Rule) error {
	before := s.sides(r)
	_ = timeouts.Sleep(ctx, s.hold)
	s.hits += s.sides(link.Rule{}) - before
	return nil
}

// sides sets a rule for all that is between servers, and returns how often it was touched so far.
func (s *injection) sides(r link.Rule) (bites int64) {
	for _, x := range s.servers {
		x.side.Set(r)
		bites += x.side.Bites()
	}
	return bites
}

// resetSide breaks the connections between servers again and again, after it has kept answers back.
func (s *injection) resetSide(ctx context.Context) error {
	before := s.sides(link.Rule{})
	began := time.Now()
	for ; time.Since(began) < s.hold && ctx.Err() == nil; _ = timeouts.Sleep(ctx, 300*time.Millisecond) {
		s.sides(link.Rule{Down: link.Way{Cut: true}})
		_ = timeouts.Sleep(ctx, time.Duration(20+s.rng.IntN(100))*time.Millisecond)
		s.sides(link.Rule{Reset: true})
		s.sides(link.Rule{})
	}
	s.hits += s.sides(link.Rule{}) - before
	return nil
}
