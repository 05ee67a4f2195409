package supervisor

import (
	"context"
	"fmt"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// hangTimeout is how long a step may take before its part counts as hanging.
	hangTimeout = 10 * time.Second
	// profilerLabel is the profiler label that names the part of a goroutine.
	profilerLabel = "observer"
)

// Step begins work that should take a moment, and returns the function that ends it. The part to which ctx belongs, if
// any, counts as failed while the work is late. The work goes on, because it may only be slow.
func Step(ctx context.Context) (end func()) { return Within(ctx, 0) }

// Within is Step for work that may take up to the given time.
func Within(ctx context.Context, expected time.Duration) (end func()) {
	a := attemptOf(ctx)
	if a == nil {
		return func() {}
	}
	p := a.part
	timer := time.AfterFunc(expected+hangTimeout, func() {
		if p.hung.Add(1) == 1 {
			p.logHang()
		}
	})
	return func() {
		late := !timer.Stop()
		if late {
			p.hung.Add(-1)
		}
	}
}

// logHang logs the stacks of the part's goroutines.
func (p *Part) logHang() {
	var all strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&all, 1) // a Builder does not fail
	own := fmt.Sprintf("%q:%q", profilerLabel, p.name)
	stacks := slices.DeleteFunc(strings.Split(all.String(), "\n\n"), func(s string) bool {
		return !strings.Contains(s, own)
	})
	p.log.Error().Str("stack", strings.Join(stacks, "\n\n")).
		Msg("an observer hangs or is very slow; clients are not affected")
}

// Call returns the result of f, which runs as a step of p in its own goroutine. If f panics or takes longer than limit,
// Call returns the zero value and false. While an earlier f is late, it does so at once, so goroutines do not pile up.
func Call[T any](p *Part, limit time.Duration, f func() T) (result T, ok bool) {
	if p.overdue.Load() > 0 {
		return result, false
	}
	results := make(chan T, 1)
	var first sync.Once // decides whether f or the limit ended first
	var late int32
	go func() {
		defer close(results)
		_ = p.Do(context.Background(), func(ctx context.Context) { // a panic leaves no result
			defer Step(ctx)()
			results <- f()
		})
		first.Do(func() {})
		p.overdue.Add(-late)
	}()
	select {
	case result, ok = <-results:
	case <-time.After(limit):
		first.Do(func() {
			late = 1
			p.overdue.Add(late)
		})
	}
	return result, ok
}
