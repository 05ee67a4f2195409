package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

const (
	// maxUnfolded is how many subjects of one rule are reported as separate problems.
	maxUnfolded = 3
	// several is the Subject of a folded problem.
	several = "several"
)

// fold sorts the anomalies of a rule, the worst and oldest first, and merges them into one if there are many. folded
// means that they were merged before. They then stay merged until the last is resolved.
func (x *examination) fold(r Rule, all []Anomaly, folded bool) []Anomaly {
	slices.SortFunc(all, func(a, b Anomaly) int {
		return cmp.Or(worst(a, b), a.Since.Compare(b.Since), cmp.Compare(a.Subject, b.Subject))
	})
	switch together := x.togetherOf(r); { // the first one may become the headline
	case len(all) < 2:
	case together != "":
		all[0].Summary = textfmt.Number(len(all)) + " servers " + together
	default:
		all[0].Summary += " (one of " + textfmt.Number(len(all)) + " such cases)"
	}
	if len(all) == 0 || len(all) <= maxUnfolded && !folded {
		return all
	}
	since := slices.MinFunc(all, func(a, b Anomaly) int { return a.Since.Compare(b.Since) }).Since
	one := all[0]
	one.Subject, one.Since, one.Znodes = several, since, nil
	var servers []payload.ServerName
	for _, a := range all {
		one.Instances = append(one.Instances,
			Instance{Subject: a.Subject, Severity: a.Severity, Message: a.Message, Since: a.Since})
		one.Znodes = few(append(one.Znodes, a.Znodes...))
		if s, err := payload.ParseServerName(a.Subject); err == nil {
			servers = append(servers, s)
		}
	}
	switch {
	case len(all) == 1:
	case len(servers) == len(all) && x.Members == nil:
		one.Message += " In all, this affects " + x.describe(servers) + "."
	default:
		one.Message += " In all, there are " + count(len(all), "such case.", "such cases.")
	}
	return []Anomaly{one}
}

// togetherOf returns the words for all findings of the rule at work.
func (x *examination) togetherOf(r Rule) string {
	differs := func(f finding) bool { return f.together != x.found[0].together }
	if len(x.found) == 0 || slices.ContainsFunc(x.found, differs) {
		return r.look.together
	}
	return cmp.Or(x.found[0].together, r.look.together)
}

// describe counts some live servers, and says what sets them apart from the other region servers.
func (x *examination) describe(servers []payload.ServerName) string {
	among := make(map[payload.ServerName]bool, len(servers))
	var affected, others []serverstate.Placement
	for _, s := range servers {
		among[s] = true
		affected = append(affected, x.kin(s))
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		if !among[r.Server] {
			others = append(others, x.kin(r.Server))
		}
	}
	return strings.TrimSuffix(serverstate.FindSharedDomains(affected, others).Describe(len(servers), "servers"), ",")
}

// kin returns the host, address and member of a live server.
func (x *examination) kin(name payload.ServerName) serverstate.Placement {
	k := serverstate.Placement{Host: name.Host}
	if r := x.servers[name]; r != nil && x.sessions[r.Session] != nil {
		k.Address, k.Member = x.sessions[r.Session].Address, x.sessions[r.Session].Keeper()
	}
	return k
}
