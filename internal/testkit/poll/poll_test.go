package poll

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestForReturnsSoonAfterSuccessOrTheLimit(t *testing.T) {
	const limit = 10 * time.Second
	for due, want := range map[time.Duration]error{0: nil, time.Second: nil, time.Minute: ErrNotYet} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := For(t.Context(), limit, "the time", func(context.Context) error {
				if time.Since(began) < due {
					return ErrNotYet
				}
				return nil
			})
			took, least := time.Since(began), min(due, limit)
			if !errors.Is(err, want) || took < least || took > least+least/20 {
				t.Errorf("got %v after %v; want %v after %v", err, took, want, least)
			}
		})
	}
}
