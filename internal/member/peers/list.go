package peers

import (
	"context"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file parses the list of a quorum's members, and finds this machine in it. The list is the same on all members,
// so they can share one configuration file.

// DefaultPort is the peer port of an entry without a port.
const DefaultPort = 2380

// Entry is one member in the list.
type Entry struct{ Name, Host, Port string }

// Address returns host:port.
func (e Entry) Address() string { return net.JoinHostPort(e.Host, e.Port) }

// List is a list of members.
type List []Entry

var (
	hostPattern = regexp.MustCompile(`^[a-z0-9_]([a-z0-9_.-]*[a-z0-9_])?$`)
	namePattern = regexp.MustCompile(`^[^\s,=]+$`)
)

// ParseList parses entries of the form host, host:port or name=host:port. An entry without a name gets the shortest
// unique one of these: the host's first label, the host, or host:port.
func ParseList(entries []string) (List, error) {
	var r List
	for _, text := range entries {
		e, err := parseEntry(strings.TrimSpace(text))
		if err != nil {
			return nil, fmt.Errorf("%q %w", text, err)
		}
		if slices.ContainsFunc(r, func(other Entry) bool { return other.Address() == e.Address() }) {
			return nil, fmt.Errorf("%s is listed twice: each member needs an address of its own", e.Address())
		}
		r = append(r, e)
	}
	for i, e := range r {
		if e.Name == "" {
			r[i].Name = r.shortName(e)
		}
		if slices.ContainsFunc(r[:i], func(other Entry) bool { return other.Name == r[i].Name }) {
			return nil, fmt.Errorf("the name %s is listed twice: each member needs a name of its own", r[i].Name)
		}
	}
	return r, nil
}

type entryError string

func (e entryError) Error() string { return string(e) }

func parseEntry(text string) (e Entry, err error) {
	name, address, named := strings.Cut(text, "=")
	if !named {
		name, address = "", text
	}
	if strings.Contains(address, "://") {
		return e, entryError("is a URL: write only the host, or host:port")
	}
	e = Entry{Name: name}
	if e.Host, e.Port, err = net.SplitHostPort(address); err != nil {
		e.Host, e.Port = strings.Trim(address, "[]"), strconv.Itoa(DefaultPort)
	}
	e.Host = strings.TrimSuffix(strings.ToLower(e.Host), ".")
	ip := net.ParseIP(e.Host)
	if ip != nil {
		e.Host = ip.String()
	}
	port, err := strconv.ParseUint(e.Port, 10, 16)
	e.Port = strconv.FormatUint(port, 10)
	switch {
	case err != nil, port == 0, ip == nil && !hostPattern.MatchString(e.Host), named && !namePattern.MatchString(name):
		return e, entryError("is not a host or host:port, such as zk1 or 10.0.0.1:2380")
	case ip != nil && ip.IsUnspecified():
		return e, entryError("is no address at which the others can reach a member")
	}
	return e, nil
}

func (r List) shortName(e Entry) string {
	for _, name := range []func(Entry) string{Entry.label, func(e Entry) string { return e.Host }} {
		if len(r.matching(func(other Entry) bool { return name(other) == name(e) })) == 1 {
			return name(e)
		}
	}
	return e.Address()
}

// label returns the first label of a host name. It returns an IP address unchanged.
func (e Entry) label() string {
	if net.ParseIP(e.Host) != nil {
		return e.Host
	}
	label, _, _ := strings.Cut(e.Host, ".")
	return label
}

func (r List) matching(match func(Entry) bool) List {
	return slices.DeleteFunc(slices.Clone(r), func(e Entry) bool { return !match(e) })
}

// String returns the members' names, separated by commas.
func (r List) String() string {
	names := make([]string, len(r))
	for i, e := range r {
		names[i] = e.Name
	}
	return strings.Join(names, ", ")
}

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
	if name != "" {
		return Entry{}, fmt.Errorf("no member is called %q: give --name one of those on this machine (%s)", name, found)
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

// Among reports whether list contains address, or an entry that resolves to the same IP address and port. All are in
// the form host:port.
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
