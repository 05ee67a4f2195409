package lookout

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/english"
)

// Verdict answers the first question: is HBase healthy, and if not, what is missing?
type Verdict struct {
	// State is the verdict in one word.
	State Health `json:"state,omitempty" enum:"healthy,unchecked,warning,critical"`
	// Headline states the worst problem, such as "27 regions of 3 tables are offline", or else what is known to work.
	Headline string `json:"headline,omitempty" doc:"the worst problem, or else what is known to work"`
	// Regions is nil if the regions were not checked.
	Regions *hbasemodel.RegionCounts `json:"regions,omitempty" doc:"missing if the regions were not checked"`
	// Unchecked says why there is no evidence that all regions are served. It is empty if they were checked.
	Unchecked string `json:"unchecked,omitempty" doc:"why the regions were not checked, or not all of them"`
	// Severity is that of the worst problem, and empty if none is known. Notices do not count.
	Severity doctor.Severity `json:"severity,omitempty" enum:"critical,warning" doc:"missing if no problem is known"`
	// Text sums up the servers, such as "1 of 3 region servers up, no active master".
	Text string `json:"text"`
	// Advice says what to do first, and is empty if there is nothing to do.
	Advice string `json:"advice,omitempty" doc:"what to do first"`
	// Up counts the live region servers. Expected adds those that left recently and were not replaced.
	Up       int `json:"up" doc:"live region servers"`
	Expected int `json:"expected" doc:"live region servers, and those that left recently and were not replaced"`
	// Missing are the region servers that left recently and are not back, the latest first.
	Missing []*hbasemodel.Leaver `json:"-"`
}

// Health is a verdict in one word.
type Health string

// The verdicts.
const (
	// Healthy means that there is no problem, and evidence that all regions are served.
	Healthy Health = "healthy"
	// Unchecked means that no problem is known, but that evidence is missing.
	Unchecked Health = "unchecked"
	Warning   Health = Health(doctor.Warning)
	Critical  Health = Health(doctor.Critical)
)

// A region server counts as missing for this long after a failure, and after a normal stop.
const maxFailedAge, maxStoppedAge = 24 * time.Hour, time.Hour

// Judge returns the verdict on a cluster. problems must have the worst first.
func Judge(s *hbasemodel.Snapshot, problems []doctor.Anomaly, now time.Time) Verdict {
	v, down := Verdict{Up: len(s.RegionServers.Rows)}, stillDown(s)
	for _, l := range s.Departures.Rows {
		age := now.Sub(l.Left)
		recent := age < maxStoppedAge || age < maxFailedAge && !stopped(l)
		if l.Role == hbasemodel.RoleRegionServer && down[l] && recent {
			v.Missing = append(v.Missing, l)
		}
	}
	v.Expected = v.Up
	if n := len(v.Missing); n > 0 {
		v.Expected = min(v.Up+n, max(v.Up, peak(Living(s, v.Missing[n-1].Left.Add(-time.Millisecond)))))
	}
	parts := []string{count(v.Up, "region server", "region servers") + " up"}
	if v.Expected > v.Up {
		parts[0] = english.Number(v.Up) + " of " + count(v.Expected, "region server", "region servers") + " up"
		if slices.ContainsFunc(v.Missing, func(l *hbasemodel.Leaver) bool { return !stopped(l) }) {
			v.Severity, v.Advice = doctor.Warning, "Check the logs of the servers that are down, and start them again."
		}
	}
	if n := unanswering(s); n > 0 {
		parts = append(parts, fmt.Sprintf("%d not answering", n))
	}
	if len(problems) > 0 && problems[0].Severity != doctor.Info {
		v.Severity, v.Advice = problems[0].Severity, problems[0].Advice
	}
	switch c := s.Cluster; {
	case c.ClientCopy:
		parts = []string{"only the copies for HBase's clients are here"}
	case !c.HasHBase():
		parts = append(parts, "no HBase master yet")
	case !c.Up && s.Masters.Active != nil:
		parts = slices.Insert(parts, 0, "HBase is starting or stopping")
		v.worsen(doctor.Warning)
	case !c.Up:
		parts = slices.Insert(parts, 0, "HBase is shut down")
		v.worsen(doctor.Warning)
	default:
		if s.Masters.Active == nil {
			parts = append(parts, "no active master")
			v.worsen(doctor.Critical)
		}
		if m := s.Masters.Active; m != nil && m.Readiness != nil && m.Readiness.State != hbasemodel.MasterReady {
			parts = append(parts, "master not ready")
			v.worsen(doctor.Warning)
		}
		if meta := primaryMeta(s); meta != nil && !serves(meta) {
			parts = append(parts, "hbase:meta unavailable")
			v.worsen(doctor.Warning)
		}
		switch {
		case v.Up == 0 && v.Expected > 0:
			v.worsen(doctor.Critical)
		case v.Up == 0: // it may be starting
			v.worsen(doctor.Warning)
		}
	}
	v.Text = strings.Join(parts, ", ")
	if v.Up > 0 && v.Up == v.Expected && s.Cluster.Up {
		parts = parts[1:]
	}
	v.conclude(s, problems, parts, now)
	return v
}

func (v *Verdict) worsen(to doctor.Severity) {
	if to.Rank() < v.Severity.Rank() {
		v.Severity = to
	}
}

// primaryMeta returns the location of hbase:meta itself, not of a replica, or nil.
func primaryMeta(s *hbasemodel.Snapshot) *hbasemodel.MetaLocation {
	if i := slices.IndexFunc(s.Meta.Rows, func(m *hbasemodel.MetaLocation) bool { return m.Replica == 0 }); i >= 0 {
		return s.Meta.Rows[i]
	}
	return nil
}

func serves(m *hbasemodel.MetaLocation) bool { return m.ServerLives && m.State == payload.RegionOpen }

// peak returns the highest count.
func peak(numbers []Number) (most int) {
	for _, n := range numbers {
		most = max(most, n.Count)
	}
	return most
}
