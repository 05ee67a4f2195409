package peers

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
)

// ReviewInput is the input of Review: a member list, this server's entry in it, and the addresses on which the server
// listens.
type ReviewInput struct {
	Members List
	// Own is this server's entry, or the zero Entry if that is not known.
	Own Entry
	// Listen is the host:port on which the server listens for the other members, if that is set.
	Listen string
	// Ports maps the other addresses on which the server listens to the options that set them.
	Ports map[string]string
}

// Finding is something that looks wrong in a list of members.
type Finding struct {
	Message  string // what is wrong, and what to do
	Severity Severity
}

// Severity is how serious a finding is.
type Severity int

// The severities, in rising order.
const (
	Doubtful  Severity = iota // an unusual network could explain it
	WrongList                 // empty servers cannot form the intended quorum
	NoStart                   // the server cannot start, with or without data
)

func wrongIf(certain bool) Severity {
	if certain {
		return WrongList
	}
	return Doubtful
}

// Review looks for the usual mistakes in a list of members. It resolves names, but opens no connection.
func (s ReviewInput) Review(m Machine) []Finding {
	r := review{ReviewInput: s, Machine: m.withResolved(s.Members)}
	r.checkClientPorts()
	r.checkDuplicates()
	r.checkSharedName()
	r.checkLoopback()
	return r.findings
}

// withResolved returns a Machine that caches the addresses of all members. It resolves them concurrently, so that a
// slow DNS costs only one timeout.
func (m Machine) withResolved(members List) Machine {
	resolved, resolve := make([][]net.IP, len(members)), m.Resolve
	var resolving sync.WaitGroup
	for i, e := range members {
		resolving.Go(func() { resolved[i] = resolve(e.Host) })
	}
	resolving.Wait()
	m.Resolve = func(host string) []net.IP {
		if i := slices.IndexFunc(members, func(e Entry) bool { return e.Host == host }); i >= 0 {
			return resolved[i]
		}
		return resolve(host)
	}
	return m
}

type review struct {
	ReviewInput
	Machine
	findings []Finding
}

func (r *review) add(severity Severity, format string, args ...any) {
	r.findings = append(r.findings, Finding{Message: fmt.Sprintf(format, args...), Severity: severity})
}

// listenIP returns the address that a listener on host gets, or nil if it gets all addresses or host does not resolve.
func (r *review) listenIP(host string) net.IP {
	if host == "" {
		return nil
	}
	if ips := r.Resolve(host); len(ips) > 0 && !ips[0].IsUnspecified() {
		return ips[0]
	}
	return nil
}

// peerPort returns where the server listens for the other members. A nil address means all addresses.
func (r *review) peerPort() (net.IP, string) {
	host, port := r.Own.Host, r.Own.Port
	if r.Listen != "" {
		host, port, _ = net.SplitHostPort(r.Listen)
	}
	allHere := !slices.ContainsFunc(r.Members, func(e Entry) bool { return !r.OnlyLoopback(e.Host) })
	if isName(host) && !allHere {
		return nil, port
	}
	return r.listenIP(host), port
}

// isName reports whether host can mean different addresses on different machines.
func isName(host string) bool { return host != "" && host != "localhost" && net.ParseIP(host) == nil }

// checkClientPorts finds members that use the client port, as in a list that is copied from hbase.zookeeper.quorum.
func (r *review) checkClientPorts() {
	const advice = "members talk to each other on a port of their own, such as 2380, the default of --members"
	peerIP, peerPort := r.peerPort()
	for address, option := range r.Ports {
		host, port, _ := net.SplitHostPort(address)
		others := r.Members.matching(func(e Entry) bool { return e.Port == port })
		if port == peerPort && port != "0" {
			if ip := r.listenIP(host); ip == nil || peerIP == nil || ip.Equal(peerIP) {
				r.add(NoStart, "port %s is already the port for clients (%s %s): %s", port, option, address, advice)
			}
		} else if len(others) > 0 && port != r.Own.Port {
			r.add(Doubtful, "%s has the port that this server uses for clients (%s): %s",
				others[0].Address(), option, advice)
		}
	}
}

// checkDuplicates finds a member that is listed under two names.
func (r *review) checkDuplicates() {
	for i, a := range r.Members {
		for _, b := range r.Members[:i] {
			same := func(ip net.IP) bool { return !ip.IsLoopback() && slices.ContainsFunc(r.Resolve(b.Host), ip.Equal) }
			if a.Port == b.Port && slices.ContainsFunc(r.Resolve(a.Host), same) {
				r.add(Doubtful, "%s and %s resolve to the same address, so one member is listed twice: "+
					"each member needs an address of its own", b.Host, a.Host)
			}
		}
	}
}

// checkSharedName finds a name with the addresses of several machines. If the list has no other host, each of those
// machines would bootstrap a quorum of its own.
func (r *review) checkSharedName() {
	if !isName(r.Own.Host) {
		return
	}
	byFamily := map[bool][]net.IP{} // one machine may have an IPv4 and an IPv6 address, each behind a NAT
	for _, ip := range r.Resolve(r.Own.Host) {
		if v4 := ip.To4() != nil; !ip.IsLoopback() && !slices.ContainsFunc(byFamily[v4], ip.Equal) {
			byFamily[v4] = append(byFamily[v4], ip)
		}
	}
	for _, ips := range [][]net.IP{byFamily[true], byFamily[false]} {
		if len(ips) > 1 && slices.ContainsFunc(ips, func(ip net.IP) bool { return !r.Owns(ip) }) {
			only := !slices.ContainsFunc(r.Members, func(e Entry) bool { return e.Host != r.Own.Host })
			r.add(wrongIf(only), "%s resolves to the addresses of several machines (%s), but an entry is one "+
				"member, so each could found a quorum of its own: list every machine by its own name or address",
				r.Own.Host, strings.Trim(fmt.Sprint(ips), "[]"))
			return
		}
	}
}

// isRemote reports whether e is known to be on another machine.
func (r *review) isRemote(e Entry) bool { return len(r.Resolve(e.Host)) > 0 && !r.Has(e.Host) }

// checkLoopback finds members on loopback in a quorum that has members on other machines.
func (r *review) checkLoopback() {
	away := r.Members.matching(func(e Entry) bool { return e.Host != r.Own.Host && r.isRemote(e) })
	certain := len(away) > 0
	if !certain { // a name that does not resolve probably belongs to another machine
		away = r.Members.matching(func(e Entry) bool { return e.Host != r.Own.Host && !r.Has(e.Host) })
	}
	if len(away) == 0 {
		return
	}
	for _, e := range r.Members {
		switch ip := r.listenIP(e.Host); {
		case !ip.IsLoopback():
		case !isName(e.Host):
			r.add(wrongIf(certain), "%s is a loopback address, where %s cannot reach a member: use the same "+
				"list on all members, with each machine's own name or address", e.Host, away[0].Host)
			return
		case e.Host != r.Own.Host:
			r.add(Doubtful, "%s resolves to the loopback address %s, which is this machine: correct /etc/hosts",
				e.Host, ip)
		}
	}
	if ip, _ := r.peerPort(); ip.IsLoopback() && r.Listen != "" { // a proxy may forward to it
		r.add(Doubtful, "--listen-peer %s means the loopback address %s, where %s cannot reach this member: "+
			"use an address of the network", r.Listen, ip, away[0].Host)
	}
}
