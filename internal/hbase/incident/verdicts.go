package incident

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// Period is a time in which the verdict stayed the same.
type Period struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// State is a lookout.Health. It is "unchecked" where the verdict is not known.
	State string `json:"state" enum:"healthy,unchecked,warning,critical" doc:"unchecked also where it is not known"`
}

const unchecked = "unchecked"

// verdicts covers the incident with periods. Where no verdict was recorded, the history may still show a problem.
func (f *Facts) verdicts(outages []*outage) (all []Period) {
	known := slices.DeleteFunc(slices.Clone(f.Verdicts), func(p Period) bool { return p.State == unchecked })
	for _, severity := range []doctor.Severity{doctor.Critical, doctor.Warning} {
		for _, o := range outages {
			for _, e := range o.events {
				if e.problem() != nil && e.severity() == severity {
					known = append(known, Period{e.from, e.until, string(severity)})
				}
			}
		}
	}
	for from := f.From; from.Before(f.To); {
		next := periodAt(known, from, f.To)
		if last := len(all) - 1; last >= 0 && all[last].State == next.State {
			all[last].Until = next.Until
		} else {
			all = append(all, next)
		}
		from = next.Until
	}
	return all
}

// periodAt returns the period that begins at from. Where known periods overlap, the first one counts.
func periodAt(known []Period, from, until time.Time) Period {
	for _, p := range known {
		if p.From.After(from) {
			until = earlier(until, p.From)
		} else if p.Until.After(from) {
			return Period{from, earlier(until, p.Until), p.State}
		}
	}
	return Period{from, until, unchecked}
}
