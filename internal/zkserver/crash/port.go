package crash

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file finds the address at which the port of a process accepts connections, checks whether a transparent proxy
// answers in its place, and explains to operators why a crash could not be detected (Undetectable).

// port is an IP address and port number at which a process has accepted a connection.
type port string

// connectTimeout limits one connection attempt.
const connectTimeout = 500 * time.Millisecond

func dialWithoutKeepalive(ctx context.Context, address string) (net.Conn, error) {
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
		closeConn(c)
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
		client, connected := p.client, p.absentSince.IsZero()
		d.mu.Unlock()
		if connected {
			ports, guessed, err := d.resolveAll(ctx, p, hostOf(client))
			if d.setFailure(p, err); err == nil {
				d.mu.Lock()
				defer d.mu.Unlock()
				p.ports, p.portGuessed = ports, guessed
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

// resolve returns an address for name, a host:port, that dialer.AllowedAddresses allows and that accepts a connection.
// named is false if that is the client's own address instead of one to which the name resolves.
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
		select { // check first, or a proxy that exits right after the probe would be taken for the process
		case <-d.checkForProxy(ctx, p, found):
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

const (
	// unusedPort is assigned to no service, and only root may listen there. So whatever accepts a connection to it
	// accepts all: it is a transparent proxy, on the process's machine or on this one.
	unusedPort = 4
	// proxyHeadStart is how long discovery waits for unusedPort, which a firewall may keep from answering.
	proxyHeadStart = 50 * time.Millisecond
	// proxyCheckAttempts is how many consecutive probes of unusedPort must go unanswered. One lost packet does not undo
	// a refusal.
	proxyCheckAttempts = 3
)

// unusedPortReply is how the machine of a process responds at unusedPort if no proxy accepts the connection. 0 means
// that it is not yet known.
type unusedPortReply int

const (
	// unusedPortRefused proves that no proxy intercepts all ports, unless that proxy is restarting.
	unusedPortRefused unusedPortReply = iota + 1
	// unusedPortIgnored proves nothing, because a firewall can hide a proxy.
	unusedPortIgnored
)

// checkForProxy starts to find out whether a proxy answers for the machine of a port. The exit of such a proxy would
// look like a crash of p. The channel is closed when the result is known.
//
// A proxy can arrive at any time, so each new connection whose end would be evidence needs a check of its own.
func (d *Detector) checkForProxy(ctx context.Context, p *process, to port) <-chan struct{} {
	done, unused := make(chan struct{}), port(netip.AddrPortFrom(hostOf(string(to)), unusedPort).String())
	supervisor.Go(ctx, func() {
		defer close(done)
		err := d.probe(ctx, unused)
		for n := 1; n < proxyCheckAttempts && err != nil && !refused(err); n++ {
			err = d.probe(ctx, unused)
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		switch p.proxyCheckedAt = time.Now(); {
		case err == nil:
			p.proxySeenAt = p.proxyCheckedAt
		case refused(err):
			p.unusedPortReply = unusedPortRefused
		case p.absentSince.IsZero() && p.idleConn != idleConnBroken: // a machine may vanish with its process
			p.unusedPortReply = unusedPortIgnored
		}
	})
	return done
}

// forgetProxy is called for an idle connection that has lasted from opened until its renewal. If no proxy has answered
// since opened, the connection was direct. A check that finds no proxy proves nothing by itself, because the proxy may
// be restarting.
func (d *Detector) forgetProxy(p *process, opened time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.proxySeenAt.Before(opened) {
		p.proxySeenAt = time.Time{}
	}
}

// proxied reports whether a proxy answers for the machine of p.
func (p *process) proxied() bool { return !p.proxySeenAt.IsZero() }

// direct reports whether there is proof that no proxy answers for the machine of p.
func (p *process) direct() bool { return p.unusedPortReply == unusedPortRefused && !p.proxied() }

// portFailure records why the port of a process accepts no connections. The zero value means that it accepts them.
type portFailure struct {
	err   error
	since time.Time
}

// A failure is reported only after it has lasted this long. Refusals get more time, because a port also refuses
// connections while its process starts or stops.
const (
	unreachableReportDelay = time.Second
	refusedReportDelay     = 10 * time.Second
)

// Undetectable explains why this server could not detect the crash of a process.
type Undetectable struct {
	// Why is empty if the process has no connection. It has then probably crashed, but that is not proved.
	Why string
	// Unreachable lists the process's ports, as its znodes name them, if they are unreachable. While the process has a
	// connection, a port that refuses connections counts as reachable.
	Unreachable []string
}

// setFailure records the result of an attempt to connect to p's port. err is nil after a success.
func (d *Detector) setFailure(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.failure.err == nil {
		p.failure.since = time.Now()
	}
	p.failure.err = err
}

func (d *Detector) unseen() map[znode.SessionID]Undetectable {
	d.mu.Lock()
	defer d.mu.Unlock()
	unseen := map[znode.SessionID]Undetectable{}
	for id, p := range d.processes {
		switch err, lasted := p.failure.err, time.Since(p.failure.since); {
		case !p.absentSince.IsZero():
			// While the idle connection is open, err may be from its last renewal, up to a minute ago.
			if err != nil && lasted >= refusedReportDelay && p.ports != nil && p.idleConn != idleConnOpen {
				unseen[id] = Undetectable{Unreachable: p.names}
			}
		case p.proxied() && p.ports != nil:
			unseen[id] = Undetectable{Why: fmt.Sprintf("a proxy accepts connections to %s even at the unused port %d, "+
				"and its restart would look like a crash", hostOf(string(p.ports[0])), unusedPort)}
		case p.portShared:
			unseen[id] = Undetectable{Why: fmt.Sprintf("other servers connect from the same address and name the same "+
				"port, so %s may not be its own; a proxy or NAT is in between", p.ports[0])}
		case refused(err) && lasted >= refusedReportDelay:
			unseen[id] = Undetectable{Why: err.Error()}
		case err != nil && !refused(err) && lasted >= unreachableReportDelay:
			unseen[id] = Undetectable{Why: err.Error(), Unreachable: p.names}
		case err == nil && p.unusedPortReply == unusedPortIgnored && p.ports != nil:
			unseen[id] = Undetectable{Why: fmt.Sprintf("%s does not refuse connections at the unused port %d, so it "+
				"may be behind a proxy; let its firewall admit hquorum to that port",
				hostOf(string(p.ports[0])), unusedPort)}
		case time.Now().Before(p.keepalive.gapsUntil) && d.o.UnreachableTimeout(p.paths[0]) > 0:
			unseen[id] = Undetectable{Why: fmt.Sprintf("%s closes idle connections within 3 s, so "+
				"--unreachable-timeout cannot tell when its machine is off", p.ports[0])}
		}
	}
	return unseen
}

// markSharedPorts marks each process whose guessed port is also the port of another connected process. d.mu must be
// held.
func (d *Detector) markSharedPorts() {
	byPort := map[port][]*process{}
	for _, p := range d.processes {
		if p.ports != nil && p.absentSince.IsZero() {
			byPort[p.ports[0]] = append(byPort[p.ports[0]], p)
		}
	}
	for _, same := range byPort {
		differ := slices.ContainsFunc(same, func(p *process) bool { return !slices.Equal(p.names, same[0].names) })
		for _, p := range same {
			p.portShared = p.portShared || p.portGuessed && differ
		}
	}
}
