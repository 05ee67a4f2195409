package lookout

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// maxReplayTime is how long it may take to read the present from the history.
const maxReplayTime = time.Minute

// withProbed completes the assessment of a past moment. The history records neither calls to HBase nor the clients'
// traffic, but the Lookout of the present keeps their findings for a day, from its own start on. If the moment has only
// just passed and nothing has changed since, the assessment is that of the present.
func (l *Lookout) withProbed(past *Anomalies) *Anomalies {
	if l.o.Present == nil {
		return past
	}
	present, then := l.o.Present.checkup.latest(past.Cluster), l.Now()
	if present == nil || then.Before(l.o.Present.began) || present.Examined.Sub(then) > maxEndedAge {
		return past
	}
	unseen := func(rule string) bool {
		return slices.ContainsFunc(past.NotExamined, func(n doctor.NotExamined) bool {
			return n.Rule == rule && n.Part == ""
		})
	}
	all := *past
	all.Rows, all.Ended = slices.Clone(past.Rows), slices.Clone(past.Ended)
	if all.EndedCut = later(past.EndedCut, present.EndedCut); all.EndedCut.After(then) {
		all.EndedCut = then
	}
	for _, a := range present.Rows {
		if unseen(a.Rule) && !a.Since.After(then) {
			all.Rows = append(all.Rows, a)
		}
	}
	for _, e := range present.Ended {
		switch {
		case !unseen(e.Rule), e.Since.After(then):
		case e.Over.After(then):
			all.Rows = append(all.Rows, e.Anomaly)
		default:
			all.Ended = append(all.Ended, e)
		}
	}
	slices.SortStableFunc(all.Rows, worstFirst)
	if !then.Before(present.steady) && present.Examined.Sub(then).Abs() < maxReplayTime {
		all.Rows, all.Pending, all.Silenced = present.Rows, present.Pending, present.Silenced
		all.evidence = l.o.Present.aged(present.evidence)
	}
	slices.SortStableFunc(all.Ended, func(a, b Ended) int { return b.Over.Compare(a.Over) })
	probed := func(n doctor.NotExamined) bool { return unseen(n.Rule) }
	all.NotExamined = slices.DeleteFunc(slices.Clone(past.NotExamined), probed)
	for _, n := range present.NotExamined {
		if probed(n) {
			all.NotExamined = append(all.NotExamined, n)
		}
	}
	return &all
}
