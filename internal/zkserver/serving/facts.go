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

// Facts are all that a decision depends on.
type Facts struct {
	Tick        time.Duration // tickTime
	Silence     time.Duration // since the oldest unanswered probe
	Unconfirmed time.Duration // since the replica was last known to be current
	Unanswered  time.Duration // since the last answer to a probe, however late that came
	Journal     time.Duration // for which the journal's disk has not answered
	Unleased    time.Duration // since the lease ended
	Slack       time.Duration // by which slow disks extend the limit of silence

	Probe    error // why the last probe failed
	Lease    error // why the server has no lease
	Withheld error // why its tree must not be shown for now
	Retired  error // why its tree must never be shown again
	Aside    error // why the other servers seem to be clearly faster

	Copy      bool // the tree belongs to a ZooKeeper
	Listening bool // clients have a way to connect
	Stopping  bool
}

// limit returns how long the store may be silent.
func (f Facts) limit() time.Duration { return timeouts.ForTick(f.Tick).Silence + f.Slack }

// refused reports whether the store has refused connections for half a tick. Unlike silence, that is evidence.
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

// doubt returns why the server cannot vouch for its answers, or nil.
func (f Facts) doubt() error {
	if f.Unconfirmed > timeouts.ForTick(f.Tick).Stale {
		return f.silent()
	}
	return f.obstacle()
}

func (f Facts) silent() error {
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
