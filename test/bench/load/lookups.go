package load

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

// LookUps describes clients that open a session, read one znode and close the session, as gohbase does.
type LookUps struct {
	Servers []string // each client goes round them
	Read    *Template
	Clients int
	// Apart gives each client a loopback address of its own.
	Apart bool
}

// Run has each client look up once, and then again until d has passed. Latency counts whole look-ups.
func (l LookUps) Run(ctx context.Context, d time.Duration) (sum Sample, err error) {
	var mu sync.Mutex
	var clients sync.WaitGroup
	began := time.Now()
	for i := range l.Clients {
		var dialer net.Dialer
		if l.Apart {
			address := netip.AddrFrom4([4]byte{127, 1, byte(i / 250), byte(1 + i%250)})
			dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(address, 0))
		}
		clients.Go(func() {
			for n := i; n == i || time.Since(began) < d && ctx.Err() == nil; n++ {
				start := time.Now()
				failed := l.once(ctx, dialer, l.Servers[n%len(l.Servers)])
				mu.Lock()
				if failed != nil {
					sum.Failed, err = sum.Failed+1, failed
				} else {
					sum.Latency.Record(time.Since(start))
				}
				mu.Unlock()
			}
		})
	}
	clients.Wait()
	sum.Elapsed = time.Since(began)
	if sum.Latency.Count() > 0 { // the report shows how many have failed
		err = nil
	}
	return sum, errors.Join(err, ctx.Err())
}

func (l LookUps) once(ctx context.Context, dialer net.Dialer, server string) error {
	c, err := dialOnce(ctx, dialer, server, controlTimeout)
	if err != nil {
		return err
	}
	_, err = c.call(l.Read)
	return errors.Join(err, c.Close())
}
