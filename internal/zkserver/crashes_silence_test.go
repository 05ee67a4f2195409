package zkserver

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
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

// A process closes its idle connections and stops answering, but does not end its session's connection at that moment.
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

// A process that is cut off gives up its connection, and closes the others only when they have been idle for too long.
func TestIdleConnectionsThatEndLaterAreNoCrash(t *testing.T) {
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

func TestResetIdleConnectionsAndSilenceAreNoCrash(t *testing.T) {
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

// openDatacenterWithIdleLimit opens a datacenter whose processes close idle connections after limit, and waits until
// that is known.
func openDatacenterWithIdleLimit(t *testing.T, limit *atomic.Int64) *datacenter {
	q := openDatacenter(t, 10*time.Second, func(c *Config) {
		dial := c.dial
		c.dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := dial(ctx, address)
			if err == nil {
				time.AfterFunc(time.Duration(limit.Load()), func() {
					if conn.(probed).SinceLastPacket() == 0 { // or the FIN is lost
						_ = conn.Close()
					}
				})
			}
			return conn, err
		}
	})
	time.Sleep(30 * time.Second)
	for _, p := range q.rs {
		exists(p.client, p.znode())
	}
	return q
}

// HBase closes idle connections after 10 s if it requires TLS.
func TestProcessThatClosesIdleConnections(t *testing.T) {
	var limit atomic.Int64
	limit.Store(int64(10 * time.Second))
	for name, story := range map[string]func(q *datacenter, p *process){
		"its machine vanishes": func(q *datacenter, p *process) {
			q.cut("abc", p)
			q.wantListed(p, 10*time.Second, true)
			q.wantListed(p, 2*time.Second, false)
		},
		"it is killed with its member": func(q *datacenter, p *process) {
			q.start(q.b, 20)
			_ = q.a.Close()
			p.kill()
			q.wantListed(p, 5*time.Second, false)
		},
		"it is killed with its pod": func(q *datacenter, p *process) {
			p.killPod(0)
			q.wantListed(p, 5*time.Second, false)
		},
		"new connections are dropped, and it keeps disconnecting": func(q *datacenter, p *process) {
			q.ports.set(p.address, silent)
			for range 12 {
				p.client.Close()
				q.wantListed(p, 6*time.Second, true)
				p.resume(q.a)
			}
		},
		"it disconnects while a firewall rejects all members": func(q *datacenter, p *process) {
			q.ports.set(p.address, refuses)
			p.client.Close()
			q.wantListed(p, time.Minute, true)
		},
	} {
		for _, phase := range []time.Duration{1, 4, 7} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := openDatacenterWithIdleLimit(t, &limit)
					time.Sleep(phase * 1111 * time.Millisecond)
					story(q, q.rs[0])
				})
			})
		}
	}
}

func TestProcessWithoutAKeepaliveConnectionIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limit atomic.Int64
		limit.Store(int64(time.Second))
		q := openDatacenterWithIdleLimit(t, &limit)
		named := func(s Session) bool { return strings.Contains(s.Unseen, "--unreachable-timeout") }
		for _, want := range []bool{true, false} {
			if got := slices.ContainsFunc(q.b.Sessions(), named); got != want {
				t.Errorf("with a limit of %v, a process is named: got %t; want %t", limit.Load(), got, want)
			}
			limit.Store(int64(10 * time.Second))
			time.Sleep(70 * time.Second)
		}
	})
}

func TestMasterHearsRareReports(t *testing.T) {
	const interval = 20 * time.Second
	synctest.Test(t, func(t *testing.T) {
		var stopped atomic.Bool
		type finder = func(znode.Path) (name, address string)
		q := openDatacenter(t, 10*time.Second, func(c *Config) {
			c.Reports = func(context.Context, znode.Path, finder) (time.Time, time.Duration, error) {
				if stopped.Load() {
					return time.Unix(1, 0), interval, nil
				}
				return time.Now().Truncate(interval), interval, nil
			}
		})
		reset, cut := q.rs[0], q.rs[1]
		reset.cutOff(q.a)
		reset.kill()
		q.cut("abc", cut)
		q.wantListed(reset, 40*time.Second, true)
		q.wantListed(cut, 0, true)
		stopped.Store(true)
		q.wantListed(reset, 40*time.Second, false)
		q.wantListed(cut, 0, false)
	})
}
