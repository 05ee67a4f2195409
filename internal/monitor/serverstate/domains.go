package serverstate

import (
	"fmt"
	"math"
	"net/netip"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file finds the failure domain that some servers share: a host, a subnet, a part of their names, or a member of
// the quorum. When several servers fail together, that usually points at the cause. Partition groups all servers by
// such domains. The functions take time in proportion to the number of servers.

// Placement is what is known about where a server runs. Any field may be empty.
type Placement struct {
	// Host is the name or IP address under which it has registered.
	Host string
	// Address is where its connection to the quorum comes from, with or without a port.
	Address string
	// Member is the member of the quorum that keeps its session.
	Member string
}

// SharedDomain is a failure domain that sets the affected servers apart from the others.
type SharedDomain struct {
	Domain
	// Affected counts the affected servers in the domain, and Total all servers in it. Total is 0 if the domain of some
	// other server is not known.
	Affected, Total int
}

// SharedDomains holds at most one domain of each kind, in the order of the DomainKind constants.
type SharedDomains []SharedDomain

const (
	// minShare is the share of the affected servers that a domain must include. It is below 1, so that one unrelated
	// failure does not hide a rack.
	minShare = 0.9
	// maxChance is the highest acceptable probability that the servers share a domain by coincidence.
	maxChance = 0.05
)

// FindSharedDomains returns what the affected servers have in common and most of the others do not.
func FindSharedDomains(affected, others []Placement) (domains SharedDomains) {
	if len(affected) < 2 {
		return nil
	}
	for _, kind := range []DomainKind{HostDomain, SubnetDomain, NameDomain, MemberDomain} {
		if b, found := narrowestDomain(kind, affected, others); found {
			domains = append(domains, b)
		}
		if kind == NameDomain && domains.Has(HostDomain) { // a host implies its subnet and its name
			domains = domains[:1]
		}
	}
	return domains
}

// narrowestDomain returns the smallest domain of a kind that the affected servers share.
func narrowestDomain(kind DomainKind, affected, others []Placement) (best SharedDomain, found bool) {
	among, _ := countByDomain(kind, affected)
	beside, known := countByDomain(kind, others)
	if known == 0 && kind != HostDomain { // there is nothing to compare with
		return SharedDomain{}, false
	}
	for value, n := range among {
		usual := float64(beside[value]) / float64(max(known, 1))
		if float64(n) < minShare*float64(len(affected)) || usual > 0.5 || math.Pow(usual, float64(n-1)) > maxChance {
			continue
		}
		if b := (SharedDomain{Domain{kind, value}, n, n + beside[value]}); !found || b.narrower(best) {
			best, found = b, true
		}
	}
	if known < len(others) {
		best.Total = 0
	}
	return best, found
}

func (b SharedDomain) narrower(o SharedDomain) bool {
	if b.Total != o.Total {
		return b.Total < o.Total
	}
	return len(b.Value) > len(o.Value) || len(b.Value) == len(o.Value) && b.Value < o.Value
}

// countByDomain counts the servers in each domain of one kind. known counts the servers whose domain is known.
func countByDomain(kind DomainKind, servers []Placement) (counts map[string]int, known int) {
	counts = map[string]int{}
	for _, s := range servers {
		values, ok := s.domainValues(kind)
		if ok {
			known++
		}
		for _, v := range values {
			counts[v]++
		}
	}
	return counts, known
}

// Has reports whether there is a domain of that kind.
func (b SharedDomains) Has(kind DomainKind) bool {
	for _, one := range b {
		if one.Kind == kind {
			return true
		}
	}
	return false
}

// Describe names n affected servers by their domains, such as "30 of the 50 region servers in 10.20.7.0/24 (hb-r07-*)".
// noun is a plural. Without domains the result is "30 region servers".
func (b SharedDomains) Describe(n int, noun string) string {
	if len(b) == 0 {
		return fmt.Sprintf("%s %s", textfmt.Number(n), noun)
	}
	first := b[0]
	where := first.phrase()
	var also []string
	for _, other := range b[1:] {
		also = append(also, other.String())
	}
	if len(also) > 0 {
		where += " (" + strings.Join(also, ", ") + ")"
	}
	switch {
	case first.Affected < n:
		return fmt.Sprintf("%s %s, %s of them %s,", textfmt.Number(n), noun, textfmt.Number(first.Affected), where)
	case first.Total == 0:
		return fmt.Sprintf("%s %s %s", textfmt.Number(n), noun, where)
	case first.Total == 2 && n == 2:
		return fmt.Sprintf("both %s %s", noun, where)
	case first.Total == n:
		return fmt.Sprintf("all %s %s %s", textfmt.Number(n), noun, where)
	}
	return fmt.Sprintf("%s of the %s %s %s", textfmt.Number(n), textfmt.Number(first.Total), noun, where)
}

// DomainKind is a kind of failure domain.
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

// Domain is a failure domain, such as one host or one subnet.
type Domain struct {
	Kind  DomainKind
	Value string
}

// String names the domain.
func (t Domain) String() string {
	if t.Kind == MemberDomain {
		return "hquorum member " + t.Value
	}
	return t.Value
}

// phrase returns the words that follow "servers" in a sentence, such as "in 10.20.7.0/24".
func (t Domain) phrase() string {
	return map[DomainKind]string{
		HostDomain: "on ", SubnetDomain: "in ", NameDomain: "named ", MemberDomain: "connected to ",
	}[t.Kind] + t.String()
}

// domainValues returns the domains of a kind to which a server belongs, and whether they are known.
func (s Placement) domainValues(kind DomainKind) (values []string, known bool) {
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

// Partition returns for each server the name of its group, such as its rack, or nil if the servers do not fall into
// useful groups. A server whose group is not known has an empty name.
//
// It prefers a split into about as many groups as each group has servers.
func Partition(servers []Placement) (best []string) {
	splits := []func(Placement) string{
		func(s Placement) string { return s.prefix(0) }, func(s Placement) string { return s.prefix(1) },
		func(s Placement) string { return s.prefix(2) }, func(s Placement) string { return s.prefix(3) },
		Placement.dnsDomain, Placement.subnet, func(s Placement) string { return s.Host },
	}
	least := math.Inf(1)
	for _, split := range splits {
		names, sizes := make([]string, len(servers)), map[string]int{}
		for i, s := range servers {
			names[i] = split(s)
			sizes[names[i]]++
		}
		unknown := sizes[""]
		delete(sizes, "")
		n, groups := float64(len(servers)), float64(len(sizes))
		if groups < 2 || n/groups < minGroupSize || float64(unknown) > (1-minShare)*n {
			continue
		}
		if distance := math.Abs(math.Log(groups * groups / n)); distance < least {
			best, least = names, distance
		}
	}
	return best
}

// minGroupSize is the smallest average size of a partition's groups.
const minGroupSize = 3

// prefix returns the n-th shortest pattern for the beginning of the host's name, or "".
func (s Placement) prefix(n int) string {
	if all := patterns(strings.ToLower(s.Host)); n < len(all) && strings.HasSuffix(all[n], "*") {
		return all[n]
	}
	return ""
}

// dnsDomain returns the pattern for the host's DNS domain, or "".
func (s Placement) dnsDomain() string {
	for _, p := range patterns(strings.ToLower(s.Host)) {
		if strings.HasPrefix(p, "*") {
			return p
		}
	}
	return ""
}
