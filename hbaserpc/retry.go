package hbaserpc

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// backoff multiplies the pause from attempt to attempt; its last entry holds for
// all further ones (HConstants.RETRY_BACKOFF).
var backoff = [...]time.Duration{1, 2, 3, 5, 10, 20, 40, 100, 100, 100, 100, 200, 200}

// Retries say how often, and with what pauses, a call is repeated.
type Retries struct {
	// Attempts is how often a call is made at most, 1 if it is 0.
	Attempts int
	// Pause is the first of the pauses, 100 ms if it is 0 (hbase.client.pause).
	Pause time.Duration
	// Also says which errors are worth another attempt besides those that are
	// Passing; nil: none.
	Also func(error) bool
}

// Wait is the pause behind the attempt with this number, the first being 0, with
// up to one percent more, as HBase's clients add (ConnectionUtils.getPauseTime).
func (r Retries) Wait(attempt int) time.Duration {
	pause := r.Pause
	if pause == 0 {
		pause = 100 * time.Millisecond
	}
	pause *= backoff[min(max(attempt, 0), len(backoff)-1)]
	return pause + time.Duration(rand.Int64N(int64(pause)/100+1))
}

// Retry calls f until it succeeds, fails for good, or attempts or ctx are used up.
// The error is the last of f's.
func Retry(ctx context.Context, r Retries, f func(attempt int) error) error {
	for attempt := 0; ; attempt++ {
		err := f(attempt)
		again := err != nil && (Passing(err) || r.Also != nil && r.Also(err))
		if !again || attempt+1 >= r.Attempts {
			if again && attempt > 0 {
				return fmt.Errorf("after %d attempts: %w", attempt+1, err)
			}
			return err
		}
		if ended := timeouts.Sleep(ctx, r.Wait(attempt)); ended != nil {
			return fmt.Errorf("after %d attempts: %w: %w", attempt+1, ended, err)
		}
	}
}
