// Package serving decides whether a server serves its clients. It does no I/O and reads no clock, and its types are
// plain values. docs/design/sessions.md#who-is-served has a table of the modes.
//
// Safety does not rest on it: each connection checks the lease and the replica itself, in conn/hold.go.
package serving

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/store"
)

// Mode says what a server does with its clients.
type Mode int

// The modes. Only Open has clients that write.
const (
	Open    Mode = iota // clients are connected; their answers may wait
	Away                // clients are disconnected, until a probe succeeds and there is no obstacle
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

// Event is something that makes the server decide on its state again.
type Event int

// The events.
const (
	Tick       Event = iota // time has passed
	Answered                // a probe has succeeded
	Failed                  // a probe has failed
	Left                    // the tree belongs to a ZooKeeper
	CopyBegins              // a new copy of the ZooKeeper's tree has begun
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
	limit := f.silenceLimit()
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
		return away(f.silenceError())
	case e == Answered && s.Mode != Open && f.obstacle() != nil:
		return away(f.obstacle())
	case e == Left, e == CopyEnds, e == Answered && f.Copy:
		return State{Mode: Copy, Why: ErrCopy}
	case e == Answered:
		return State{}
	case e != Tick, s.Mode != Open:
		return s

	case f.Silence >= limit:
		return away(f.silenceError())
	case f.Journal >= timeouts.ForTick(f.Tick).Silence, // the limit for a single flush
		f.Unleased >= limit, errors.Is(f.Lease, store.ErrNoSpace):
		return away(f.obstacle())
	case f.Stopping: // its clients have to move anyway
		return away(f.cannotAnswer())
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

// Facts holds all inputs of a decision.
type Facts struct {
	Tick        time.Duration // tickTime
	Silence     time.Duration // the time since the oldest unanswered probe
	Unconfirmed time.Duration // the time since the replica was last known to be current
	Unanswered  time.Duration // the time since the last answer to a probe, however late that came
	Journal     time.Duration // how long the journal's disk has not answered
	Unleased    time.Duration // the time since the lease ended
	Slack       time.Duration // how much longer the store may be silent, because its disks are slow

	Probe    error // why the last probe failed
	Lease    error // why the server has no lease
	Withheld error // why its tree must not be shown for now
	Retired  error // why its tree must never be shown again
	Aside    error // why the other servers seem to be clearly faster

	Copy      bool // the tree belongs to a ZooKeeper
	Listening bool // clients have a way to connect
	Stopping  bool
}

// silenceLimit returns how long the store may be silent before clients are disconnected.
func (f Facts) silenceLimit() time.Duration { return timeouts.ForTick(f.Tick).Silence + f.Slack }

// refused reports whether the store has refused connections for half a tick. Unlike silence, that proves that it is
// down.
func (f Facts) refused() bool {
	return f.Silence >= f.Tick/2 && errors.Is(f.Probe, store.ErrUnreachable)
}

// obstacle returns why the server cannot serve even if the store answers, or nil.
func (f Facts) obstacle() error {
	if f.Journal >= timeouts.ForTick(f.Tick).Stale {
		return fmt.Errorf("the disk of the journal has not answered for %v", f.Journal.Round(time.Second))
	}
	return cmp.Or(f.Withheld, f.Lease)
}

// cannotAnswer returns why answers must wait, or nil: the replica may be stale, or there is an obstacle.
func (f Facts) cannotAnswer() error {
	if f.Unconfirmed > timeouts.ForTick(f.Tick).Stale {
		return f.silenceError()
	}
	return f.obstacle()
}

func (f Facts) silenceError() error {
	return &awayError{f.Unconfirmed.Truncate(time.Second), cmp.Or(f.Probe, errSilent)}
}

var errSilent = errors.New("it is slow, or does not answer")

// awayError says for how long the store has been out of reach, and why.
type awayError struct {
	lasted time.Duration
	cause  error
}

func (e *awayError) Error() string {
	var worded interface{ Lasting(time.Duration) string }
	if errors.As(e.cause, &worded) {
		return worded.Lasting(e.lasted)
	}
	return fmt.Sprintf("the store has been out of reach for %s: %v", textfmt.Duration(e.lasted), e.cause)
}

func (e *awayError) Unwrap() error { return e.cause }

// Duties says what the components of a server do in a State.
type Duties struct {
	Health                 error // why clients get no answers now
	Serving                error // like Health, but nil while the store answers, however late; for load balancers
	AdmitsClients          bool  // clients get sessions
	ReadOnly               bool  // only clients that allow read-only mode get in
	AgesSessions           bool  // the silence of a client counts against its session
	RenewsLease            bool  // the lease is renewed
	AcceptsForwardedWrites bool  // the other servers may hand it their writes
	ShedsClients           bool  // each client is asked to leave, once
}

// Duties returns what the components must do in the state s, given f.
func (s State) Duties(f Facts) Duties {
	open, lenient := s.Mode == Open, f
	if f.Unanswered <= timeouts.ForTick(f.Tick).Stale {
		lenient.Unconfirmed = 0
	}
	return Duties{
		Health:        s.health(f),
		Serving:       s.health(lenient),
		AdmitsClients: open,
		ReadOnly:      !open && s.Mode < Retired && f.Withheld == nil && !f.Stopping,
		// No client can resume its session on a silent store, even if it still renews leases, which needs no disk.
		AgesSessions:           open && f.Silence < f.Tick && f.Listening && !f.Stopping,
		RenewsLease:            f.Silence < f.silenceLimit() && f.Withheld == nil,
		AcceptsForwardedWrites: open && !s.Aside,
		ShedsClients:           s.Aside,
	}
}

// health returns Duties.Health. A server that has stepped aside is already known to be slow, so late answers are not
// reported as an error. If it cannot answer at all, the error blames this server and not the quorum.
func (s State) health(f Facts) error {
	if f.Aside == nil {
		return cmp.Or(s.Why, f.cannotAnswer())
	}
	if why := cmp.Or(s.Why, f.obstacle()); why != nil {
		return fmt.Errorf("%w, and %w", f.Aside, why)
	}
	return nil
}
