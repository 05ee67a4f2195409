package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/backend"
)

func TestHungServerEndsWithItsCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Hour, func() { stop(backend.ErrRestart) })
		began := time.Now()
		err := endWithin(ctx, time.Minute, func() error {
			<-t.Context().Done()
			return nil
		})
		if took := time.Since(began); took != 61*time.Minute || !errors.Is(err, backend.ErrRestart) {
			t.Errorf("endWithin() = %v after %v; want the cause, a minute after the stop began", err, took)
		}
	})
}
