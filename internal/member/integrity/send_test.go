package integrity

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestOnlyVerifiedDataIsSent(t *testing.T) {
	var c sendCheck
	over, finish := make(chan time.Time), make(chan struct{})
	close(over)
	slow := func(context.Context) error { <-finish; return nil }
	failing := func(context.Context) error { return errors.New("compacted") }
	if c.passes(slow, over) {
		t.Error("passes with an unfinished check = true; want false")
	}
	close(finish)
	if !c.passes(failing, nil) {
		t.Error("passes at the next attempt = false; want the result of the slow check")
	}
	if c.passes(failing, nil) {
		t.Error("passes with a check that could not run = true; want false")
	}
}
