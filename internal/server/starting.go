package server

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// This file answers on the client ports and the admin port while the server starts. A start can take long if it needs
// other members, or converts data.

// starting stands in for a server that does not serve yet. It runs a startupListener on the client ports. As the admin
// port's handler, it reports what the server is waiting for.
type starting struct {
	reason      atomic.Pointer[waitReason]
	commands    http.Handler // answers below /commands
	portProblem error        // why the server lacks its client port
	end         func()       // releases the listeners to the server
}

// newStarting accepts the connections on the listeners until end is called.
func newStarting(o config.Options, own *credentials, listeners []net.Listener) *starting {
	s, d, whitelist := &starting{}, startupListener{o: o}, o.Whitelist
	if o.ReadOnlyMode { // as on a server that has started
		whitelist = append(slices.Clip(whitelist), "isro")
	}
	d.words, s.commands = admin.StartingWords(version.Number, whitelist)
	if own.tls != nil {
		d.tls = own.tls.Config()
	}
	switch {
	case o.Alone():
		s.setReason("opening the database")
		listeners = nil // there is no other server to go to
	case o.Embedded():
		s.setReason("greeting the other members")
	default:
		s.setReason("looking for etcd at " + strings.Join(o.External.Endpoints, ","))
	}
	s.end = sync.OnceFunc(d.accept(listeners))
	return s
}

// waitReason is why a server does not serve yet.
type waitReason struct {
	text       string
	noMajority bool
}

func (s *starting) setReason(text string) { s.reason.Store(&waitReason{text: text}) }

func (s *starting) setNoMajority(text string) { s.reason.Store(&waitReason{text, true}) }

// Run implements zerolog.Hook. The last logged message becomes the reason.
func (s *starting) Run(_ *zerolog.Event, _ zerolog.Level, text string) { s.setReason(text) }

// ServeHTTP reports that the server is alive, but not ready.
func (s *starting) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/commands" || strings.HasPrefix(r.URL.Path, "/commands/") {
		s.commands.ServeHTTP(w, r)
		return
	}
	reason := *s.reason.Load()
	text, status := "starting: "+reason.text, http.StatusServiceUnavailable
	if s.portProblem != nil {
		text += "; " + s.portProblem.Error()
	}
	switch r.URL.Path {
	case "/healthz":
		status = http.StatusOK
	case "/readyz":
	default:
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(map[string]any{ // the caller may have gone
			"title": http.StatusText(status), "status": status, "detail": text, "starting": true,
			"problems": append(portProblems(s.portProblem), startProblems(reason)...),
		})
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n") // the caller may have gone
}

// startProblems returns the doctor's finding for the reason why a server does not serve yet.
func startProblems(reason waitReason) []doctor.Anomaly {
	if !reason.noMajority {
		own := membership.Member{Name: "This server", Up: true, Unready: "starting: " + reason.text}
		own.Condition.Causes = membership.Unready | membership.Unexplained
		return doctor.EvaluateMembers(&membership.Membership{Members: []membership.Member{own}}, time.Now())
	}
	lost := doctor.EvaluateMembers(&membership.Membership{Survives: -1}, time.Now())[0]
	lost.Summary = "This member cannot start"
	lost.Message = lost.Summary + ": " + reason.text + "."
	return []doctor.Anomaly{lost}
}

// portProblems returns the doctor's finding if a client port is in use.
func portProblems(taken error) []doctor.Anomaly {
	own := membership.Member{Name: "this member", Up: true}
	if taken != nil {
		own.PortProblem = portCause(taken)
	}
	return doctor.EvaluateMembers(&membership.Membership{Members: []membership.Member{own}}, time.Now())
}

const (
	// wordTimeout is how long a client of a starting server has to send its four-letter word and read the answer.
	wordTimeout = 5 * time.Second
	// maxWaitingClients limits the connections of a starting server. Further ones are closed at once.
	maxWaitingClients = 256
)

// startupListener accepts the client connections of a server that is starting. Like a ZooKeeper without a majority, it
// answers four-letter words, and closes a connection that asks for a session, so that the client tries another server.
type startupListener struct {
	o     config.Options
	tls   *tls.Config // nil if TLS is off
	words *admin.Words
}

// accept accepts connections on the listeners that listenAll returned, until stop is called. stop leaves the listeners
// open.
func (d startupListener) accept(listeners []net.Listener) (stop func()) {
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
func (d startupListener) answer(ctx context.Context, c net.Conn, plain bool) {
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
		defer client.Close() // signals to the client that the answer is complete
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
