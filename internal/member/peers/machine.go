package peers

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// Machine is what a server knows about the machine that it runs on.
type Machine struct {
	Hostname string
	// Resolve returns the addresses of a host, or none.
	Resolve func(host string) []net.IP
	// Owns reports whether an address is one of this machine's.
	Owns func(net.IP) bool
}

// ThisMachine returns the real machine.
func ThisMachine() Machine {
	hostname, _ := os.Hostname() // without one, the addresses decide
	return Machine{Hostname: hostname, Resolve: resolve, Owns: owns}
}

func resolve(host string) []net.IP {
	dialer.KeepResolved(host)
	ctx, cancel := context.WithTimeout(context.Background(), timeouts.Silence)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", host) // the name of a member that is down may not exist
	return ips
}

func owns(ip net.IP) bool {
	addresses, _ := net.InterfaceAddrs() // without them, only loopback is known
	return ip.IsLoopback() || slices.ContainsFunc(addresses, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}

// Has reports whether host resolves to an address of this machine.
func (m Machine) Has(host string) bool { return slices.ContainsFunc(m.Resolve(host), m.Owns) }

// Find returns this server's entry. name is the value of --name, if any. listen holds the host:port addresses on
// which the server listens, which distinguish several members on one machine.
func (r List) Find(m Machine, name string, listen ...string) (Entry, error) {
	if named := r.matching(func(e Entry) bool { return e.isCalled(name) }); len(named) == 1 {
		return named[0], nil
	}
	own := Entry{Host: strings.ToLower(m.Hostname)}
	found := r.matching(func(e Entry) bool { return e.Host == own.Host || e.label() == own.label() && m.Has(e.Host) })
	if len(found) == 0 {
		found = r.matching(func(e Entry) bool { return m.Has(e.Host) })
	}
	if len(found) == 0 { // a pod's name appears in DNS only after it has started
		found = r.matching(func(e Entry) bool { return e.label() == own.label() && len(m.Resolve(e.Host)) == 0 })
	}
	for _, address := range listen {
		host, port, _ := net.SplitHostPort(address)
		found = found.narrow(func(e Entry) bool { return e.Host == host })
		found = found.narrow(func(e Entry) bool { return e.Port == port })
	}
	switch len(found) {
	case 0:
		return Entry{}, fmt.Errorf("none of %s is this machine, %s: correct the list, "+
			"or use --name to say which member this is", r, m.Hostname)
	case 1:
		if name != "" {
			found[0].Name = name
		}
		return found[0], nil
	}
	return Entry{}, fmt.Errorf("several members are on this machine (%s): use --name to say which one this is", found)
}

func (e Entry) isCalled(name string) bool {
	lower := strings.ToLower(name)
	return name == e.Name || lower == e.Host || lower == e.Address() || lower == e.label()
}

// narrow returns the entries that match, or all entries if none does.
func (r List) narrow(match func(Entry) bool) List {
	if matches := r.matching(match); len(matches) > 0 {
		return matches
	}
	return r
}

// OnlyLoopback reports whether there is at least one host, and all hosts resolve only to loopback addresses.
func (m Machine) OnlyLoopback(hosts ...string) bool {
	for _, host := range hosts {
		ips := m.Resolve(host)
		if len(ips) == 0 || slices.ContainsFunc(ips, func(ip net.IP) bool { return !ip.IsLoopback() }) {
			return false
		}
	}
	return len(hosts) > 0
}

// Among reports whether a list has an address, or one that resolves to the same. Both are in the form host:port.
func (m Machine) Among(list []string, address string) bool {
	if slices.Contains(list, address) {
		return true
	}
	host, port, _ := net.SplitHostPort(address)
	ips := m.Resolve(host)
	return slices.ContainsFunc(list, func(listed string) bool {
		host, theirs, _ := net.SplitHostPort(listed)
		return theirs == port && len(ips) > 0 && slices.ContainsFunc(m.Resolve(host), func(ip net.IP) bool {
			return slices.ContainsFunc(ips, ip.Equal)
		})
	})
}
