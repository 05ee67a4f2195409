package conn

import (
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/auth"
)

// A handshake that has taken long makes room for others; fresh ones stay.
func TestSlowHandshakesMakeRoom(t *testing.T) {
	hub := NewHub(Options{Outbox: NewOutbox(), Auth: auth.NewRegistry(auth.Options{}), TLS: TLS{Handshakes: 2}})
	defer hub.Close()
	start := time.Unix(1_000_000, 0)
	come := func(after time.Duration) (c, slow *Conn, err error) {
		ours, theirs := net.Pipe()
		t.Cleanup(func() { theirs.Close() })
		c = newConn(hub, ours, netip.IPv6Loopback(), Secure)
		c.since = start.Add(after)
		slow, err = hub.handshakes.enter(c)
		return c, slow, err
	}
	first, _, err := come(0)
	if err != nil {
		t.Fatal(err)
	}
	second, _, err := come(time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if _, slow, err := come(slowHandshakeTimeout - 1); slow != nil || !errors.Is(err, errBusy) {
		t.Errorf("fresh ones make room: %v", err)
	}
	if _, slow, err := come(slowHandshakeTimeout); err != nil || slow != first {
		t.Errorf("%v, and not the first one makes room", err)
	}
	hub.handshakes.leave(first) // it is not there any more
	if n := hub.handshakes.count(); n != 2 {
		t.Errorf("%d handshakes", n)
	}
	hub.handshakes.leave(second)
	if _, slow, err := come(slowHandshakeTimeout); err != nil || slow != nil {
		t.Errorf("there is room: %v", err)
	}
}
