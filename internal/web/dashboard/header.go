package dashboard

import (
	"cmp"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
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
			tallies[c.Parent] = report.Tally(a.Rows)
		}
	}
	return tallies
}

// Badges counts the problems that the page Doctor lists.
func (v *pageView) Badges() doctor.Tally { return report.Tally(v.problems().Rows) }

// Gone says that the quorum is away, and what is shown was seen last.
func (v *pageView) Gone() bool { return v.State.Phase == monitor.Gone }

// Blind says that the findings may be out of date.
func (v *pageView) Blind() bool { return v.Gone() || v.State.Stale }

// Headline gives the cluster that the page is of, nil for none.
func (v *pageView) Headline() *hbasemodel.Cluster {
	if v.Snapshot == nil || v.Page.whole {
		return nil
	}
	return v.Snapshot.Cluster
}

// assessment returns the cluster's findings and verdict. All cards of a page get the same.
func (v *pageView) assessment() *doctor.Anomalies {
	if v.assessed == nil {
		found, _ := v.board.l.Anomalies(v.Cluster) // nil if the cluster went this moment
		v.assessed = cmp.Or(found, &doctor.Anomalies{})
	}
	return v.assessed
}

// Verdict says whether the cluster is healthy.
func (v *pageView) Verdict() doctor.Verdict { return v.assessment().Verdict }

// Level is the class of the verdict: good, warning, critical, or unknown.
func (v *pageView) Level() string {
	_, level := report.Word(v.Verdict(), v.Snapshot.Cluster)
	return level
}

// LevelName is the verdict in a word or two.
func (v *pageView) LevelName() string {
	word, _ := report.Word(v.Verdict(), v.Snapshot.Cluster)
	return word
}
