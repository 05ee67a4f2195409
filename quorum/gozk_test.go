package quorum

import (
	"errors"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
)

// blockingConn is a connection that blocks writes from some point on until it is released. Then it accepts two more
// frames, and fails.
type blockingConn struct {
	net.Conn
	held chan struct{} // nil until it blocks
	left int
}

func (s *blockingConn) Write(b []byte) (int, error) {
	if s.held == nil {
		return s.Conn.Write(b)
	}
	<-s.held
	if s.left--; s.left < 0 {
		return 0, errors.New("broken pipe")
	}
	return len(b), nil
}

type silent struct{}

func (silent) Printf(string, ...any) {}

// go-zookeeper's client reaches a quorum through Hosts. It shuts down cleanly on a Steady connection that breaks
// during requests and Close.
func TestGoZookeeper(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		inVain, dialled := 0, []string{}
		var way *blockingConn
		conn, events, err := zk.Connect([]string{"a:1", "b:2"}, 10*time.Second, zk.WithLogger(silent{}),
			zk.WithHostProvider(&Hosts{InVain: func() { inVain++ }}),
			zk.WithDialer(func(_, address string, _ time.Duration) (net.Conn, error) {
				if dialled = append(dialled, address); len(dialled) < 3 {
					return nil, errRoute
				}
				nc, err := r.dial(t.Context())
				way = &blockingConn{Conn: nc, left: 2}
				return Steady{Conn: way}, err
			}))
		if err != nil {
			t.Fatal(err)
		}
		for e := range events {
			if e.State == zk.StateHasSession {
				break
			}
		}
		if _, _, err := conn.Get("/"); err != nil {
			t.Error(err)
		}
		if inVain != 1 || len(dialled) != 3 || dialled[0] == dialled[1] || dialled[0] != dialled[2] {
			t.Errorf("dialled %q, %d times in vain", dialled, inVain)
		}
		var calls sync.WaitGroup
		way.held = make(chan struct{})
		calls.Go(func() { _, _ = conn.Sync("/") }) // it is being written
		synctest.Wait()
		closed := make(chan struct{})
		go func() {
			defer close(closed)
			conn.Close()
			_ = way.Close()
			for range events { // until the library has shut down
				continue
			}
		}()
		synctest.Wait()
		for range 12 { // while the library is closing
			calls.Go(func() { _, _ = conn.Sync("/") })
		}
		synctest.Wait()
		close(way.held)
		<-closed
		calls.Wait()
	})
}
