package liveness

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/shimsource"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/znode"
)

// timeout is what sessions ask for and get.
const timeout = 12 * time.Second

func serve(t *testing.T, id string, store *memstore.Store) *shim.Server {
	t.Helper()
	server, err := shim.New(t.Context(), shim.Config{
		ID: id, MaxClientCnxns: -1, Noted: func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) },
	}, store)
	if err != nil {
		t.Fatal(err)
	}
	return server
}

// line is the way to a server, which can be cut.
type line struct {
	server *shim.Server

	mu     sync.Mutex
	down   bool
	socket net.Conn
}

var errDown = errors.New("no route to host")

func (l *line) dial(ctx context.Context) (net.Conn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down {
		return nil, errDown
	}
	nc, err := l.server.Dial(ctx)
	l.socket = nc
	return nc, err
}

func (l *line) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = true
	_ = l.socket.Close()
}

func (l *line) mend() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = false
}

// join opens a session over a line of its own.
func join(t *testing.T, server *shim.Server) (*quorum.Session, *line) {
	t.Helper()
	l := &line{server: server}
	s, err := quorum.Connect(t.Context(), quorum.Options{Dial: l.dial, Timeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	return s, l
}

func server(host string, start int64) payload.ServerName {
	return payload.ServerName{Host: host, Port: 16020, StartCode: start}
}

func register(t *testing.T, c Client, s payload.ServerName) *Registration {
	t.Helper()
	r, err := Register(t.Context(), c, Options{Server: s})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// closing withdraws, from a test that has no more to say about it.
func closing(t *testing.T, r *Registration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := r.Close(ctx); err != nil {
		t.Error(err)
	}
}

func watchServer(t *testing.T, server *shim.Server) *Watcher {
	t.Helper()
	source, err := shimsource.New(server, "/hbase")
	if err != nil {
		t.Fatal(err)
	}
	return WatchSource(source, WatchOptions{})
}

// told gives the events that are told within a time.
func told(t *testing.T, w *Watcher, within time.Duration) (events []Event) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	for {
		e, err := w.Next(ctx)
		if err != nil {
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Fatal(err)
			}
			return events
		}
		events = append(events, e)
	}
}

// dialTo is dial for those who want to say where.
func (l *line) dialTo(ctx context.Context, _, _ string) (net.Conn, error) { return l.dial(ctx) }
