package dialer

import (
	"net"
	"net/netip"
	"slices"
)

// This file decides to which addresses of a server hquorum may connect on its own initiative.
//
// Any client can write any name into a znode. So hquorum connects only to the machine that the client's own connection
// comes from, and to networks that the operator has listed. Crash detection and the doctor's checks follow this rule.

// AllowedAddresses selects from resolved, the addresses of a server's name, those to which hquorum may connect. It
// returns them in named, the client's own address first. client is the source address of the server's connection to the
// quorum, or the zero Addr if that is unknown.
//
// If the name resolves only to other addresses, such as a Service's or a second network's, guess is the client's own
// address. Try it first, because a response from a Service proves nothing about the process.
func AllowedAddresses(
	resolved []netip.Addr, client netip.Addr, networks []netip.Prefix,
) (guess netip.Addr, named []netip.Addr) {
	var allowed []netip.Addr
	for _, ip := range resolved {
		switch ip = ip.Unmap(); {
		case ip == client, isLocal(ip) && isLocal(client):
			named = append(named, ip)
		case slices.ContainsFunc(networks, func(n netip.Prefix) bool { return n.Contains(ip) }):
			allowed = append(allowed, ip)
		}
	}
	if len(named) == 0 && !client.IsLoopback() { // loopback means a different machine on each member
		guess = client
	}
	return guess, append(named, allowed...)
}

// isLocal reports whether an IP address is this machine's.
func isLocal(ip netip.Addr) bool {
	if ip.IsLoopback() {
		return true
	}
	own, err := net.InterfaceAddrs()
	return err == nil && slices.ContainsFunc(own, func(a net.Addr) bool {
		n, is := a.(*net.IPNet)
		return is && n.IP.Equal(ip.AsSlice())
	})
}
