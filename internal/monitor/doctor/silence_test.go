package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Each finding is silenced by its subject and by its cluster. Any other name is reported.
func TestSubjectsSilence(t *testing.T) {
	for _, a := range ailments {
		for name, want := range map[string]int{a.subject: 0, "/hbase": 0, "nobody": 1} {
			p, entry := healthy(t), a.rule+"="+name
			examine := func() *Report {
				c := p.look()
				c.Silence = strings.Split(entry, ",")
				return p.examiner.Evaluate(c)
			}
			a.cause(p)
			examine()
			p.wait(a.wait + Rules()[slices.IndexFunc(Rules(), func(r Rule) bool { return r.ID == a.rule })].For)
			report := examine()
			got := of(report.Anomalies, a.rule)
			if len(got) != want || len(report.Silenced) != 1-want {
				t.Errorf("%s: got %q and the silenced %q; want %d to count",
					entry, texts(got), texts(report.Silenced), want)
			} else if want > 0 && !slices.Equal(got[0].Unmatched, []string{entry}) {
				t.Errorf("got the unmatched entries %q; want %s", got[0].Unmatched, entry)
			}
		}
	}
}

func TestAbandonedClusterHasAWayOut(t *testing.T) {
	for _, parents := range [][]string{{"/hbase"}, {"/hbase", "/other"}} {
		p := healthy(t)
		c := p.look()
		c.Parents, c.Snapshot.Masters = parents, &hbasemodel.Masters{}
		c.Snapshot.RegionServers = &hbasemodel.View[hbasemodel.RegionServer]{}
		got := p.examiner.Evaluate(c).Anomalies[0].Advice
		if strings.Contains(got, "Options.Parents") != (len(parents) > 1) {
			t.Errorf("among %q: got %q; want Options.Parents only beside another cluster", parents, got)
		}
	}
}
