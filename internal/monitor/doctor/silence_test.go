package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Each finding is silenced by its subject and by its cluster. Any other name is reported.
func TestSubjectsSilence(t *testing.T) {
	for _, a := range ruleCases {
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

func TestFormsOfAName(t *testing.T) {
	const server = "rs7.example.org,16020,1772359200000"
	for list, want := range map[string]bool{
		"R13": true, "R13=rs7": true, "L3, r13 = RS7:16020": true, "R13=rs7.example.org": true,
		"R13=" + server + ",P6": true, "server-down=rs7.example.org:16020": true,
		"R13=rs": false, "R13=rs7:1": false, "R13=rs7.example": false, "R1=rs7": false, "R13=" + server + "1": false,
	} {
		if got := SilencedBy(strings.Split(list, ","), "R13", "server-down").Has(server); got != want {
			t.Errorf("%q silences %s: %t; want %t", list, server, got, want)
		}
	}
	if SilenceMatches("10", "10.0.0.7,16020,1") {
		t.Error("got a match for the first number of an IP address; want none")
	}
}

func TestSilenceWarnsOfPatternsAndMissingCommas(t *testing.T) {
	for entry, want := range map[string]int{"A5=tmp_*": 1, "R13=rs7 P6": 1, "P3=peer 1": 0, "R13= rs7": 0} {
		if got := SilenceWarnings([]string{entry}); len(got) != want {
			t.Errorf("Warnings(%q) = %q; want %d", entry, got, want)
		}
	}
}
