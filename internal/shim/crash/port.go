package crash

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/pause"
	"github.com/hquorum/hquorum/shim/znode"
)

// port is where a process has taken a connection, as an IP address and a port.
type port string

// connectTimeout bounds one try to connect.
const connectTimeout = 500 * time.Millisecond

func dialSilently(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{KeepAlive: -1}).DialContext(ctx, "tcp", address)
}

func (d *Detector) dial(ctx context.Context, to port) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return d.o.Dial(ctx, string(to))
}

// connect returns nil if a port takes a connection.
func (d *Detector) connect(ctx context.Context, to port) error {
	c, err := d.dial(ctx, to)
	if err == nil {
		hangUp(c)
	}
	return err
}

func refused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

const (
	firstTry = time.Second
	lastTry  = time.Minute
)

// learn connects to all ports of a process, again and again until they take a connection. It returns them, or nil if
// the process is gone.
func (d *Detector) learn(ctx context.Context, p *process) []port {
	next := firstTry
	for {
		d.mu.Lock()
		client, here := p.client, p.absent.IsZero()
		d.mu.Unlock()
		if here {
			ports, err := d.resolve(ctx, p.names, client)
			if err == nil {
				d.mu.Lock()
				defer d.mu.Unlock()
				p.ports, p.trouble = ports, nil
				return ports
			}
			if next > firstTry { // it may be starting
				d.noteTrouble(p, err)
			}
			d.o.Log.Debug().Err(err).Strs("ports", p.names).Msg("a crash of this server would be noticed by its session's timeout only")
		}
		if pause.For(ctx, next) != nil {
			return nil
		}
		if here {
			next = min(2*next, lastTry)
		}
	}
}

// noteTrouble notes why the port of p has taken no connection, nil if it has.
func (d *Detector) noteTrouble(p *process, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p.trouble = err
}

// Unseen returns the servers, by session, whose crash could not be noticed from here: they live, but their ports cannot
// be reached. A port that refuses is none of these: the program behind it may not listen.
func (d *Detector) Unseen() map[znode.SessionID][]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	unseen := map[znode.SessionID][]string{}
	for id, p := range d.processes {
		if p.trouble != nil && !refused(p.trouble) {
			unseen[id] = p.names
		}
	}
	return unseen
}

// resolve returns for each host:port an address that takes a connection. It connects to the client's own machine only:
// else any client could have this server connect to others, and another machine under that name would prove nothing.
func (d *Detector) resolve(ctx context.Context, names []string, client string) ([]port, error) {
	ports := make([]port, 0, len(names))
	for _, name := range names {
		host, number, err := net.SplitHostPort(name)
		if err != nil {
			return nil, err
		}
		addresses, err := net.DefaultResolver.LookupIP(ctx, "ip", host)
		if err != nil {
			return nil, err
		}
		found := port("")
		for _, ip := range addresses {
			if own := hostOf(client); !ip.Equal(own) && !(isHere(ip) && isHere(own)) {
				err = fmt.Errorf("its connection comes from another address, %s", client)
				continue
			}
			candidate := port(net.JoinHostPort(ip.String(), number))
			if err = d.connect(ctx, candidate); err == nil {
				found = candidate
				break
			}
		}
		if found == "" {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		ports = append(ports, found)
	}
	return ports, nil
}

// hostOf returns the IP address of a client, host:port; nil if there is none.
func hostOf(client string) net.IP {
	host, _, err := net.SplitHostPort(client)
	if err != nil {
		return nil
	}
	return net.ParseIP(host)
}

// isHere reports whether an IP address is this machine's.
func isHere(ip net.IP) bool {
	if ip.IsLoopback() {
		return true
	}
	own, err := net.InterfaceAddrs()
	return err == nil && slices.ContainsFunc(own, func(a net.Addr) bool {
		n, is := a.(*net.IPNet)
		return is && n.IP.Equal(ip)
	})
}
