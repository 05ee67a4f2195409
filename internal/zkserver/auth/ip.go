package auth

import (
	"net/netip"
	"strconv"
	"strings"
)

// javaAddr formats an address like Java's getHostAddress: IPv6 in full, and IPv4-mapped addresses as IPv4.
func javaAddr(a netip.Addr) string {
	if a = a.Unmap(); !a.Is6() {
		return a.String()
	}
	raw := a.As16()
	s := make([]byte, 0, 48)
	for i := 0; i < len(raw); i += 2 {
		if i > 0 {
			s = append(s, ':')
		}
		s = strconv.AppendUint(s, uint64(raw[i])<<8|uint64(raw[i+1]), 16)
	}
	if zone := a.Zone(); zone != "" {
		s = append(append(s, '%'), zone...)
	}
	return string(s)
}

// validIP reports whether expr is valid in an ACL: an address, optionally followed by a slash and a prefix length.
func validIP(expr string) bool {
	_, ok := parseIPExpr(expr)
	return ok
}

// matchIP reports whether the client's address matches an ACL's expression. The zero address matches none.
func matchIP(client netip.Addr, expr string) bool {
	want, valid := parseIPExpr(expr)
	return valid && want.Contains(client)
}

func parseIPExpr(expr string) (netip.Prefix, bool) {
	addr, count, counted := strings.Cut(expr, "/")
	a, ok := parseIP(addr)
	bits := a.BitLen()
	if counted {
		var err error
		bits, err = strconv.Atoi(count)
		ok = ok && err == nil
	}
	p := netip.PrefixFrom(a, bits)
	return p, ok && p.IsValid()
}

// parseIP parses an address. Like Java's Integer.parseInt, it accepts a sign and leading zeros in each
// number. An IPv6 address must not end with an IPv4 address.
func parseIP(s string) (netip.Addr, bool) {
	if strings.Contains(s, ":") {
		return parseV6(s)
	}
	return parseV4(s)
}

func parseV4(s string) (netip.Addr, bool) {
	var a [4]byte
	for i := range a {
		part, rest, more := strings.Cut(s, ".")
		v, err := strconv.Atoi(part)
		if err != nil || v < 0 || v > 255 || more != (i < len(a)-1) {
			return netip.Addr{}, false
		}
		a[i], s = byte(v), rest
	}
	return netip.AddrFrom4(a), true
}

func parseV6(s string) (netip.Addr, bool) {
	const segments = 8
	head, tail, short := strings.Cut(s, "::")
	first, last := splitSegments(head), splitSegments(tail)
	n := len(first) + len(last)
	if strings.Contains(tail, "::") || short && n >= segments || !short && n != segments {
		return netip.Addr{}, false
	}
	var a [16]byte
	if !putSegments(a[:], first) || !putSegments(a[len(a)-2*len(last):], last) {
		return netip.Addr{}, false
	}
	return netip.AddrFrom16(a), true
}

// splitSegments returns the segments of a part of an IPv6 address. An empty part has none.
func splitSegments(s string) []string {
	if s == "" {
		return nil
	}
	return strings.Split(s, ":")
}

// putSegments parses hexadecimal segments into the start of a, and reports whether all are valid.
func putSegments(a []byte, segments []string) bool {
	for i, segment := range segments {
		v, err := strconv.ParseInt(segment, 16, 32)
		if err != nil || len(segment) > 4 {
			return false
		}
		a[2*i], a[2*i+1] = byte(v>>8), byte(v)
	}
	return true
}
