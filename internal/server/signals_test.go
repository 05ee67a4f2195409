package server

import (
	"os"
	"os/signal"
	"syscall"
	"testing"
)

// TestSecond checks that the second signal closes the channel, and the first does not.
func TestSecond(t *testing.T) {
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
