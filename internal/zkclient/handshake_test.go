package zkclient

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// delayed is a connection whose first request takes a while to reach the server.
type delayed struct {
	net.Conn
	wait  func() error
	abort func()
}

func (d delayed) Write(b []byte) (int, error) {
	if err := d.wait(); err != nil {
		return 0, err
	}
	return d.Conn.Write(b)
}

func (d delayed) Close() error {
	d.abort()
	return d.Conn.Close()
}

func delay(by time.Duration, c net.Conn) net.Conn {
	ctx, abort := context.WithCancel(context.Background())
	return delayed{c, sync.OnceValue(func() error { return timeouts.Sleep(ctx, by) }), abort}
}

var three = []string{"zk1:2181", "zk2:2181", "zk3:2181"}

// TestSessionConnectsInTimeDespiteFaultyServers creates and resumes a session. Each fault alters the n-th connection of
// each search.
func TestSessionConnectsInTimeDespiteFaultyServers(t *testing.T) {
	for name, row := range map[string]struct {
		fault            func(n int32, c net.Conn) (net.Conn, error)
		created, resumed time.Duration
	}{
		"one hangs": {func(n int32, c net.Conn) (net.Conn, error) {
			return delay(map[int32]time.Duration{1: time.Hour}[n], c), nil
		}, time.Second, 3 * time.Second},
		"one hangs while the others elect": {func(n int32, c net.Conn) (net.Conn, error) {
			if n > 1 && n < 6 {
				return c, c.Close()
			}
			return delay(map[int32]time.Duration{1: time.Hour}[n], c), nil
		}, 2 * time.Second, 4 * time.Second},
		"all are slow": {func(_ int32, c net.Conn) (net.Conn, error) {
			return delay(5*time.Second, c), nil
		}, 5 * time.Second, 8 * time.Second},
		"one refuses the login": {func(n int32, c net.Conn) (net.Conn, error) {
			if n == 1 {
				return nil, errors.Join(access.ErrRefused, c.Close())
			}
			return c, nil
		}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				var dials atomic.Int32
				list := hosts.New(three, func(ctx context.Context, _, _ string) (net.Conn, error) {
					c, err := r.server.Dial(ctx)
					if err != nil {
						return nil, err
					}
					return row.fault(dials.Add(1), c)
				})
				began := time.Now()
				s := r.connect(t, Options{Hosts: list, Timeout: 20 * time.Second})
				if took := time.Since(began); took > row.created {
					t.Errorf("got a session after %v; want at most %v", took, row.created)
				}
				time.Sleep(3 * time.Second)
				if n := len(r.server.Sessions()); n != 1 {
					t.Errorf("the server has %d sessions; want 1", n)
				}
				dials.Store(0)
				_ = must[*connection](t)(s.waitForConnection(t.Context())).socket.Close()
				began = time.Now()
				time.Sleep(time.Minute)
				if connected, since, _ := s.Connected(); !connected || since.Sub(began) > row.resumed {
					t.Errorf("connected = %t after %v; want true from %v on", connected, since.Sub(began), row.resumed)
				}
			})
		})
	}
}

// A client sends proto.HasChoice, which lets a slow server keep it waiting, only if it knows other servers.
func TestClientSaysWhetherItHasAChoice(t *testing.T) {
	for servers, want := range map[int]bool{1: false, 3: true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			var request []byte
			list := hosts.New(three[:servers], func(context.Context, string, string) (net.Conn, error) {
				c, far := net.Pipe()
				go func() {
					defer cancel()
					request = make([]byte, 100)
					_, _ = far.Read(request) // a failure leaves it blank
				}()
				return c, nil
			})
			_, _ = Connect(ctx, Options{Hosts: list, Timeout: time.Minute}) // nobody answers
			if got := bytes.Contains(request, []byte(proto.HasChoice)); got != want {
				t.Errorf("with %d servers, the client sent %q; want HasChoice in it: %t", servers, request, want)
			}
		})
	}
}

func TestErrorSaysWhatEachServerDid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 4321*time.Millisecond)
		defer cancel()
		list := hosts.New(three, func(_ context.Context, _, name string) (net.Conn, error) {
			c, far := net.Pipe()
			switch name {
			case three[0]:
				return nil, errRoute
			case three[1]:
				return c, far.Close()
			}
			return c, nil
		})
		_, err := Connect(ctx, Options{Hosts: list, Timeout: time.Minute})
		want := "zk1:2181: no route to host; zk2:2181: it closes the connection, and opens no session; " +
			"zk3:2181: it accepts connections, but opens no session"
		if !errors.Is(err, context.DeadlineExceeded) || hosts.Cause(err).Error() != want {
			t.Errorf("Connect() = %v; want a timeout with %s", err, want)
		}
	})
}
