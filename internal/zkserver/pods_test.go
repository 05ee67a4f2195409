package zkserver

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// killPod kills the process, and removes its address after a delay.
func (p *process) killPod(delay time.Duration) {
	p.kill()
	time.Sleep(delay)
	p.ports.set(p.address, silent)
}

func TestKilledWithItsPod(t *testing.T) {
	for delay := time.Duration(0); delay < 400*time.Millisecond; delay += 70 * time.Millisecond {
		t.Run(delay.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openTrio(t, nil)
				p, died := q.start(q.a, 2), time.Now()
				p.killPod(delay)
				q.wantListed(p, 4500*time.Millisecond-delay, false)
				q.wantCrashed(died)
			})
		})
	}
}

// A server that has begun to stop may close its port long before its grace period ends.
func TestKilledWithItsPodWhileItStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := q.start(q.a, 2)
		q.ports.close(p.address)
		q.wantListed(p, 28*time.Second, true)
		p.killPod(0)
		q.wantListed(p, 5*time.Second, false)
	})
}

// A process closes its lines and stops answering, but does not end its session's connection at that moment.
func TestSilentPortAloneIsNoCrash(t *testing.T) {
	for name, then := range map[string]func(q *trio, p *process){
		"it stays connected":     func(*trio, *process) {},
		"its connection is lost": func(q *trio, p *process) { p.cutOff(q.a) },
		"its member dies":        func(q *trio, _ *process) { _ = q.a.Close() },
		"it disconnects later":   func(_ *trio, p *process) { time.AfterFunc(2*time.Second, p.client.Close) },
		"it moves to another member": func(q *trio, p *process) {
			p.client.Close()
			time.Sleep(3 * time.Second)
			p.resume(q.c)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q := openTrio(t, nil)
				p := q.start(q.a, 2)
				q.ports.close(p.address)
				q.ports.set(p.address, silent)
				then(q, p)
				q.wantListed(p, time.Minute, true)
			})
		})
	}
}

// A process that is cut off gives up its connection, and closes its lines only when they have been idle for too long.
func TestLinesThatEndLaterAreNoCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		p := q.start(q.a, 2)
		q.ports.set(p.address, silent)
		p.client.Close()
		time.Sleep(2 * time.Second)
		q.ports.close(p.address)
		q.ports.set(p.address, silent)
		q.wantListed(p, time.Minute, true)
	})
}

// resetting is a connection that ends with a reset.
type resetting struct{ net.Conn }

func (c resetting) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		err = syscall.ECONNRESET
	}
	return n, err
}

func TestResetLinesAndSilenceAreNoCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, func(c *Config) {
			dial := c.dial
			c.dial = func(ctx context.Context, address string) (net.Conn, error) {
				conn, err := dial(ctx, address)
				return resetting{conn}, err
			}
		})
		for n, delay := range []time.Duration{0, 200 * time.Millisecond} {
			p := q.start(q.a, n+2)
			p.killPod(delay)
			q.wantListed(p, time.Minute, true)
		}
	})
}

func TestMemberObjectsForSilentPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, fromC := openSplitTrio(t)
		reached, lineOpen := q.start(q.a, 2), q.start(q.a, 3)
		fromC.set(lineOpen.address, silent)
		reached.killPod(0)
		lineOpen.killPod(0)
		q.wantListed(reached, time.Minute, true)
		q.wantListed(lineOpen, 0, true)
	})
}

// Once the master has heard from a process whose port is silent, the session stays even if the master stops answering.
func TestMasterObjectsForSilentPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hung atomic.Bool
		q := openTrio(t, func(c *Config) {
			c.LastReport = func(context.Context, znode.Path, func(znode.Path) (string, string)) (time.Time, error) {
				if hung.Load() {
					return time.Time{}, context.DeadlineExceeded
				}
				return time.Now().Truncate(3 * time.Second), nil
			}
		})
		for n, delay := range []time.Duration{0, 200 * time.Millisecond} {
			hung.Store(false)
			p := q.start(q.a, n+2)
			p.killPod(delay)
			q.wantListed(p, 10*time.Second, true)
			hung.Store(true)
			q.wantListed(p, time.Minute, true)
		}
	})
}
