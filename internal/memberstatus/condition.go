// Package fitness decides whether a member works, and when a server steps aside. It does no I/O.
package memberstatus

import (
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/base/version"
)

// State says what a member does for its clients.
type State int

// The states of a member.
const (
	Serving State = iota // it says so; it may still have Causes
	Slow                 // it leaves its clients to faster members
	Away                 // it answers, but is not known to serve
	Hung                 // it answers, but what it says of its quorum may be as old as the hang
	Down                 // it does not answer
)

// Causes is a set of things that are wrong with a member.
type Causes uint32

// A member reports these itself. Other releases read their values, so add new ones at the end.
const (
	Suspended   Causes = 1 << iota // it has disconnected its clients
	Unproven                       // it has not shown that it has the leader's tree
	Aside                          // it has stepped aside
	NoLease                        // it cannot get a lease from a full etcd, but is as sound as the others
	Full                           // etcd refuses writes because of its quota
	NoPort                         // it has no client port
	BadDisk                        // a disk is slow, fails or is full
	DiskFull                       // a disk has no space left
	Unready                        // `hquorum health` fails
	Unexplained                    // for another reason than its storage or its client port
	Standby                        // while a ZooKeeper serves the tree
)

// Judge finds these.
const (
	Unheard        Causes = 1 << (31 - iota) // nothing is known of how it serves
	Quiet                                    // it has not reported in the last round
	Stale                                    // its last report no longer holds
	TooOld                                   // its release cannot run beside this one
	Waits                                    // as the leader, it would lose its followers
	DatabaseLocked                           // it waits for much longer than the flushes of a commit would explain
	DiskHangs
	DatabaseHangs
)

// Has reports whether c has one of some causes.
func (c Causes) Has(some Causes) bool { return c&some != 0 }

// If returns c if it holds, and no cause otherwise.
func (c Causes) If(holds bool) Causes {
	if holds {
		return c
	}
	return 0
}

// Evidence is what one server knows of a member, or of itself.
type Evidence struct {
	Missing       bool          // it does not answer as that member
	Flush, Locked time.Duration // as in its greeting
	Report        *Report       // its last one, or nil
}

// Report is a member's own account of how it serves.
type Report struct {
	Causes
	Release string
	Age     time.Duration
	Missed  bool // a later round has brought none
}

// Condition says whether a member works, and why not.
type Condition struct {
	State State
	Causes
}

// Evaluate returns the condition of a member.
func Evaluate(e Evidence) Condition {
	wait := max(e.Flush, e.Locked)
	hangs, locked := wait >= timeouts.Silence, e.Locked >= max(timeouts.Election, timeouts.CommitFlushes*e.Flush)
	c := e.Report.holding() | Waits.If(wait >= timeouts.Election) | DatabaseLocked.If(locked) |
		DatabaseHangs.If(hangs && locked) | DiskHangs.If(hangs && !locked)
	switch {
	case e.Missing:
		return Condition{State: Down}
	case c.Has(DatabaseHangs):
		return Condition{Hung, c &^ Aside}
	case !c.Has(Unheard|Stale|TooOld|Suspended|Unproven) && (!c.Has(Aside) || c.Has(NoLease)):
		return Condition{Serving, c} // even with DiskHangs, which a greeting remembers for a few flushes
	case c.Has(Aside):
		return Condition{Slow, c}
	case c.Has(DiskHangs):
		return Condition{Hung, c}
	}
	return Condition{Away, c}
}

// holding returns the causes that follow from r now. Whether a member serves outlasts a missed round.
func (r *Report) holding() Causes {
	const lasting = Suspended | Unproven | Aside | NoLease
	if r == nil {
		return Unheard | Quiet
	}
	c := r.Causes
	if r.Missed {
		c = c&lasting | Quiet
	}
	if r.Age > timeouts.Evidence {
		return c&^lasting | Stale
	}
	return c | TooOld.If(version.TooOld(r.Release))
}
