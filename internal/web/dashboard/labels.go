package dashboard

import (
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// This file shortens the addresses of many servers to labels that fit their tiles.

// labels returns a short, distinct label for each server. It omits a domain that all share, adds the port only if a
// host has several servers, and uses the port alone if all share a single host.
func labels(rows []*hbasemodel.RegionServer) []string {
	hosts := map[string]int{}
	domain, first := "", true
	for _, r := range rows {
		hosts[r.Server.Host]++
		_, d, _ := strings.Cut(r.Server.Host, ".")
		if first {
			domain, first = d, false
		}
		if d != domain {
			domain = ""
		}
	}
	all := make([]string, 0, len(rows))
	for _, r := range rows {
		host := r.Server.Host
		short := host
		if domain != "" && !isIPv4(host) {
			short = strings.TrimSuffix(host, "."+domain)
		}
		port := ":" + strconv.Itoa(int(r.Server.Port))
		switch {
		case host == "":
			all = append(all, r.Name)
		case hosts[host] == 1:
			all = append(all, short)
		case len(hosts) == 1:
			all = append(all, port)
		default:
			all = append(all, short+port)
		}
	}
	return fitted(all)
}

// isIPv4 reports whether a host is an IPv4 address, which has no domain to omit.
func isIPv4(host string) bool { return strings.Trim(host, "0123456789.") == "" }

// maxNarrowRunes is how many characters fit on a usual tile, and maxLabelRunes how many on a wide one.
const maxNarrowRunes, maxLabelRunes = 7, 13

// fitted shortens labels that are too long for their tiles. Server names mostly differ at the end, so it drops the
// common prefix first, and then the middle.
func fitted(all []string) []string {
	longest := 0
	for _, label := range all {
		longest = max(longest, len(label))
	}
	if longest <= maxNarrowRunes {
		return all
	}
	same := commonPrefixLen(all)
	for i, label := range all {
		if same > 0 {
			label = "…" + label[same:]
		}
		if letters := []rune(label); len(letters) > maxLabelRunes {
			const head = 4
			label = string(letters[:head]) + "…" + string(letters[len(letters)-(maxLabelRunes-head-1):])
		}
		all[i] = label
	}
	return all
}

// commonPrefixLen returns the length of the labels' common prefix, up to and including its last separator.
func commonPrefixLen(all []string) int {
	if len(all) < 2 {
		return 0
	}
	same := all[0]
	for _, label := range all[1:] {
		for !strings.HasPrefix(label, same) {
			same = same[:len(same)-1]
		}
	}
	return strings.LastIndexAny(same, "-._") + 1
}
