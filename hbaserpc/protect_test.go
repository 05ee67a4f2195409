package hbaserpc

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
)

// cannedConn is a connection that ignores what is written to it.
type cannedConn struct {
	net.Conn
	answer io.Reader
}

func (a cannedConn) Read(b []byte) (int, error) { return a.answer.Read(b) }
func (cannedConn) Write(b []byte) (int, error)  { return len(b), nil }

func TestBrokenHandshakeIsNoRefusal(t *testing.T) {
	const badCertificate = "\x15\x03\x03\x00\x02\x02\x2a"
	for answer, want := range map[io.Reader]bool{
		iotest.ErrReader(&net.OpError{Op: "read", Err: syscall.ECONNRESET}): false,
		strings.NewReader(""):             false,
		strings.NewReader("\x16\x03"):     false,
		strings.NewReader(badCertificate): true,
		strings.NewReader("plain text"):   true,
	} {
		_, err := handshake(t.Context(), cannedConn{answer: answer}, "rs1.example:16020", &tls.Config{})
		if err == nil || errors.Is(err, ErrAuthentication) != want {
			t.Errorf("got %v; want an error, and ErrAuthentication: %t", err, want)
		}
	}
}
