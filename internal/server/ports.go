package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// This file opens the client, admin and relay ports, and decides whether a server may start while another program has
// one of them.

// ports holds a server's listeners.
type ports struct {
	clients    []net.Listener  // in the order of listenAll
	clientsErr error           // why clients is nil, if another program has one of these ports
	admin      net.Listener    // nil without --admin-listen, and if another program has that port
	relay      *zkserver.Relay // nil if no other server forwards writes
	// relayMux separates peer status requests from forwarded writes on the relay's port. It is set once the backend is
	// open.
	relayMux *transport.Port
	// problem is why the last attempt to open the client ports failed, or nil. Any goroutine may read it.
	problem atomic.Pointer[error]
}

// openPorts opens all ports. It opens the client ports only if clients is true.
func openPorts(ctx context.Context, o config.Options, log zerolog.Logger, clients bool) (_ *ports, err error) {
	p := &ports{}
	defer func() {
		if err != nil {
			p.close()
		}
	}()
	if clients {
		p.clients, p.clientsErr = listenAll(o)
	}
	if p.clientsErr != nil && (!errors.As(p.clientsErr, new(inUseError)) || !waitsForPort(ctx, o)) {
		return nil, p.clientsErr
	}
	if o.AdminListen != "" {
		p.admin, err = Listen("--admin-listen", o.AdminAddress())
		if err != nil && (!errors.As(err, new(inUseError)) || !hasRunBefore(o)) {
			return nil, err
		}
	}
	p.relay, err = openRelay(o, log)
	return p, err
}

// hasRunBefore reports whether the data directory shows an earlier start. At a first start an operator is watching, and
// a port that is in use is a mistake in the options.
func hasRunBefore(o config.Options) bool {
	if o.Embedded() {
		return datadir.Dir{Path: o.DataDir}.HasEtcd()
	}
	_, err := os.Stat(seenFile(o.DataDir))
	return err == nil
}

// waitsForPort reports whether a server starts although its client port is in use. A member with data does, because the
// quorum needs its vote. So does a server whose port a ZooKeeper has taken again, because it has to report that.
func waitsForPort(ctx context.Context, o config.Options) bool {
	if o.Embedded() && !hasRunBefore(o) {
		return false
	}
	return o.Embedded() && !o.Alone() || len(ensemble.Running(ctx, plainAddress(o))) > 0
}

// plainAddress returns where this machine reaches the first client port without TLS, or "" if there is none.
func plainAddress(o config.Options) string {
	if len(o.Listen) == 0 {
		return ""
	}
	host, port, _ := net.SplitHostPort(o.Listen[0]) // validated at the start
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

// close closes the listeners that are still open.
func (p *ports) close() {
	closeAll(p.clients)
	if p.admin != nil {
		p.admin.Close()
	}
	if p.relay != nil {
		p.relay.Listener.Close()
	}
	if p.relayMux != nil {
		_ = p.relayMux.Close() // a peer port is already closed
	}
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		l.Close()
	}
}

// listenAll opens the client ports. The TLS ports come last in the result.
func listenAll(o config.Options) (all []net.Listener, err error) {
	for i, address := range slices.Concat(o.Listen, o.TLS.Listen) {
		flag := "--listen"
		if i >= len(o.Listen) {
			flag = "--listen-tls"
		}
		l, err := Listen(flag, address)
		if err != nil {
			closeAll(all)
			return nil, err
		}
		all = append(all, l)
	}
	return all, nil
}

// acceptClients starts serving clients on the listeners that listenAll returned.
func acceptClients(
	group *errgroup.Group, server *zkserver.Server, o config.Options, listeners []net.Listener, log zerolog.Logger,
) {
	for i, l := range listeners {
		take, protocol := server.Serve, "plaintext"
		switch {
		case i >= len(o.Listen):
			take, protocol = server.ServeTLS, "TLS"
		case o.TLS.Both:
			take, protocol = server.ServeBoth, "both"
		}
		log.Info().Stringer("address", l.Addr()).Str("speech", protocol).Msg("serving ZooKeeper clients")
		group.Go(func() error { return take(l) })
	}
}

