package monitor

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Sample is a count that holds from At until the next Sample.
type Sample struct {
	At    time.Time
	Count int
}

// LiveServerCounts returns the number of live region servers over time, beginning at from. It derives them from the
// live servers and the departures.
func LiveServerCounts(s *hbasemodel.Snapshot, from time.Time) []Sample {
	var changes []Sample
	add := func(since, left time.Time) {
		if since.Before(from) {
			since = from
		}
		if !left.IsZero() && left.Before(since) { // the clock was set back
			since = left
		}
		changes = append(changes, Sample{since, 1})
		if !left.IsZero() {
			changes = append(changes, Sample{left, -1})
		}
	}
	for _, r := range s.RegionServers.Rows {
		add(r.Since, time.Time{})
	}
	for _, l := range s.Departures.Rows {
		if l.Role == hbasemodel.RoleRegionServer && l.Left.After(from) {
			add(l.Since, l.Left)
		}
	}
	slices.SortStableFunc(changes, func(a, b Sample) int { return a.At.Compare(b.At) })
	lived := 0
	numbers := changes[:0]
	for _, c := range changes {
		lived += c.Count
		if n := len(numbers); n > 0 && numbers[n-1].At.Equal(c.At) {
			numbers[n-1].Count = lived
		} else {
			numbers = append(numbers, Sample{c.At, lived})
		}
	}
	return numbers
}
