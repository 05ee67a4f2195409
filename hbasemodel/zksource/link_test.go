package zksource

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// pursue follows servers that dial reaches, until the test ends. It counts the outages.
func pursue(t *testing.T, dial func(context.Context) (net.Conn, error)) (*sourcetest.Mirror, *atomic.Int32) {
	source, err := New(Options{
		Servers: []string{"zk1:2181, zk2"},
		Dial:    func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
	})
	if err != nil {
		t.Fatal(err)
	}
	m, outages, ended := &sourcetest.Mirror{}, new(atomic.Int32), make(chan struct{})
	t.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		hbasemodel.Pursue(t.Context(), source, m, func(error) { outages.Add(1) })
	}()
	return m, outages
}

func TestLostConnectionIsNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		m, outages := pursue(t, func(ctx context.Context) (net.Conn, error) {
			c, err := r.dial(ctx, "", "")
			if err == nil && r.dialled()%3 != 0 { // each server hangs up once, as in an election
				err = c.Close()
			}
			return c, err
		})
		for want := 1; want <= 10; want++ {
			r.cut()
			time.Sleep(3 * time.Second)
			if m.Resets() != want || outages.Load() != 0 {
				t.Fatalf("got %d loads and %d outages; want %d and none", m.Resets(), outages.Load(), want)
			}
		}
		r.down()
		time.Sleep(mostWait)
		if outages.Load() != 1 {
			t.Errorf("got %d outages without servers; want 1", outages.Load())
		}
	})
}

// slowDisk delays the request for a session, but no four-letter word.
type slowDisk struct {
	net.Conn
	begun bool
}

func (s *slowDisk) Write(b []byte) (int, error) {
	if s.begun || len(b) == len("srvr") {
		return s.Conn.Write(b)
	}
	s.begun = true
	time.AfterFunc(5*time.Second, func() { _, _ = s.Conn.Write(b) })
	return len(b), nil
}

func TestSlowDisksAreNoOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.down()
		m, outages := pursue(t, func(ctx context.Context) (net.Conn, error) {
			c, err := r.dial(ctx, "", "")
			return &slowDisk{Conn: c}, err
		})
		time.Sleep(6 * time.Second)
		if _, ready := m.Tree(); !ready || outages.Load() != 0 {
			t.Errorf("ready = %t after %d outages; want true after none", ready, outages.Load())
		}
	})
}
