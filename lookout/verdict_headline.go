package lookout

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// probation is how long the verdict waits for the next death, after a region server has left or come back.
const probation = 30 * time.Second

// conclude adds the evidence about regions, the state and the headline. troubles is what is wrong with the servers.
func (v *Verdict) conclude(s *hbasemodel.Snapshot, problems []doctor.Anomaly, troubles []string, now time.Time) {
	var unavailable hbasemodel.RegionGroups
	if census := s.Probes.CurrentCensus(now); census != nil && v.Up > 0 {
		v.Regions, unavailable = &census.Counts, census.Unavailable
	}
	if p := s.Probes; p != nil && p.Census != nil && len(p.Census.Unavailable) > 0 {
		v.worsen(doctor.Warning) // the doctor gives HBase some time, but clients are waiting already
	}
	v.State, v.Unchecked = Health(v.Severity), missingEvidence(s, now)
	switch {
	case len(unavailable) > 0 && s.Cluster.Up:
		v.Headline = strings.Join(append([]string{unavailable.String()}, troubles...), "; ")
	case len(problems) > 0 && problems[0].Severity == v.Severity:
		first, _, _ := strings.Cut(problems[0].Message, ". ")
		v.Headline, _, _ = strings.Cut(strings.TrimSuffix(first, "."), ": ") // without the details
		if v.Up > 0 && v.Up < v.Expected {
			v.Headline += "; " + v.Text
		}
	case v.Severity != "":
		v.Headline = cmp.Or(strings.Join(troubles, ", "), v.Unchecked, v.Text)
	case !s.Cluster.HasHBase() || s.Cluster.ClientCopy:
		v.State, v.Headline = Unchecked, v.Text
	case v.Regions == nil:
		v.State, v.Headline = Unchecked, v.Text+"; regions not checked"
	case v.Unchecked != "" && v.Unchecked == s.Probes.HungUnknown:
		open := count(v.Regions.Open, "region", "regions")
		v.State, v.Headline = Unchecked, v.Text+", "+open+" open; writes not checked"
	case v.Unchecked != "":
		v.State, v.Headline = Unchecked, v.Text+"; regions not fully checked"
	default:
		v.State, v.Headline = Healthy, v.Text+", "+count(v.Regions.Open, "region", "regions")+" open"
		if n := v.Regions.InTransition; n > 0 {
			v.Headline += fmt.Sprintf(", %d in transition", n)
		}
	}
}

// missingEvidence says why it is not known that all regions are served. It returns "" if they were all checked.
func missingEvidence(s *hbasemodel.Snapshot, now time.Time) string {
	p, master := s.Probes, s.Masters.Active
	switch {
	case p == nil:
		return "HBase checks are turned off, or this is a view of the past"
	case p.Unread != "":
		return p.Unread
	case p.Census == nil:
		return "hbase:meta has not been read yet"
	case p.CurrentCensus(now) == nil, len(s.RegionServers.Rows) == 0:
		return "the last reading of hbase:meta is out of date"
	case master != nil && master.Readiness == nil:
		return "the active master has not answered yet"
	}
	return cmp.Or(unsettled(s, now), p.Census.Unconfirmed, p.HungUnknown)
}

// unsettled names a region server that has left since the census, or may be between two deaths, if there is one.
func unsettled(s *hbasemodel.Snapshot, now time.Time) string {
	young := map[string]bool{}
	for _, r := range s.RegionServers.Rows {
		if now.Sub(r.Since) < probation {
			young[r.Server.Address()] = true
		}
	}
	for _, l := range s.Departures.Rows {
		switch suspect := l.Exit != hbasemodel.ExitStopped; {
		case l.Role != hbasemodel.RoleRegionServer:
		case suspect && len(young) > 0 && young[l.Server.Address()]:
			return fmt.Sprintf("%s has just restarted", l.Server.Address())
		case l.Left.After(s.Probes.Census.At), suspect && now.Sub(l.Left) < probation:
			return fmt.Sprintf("%s has just left", l.Server.Address())
		}
	}
	return ""
}
