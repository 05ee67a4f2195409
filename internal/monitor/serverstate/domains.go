// Package kinship says what servers have in common: a host, a subnet, a part of their names, or a member of the
// quorum. When several servers fail together, that usually points at the cause.
//
// All functions are pure, and take time in proportion to the number of servers.
package serverstate

import (
	"fmt"
	"math"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// Placement is what is known of a server. Any field may be empty.
type Placement struct {
	// Host is the name or IP address under which it has registered.
	Host string
	// Address is where its connection to the quorum comes from, with or without a port.
	Address string
	// Member is the member of the quorum that keeps its session.
	Member string
}

// SharedDomain is a trait that sets some servers apart from the others.
type SharedDomain struct {
	Domain
	// Affected counts the affected servers that have the trait. Total adds the other servers that have it. Total is 0
	// if the trait is not known for all of those.
	Affected, Total int
}

// SharedDomains holds at most one bond of each kind, in the order of the Kind constants.
type SharedDomains []SharedDomain

const (
	// minShare is the share of the affected servers that a bond must include. It is below 1, so that one unrelated
	// failure does not hide a rack.
	minShare = 0.9
	// maxChance is the highest probability with which a bond may be a coincidence.
	maxChance = 0.05
)

// FindSharedDomains returns what the affected servers have in common and most of the others do not.
func FindSharedDomains(affected, others []Placement) (bonds SharedDomains) {
	if len(affected) < 2 {
		return nil
	}
	for _, kind := range []DomainKind{HostDomain, SubnetDomain, NameDomain, MemberDomain} {
		if b, found := bond(kind, affected, others); found {
			bonds = append(bonds, b)
		}
		if kind == NameDomain && bonds.Has(HostDomain) { // a host implies its subnet and its name
			bonds = bonds[:1]
		}
	}
	return bonds
}

// bond returns the narrowest bond of a kind.
func bond(kind DomainKind, affected, others []Placement) (best SharedDomain, found bool) {
	among, _ := tally(kind, affected)
	beside, known := tally(kind, others)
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

// tally counts the servers by their traits of one kind. known counts the servers for which that kind is known.
func tally(kind DomainKind, servers []Placement) (counts map[string]int, known int) {
	counts = map[string]int{}
	for _, s := range servers {
		values, ok := s.traits(kind)
		if ok {
			known++
		}
		for _, v := range values {
			counts[v]++
		}
	}
	return counts, known
}

// Has reports whether there is a bond of that kind.
func (b SharedDomains) Has(kind DomainKind) bool {
	for _, one := range b {
		if one.Kind == kind {
			return true
		}
	}
	return false
}

// Describe names n affected servers by their bonds, such as "30 of the 50 region servers in 10.20.7.0/24 (hb-r07-*)".
// noun is a plural. Without bonds the result is "30 region servers".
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
