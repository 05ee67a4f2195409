package dashboard

import (
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file limits the CPU time of live pages: when many are open, their streams take turns.

const (
	// maxParallelUpdates is how many live pages are updated at once. If more are open, they take turns.
	maxParallelUpdates = 16
	// pauseFactor is the length of the pause after a turn, as a multiple of the turn.
	pauseFactor = 4
	// maxTurn bounds a turn with its pause, so that a page that waits for something does not stop the others.
	maxTurn = 500 * time.Millisecond
)

var crowdNotice = fmt.Sprintf("more than %d live pages are open, so they take turns to be updated", maxParallelUpdates)

func (b *board) crowded() bool { return len(b.streams) > maxParallelUpdates }

// awaitTurn waits until the stream may draw its page, and returns the function that ends its turn.
func (s *stream) awaitTurn(ctx context.Context) (end func(), err error) {
	b := s.board
	if !b.crowded() {
		return func() {}, nil
	}
	defer s.keepAlive(ctx)()
	select {
	case b.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	began, next := time.Now(), time.AfterFunc(maxTurn, func() { <-b.turn })
	return func() {
		took, early := time.Since(began), next.Stop()
		if early {
			next.Reset(min(pauseFactor*took, maxTurn-took))
		}
	}, nil
}

// keepAlive sends empty updates until stop is called. Without them, the browser would give the stream up.
func (s *stream) keepAlive(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var sending supervisor.Group
	sending.Go(ctx, func() {
		wait := s.untilHeartbeat()
		if s.sent.IsZero() { // a tab in the background takes only the first update, so that should be a real one
			wait = slowInterval
		}
		for ; timeouts.Sleep(ctx, wait) == nil; wait = slowInterval {
			// If this fails, the next real update fails too.
			_ = s.update(update{Now: s.board.now().UnixMilli(), Outdated: s.outdated})
		}
	})
	return func() {
		cancel()
		sending.Wait()
	}
}
