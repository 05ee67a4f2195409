package server

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/backend"
)

// TestSecondSignalClosesTheChannel checks that the second signal closes the channel, and the first does not.
func TestSecondSignalClosesTheChannel(t *testing.T) {
	received := make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGTERM)
	defer signal.Stop(received)
	second, stop := NotifySecond()
	defer stop()
	for n := range 2 {
		select {
		case <-second:
			t.Fatalf("it is over after %d signals", n)
		default:
		}
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		<-received
	}
	<-second
}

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
