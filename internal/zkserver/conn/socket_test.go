package conn

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// connected returns the two ends of a TCP connection.
func connected(tb testing.TB) (server, client *net.TCPConn) {
	tb.Helper()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		tb.Fatal(err)
	}
	defer l.Close()
	if client, err = net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { client.Close() })
	if server, err = l.AcceptTCP(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { server.Close() })
	return server, client
}

// The server relies on these errors to distinguish a client that died, is silent, or was disconnected.
func TestSocketEndsAsAConnDoes(t *testing.T) {
	for want, end := range map[error]func(server, client *net.TCPConn) error{
		io.EOF:                 func(_, client *net.TCPConn) error { return client.Close() },
		syscall.ECONNRESET:     func(_, client *net.TCPConn) error { return errors.Join(client.SetLinger(0), client.Close()) },
		os.ErrDeadlineExceeded: func(server, _ *net.TCPConn) error { return server.SetReadDeadline(time.Now()) },
		net.ErrClosed:          func(server, _ *net.TCPConn) error { return server.Close() },
	} {
		server, client := connected(t)
		r, word := readerOf(server), make([]byte, 4)
		if _, err := client.Write([]byte("ruok")); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(r, word); err != nil || string(word) != "ruok" {
			t.Fatalf("%q, %v", word, err)
		}
		ended := make(chan error, 1)
		go func() { ended <- end(server, client) }()
		if n, err := r.Read(word); n != 0 || !errors.Is(err, want) {
			t.Errorf("%d bytes and %v, want %v", n, err, want)
		}
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
	}
}

// shouting wraps a socket, and converts the data that passes through to upper case.
type shouting struct{ *net.TCPConn }

func (s shouting) Read(b []byte) (int, error) {
	n, err := s.TCPConn.Read(b)
	return copy(b, bytes.ToUpper(b[:n])), err
}

func (s shouting) Write(b []byte) (int, error) { return s.TCPConn.Write(bytes.ToUpper(b)) }

// A wrapper must not be bypassed: a program's own listener may count, limit or encrypt the data of its connections.
func TestWrapperIsNotBypassed(t *testing.T) {
	server, client := connected(t)
	r := newOutRig(t, 100)
	c := r.serve(shouting{server})
	if _, err := client.Write([]byte("a")); err != nil {
		t.Fatal(err)
	}
	if err := c.in.fill(); err != nil || string(c.in.buf) != "A" {
		t.Errorf("received %q, %v", c.in.buf, err)
	}
	c.queue(append(c.out.lock(), 'b'))
	r.hub.o.Outbox.Flush()
	sent := make([]byte, 1)
	if _, err := client.Read(sent); err != nil || string(sent) != "B" {
		t.Errorf("sent %q, %v", sent, err)
	}
}
