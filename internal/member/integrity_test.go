package member

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyVerifiedDataIsSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c sendCheck
		stopped := make(chan struct{})
		close(stopped)
		failing := func() error { return errors.New("compacted") }
		want := func(what string, got, want bool) {
			t.Helper()
			if got != want {
				t.Errorf("%s: got %t; want %t", what, got, want)
			}
		}
		attempts := 0
		passed := c.await(nil, func() error {
			attempts++
			if attempts < 3 {
				return failing()
			}
			return nil
		})
		want("a check that succeeds at its third attempt", passed && attempts == 3, true)
		want("damage after a quick check", c.await(stopped, failing), false)
		want("a slow check", c.await(nil, func() error { <-time.After(time.Minute); return nil }), true)
		want("raft's next attempt", c.await(stopped, failing), true)
		<-time.After(sendCheckTTL)
		want("damage long after a slow check", c.await(stopped, failing), false)
	})
}
