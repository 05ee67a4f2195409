package external

import (
	"testing"

	"github.com/hquorum/hquorum/api/membership"
)

func TestCompactionIsDueOnlyIfOwnRevisionsFillTheQuota(t *testing.T) {
	for name, c := range map[string]struct {
		inUse, own           int64 // of a quota of 1,000
		assumed, due, report bool
	}{
		"alone, at half":               {inUse: 500, own: 500, due: true},
		"alone, with a low estimate":   {inUse: 520, own: 420},
		"an assumed quota":             {inUse: 900, own: 900, assumed: true, report: true},
		"a large neighbour":            {inUse: 560, own: 1, report: true},
		"a neighbour, and little":      {inUse: 550, own: 100},
		"a neighbour, and much":        {inUse: 800, own: 200, due: true},
		"a neighbour fills it to 99 %": {inUse: 990, own: 50, report: true},
	} {
		due, problem := evaluateGrowth(membership.Database{InUse: c.inUse, Quota: 1000, QuotaAssumed: c.assumed}, c.own)
		if due != c.due || (problem != "") != c.report {
			t.Errorf("%s: got %t, %q; want %t, and a problem: %t", name, due, problem, c.due, c.report)
		}
	}
}
