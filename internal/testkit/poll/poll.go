// Package poll waits for a condition that a test can only poll, such as the state of another process.
//
// The pause between two checks is a twentieth of the time that has passed, between 2 and 200 ms. So a wait is seldom
// more than 5 % too long, and a long one costs little CPU.
package poll

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// ErrNotYet is the error of a check that has no details to report.
var ErrNotYet = errors.New("not yet")

// For calls check until it returns nil. If limit passes or ctx ends first, the error wraps the check's last one.
func For(ctx context.Context, limit time.Duration, what string, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for began := time.Now(); ; {
		err := check(ctx)
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("gave up after %v of waiting for %s: %w", time.Since(began).Round(time.Millisecond),
				what, err)
		case <-time.After(min(max(time.Since(began)/20, 2*time.Millisecond), 200*time.Millisecond)):
		}
	}
}

// UntilNil fails the test unless check returns nil within limit. It also works in a test's cleanup.
func UntilNil(t testing.TB, limit time.Duration, what string, check func() error) {
	t.Helper()
	err := For(context.Background(), limit, what, func(context.Context) error { return check() })
	if err != nil {
		t.Fatal(err)
	}
}

// Until fails the test unless holds returns true within limit.
func Until(t testing.TB, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	UntilNil(t, limit, what, func() error {
		if holds() {
			return nil
		}
		return ErrNotYet
	})
}
