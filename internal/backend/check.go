package backend

import (
	"context"
	"fmt"
	"strconv"

	"github.com/hquorum/hquorum/internal/etcd/external"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Verdict is what a Finding means for hquorum.
type Verdict string

// The verdicts.
const (
	Good         Verdict = "ok"
	WorkedAround Verdict = "worked around"
	Unknown      Verdict = "not known" // etcd does not respond at the moment
	Risky        Verdict = "risky"     // it works, but its maintainers advise against it
	Refused      Verdict = "refused"   // hquorum does not start on it
)

// Finding is the result of one check.
type Finding struct {
	Subject string  `json:"subject"`
	Found   string  `json:"found"`
	Verdict Verdict `json:"verdict"`
	Note    string  `json:"note,omitempty"` // what follows from it, or what to do
}

// Report is what Check found.
type Report struct {
	Kind      Kind             `json:"kind"`
	Version   string           `json:"version"`
	Cluster   string           `json:"cluster,omitempty"` // id, in hex as etcd shows it
	Endpoints []EndpointReport `json:"endpoints,omitempty"`
	Findings  []Finding        `json:"findings"`
	Usable    bool             `json:"usable"`
}

// EndpointReport describes one endpoint of an external etcd.
type EndpointReport struct {
	Endpoint string `json:"endpoint"`
	Version  string `json:"version,omitempty"`
	Leader   bool   `json:"leader"`
	Learner  bool   `json:"learner"`
	Size     int64  `json:"databaseBytes"`
	Problem  string `json:"problem,omitempty"`
}

// Check reports what Open would find, without changing anything. An error means that there is nothing to check, because
// etcd is unreachable or refuses access.
func Check(ctx context.Context, o Options) (Report, error) {
	if len(o.External.Endpoints) == 0 {
		return checkDir(ctx, o.Embedded.memberConfig())
	}
	found, err := external.Check(ctx, o.External.clientConfig())
	if found.Findings == nil {
		return Report{}, err
	}
	r := Report{Kind: externalKind(found.PD), Version: found.Version, Cluster: strconv.FormatUint(found.Cluster, 16)}
	for _, e := range found.Endpoints {
		r.Endpoints = append(r.Endpoints, EndpointReport(e))
	}
	r = r.with(found.Findings...)
	r.Usable = found.Usable
	return r, err
}

// checkDir checks the directory of an embedded etcd, which need not exist yet.
func checkDir(ctx context.Context, c member.Config) (Report, error) {
	r := Report{Kind: KindEmbedded, Usable: true}
	if !c.Member.Alone() {
		r.Kind = KindMember
		own, err := c.Member.Place()
		if err != nil {
			return r, err
		}
		r = r.with(fault.NewFinding("peer port", own.Listen.String()))
	}
	if cluster, err := Manage(c.Dir.Path).Cluster(ctx); err == nil {
		return r.running(cluster), nil
	}
	if err := c.Dir.CheckUsable(); err != nil {
		return r, err
	}
	found, err := c.Dir.Preflight(c.JournalDir)
	return r.with(found...), err
}

// with adds findings to r, which is unusable if one of them is refused.
func (r Report) with(found ...fault.Finding) Report {
	for _, f := range found {
		r.Findings = append(r.Findings, Finding{f.Subject, f.Found, Verdict(f.Verdict), f.Note})
		r.Usable = r.Usable && f.Verdict != fault.Refused
	}
	return r
}

// running completes r from the response of a server that is running in the directory.
func (r Report) running(c Cluster) Report {
	r.Cluster = c.ID
	if len(c.Members) > 1 {
		r.Kind = KindMember
	}
	answering := 0
	for _, m := range c.Members {
		if m.Self {
			r.Version = m.Version
		}
		if m.Answers {
			answering++
		}
	}
	members := Finding{"members", fmt.Sprintf("%d of %d answer", answering, len(c.Members)), Good,
		"a server runs on the directory"}
	if answering < len(c.Members) {
		members.Verdict, members.Note = Unknown, "see hquorum member list"
	}
	space := Finding{"database", fmt.Sprintf("%d MiB in use, %d MiB on disk, quota %d MiB", c.Database.InUse>>20,
		c.Database.Size>>20, c.Database.Quota>>20), Good, ""}
	if c.Trouble != "" {
		space.Verdict, space.Note = Refused, c.Trouble
	}
	r.Findings = append(r.Findings, members, space)
	r.Usable = c.Trouble == ""
	return r
}
