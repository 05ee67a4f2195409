// Package memberstatus decides whether a member works, and when a slow server steps aside. It does no I/O.
package memberstatus

import (
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/base/version"
)

// Evidence is what one server knows of a member, or of itself.
type Evidence struct {
	Missing       bool          // no server responds as that member
	Flush, Locked time.Duration // as in its bootstrap.Handshake
	Report        *Report       // its last report, or nil
}

// Report is a member's own description of its state.
type Report struct {
	membership.Causes
	Release string
	Age     time.Duration
	Missed  bool // a later poll has returned no report
}

// Evaluate returns the condition of a member.
func Evaluate(e Evidence) membership.Condition {
	wait := max(e.Flush, e.Locked)
	hangs, locked := wait >= timeouts.Silence, e.Locked >= max(timeouts.Election, timeouts.CommitFlushes*e.Flush)
	c := e.Report.currentCauses() | membership.Waits.If(wait >= timeouts.Election) |
		membership.DatabaseLocked.If(locked) |
		membership.DatabaseHangs.If(hangs && locked) | membership.DiskHangs.If(hangs && !locked)
	switch {
	case e.Missing:
		return membership.Condition{State: membership.Down}
	case c.Has(membership.DatabaseHangs):
		return membership.Condition{State: membership.Hung, Causes: c &^ membership.Aside}
	case !c.Has(membership.Unheard|membership.Stale|membership.TooOld|membership.Suspended|membership.Unproven) &&
		(!c.Has(membership.Aside) || c.Has(membership.NoLease)):
		// This holds even with DiskHangs, which a handshake still reports for a few flushes after the hang.
		return membership.Condition{State: membership.Serving, Causes: c}
	case c.Has(membership.Aside):
		return membership.Condition{State: membership.Slow, Causes: c}
	case c.Has(membership.DiskHangs):
		return membership.Condition{State: membership.Hung, Causes: c}
	}
	return membership.Condition{State: membership.Away, Causes: c}
}

// currentCauses returns the causes that follow from r now. The causes that decide whether a member serves stay valid
// after a missed poll, until the report is too old.
func (r *Report) currentCauses() membership.Causes {
	const lasting = membership.Suspended | membership.Unproven | membership.Aside | membership.NoLease
	if r == nil {
		return membership.Unheard | membership.MissedRound
	}
	c := r.Causes
	if r.Missed {
		c = c&lasting | membership.MissedRound
	}
	if r.Age > timeouts.ResponseTTL {
		return c&^lasting | membership.Stale
	}
	return c | membership.TooOld.If(version.TooOld(r.Release))
}
