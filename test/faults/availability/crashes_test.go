//go:build linux

package availability

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
)

const (
	// portKnownAfter is how long a region server must be connected before every server is sure to know its port.
	portKnownAfter = 2 * time.Second
	// detectionLimit is the longest that crash detection may take when the connection was reset. It is
	// well below the session timeout.
	detectionLimit = 5 * time.Second
)

// checkCrashDetection checks that the quorum has detected each crash of a region server, unless something
// prevented that. Package judge checks, as for all sessions, that no live server was declared dead.
func (w *world) checkCrashDetection(h *judge.History, out *Result) (violations []judge.Violation) {
	out.Servers = len(w.processes)
	for _, p := range w.processes {
		out.Shaken += p.disruptions
		if p.crashedAt == 0 {
			continue
		}
		out.Crashes++
		versions := judge.Versions(h, p.path)
		if len(versions) == 0 {
			continue // an unreadable record, which package judge reports
		}
		last := versions[len(versions)-1]
		// The limit is long enough to outlast the aftermath of any fault.
		due, aware := p.crashedAt+detectionLimit, p.crashedAt-p.connectedAt >= portKnownAfter
		switch {
		case last.Owner == 0 && last.At <= due:
			out.Noticed++
		case p.reused || !aware || due > w.serversStoppedAt || overlapsFault(h, p.crashedAt+aftermath, due):
		default:
			violations = append(violations, judge.Violation{
				Property: "P20", Seq: p.closedSeq, Path: p.path, Session: p.session,
				Text: fmt.Sprintf("the process of %s crashed at %v, which was not noticed within %v",
					p.path, p.crashedAt, detectionLimit),
			})
		}
	}
	return violations
}

// overlapsFault reports whether any fault overlaps the interval.
func overlapsFault(h *judge.History, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Trouble, func(s judge.Span) bool { return s.From <= to && s.To >= from })
}
