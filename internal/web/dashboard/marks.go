package dashboard

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// mark is a symbol in the chart for events that happened at about the same time.
type mark struct {
	Percent float64
	At      time.Time // the time of the first event
	Tone    apitypes.Tone
	Words   string
}

const (
	// maxMarks is how many marks fit across the chart.
	maxMarks = 100
	// maxMarkEvents is how many events a mark describes. It only counts the rest.
	maxMarkEvents = 3
)

// marks returns the chart's marks for events that are sorted by time.
func marks(c *chart, all []apitypes.DescribedEvent) (marks []mark) {
	all = slices.DeleteFunc(all, func(h apitypes.DescribedEvent) bool { return h.Time.Before(c.From) || h.Time.After(c.To) })
	for len(all) > 0 {
		until := all[0].Time.Add(c.To.Sub(c.From) / maxMarks)
		count := slices.IndexFunc(all, func(h apitypes.DescribedEvent) bool { return h.Time.After(until) })
		if count < 0 {
			count = len(all)
		}
		marks = append(marks, newMark(c, all[:count]))
		all = all[count:]
	}
	return marks
}

func newMark(c *chart, together []apitypes.DescribedEvent) mark {
	m := mark{Percent: c.x(together[0].Time) / laneWidth * 100, At: together[0].Time, Tone: apitypes.Plain}
	var words []string
	for _, h := range together {
		if h.Tone == apitypes.Bad || m.Tone == apitypes.Plain {
			m.Tone = h.Tone
		}
	}
	slices.SortStableFunc(together, func(a, b apitypes.DescribedEvent) int { return rank(a) - rank(b) })
	for _, h := range together[:min(len(together), maxMarkEvents)] {
		words = append(words, h.String())
	}
	if more := len(together) - maxMarkEvents; more > 0 {
		words = append(words, fmt.Sprintf("and %d more", more))
	}
	m.Words = strings.Join(words, "; ")
	return m
}

// rank puts bad news first.
func rank(h apitypes.DescribedEvent) int {
	if h.Tone == apitypes.Bad {
		return 0
	}
	return 1
}

// happenings returns a cluster's events after a time.
func happenings(l *monitor.Monitor, cluster string, after time.Time) (all []apitypes.DescribedEvent) {
	m := l.Model()
	for _, e := range m.Events(0, math.MaxInt).Events {
		if e.Cluster == cluster && e.Time.After(after) {
			h := incident.Describe(e)
			if e.Kind == hbasemodel.AnomalyRaised && e.New == string(doctor.Info) {
				h.Tone, h.Words = apitypes.Plain, "Notice"
			}
			all = append(all, h)
		}
	}
	for _, e := range l.MemberEntries(after, l.Now()) {
		all = append(all, apitypes.DescribedEvent{
			Event: hbasemodel.Event{Time: e.Time}, Topic: apitypes.TopicQuorum, Tone: e.Tone, Words: e.Text,
		})
	}
	slices.SortStableFunc(all, func(a, b apitypes.DescribedEvent) int { return a.Time.Compare(b.Time) })
	return all
}
