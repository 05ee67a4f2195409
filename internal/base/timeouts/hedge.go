package timeouts

import (
	"context"
	"time"
)

// Hedge makes a call whose request may get lost. While the call is silent, Hedge repeats it at each interval, without
// abandoning the earlier attempts. It returns the outcome of the first attempt, unless a later one is answered sooner.
// unanswered reports whether an error is no answer.
//
// The attempts run concurrently, and all have ended when Hedge returns.
func Hedge[T any](
	ctx context.Context, interval time.Duration, unanswered func(error) bool, call func(context.Context) (T, error),
) (T, error) {
	type answer struct {
		value T
		err   error
	}
	ctx, cancel := context.WithCancel(ctx)
	later := make(chan answer, 1)
	repeat := time.AfterFunc(interval, func() {
		defer close(later)
		for ctx.Err() == nil {
			value, err := Hedge(ctx, interval, unanswered, call)
			if err == nil || ctx.Err() == nil && !unanswered(err) {
				later <- answer{value, err}
				cancel()
			}
			_ = Sleep(ctx, interval) // the loop ends with ctx
		}
	})
	value, err := call(ctx)
	cancel()
	if repeat.Stop() {
		return value, err
	}
	a, answered := <-later
	if answered && err != nil {
		return a.value, a.err
	}
	return value, err
}
