package local

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
)

// URL is the base of all requests that go through a Server's Transport.
const URL = "http://localhost"

// The distribution packages run the service as ServiceUser. The container image has no such user, but in both the
// server owns ServiceDir.
const ServiceUser, ServiceDir = "hquorum", "/var/lib/hquorum"

// ErrStranger means that a socket or a port belongs to a user whom commands do not trust.
var ErrStranger = errors.New("belongs neither to root, nor to you, nor to the service's user")

// CheckPort returns an ErrStranger if an untrusted user listens on a TCP port of this machine.
func CheckPort(port uint16) error {
	for _, user := range listeners(port) {
		if !trusted(user) {
			return fmt.Errorf("the server on port %d %w, but to user %d", port, ErrStranger, user)
		}
	}
	return nil
}

// CheckFile returns an ErrStranger if a file or directory exists and belongs to an untrusted user.
func CheckFile(name string) error {
	if info, err := os.Lstat(name); err == nil {
		if user := int(info.Sys().(*syscall.Stat_t).Uid); !trusted(user) {
			return fmt.Errorf("%s %w, but to user %d", name, ErrStranger, user)
		}
	}
	return nil
}

// Server is an hquorum server on this machine.
type Server struct {
	socket  string
	clients []netip.AddrPort // at least one
}

// All returns the servers on this machine, sorted by their client addresses. It connects to none of them.
func All() []Server { return named(prefix) }

// Waiting is like All for the servers that wait for their client ports.
func Waiting() []Server { return named(waitingPrefix) }

func named(prefix string) []Server {
	var all []Server
	for _, name := range slices.Compact(slices.Sorted(slices.Values(sockets()))) {
		addresses, ours := strings.CutPrefix(name, prefix)
		s := Server{socket: name}
		for text := range strings.SplitSeq(addresses, ",") {
			if a, err := netip.ParseAddrPort(text); err == nil {
				s.clients = append(s.clients, a)
			}
		}
		if ours && len(s.clients) > 0 {
			all = append(all, s)
		}
	}
	return all
}

// Address returns the host:port at which a client on this machine reaches the server.
func (s Server) Address() string { return Reachable(s.clients[0]) }

// Reachable returns the host:port at which this machine reaches one of its listeners.
func Reachable(a netip.AddrPort) string {
	if a.Addr().IsUnspecified() { // Go's wildcard listener also accepts IPv4
		return fmt.Sprint("127.0.0.1:", a.Port())
	}
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()).String()
}

// Serves reports whether a client that connects to a reaches this server.
func (s Server) Serves(a netip.AddrPort) bool {
	return slices.ContainsFunc(s.clients, func(own netip.AddrPort) bool {
		return own == a || own.Port() == a.Port() && own.Addr().IsUnspecified() && isLocal(a.Addr())
	})
}

func isLocal(ip netip.Addr) bool {
	own, _ := net.InterfaceAddrs() // without them, only loopback counts
	return ip.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip.AsSlice())
	})
}

// Transport returns a transport that sends every request to the server's socket.
func (s Server) Transport() *http.Transport {
	return &http.Transport{DialContext: s.dial, DisableKeepAlives: true}
}

// dial connects to the socket. It fails unless the socket's owner is trusted, and also owns the client ports
// that it claims to have.
func (s Server) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, "unix", s.socket)
	if err != nil {
		return nil, err
	}
	user, err := peer(c)
	if err != nil || !trusted(user) {
		c.Close()
		return nil, fmt.Errorf("the socket %s %w", s.socket, ErrStranger)
	}
	foreign := func(a netip.AddrPort) bool { return !slices.Contains(listeners(a.Port()), user) }
	if strings.HasPrefix(s.socket, prefix) && slices.ContainsFunc(s.clients, foreign) {
		c.Close()
		return nil, fmt.Errorf("the owner of the socket %s does not listen at %s", s.socket, s.Address())
	}
	return c, nil
}

// About asks the server to describe itself.
func (s Server) About(ctx context.Context) (about About, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, URL+aboutPath, nil)
	if err != nil {
		return about, err
	}
	answer, err := s.Transport().RoundTrip(request)
	if err != nil {
		return about, err
	}
	defer answer.Body.Close()
	err = json.NewDecoder(io.LimitReader(answer.Body, 64<<10)).Decode(&about)
	return about, err
}
