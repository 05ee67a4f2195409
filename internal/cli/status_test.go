package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/lookout"
)

// One server that is down makes the verdict a warning, although no check of the doctor fails.
func TestNoScreenDeniesABadVerdict(t *testing.T) {
	q := sourcetest.NewQuorum(func() time.Time { return noon.Add(-time.Minute) })
	q.Cluster(3, 0)
	q.Conceal(hbasemodel.ErrNotTold)
	q.Past(hbasemodel.Departure{
		Path: "/hbase/rs/" + sourcetest.Server(3).String(), Since: noon.Add(-time.Hour), Left: noon.Add(-time.Second),
		Cause: hbasemodel.CauseWithdrawn, Exit: hbasemodel.ExitAborted, AbortReason: "\x1b[2JIOE in log roller",
	})
	url, _ := serve(t, q)
	for command, want := range map[string]string{
		"status": "IOE in log roller", "rs --dead": "IOE in log roller", "doctor": "/hbase is not healthy",
	} {
		got, _, _ := run(t, nil, append(strings.Fields(command), "--admin", url)...)
		denies := strings.Contains(strings.ToLower(got), "no problems")
		if denies || !strings.Contains(got, want) || strings.Contains(got, "\x1b") {
			t.Errorf("%s: got %q; want %q, without an escape sequence or \"no problems\"", command, got, want)
		}
	}
}

func TestStatusLeadsWithTheRegions(t *testing.T) {
	var text strings.Builder
	showCluster(newPage(&text), &api.ClusterStatus{
		Cluster: &hbasemodel.Cluster{Parent: "/hbase", ID: "a", Up: true},
		Verdict: lookout.Verdict{
			Severity: doctor.Critical, Headline: "27 regions of 3 tables are offline", Text: "2 region servers up",
			Regions: &hbasemodel.RegionCounts{Open: 1200, Offline: 27},
		},
	}, false)
	const want = `CRITICAL: 27 regions of 3 tables are offline (/hbase)

regions    1,200 open, 27 offline
servers    2 region servers up
`
	if got := text.String(); !strings.HasPrefix(got, want) {
		t.Errorf("got\n%s\nwant it to begin with\n%s", got, want)
	}
}
