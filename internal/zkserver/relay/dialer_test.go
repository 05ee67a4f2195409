package relay

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// A long frame reaches a server that reads slowly, but the write fails if the server reads nothing.
func TestSlowReader(t *testing.T) {
	for _, test := range []struct {
		pause time.Duration
		ok    bool
	}{{time.Second, true}, {2 * time.Second, false}} {
		synctest.Test(t, func(t *testing.T) {
			mine, theirs := net.Pipe()
			defer theirs.Close()
			done := make(chan error, 1)
			go func() {
				done <- writeFrame(mine, make([]byte, 10*fullFrameBytes))
				_ = mine.Close()
			}()
			part := make([]byte, fullFrameBytes)
			for err := error(nil); err == nil; _, err = io.ReadFull(theirs, part) {
				time.Sleep(test.pause)
			}
			if err := <-done; (err == nil) != test.ok {
				t.Errorf("with %v between its reads: %v", test.pause, err)
			}
		})
	}
}
