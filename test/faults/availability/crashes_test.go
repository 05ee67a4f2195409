//go:build linux

package availability

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
)

const (
	// known is how long a region server must be connected before every server is sure to know its port.
	known = 2 * time.Second
	// noticed is the longest that crash detection may take when the connection was reset. It is
	// well below the session timeout.
	noticed = 5 * time.Second
)

// crashes checks that the quorum has detected each crash of a region server, unless something
// prevented that. Package judge checks, as for all sessions, that no live server was declared dead.
func (w *world) crashes(h *judge.History, out *Result) (violations []judge.Violation) {
	out.Servers = len(w.processes)
	for _, p := range w.processes {
		out.Shaken += p.shaken
		if p.crashed == 0 {
			continue
		}
		out.Crashes++
		versions := judge.Versions(h, p.path)
		if len(versions) == 0 {
			continue // an unreadable record, which package judge reports
		}
		last := versions[len(versions)-1]
		due, aware := p.crashed+noticed, p.crashed-p.served >= known // long enough to outlast any aftermath
		switch {
		case last.Owner == 0 && last.At <= due:
			out.Noticed++
		case p.reused || !aware || due > w.retired || troubled(h, p.crashed+aftermath, due):
		default:
			violations = append(violations, judge.Violation{
				Property: "P20", Seq: p.closed, Path: p.path, Session: p.session,
				Text: fmt.Sprintf("the process of %s crashed at %v, which was not noticed within %v",
					p.path, p.crashed, noticed),
			})
		}
	}
	return violations
}

// troubled reports whether any fault overlaps the interval.
func troubled(h *judge.History, from, to time.Duration) bool {
	return slices.ContainsFunc(h.Trouble, func(s judge.Span) bool { return s.From <= to && s.To >= from })
}
