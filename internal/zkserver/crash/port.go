package crash

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// port is an IP address and port number at which a process has accepted a connection.
type port string

// connectTimeout limits one connection attempt.
const connectTimeout = 500 * time.Millisecond

func dialSilently(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", address)
}

// dial opens a connection to a port. Its errors are worded for operators.
func (d *Detector) dial(ctx context.Context, to port) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	c, err := d.o.Dial(ctx, string(to))
	switch {
	case err == nil:
		return c, nil
	case refused(err):
		return nil, fmt.Errorf("%s: %w; it listens at another address, or a firewall rejects the connection",
			to, syscall.ECONNREFUSED)
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return nil, fmt.Errorf("there is no route to %s, or a firewall rejects the connection", to)
	case ctx.Err() != nil, os.IsTimeout(err):
		return nil, fmt.Errorf("%s does not answer; a firewall may drop the packets", to)
	}
	return nil, err
}

// probe returns nil if the port accepts a connection.
func (d *Detector) probe(ctx context.Context, to port) error {
	c, err := d.dial(ctx, to)
	if err == nil {
		hangUp(c)
	}
	return err
}

func (d *Detector) probeWithin(ctx context.Context, limit time.Duration, to port) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return d.probe(ctx, to)
}

func refused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

const (
	minDiscoveryDelay = time.Second
	maxDiscoveryDelay = time.Minute
)

// discoverPorts tries all ports of p until each accepts a connection, and returns them. It returns nil if the process
// goes away first.
func (d *Detector) discoverPorts(ctx context.Context, p *process) []port {
	for next := minDiscoveryDelay; ; {
		d.mu.Lock()
		client, connected := p.client, p.absent.IsZero()
		d.mu.Unlock()
		if connected {
			ports, guessed, err := d.resolveAll(ctx, p, hostOf(client))
			if d.setFailure(p, err); err == nil {
				d.mu.Lock()
				defer d.mu.Unlock()
				p.ports, p.guessed = ports, guessed
				return ports
			}
			d.o.Log.Debug().Err(err).Strs("ports", p.names).
				Msg("a crash of this server would be noticed only when its session expires")
		}
		if timeouts.Sleep(ctx, next) != nil {
			return nil
		}
		if connected {
			next = min(2*next, maxDiscoveryDelay)
		}
	}
}

// resolveAll resolves each name of p. The bool result is true if any port was guessed from the client's address.
func (d *Detector) resolveAll(ctx context.Context, p *process, client netip.Addr) ([]port, bool, error) {
	ports, guessed := make([]port, 0, len(p.names)), false
	for _, name := range p.names {
		found, named, err := d.resolve(ctx, p, name, client)
		if err != nil {
			return nil, false, err
		}
		ports, guessed = append(ports, found), guessed || !named
	}
	return ports, guessed, nil
}

// resolve returns an address for name, a host:port, that package reach allows and that accepts a connection. named is
// false if that is the client's own address instead of one to which the name resolves.
func (d *Detector) resolve(
	ctx context.Context, p *process, name string, client netip.Addr,
) (found port, named bool, err error) {
	host, number, err := net.SplitHostPort(name)
	if err != nil {
		return "", false, err
	}
	// The name of a new pod may not resolve for half a minute. The client's own address needs no name.
	addresses, unresolved := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	guess, own := dialer.AllowedAddresses(addresses, client, d.o.Networks)
	if guess.IsValid() {
		if found, err = d.firstOpen(ctx, p, []netip.Addr{guess}, number); err == nil {
			return found, false, nil
		}
	}
	if unresolved != nil {
		return "", false, fmt.Errorf("its name %s does not resolve on hquorum's machine", host)
	}
	if len(own) == 0 {
		return "", false, fmt.Errorf("it names itself %s but connects from %s, where its port cannot be reached; "+
			"let it listen on all addresses, or add its network to --crash-detection-networks",
			addresses[0].Unmap(), client)
	}
	found, err = d.firstOpen(ctx, p, own, number)
	return found, true, err
}

// firstOpen returns the first address at which the port of p accepts a connection. addresses must not be empty.
func (d *Detector) firstOpen(
	ctx context.Context, p *process, addresses []netip.Addr, number string,
) (found port, err error) {
	for _, ip := range addresses {
		found = port(net.JoinHostPort(ip.String(), number))
		select { // look first, or a proxy that ends right after the probe would pass for the process
		case <-d.lookForProxy(ctx, p, found):
		case <-time.After(proxyHeadStart):
		}
		if err = d.probe(ctx, found); err == nil {
			break
		}
	}
	return found, err
}

// hostOf returns the IP address in client, a host:port. The result is invalid if client contains none.
func hostOf(client string) netip.Addr {
	address, _ := netip.ParseAddrPort(client)
	return address.Addr().Unmap()
}
