package lookout

import (
	"cmp"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// conclude adds the evidence about regions, the state and the headline.
func (v *Verdict) conclude(s *hbasemodel.Snapshot, now time.Time) {
	v.State, v.Headline = cmp.Or(Health(v.Severity), Healthy), v.Text
	if census := s.Probes.CurrentCensus(now); census != nil {
		v.Regions = &census.Counts
		return
	}
	v.State, v.Unchecked = cmp.Or(Health(v.Severity), Unchecked), "hbase:meta has not been read yet"
	v.Headline += "; regions not checked"
}
