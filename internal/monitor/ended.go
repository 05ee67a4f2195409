package monitor

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

const (
	// MaxEnded is how many resolved anomalies are kept for a cluster.
	MaxEnded = 200
	// maxEndedAge is how long a resolved anomaly is kept.
	maxEndedAge = 24 * time.Hour
)

// remember fills in found.Ended with the anomalies that were just cleared and those of before, which may be nil. The
// caller holds c.mu.
func (c *checkup) remember(found, before *assessment, cleared []doctor.Anomaly) {
	found.Ended = []doctor.Ended{}
	over := c.settle(found)
	for _, a := range cleared {
		i := slices.IndexFunc(over, func(b doctor.Anomaly) bool { return isSame(a, b) })
		if i < 0 {
			over = append(over, a)
		} else if cmp.Or(a.Severity.Rank()-over[i].Severity.Rank(), len(over[i].Instances)-len(a.Instances)) < 0 {
			a.Since = over[i].Since // it began before a restart, and grew worse afterwards
			over[i] = a
		}
	}
	for _, a := range over {
		found.Ended = append(found.Ended, doctor.Ended{Anomaly: a, Over: found.Examined})
	}
	if before != nil {
		found.Ended, found.EndedCut = append(found.Ended, before.Ended...), before.EndedCut
	}
	found.trimEnded()
}

// rememberOwn adds resolved problems of the quorum itself.
func (c *checkup) rememberOwn(ended ...doctor.Ended) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := latestFirst(ended, c.ownEnded)
	c.ownEnded = all[:min(len(all), MaxEnded)]
}

// ownEnded returns the resolved problems of the quorum itself.
func (l *Monitor) ownEnded() (all []doctor.Ended) {
	for _, p := range l.records(l.Now())[""].Ended {
		if !p.Unseen {
			all = append(all, doctor.Ended{Anomaly: p.Anomaly, Over: p.Over})
		}
	}
	l.checkup.mu.Lock()
	defer l.checkup.mu.Unlock()
	return slices.DeleteFunc(append(all, l.checkup.ownEnded...), func(e doctor.Ended) bool {
		return l.Now().Sub(e.Over) > maxEndedAge
	})
}

// latestFirst returns a new slice with the problems of both.
func latestFirst(some, others []doctor.Ended) []doctor.Ended {
	all := append(append([]doctor.Ended{}, some...), others...)
	slices.SortStableFunc(all, func(a, b doctor.Ended) int { return b.Over.Compare(a.Over) })
	return all
}

// trimEnded drops the resolved anomalies that are too old or too many.
func (a *assessment) trimEnded() {
	tooOld := func(resolved time.Time) bool { return a.Examined.Sub(resolved) > maxEndedAge }
	a.Ended = slices.DeleteFunc(a.Ended, func(e doctor.Ended) bool { return tooOld(e.Over) })
	if len(a.Ended) > MaxEnded {
		a.Ended, a.EndedCut = a.Ended[:MaxEnded], later(a.EndedCut, a.Ended[MaxEnded].Over)
	}
	if tooOld(a.EndedCut) {
		a.EndedCut = time.Time{}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// settle compares the recalled anomalies with found, and returns those that are resolved. One that is still there keeps
// its earlier Since.
func (c *checkup) settle(found *assessment) (over []doctor.Anomaly) {
	c.recalled[found.Cluster] = slices.DeleteFunc(c.recalled[found.Cluster], func(a doctor.Anomaly) bool {
		same := func(b doctor.Anomaly) bool { return isSame(a, b) }
		if i := slices.IndexFunc(found.Rows, same); i >= 0 {
			if a.Since.Before(found.Rows[i].Since) {
				found.Rows[i].Since = a.Since
			}
			return false
		}
		if !found.refutes(a) {
			return false
		}
		over = append(over, a)
		return true
	})
	return over
}

// isSame reports whether two findings in a cluster are the same anomaly.
func isSame(a, b doctor.Anomaly) bool { return a.Rule == b.Rule && a.Subject == b.Subject }

// Recall imports the events and anomalies of a Monitor that watched the same quorum at an earlier time.
func (l *Monitor) Recall(earlier *Monitor) {
	l.quoted.recall(&earlier.quoted)
	l.model.Recall(earlier.model)
	c := l.checkup
	c.rememberOwn(earlier.ownEnded()...)
	c.running.Lock()
	defer c.running.Unlock()
	for _, cluster := range earlier.model.Clusters() {
		known, err := earlier.assess(cluster.Parent)
		if err != nil {
			continue
		}
		open := append(without(known.undecided, known.Rows), known.Rows...)
		c.mu.Lock()
		c.recalled[cluster.Parent] = slices.DeleteFunc(open, func(a doctor.Anomaly) bool {
			return a.Early
		})
		next := *cmp.Or(c.anomalies[cluster.Parent], unexamined(cluster.Parent))
		next.Ended = append(slices.Clip(next.Ended), known.Ended...)
		next.EndedCut = later(next.EndedCut, known.EndedCut)
		c.anomalies[cluster.Parent] = &next
		c.mu.Unlock()
	}
}