// openWhenFree opens the client ports as soon as they are free and it is hquorum's turn. It returns nil if ctx ends.
func (p *ports) openWhenFree(ctx context.Context, o config.Options, move *progress, report func(error)) []net.Listener {
	var reported time.Time
	for move.awaitTurn(ctx); ctx.Err() == nil; move.awaitTurn(ctx) {
		listeners, err := listenAll(o)
		if err == nil {
			p.problem.Store(nil)
			return listeners
		}
		p.problem.Store(&err)
		if time.Since(reported) > 5*time.Second {
			report(err)
			reported = time.Now()
		}
		_ = timeouts.Sleep(ctx, 20*time.Millisecond) // the loop ends with ctx
	}
	return nil
}

// missing returns why the server could not open its client ports, or nil.
func (p *ports) missing() error {
	if err := p.problem.Load(); err != nil {
		return fmt.Errorf("no client port: %w", *err)
	}
	return nil
}

// inUseError means that another program listens on an address. Its value is the flag and the address.
type inUseError string

func (e inUseError) Error() string {
	return portCause(e) + ": stop what listens there (a ZooKeeper? another hquorum?) or choose another address"
}

// portCause returns why a port is not open. It omits the error's advice, because the doctor adds its own.
func portCause(err error) string {
	if inUse, is := errors.AsType[inUseError](err); is {
		return string(inUse) + " is in use"
	}
	return err.Error()
}

// Listen listens on an address that the named flag has set. Its errors include advice for the operator.
func Listen(flag, address string) (net.Listener, error) {
	l, err := net.Listen("tcp", address)
	switch {
	case err == nil:
		return l, nil
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, inUseError(flag + " " + address)
	case errors.Is(err, syscall.EACCES):
		return nil, fmt.Errorf("%s %s: not allowed: choose a port above 1023 or run with the privilege to bind it", flag, address)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return nil, fmt.Errorf("%s %s: this machine has no such address", flag, address)
	}
	return nil, fmt.Errorf("%s %s: %w", flag, address, err)
}

// openRelay listens for the writes that other servers forward. It returns nil if the relay needs no port of its own.
func openRelay(o config.Options, log zerolog.Logger) (*zkserver.Relay, error) {
	address := o.Relays()
	if address == "" {
		return nil, nil
	}
	l, err := Listen("--relay-listen", address)
	if err != nil {
		return nil, err
	}
	r := &zkserver.Relay{Listener: l, Address: o.RelayAdvertise}
	if r.Address == "" {
		r.Address = reachable(l.Addr(), neighbours(o))
	}
	log.Info().Stringer("listen", l.Addr()).Str("address", r.Address).Msg("accepting forwarded writes")
	return r, nil
}

// neighbours returns host:port addresses that are in the same part of the network as the other servers.
func neighbours(o config.Options) (all []string) {
	all = slices.Concat(o.Peers(), o.External.Endpoints)
	for i, a := range all {
		if _, rest, is := strings.Cut(a, "://"); is {
			a = rest
		}
		all[i], _, _ = strings.Cut(a, "/")
	}
	return all
}

// reachable returns the address at which others can reach a listener. For a wildcard listener, it uses the local
// address of the route to the neighbours. It sends no packet.
func reachable(l net.Addr, neighbours []string) string {
	tcp, ok := l.(*net.TCPAddr)
	if !ok || !tcp.IP.IsUnspecified() {
		return l.String()
	}
	best := net.IPv4(127, 0, 0, 1)
	for _, n := range neighbours {
		c, err := net.Dial("udp", n)
		if err != nil {
			continue
		}
		if out := c.LocalAddr().(*net.UDPAddr).IP; best.IsLoopback() {
			best = out
		}
		_ = c.Close()
	}
	return (&net.TCPAddr{IP: best, Port: tcp.Port}).String()
}
