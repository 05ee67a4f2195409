package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file computes a cluster's verdict in two steps. gather collects the evidence that the cluster works, and decide
// combines that with the doctor's findings.

// The verdicts.
const (
	// Healthy means that there is no warning or critical finding, and evidence that all regions are served.
	Healthy doctor.Health = "healthy"
	// Unchecked means that there is no warning or critical finding, but that evidence is missing.
	Unchecked doctor.Health = "unchecked"
	Warning                 = doctor.Health(doctor.Warning)
	Critical                = doctor.Health(doctor.Critical)
)

// decide is the only function that decides a verdict. The verdict is the severity of the worst finding, unless that is
// a notice. Otherwise it is Unchecked if evidence is missing, and else Healthy. v comes from gather, and findings must
// have the worst first.
func decide(v doctor.Verdict, findings []doctor.Anomaly) doctor.Verdict {
	switch {
	case len(findings) > 0 && findings[0].Severity != doctor.Info:
		worst := findings[0]
		v.State, v.Severity = doctor.Health(worst.Severity), worst.Severity
		v.Headline, v.Advice = cmp.Or(worst.Summary, worst.Message), worst.Advice
	case v.Unchecked != "":
		v.State = Unchecked
	default:
		v.State = Healthy
	}
	return v
}

func worstFirst(a, b doctor.Anomaly) int { return a.Severity.Rank() - b.Severity.Rank() }

// settleTime is how long the verdict stays Unchecked after a region server has failed or come back, in case another
// failure follows.
const settleTime = 30 * time.Second

// gather returns what is known to work, and which evidence is missing. The result has no State yet: see decide.
func gather(c *doctor.Input) doctor.Verdict {
	s := c.Snapshot
	v := doctor.Verdict{Up: len(s.RegionServers.Rows), Missing: serverstate.Missing(s, c.Now)}
	silent, superseded := serverstate.Troubles(s, c.Sessions), serverstate.Superseded(s)
	maps.DeleteFunc(silent, func(_ string, t serverstate.Trouble) bool { return t.Answers() })
	for _, r := range s.RegionServers.Rows {
		if superseded[r.Server] { // its successor counts in its place
			v.Up--
			delete(silent, r.Name)
		}
	}
	v.Expected, v.Absent, v.Confirmed = v.Up+len(v.Missing), absentNames(s), serverstate.Confirmed(s)
	var ofMaster serverstate.Trouble
	if m := s.Masters.Active; m != nil {
		ofMaster = serverstate.MasterTroubles(s, c.Sessions)[m.Server.String()]
	}
	v.Text = describeServers(s, v, silent, ofMaster)
	v.Unchecked, v.Headline = whyUncounted(c, silent), v.Text
	if v.Unchecked != "" {
		if s.Cluster.Up {
			v.Headline += "; regions not checked"
		}
		return v
	}
	v.Omitted, v.LeftAlone = s.Probes.FaultsOmitted, s.Probes.LeftAlone
	v.Regions, v.Unchecked = &s.Probes.Census.Counts, whyUnconfirmed(s, len(silent), ofMaster, c.Now)
	if v.Unchecked != "" {
		v.Headline += "; regions not fully checked"
		return v
	}
	v.Headline += ", " + textfmt.Count(v.Regions.Open, "region", "regions") + " open"
	if n := v.Regions.InTransition; n > 0 {
		v.Headline += fmt.Sprintf(", %d in transition", n)
	}
	if s.Probes.HungUnknown != "" {
		v.Unchecked, v.Headline = s.Probes.HungUnknown, v.Headline+"; writes not checked"
	} else if r := s.Probes.Reports; r != nil && r.Unconfirmed != "" {
		v.Unchecked, v.Headline = r.Unconfirmed, v.Headline+"; replication not checked"
	}
	return v
}

// absentNames returns the verdict's Absent.
func absentNames(s *hbasemodel.Snapshot) (names []string) {
	for _, l := range serverstate.Absent(s) {
		names = append(names, l.Name)
	}
	return names
}

