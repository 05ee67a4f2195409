package cli

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/server/local"
)

// This file finds the hquorum servers that run on this machine, so that commands need no --zk or --admin there.

// localTimeout limits each step of the search for a server on this machine.
const localTimeout = time.Second

// localServer is an hquorum server on this machine.
type localServer struct {
	local.Server
	local.About
}

// machine is the machine that a command runs on.
type machine struct {
	servers        func() []local.Server // local.All
	waitingServers func() []local.Server // local.Waiting
	defaultAddress string                // the default of --zk
}

var thisMachine = machine{local.All, local.Waiting, defaultZK}

// responsiveServers returns the servers that match and that respond.
func (m machine) responsiveServers(match func(local.Server) bool) (all []*localServer) {
	for _, s := range m.servers() {
		if !match(s) {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), localTimeout)
		if about, err := s.About(ctx); err == nil {
			all = append(all, &localServer{s, about})
		}
		cancel()
	}
	return all
}

// waitingServer returns the server on this machine that is waiting for the default client port, or nil.
func (m machine) waitingServer() *localServer {
	for _, s := range (machine{servers: m.waitingServers}).responsiveServers(m.hasDefaultPort) {
		return s
	}
	return nil
}

func (m machine) hasDefaultPort(s local.Server) bool {
	_, port, _ := net.SplitHostPort(m.defaultAddress) // it is a constant
	return strings.HasSuffix(s.Address(), ":"+port)
}

// serverAt returns the server on this machine that has one of these client addresses, or nil.
func (m machine) serverAt(addresses ...string) *localServer {
	if len(m.servers()) == 0 {
		return nil
	}
	for _, address := range addresses {
		resolved := resolve(address)
		found := m.responsiveServers(func(s local.Server) bool { return slices.ContainsFunc(resolved, s.Serves) })
		if found != nil {
			return found[0]
		}
	}
	return nil
}

// resolve returns the IP addresses and the port for a server in --zk.
func resolve(address string) (all []netip.AddrPort) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host, port = address, "2181"
	}
	number, _ := strconv.ParseUint(port, 10, 16) // Servers.Set has checked it
	ctx, cancel := context.WithTimeout(context.Background(), localTimeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // the command reports an unknown host later
	for _, ip := range ips {
		all = append(all, netip.AddrPortFrom(ip.Unmap(), uint16(number)))
	}
	return all
}

// find returns the server that a command without flags uses, and its client address. Whatever listens at the default
// address has priority. If that is not an hquorum, the server is nil.
func (m machine) find() (*localServer, string, error) {
	if s := m.serverAt(m.defaultAddress); s != nil || len(m.servers()) == 0 {
		return s, m.defaultAddress, nil
	}
	for _, usual := range resolve(m.defaultAddress) { // a ZooKeeper may belong to any user, but it has no socket
		announced := slices.ContainsFunc(m.servers(), func(s local.Server) bool { return s.Serves(usual) })
		if err := local.CheckPort(usual.Port()); announced && err != nil && m.waitingServer() == nil {
			return nil, "", fmt.Errorf("%w; to use it, name it with --zk or --admin", err)
		}
	}
	if c, err := net.DialTimeout("tcp", m.defaultAddress, localTimeout); err == nil {
		c.Close()
		return nil, m.defaultAddress, nil
	}
	all := m.responsiveServers(func(local.Server) bool { return true })
	if len(all) == 0 {
		return nil, m.defaultAddress, nil
	}
	first := all[0]
	if !slices.ContainsFunc(all[1:], func(s *localServer) bool { return s.Quorum == "" || s.Quorum != first.Quorum }) {
		return first, first.Address(), nil
	}
	var choices []string
	for _, s := range all {
		choice := "--zk " + s.Address()
		if s.Admin != "" {
			choice += " or --admin " + s.Admin
		}
		choices = append(choices, choice)
	}
	return nil, "", fmt.Errorf("several quorums run on this machine; choose one: %s", strings.Join(choices, ", "))
}

// useLocalAPI makes the command use the API of a server on this machine: through its socket if this user is allowed to,
// or else at its admin port.
func (o *options) useLocalAPI(s *localServer) {
	switch {
	case s == nil:
	case s.Allowed:
		o.admin, o.socket = local.URL, &s.Server
	default:
		o.admin = s.Admin
	}
}
