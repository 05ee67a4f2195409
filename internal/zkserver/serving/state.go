// Package serving decides whether a server serves its clients. It does no I/O and reads no clock, and its types are
// plain values. docs/flow.md has a table of the modes.
//
// Safety does not rest on it: each connection checks the lease and the replica itself, in conn/hold.go.
package serving

import (
	"errors"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/store"
)

// Mode says what a server does with its clients.
type Mode int

// The modes. Only Open has clients that write.
const (
	Open    Mode = iota // clients are connected; their answers may wait
	Away                // clients are sent away, until a probe succeeds and nothing else objects
	Copy                // a ZooKeeper serves the tree
	Copying             // the copy is being made again, so probes mean nothing
	Retired             // the tree must not be served again
	Closed
)

// State is a Mode and its reason, which is nil for Open.
type State struct {
	Mode Mode
	Why  error
	// Aside means that the server asks its clients to leave. That rests on a guess, so it never affects the Mode.
	Aside bool
}

// The reasons of Copy, Copying and Closed.
var (
	ErrCopy    = errors.New("the tree is a copy of a ZooKeeper's, which serves its clients")
	ErrCopying = errors.New("the ZooKeeper's tree is being copied again")
	ErrClosed  = errors.New("the server is closed")
)

// Event is an occasion to decide.
type Event int

// The events.
const (
	Tick       Event = iota // time has passed
	Answered                // a probe has succeeded
	Failed                  // a probe has failed
	Left                    // the tree belongs to a ZooKeeper
	CopyBegins              // somebody has begun to replace the copy
	CopyEnds
	Close
)

// Next returns the state after an event. Only an open server steps aside, so the end of an outage of the whole quorum
// always restarts the sessions' timeouts first.
func (s State) Next(e Event, f Facts) State {
	next := s.nextMode(e, f)
	next.Aside = f.Aside != nil && (s.Aside || s.Mode == Open)
	return next
}

// nextMode returns the next Mode and its reason. The first case that applies wins.
func (s State) nextMode(e Event, f Facts) State {
	limit := f.limit()
	switch {
	case e == Close, s.Mode == Closed:
		return State{Mode: Closed, Why: ErrClosed}
	case f.Retired != nil:
		return State{Mode: Retired, Why: f.Retired}
	case s.Mode == Retired:
		return s
	case e == CopyBegins, s.Mode == Copying && e != CopyEnds:
		return State{Mode: Copying, Why: ErrCopying}

	case e == Failed && (f.Silence >= limit || f.refused()):
		return away(f.silent())
	case e == Answered && s.Mode != Open && f.obstacle() != nil:
		return away(f.obstacle())
	case e == Left, e == CopyEnds, e == Answered && f.Copy:
		return State{Mode: Copy, Why: ErrCopy}
	case e == Answered:
		return State{}
	case e != Tick, s.Mode != Open:
		return s

	case f.Silence >= limit:
		return away(f.silent())
	case f.Journal >= timeouts.ForTick(f.Tick).Silence, // that is a single flush
		f.Unleased >= limit, errors.Is(f.Lease, store.ErrNoSpace):
		return away(f.obstacle())
	case f.Stopping: // its clients have to move anyway
		return away(f.doubt())
	}
	return away(f.Withheld)
}

// away returns Away, or Open if there is no reason.
func away(why error) State {
	if why == nil {
		return State{}
	}
	return State{Mode: Away, Why: why}
}
