package server

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

const (
	// wordTimeout is how long a client of a starting server has to send its word and read the answer.
	wordTimeout = 5 * time.Second
	// maxWaitingClients limits the connections of a starting server. Further ones are closed at once.
	maxWaitingClients = 256
)

// doorman takes the client connections of a server that is starting. Like a ZooKeeper without a majority, it answers
// four-letter words, and closes a connection that asks for a session, so that the client tries another server.
type doorman struct {
	o     config.Options
	tls   *tls.Config // nil if TLS is off
	words *admin.Words
}

// attend takes the connections on the listeners that listenAll returned, until stop is called.
func (d doorman) attend(listeners []net.Listener) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var accepting sync.WaitGroup
	var clients errgroup.Group
	clients.SetLimit(maxWaitingClients)
	for i, l := range listeners {
		accepting.Go(func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return // stop was called
				}
				if !clients.TryGo(func() error { d.answer(ctx, c, i < len(d.o.Listen)); return nil }) {
					c.Close()
				}
			}
		})
	}
	set := func(deadline time.Time) {
		for _, l := range listeners {
			if tcp, ok := l.(*net.TCPListener); ok {
				_ = tcp.SetDeadline(deadline) // cannot fail on an open listener
			}
		}
	}
	return func() {
		set(time.Unix(1, 0))
		accepting.Wait()
		cancel()
		_ = clients.Wait() // they return no errors
		set(time.Time{})
	}
}

// answer answers a four-letter word, and closes c. plain means that c has arrived at a port of --listen.
func (d doorman) answer(ctx context.Context, c net.Conn, plain bool) {
	ctx, cancel := context.WithTimeout(ctx, wordTimeout)
	defer cancel()
	defer c.Close()
	context.AfterFunc(ctx, func() { c.Close() })
	in := bufio.NewReader(c)
	first, err := in.Peek(1)
	if err != nil {
		return
	}
	const tlsHandshake = 0x16
	var client net.Conn = bufferedConn{c, in}
	if !plain || d.o.TLS.Both && first[0] == tlsHandshake {
		client = tls.Server(client, d.tls)
		defer client.Close() // tells the client that the answer is complete
	}
	var word [4]byte
	if _, err := io.ReadFull(client, word[:]); err != nil {
		return
	}
	if reply, known := d.words.Answer(string(word[:])); known {
		_, _ = io.WriteString(client, reply) // the client may have gone
	}
}

// bufferedConn is a connection that is read through a buffer.
type bufferedConn struct {
	net.Conn
	in *bufio.Reader
}

// Read implements io.Reader.
func (c bufferedConn) Read(b []byte) (int, error) { return c.in.Read(b) }
