package serverstate

import (
	"math"
	"strings"
)

// Partition returns for each server the name of its group, such as its rack, or nil if the servers do not fall into
// useful groups. A server whose group is not known has an empty name.
//
// It prefers a split into about as many groups as each group has servers.
func Partition(servers []Placement) (best []string) {
	splits := []func(Placement) string{
		func(s Placement) string { return s.prefix(0) }, func(s Placement) string { return s.prefix(1) },
		func(s Placement) string { return s.prefix(2) }, func(s Placement) string { return s.prefix(3) },
		Placement.domain, Placement.subnet, func(s Placement) string { return s.Host },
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

// domain returns the pattern for the host's domain, or "".
func (s Placement) domain() string {
	for _, p := range patterns(strings.ToLower(s.Host)) {
		if strings.HasPrefix(p, "*") {
			return p
		}
	}
	return ""
}
