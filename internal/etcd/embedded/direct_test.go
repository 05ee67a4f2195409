package embedded

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestReadEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &direct{crashes: &crashHandler{happened: make(chan struct{})}, reads: make(chan struct{}, 2)}
		disk, calls := make(chan struct{}), make(chan struct{}, 5)
		for range cap(calls) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, err := read(ctx, d, func() (int, error) { calls <- struct{}{}; <-disk; return 1, nil })
			if cancel(); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("read on a hung disk = %v; want DeadlineExceeded", err)
			}
		}
		if len(calls) != cap(d.reads) {
			t.Errorf("%d goroutines wait for the disk; want %d", len(calls), cap(d.reads))
		}
		close(disk)
		d.abandoned.Wait()
		if _, err := read(t.Context(), d, func() (int, error) { panic("a bad page") }); err == nil ||
			d.crashes.firstCrash() == nil {
			t.Errorf("read of a bad page = %v, with the crash %v; want both", err, d.crashes.firstCrash())
		}
	})
}
