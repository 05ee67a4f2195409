package serverstate

import (
	"net/netip"
	"strings"
)

// DomainKind is a way in which servers can be related.
type DomainKind string

// The kinds.
const (
	HostDomain DomainKind = "host"
	// SubnetDomain is a /24 of IPv4, or a /64 of IPv6.
	SubnetDomain DomainKind = "subnet"
	// NameDomain is the beginning of a host name, such as hb-r07-*, or its domain, such as *.rack7.example.org.
	NameDomain   DomainKind = "name"
	MemberDomain DomainKind = "member"
)

// Domain is something that servers can share.
type Domain struct {
	Kind  DomainKind
	Value string
}

// String names the trait.
func (t Domain) String() string {
	if t.Kind == MemberDomain {
		return "hquorum member " + t.Value
	}
	return t.Value
}

// phrase returns the words that follow "servers" in a sentence, such as "in 10.20.7.0/24".
func (t Domain) phrase() string {
	return map[DomainKind]string{HostDomain: "on ", SubnetDomain: "in ", NameDomain: "named ", MemberDomain: "connected to "}[t.Kind] + t.String()
}

// traits returns the values of a server's traits of a kind, and whether these are known.
func (s Placement) traits(kind DomainKind) (values []string, known bool) {
	value := s.Host
	switch kind {
	case NameDomain:
		return patterns(strings.ToLower(s.Host)), s.Host != ""
	case SubnetDomain:
		value = s.subnet()
	case MemberDomain:
		value = s.Member
	}
	if value == "" {
		return nil, false
	}
	return []string{value}, true
}

func (s Placement) subnet() string {
	ip, err := netip.ParseAddr(s.Host)
	if err != nil {
		ip, err = netip.ParseAddr(s.Address)
	}
	if err != nil {
		withPort, _ := netip.ParseAddrPort(s.Address)
		ip = withPort.Addr()
	}
	bits := 64
	if ip = ip.Unmap(); ip.Is4() {
		bits = 24
	}
	if subnet, _ := ip.Prefix(bits); subnet.IsValid() {
		return subnet.String()
	}
	return ""
}

// patterns returns the wildcard patterns that match a host name: its prefixes up to a dash, an underscore or the end of
// a number, and its domains.
func patterns(host string) (all []string) {
	if _, err := netip.ParseAddr(host); err == nil {
		return nil
	}
	label, _, _ := strings.Cut(host, ".")
	for i := 1; i < len(label); i++ {
		before, at := label[i-1], label[i]
		if before == '-' || before == '_' || '0' <= before && before <= '9' && 'a' <= at && at <= 'z' {
			all = append(all, label[:i]+"*")
		}
	}
	for i := range len(host) {
		if host[i] == '.' {
			all = append(all, "*"+host[i:])
		}
	}
	return all
}
