package dashboard

import (
	"cmp"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/lookout"
)

// way is what the links to a page need.
type way struct{ Path, Name, Short, Key string }

// Ways gives the pages to choose from.
func (v *pageView) Ways() []way {
	all := make([]way, 0, len(pages))
	for _, p := range pages {
		if p.below == "" {
			all = append(all, way{p.path, p.title, p.short, p.key})
		}
	}
	return all
}

// Tallies counts what is wrong in each cluster, by its parent.
func (v *pageView) Tallies() map[string]doctor.Tally {
	tallies := make(map[string]doctor.Tally, len(v.Clusters))
	for _, c := range v.Clusters {
		if a, err := v.board.l.Anomalies(c.Parent); err == nil { // else it went this moment
			tallies[c.Parent] = doctor.Count(a.Rows)
		}
	}
	return tallies
}

// Gone says that the quorum is away, and what is shown was seen last.
func (v *pageView) Gone() bool { return v.State.Phase == lookout.Gone }

// Headline gives the cluster that the page is of, nil for none.
func (v *pageView) Headline() *hbasemodel.Cluster {
	if v.Snapshot == nil || v.Page.whole {
		return nil
	}
	return v.Snapshot.Cluster
}

// Verdict says whether the cluster is healthy.
func (v *pageView) Verdict() *lookout.Verdict {
	if v.verdict == nil {
		var problems []doctor.Anomaly
		if a, err := v.board.l.Anomalies(v.Cluster); err == nil { // else it went this moment
			problems = a.Rows
		}
		v.verdict = new(lookout.Judge(v.Snapshot, problems, v.now))
	}
	return v.verdict
}

// Level is the class of the verdict: good, warning, critical, or unknown.
func (v *pageView) Level() string {
	severity := string(v.Verdict().Severity)
	if v.Gone() || severity == "" && v.Verdict().State != lookout.Healthy {
		return "unknown"
	}
	return cmp.Or(severity, "good")
}

// LevelName is the verdict in a word or two.
func (v *pageView) LevelName() string {
	switch {
	case v.Gone():
		return "Last seen"
	case v.Verdict().Severity == "" && !v.Snapshot.Cluster.HasHBase():
		return "No HBase"
	}
	return capital(string(v.Verdict().State))
}

// ServerSummary sums up the servers. It returns "" if the verdict's headline already does.
func (v *pageView) ServerSummary() string {
	if strings.Contains(v.Verdict().Headline, v.Verdict().Text) {
		return ""
	}
	return v.Verdict().Text
}
