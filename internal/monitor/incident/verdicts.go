package incident

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

const unchecked = "unchecked"

// verdicts covers the incident with periods. A problem also counts where the verdict was unchecked, and before the
// records begin. A break in the records stays unknown.
func (f *Facts) verdicts(outages []*outage) (all []apitypes.Period) {
	var recorded []apitypes.Period
	for n, p := range f.Verdicts {
		if n > 0 && !f.Verdicts[n-1].Until.IsZero() {
			recorded = append(recorded, apitypes.Period{f.Verdicts[n-1].Until, p.From, unchecked})
		}
		if p.State != unchecked {
			recorded = append(recorded, p)
		}
	}
	layers := [][]apitypes.Period{recorded, problemPeriods(outages, doctor.Critical), problemPeriods(outages, doctor.Warning)}
	for from := f.From; from.Before(f.To); {
		next := periodAt(layers, from, f.To)
		if last := len(all) - 1; last >= 0 && all[last].State == next.State {
			all[last].Until = next.Until
		} else {
			all = append(all, next)
		}
		from = next.Until
	}
	return all
}

// problemPeriods returns the times of the findings of one severity, in the order of their starts.
func problemPeriods(outages []*outage, severity doctor.Severity) (all []apitypes.Period) {
	for _, o := range outages {
		for _, e := range o.events {
			if e.problem() != nil && e.severity() == severity {
				all = append(all, apitypes.Period{e.from, e.until, string(severity)})
			}
		}
	}
	slices.SortFunc(all, func(a, b apitypes.Period) int { return a.From.Compare(b.From) })
	return all
}

// periodAt returns the period that begins at from, by the first layer that has one. It drops those that are over.
func periodAt(layers [][]apitypes.Period, from, until time.Time) apitypes.Period {
	for n, layer := range layers {
		for len(layer) > 0 && !layer[0].Until.After(from) {
			layer = layer[1:]
		}
		layers[n] = layer
		switch {
		case len(layer) == 0:
		case layer[0].From.After(from):
			until = earlier(until, layer[0].From)
		default:
			return apitypes.Period{from, earlier(until, layer[0].Until), layer[0].State}
		}
	}
	return apitypes.Period{from, until, unchecked}
}