// describeServers returns the verdict's Text.
func describeServers(
	s *hbasemodel.Snapshot, v doctor.Verdict, troubles map[string]serverstate.Trouble, ofMaster serverstate.Trouble,
) string {
	dead := serverstate.CountDead(troubles)
	text := textfmt.Count(v.Expected, "region server", "region servers") + " up"
	if up := v.Up - len(troubles); up < v.Expected {
		text = textfmt.Number(up) + " of " + text
	}
	if s.RegionServers.Keeping.Hidden {
		text = "region servers unknown"
	}
	if dead > 0 {
		text += fmt.Sprintf(", %d %s", dead, serverstate.Dead)
	}
	if silent := len(troubles) - dead; silent > 0 {
		text += fmt.Sprintf(", %d not answering", silent)
	}
	switch c, master := s.Cluster, s.Masters.Active; {
	case c.Deleted():
		return "HBase's znodes were deleted"
	case c.ClientCopy:
		return "only the copies for HBase's clients are here"
	case !c.HasHBase():
		return text + ", no HBase master yet"
	case !c.Up && master != nil:
		return "HBase is starting or stopping, " + text
	case !c.Up:
		return "HBase is shut down, " + text
	case master == nil:
		text += ", no active master"
	case !ofMaster.Answers():
		text += ", active master " + string(ofMaster)
	case master.Readiness != nil && master.Readiness.State != hbasemodel.MasterReady:
		text += ", master not ready"
	}
	if meta := serverstate.Meta(s); meta != nil && !serverstate.Serves(meta) {
		text += ", hbase:meta unavailable"
	}
	return text
}

// whyUncounted explains why there are no current region counts. It returns "" if there are.
func whyUncounted(c *doctor.Input, silent map[string]serverstate.Trouble) string {
	s, p, meta := c.Snapshot, c.Snapshot.Probes, serverstate.Meta(c.Snapshot)
	switch {
	case s.Cluster.ClientCopy:
		return "HBase's servers use another quorum"
	case !s.Cluster.Up:
		return "HBase is not running"
	case s.RegionServers.Keeping.Hidden, s.Meta.Keeping.Hidden:
		return "ACLs hide where they are"
	case p == nil:
		return cmp.Or(c.MissingReasons.Probes, "HBase checks are turned off")
	case p.Unread != "":
		return p.Unread
	case p.Census == nil:
		return "hbase:meta has not been read yet"
	case meta == nil, !serverstate.Serves(meta):
		return "hbase:meta is not open"
	case silent[meta.Server.String()] != "":
		return "the server of hbase:meta does not answer"
	case p.CurrentCensus(c.Now) == nil:
		return "the last reading of hbase:meta is out of date"
	}
	return ""
}

// whyUnconfirmed explains why regions that were counted as open may not be serving. It returns "" if there is no such
// doubt.
func whyUnconfirmed(s *hbasemodel.Snapshot, silent int, ofMaster serverstate.Trouble, now time.Time) string {
	if !ofMaster.Answers() {
		return "the active master does not answer"
	}
	if master := s.Masters.Active; master != nil && master.Readiness == nil {
		return "the active master has not answered yet"
	} else if master != nil && master.Readiness.State != hbasemodel.MasterReady {
		return "the active master is not ready yet"
	}
	if silent > 0 {
		return textfmt.Count(silent, "region server does", "region servers do") + " not answer"
	}
	young := map[string]bool{}
	for _, r := range s.RegionServers.Rows {
		if now.Sub(r.Since) < settleTime {
			young[r.Server.Address()] = true
		}
	}
	superseded := serverstate.Superseded(s)
	for _, r := range s.RegionServers.Rows {
		if superseded[r.Server] && young[r.Server.Address()] {
			return r.Server.Address() + " has just restarted"
		}
	}
	for _, l := range s.Departures.Rows {
		switch suspect := l.Exit != hbasemodel.ExitStopped; {
		case l.Role != hbasemodel.RoleRegionServer:
		case suspect && len(young) > 0 && young[l.Server.Address()]:
			return l.Server.Address() + " has just restarted"
		case l.Left.After(s.Probes.Census.At), suspect && now.Sub(l.Left) < settleTime:
			return l.Server.Address() + " has just left"
		}
	}
	return s.Probes.Census.Unconfirmed
}
