package probe

import (
	"crypto/tls"
	"syscall"
	"testing"
	"time"
)

func TestPauseGrowsWithEachReset(t *testing.T) {
	var p Prober
	p.o.RPC.TLS = new(tls.Config)
	var last *failure
	for i, want := range []time.Duration{30, 60, 120, 240, 480, 960, 1920, 3600, 3600} {
		last = p.failureOf(syscall.ECONNRESET, false).after(last)
		if last.pause != want*time.Second {
			t.Errorf("after %d resets: got a pause of %v; want %v", i+1, last.pause, want*time.Second)
		}
	}
}
