package incident

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/duration"
	"github.com/hquorum/hquorum/internal/member/fitness"
)

// describeMove describes an outage that the operator has planned, as a clause about the quorum. It returns "" for
// other events.
func describeMove(e hbasemodel.MemberEvent) string {
	lasted := duration.Text(time.Duration(e.LastedMs) * time.Millisecond)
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

func memberTone(e hbasemodel.MemberEvent) Tone {
	switch {
	case e.Command != "", e.Stopped, e.Kind == hbasemodel.MemberLeads:
		return Plain
	case e.Kind == hbasemodel.MemberUp && !e.Replaced:
		return Good
	}
	return Bad
}

// MemberEntry words an event of the quorum itself.
func MemberEntry(e hbasemodel.MemberEvent) Entry {
	lasted := duration.Text(time.Duration(e.LastedMs) * time.Millisecond)
	entry := Entry{Time: e.Time, Tone: memberTone(e), Count: 1}
	switch e.Kind {
	case hbasemodel.MemberDown:
		entry.Text = "Quorum member " + e.Member + " went down"
		switch {
		case e.Stopped:
			entry.Text = "Quorum member " + e.Member + " was stopped cleanly"
		case fitness.SaysAside(e.Reason):
			entry.Text = "Quorum member " + e.Member + " left its clients to the others"
		}
	case hbasemodel.MemberUp:
		entry.Text = "Quorum member " + e.Member + " joined"
		if e.LastedMs > 0 {
			entry.Text = fmt.Sprintf("Quorum member %s came back after %s", e.Member, lasted)
		}
		if e.Replaced {
			entry.Text += ", and was replaced with a new copy of the data"
		}
	case hbasemodel.MemberLost:
		entry.Text = "The quorum went back in time"
		if !e.To.IsZero() {
			entry.Text += ", and lost the writes between " + stamp(e.From) + " and " + stamp(e.To)
		}
	case hbasemodel.MemberLeads:
		entry.Text = "Quorum member " + e.Member + " became the leader"
		if e.LastedMs > 0 {
			entry.Text += "; the election took " + lasted
		}
	case hbasemodel.MemberOutage:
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
