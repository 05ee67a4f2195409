package report

import (
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file prepares the current verdict for a screen: its name, its findings grouped by cause, the region counts, and
// the state of replication.

// Problem is a finding together with the findings that it has caused.
type Problem struct {
	doctor.Anomaly
	Consequences []doctor.Anomaly
}

// Problems groups findings under their causes, and keeps their order.
func Problems(findings []doctor.Anomaly) (all []Problem) {
	for _, a := range findings { // a cause comes before its consequences
		explains := func(p Problem) bool {
			return p.Rule == a.Cause && p.Subject == a.CauseSubject && p.Cluster == a.Cluster
		}
		if at := slices.IndexFunc(all, explains); at >= 0 {
			all[at].Consequences = append(all[at].Consequences, a)
		} else {
			all = append(all, Problem{Anomaly: a})
		}
	}
	return all
}

// Tally counts the findings by severity, and leaves out those that have a cause.
func Tally(findings []doctor.Anomaly) doctor.Tally {
	return doctor.Count(slices.DeleteFunc(slices.Clone(findings), func(a doctor.Anomaly) bool { return a.Cause != "" }))
}

// Message returns a finding's message, with a note if the finding is stale.
func Message(a doctor.Anomaly) string {
	if a.Stale {
		return a.Message + " This was last seen, and cannot be checked now."
	}
	return a.Message
}

// Word returns a verdict as screens name it, and its level: good, unknown, warning or critical. c may be nil.
func Word(v doctor.Verdict, c *hbasemodel.Cluster) (word, level string) {
	switch {
	case v.Stale:
		return "Last seen", "unknown"
	case v.Severity != "":
		return textfmt.Capitalize(string(v.Severity)), string(v.Severity)
	case v.State == monitor.Healthy:
		return "Healthy", "good"
	case c != nil && !c.HasHBase():
		return "No HBase", "unknown"
	}
	return "Unchecked", "unknown"
}

// RegionState is how many regions are in one state.
type RegionState struct {
	Name  string
	Count int
	// Severity says how bad it is for a region to be in this state. It is empty for open regions.
	Severity doctor.Severity
}

// RegionStates returns the counts in the order in which screens show them, or nil if n is nil.
func RegionStates(n *hbasemodel.RegionCounts) []RegionState {
	if n == nil {
		return nil
	}
	states := []RegionState{
		{"open", n.Open, ""},
		{"in transition", n.InTransition, doctor.Warning},
		{"offline", n.Offline, doctor.Critical},
		{"missing from hbase:meta", n.Missing, doctor.Critical},
	}
	if n.Overlapping > 0 {
		states = append(states, RegionState{"overlapping", n.Overlapping, doctor.Critical})
	}
	return states
}

// Replication says in a few words whether a peer keeps up, such as "enabled, 9 min behind, 3 WALs waiting".
func Replication(p hbasemodel.PeerStatus) string {
	var parts []string
	if p.State != nil {
		parts = append(parts, strings.ToLower(p.State.String()))
	}
	switch {
	case p.LagMs == nil:
		parts = append(parts, "lag not known")
	case *p.LagMs >= 1000:
		parts = append(parts, textfmt.Duration(time.Duration(*p.LagMs)*time.Millisecond)+" behind")
	case !p.Disabled():
		parts = append(parts, "up to date")
	}
	if p.WALs != nil && *p.WALs > 0 {
		parts = append(parts, textfmt.Count(*p.WALs, "WAL", "WALs")+" waiting")
	}
	return strings.Join(parts, ", ")
}
