package incident

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// toldByEvents are the rules about lost majorities, members and writes. The quorum's events say the same, and can tell
// a planned stop from a failure.
var toldByEvents = []string{"Q1", "Q2", "Q10"}

// memberFindings returns the quorum's own problems that have ended. They form no outage, because most harm no client.
func (f *Facts) memberFindings() (all []event) {
	for _, p := range f.MemberPast {
		if p.Severity != doctor.Info && !p.Over.Before(f.From) && !slices.Contains(toldByEvents, p.Rule) {
			all = append(all, event{from: p.Since, until: p.Over, row: p.row()})
		}
	}
	return all
}

// memberEntries words each of the quorum's events and ended problems, in chronological order.
func (f *Facts) memberEntries() (all []apitypes.Entry) {
	events := f.memberFindings()
	for _, m := range f.Members {
		events = append(events, event{from: m.Time, member: &m})
	}
	for _, e := range sorted(events) {
		all = append(all, f.entry(e))
	}
	return all
}

// describeMove describes an outage that the operator has planned, as a clause about the quorum. It returns "" for
// other events.
func describeMove(e membership.MemberEvent) string {
	lasted := textfmt.Duration(time.Duration(e.LastedMs) * time.Millisecond)
	switch e.Command {
	case "move":
		return "moved from ZooKeeper to hquorum, and clients waited " + lasted + " for it"
	case "leave":
		return "went back to ZooKeeper (hquorum leave)"
	case "stay":
		return "stopped to go back to ZooKeeper, and served again after " + lasted + " (hquorum stay)"
	}
	return ""
}

func memberTone(e membership.MemberEvent) apitypes.Tone {
	switch {
	case describeMove(e) != "", e.Stopped, e.Kind == membership.MemberLeads:
		return apitypes.Plain
	case e.Kind == membership.MemberUp && !e.Replaced:
		return apitypes.Good
	}
	return apitypes.Bad
}

// MemberEntry words an event of the quorum itself.
func MemberEntry(e membership.MemberEvent) apitypes.Entry {
	lasted := textfmt.Duration(time.Duration(e.LastedMs) * time.Millisecond)
	entry := apitypes.Entry{Time: e.Time, Tone: memberTone(e), Count: 1}
	switch e.Kind {
	case membership.MemberDown:
		entry.Text = "Quorum member " + e.Member + " went down"
		switch {
		case e.Stopped:
			entry.Text = "Quorum member " + e.Member + " was stopped cleanly"
		case memberstatus.SaysAside(e.Reason):
			entry.Text = "Quorum member " + e.Member + " left its clients to the others"
		}
	case membership.MemberUp:
		entry.Text = "Quorum member " + e.Member + " joined"
		if e.LastedMs > 0 {
			entry.Text = fmt.Sprintf("Quorum member %s came back after %s", e.Member, lasted)
		}
		if e.Replaced {
			entry.Text += ", and was replaced with a new copy of the data"
		}
	case membership.MemberLost:
		entry.Text = "The quorum went back in time"
		if e.Command == "survive" {
			entry.Text = "The quorum may have lost writes between " + stamp(e.From) + " and " + stamp(e.To)
		} else if !e.To.IsZero() {
			entry.Text += ", and lost the writes between " + stamp(e.From) + " and " + stamp(e.To)
		}
	case membership.MemberRestored:
		entry.Text = "The quorum was restored from a snapshot that was " + textfmt.Duration(max(e.Time.Sub(e.From), 0)) +
			" old"
	case membership.MemberLeads:
		entry.Text = "Quorum member " + e.Member + " became the leader"
		if e.LastedMs > 0 {
			entry.Text += "; the election took " + lasted
		}
	case membership.MemberOutage:
		entry.Text = "The quorum took no writes for " + lasted
	}
	if e.Reason != "" {
		entry.Text += ": " + e.Reason
	}
	if move := describeMove(e); move != "" {
		entry.Text = "The quorum " + move
	}
	return entry
}
