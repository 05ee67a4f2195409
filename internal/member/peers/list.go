// Package roster parses the list of a quorum's members, finds this machine in it, and looks for the usual mistakes.
// The list is the same on all members, so they can share one configuration file.
package peers

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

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
