package zkclient

import (
	"context"
	"iter"
	"time"
)

// Looks is the minimum number of times that Keep reads the znode per session timeout.
const Looks = 6

// retryDelay is how long Keep waits after a failed read.
const retryDelay = 100 * time.Millisecond

// Keeper is a session that holds a znode. quorum.Session implements it.
type Keeper interface {
	Watcher
	Timeout() time.Duration
}

// Keep reads a znode repeatedly: at once, whenever it changes, whenever again receives a value, and at regular
// intervals. It yields the result or the error of each read, until ctx ends or the znode that the transaction
// czxid created is gone.
func Keep(
	ctx context.Context, k Keeper, path string, czxid int64, again <-chan struct{},
) iter.Seq2[Observation, error] {
	return func(yield func(Observation, error) bool) {
		for {
			s, err := Look(ctx, k, path)
			gone := err == nil && (s.Stat == nil || s.Stat.Czxid != czxid)
			if gone || ctx.Err() != nil || !yield(s, err) {
				return
			}
			next := s.Asked.Add(k.Timeout() / Looks)
			if err != nil {
				next = time.Now().Add(retryDelay)
			}
			timer := time.NewTimer(time.Until(next))
			select {
			case <-s.Changed:
			case <-again:
			case <-timer.C:
			case <-ctx.Done():
			}
			timer.Stop()
		}
	}
}
