package zkserver

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// openImpatientPlant opens a plant whose processes close idle connections after limit, and waits until that is known.
func openImpatientPlant(t *testing.T, limit *atomic.Int64) *plant {
	q := openPlant(t, 10*time.Second, func(c *Config) {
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
	for name, story := range map[string]func(q *plant, p *process){
		"its machine vanishes": func(q *plant, p *process) {
			q.cut("abc", p)
			q.wantListed(p, 10*time.Second, true)
			q.wantListed(p, 2*time.Second, false)
		},
		"it is killed with its member": func(q *plant, p *process) {
			q.start(q.b, 20)
			_ = q.a.Close()
			p.kill()
			q.wantListed(p, 5*time.Second, false)
		},
		"it is killed with its pod": func(q *plant, p *process) {
			p.killPod(0)
			q.wantListed(p, 5*time.Second, false)
		},
		"new connections are dropped, and it keeps disconnecting": func(q *plant, p *process) {
			q.ports.set(p.address, silent)
			for range 12 {
				p.client.Close()
				q.wantListed(p, 6*time.Second, true)
				p.resume(q.a)
			}
		},
		"it disconnects while a firewall rejects all members": func(q *plant, p *process) {
			q.ports.set(p.address, refuses)
			p.client.Close()
			q.wantListed(p, time.Minute, true)
		},
	} {
		for _, phase := range []time.Duration{1, 4, 7} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					q := openImpatientPlant(t, &limit)
					time.Sleep(phase * 1111 * time.Millisecond)
					story(q, q.rs[0])
				})
			})
		}
	}
}

func TestProcessWithoutAPulseIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limit atomic.Int64
		limit.Store(int64(time.Second))
		q := openImpatientPlant(t, &limit)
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
		q := openPlant(t, 10*time.Second, func(c *Config) {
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
