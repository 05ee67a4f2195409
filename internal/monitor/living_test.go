package monitor

import (
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// The live servers and the departures give the number of region servers at any time.
func TestLivingCountsRegionServersOverTime(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC) }
	s := &hbasemodel.Snapshot{
		RegionServers: &hbasemodel.View[hbasemodel.RegionServer]{
			Rows: []*hbasemodel.RegionServer{{Since: at(1)}, {Since: at(5)}},
		},
		Departures: &hbasemodel.View[hbasemodel.Leaver]{Rows: []*hbasemodel.Leaver{
			{Role: hbasemodel.RoleRegionServer, Departure: hbasemodel.Departure{Since: at(1), Left: at(4)}},
			// before all that is shown
			{Role: hbasemodel.RoleRegionServer, Departure: hbasemodel.Departure{Since: at(1), Left: at(2)}},
			{Role: hbasemodel.RoleMaster, Departure: hbasemodel.Departure{Since: at(1), Left: at(4)}},
		}},
	}
	if got, want := LiveServerCounts(s, at(3)), []Sample{{at(3), 2}, {at(4), 1}, {at(5), 2}}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
