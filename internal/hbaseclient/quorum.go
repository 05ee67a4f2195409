package hbaseclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// This file keeps a model of the quorum up to date for a client, and tracks whether the quorum is reachable.

// ErrQuorum means that the quorum is unreachable.
var ErrQuorum = errors.New("the quorum is unreachable")

var errNotLoaded = errors.New("it was not reached yet")

// Quorum is a model of a quorum, with the state of the connection to it. Create it with NewQuorum or Follow.
type Quorum struct {
	*hbasemodel.Model
	// Away returns why the quorum is unreachable at the moment, or nil.
	Away func() error
	// firstAttemptDone is closed when the first attempt to load the tree has succeeded or failed, or when following
	// stops. It is nil if there is nothing to wait for.
	firstAttemptDone <-chan struct{}
}

// NewQuorum returns a Quorum for a model that the caller keeps up to date. If away is nil, the quorum always counts as
// reachable.
func NewQuorum(m *hbasemodel.Model, away func() error) *Quorum {
	if away == nil {
		away = func() error { return nil }
	}
	return &Quorum{Model: m, Away: away}
}

// Err returns the error of Away wrapped in ErrQuorum, or nil.
func (q *Quorum) Err() error {
	if err := q.Away(); err != nil {
		return fmt.Errorf("%w: %w", ErrQuorum, err)
	}
	return nil
}

// ErrIfNotLoaded returns an ErrQuorum until the model has loaded the tree once, and nil from then on.
func (q *Quorum) ErrIfNotLoaded() error {
	if _, seen := q.Observed(); seen {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrQuorum, cmp.Or(q.Away(), errNotLoaded))
}

// AwaitFirstAttempt waits until the first attempt to load the tree has succeeded or failed. If ctx ends first, the
// error matches both ErrQuorum and ctx's error.
func (q *Quorum) AwaitFirstAttempt(ctx context.Context) error {
	if q.firstAttemptDone == nil {
		return nil
	}
	select {
	case <-q.firstAttemptDone:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", cmp.Or(q.ErrIfNotLoaded(), ErrQuorum), ctx.Err())
	}
}

// Follow returns a Quorum that follows source in a goroutine of group, until ctx ends.
func Follow(
	ctx context.Context, group *supervisor.Group, source hbasemodel.Source, parent string, log zerolog.Logger,
) *Quorum {
	if remote, is := source.(*zksource.Source); is {
		source = remote.WithoutQueues()
	}
	first, done := context.WithCancel(ctx)
	f := &follower{Model: hbasemodel.New(hbasemodel.Options{Parents: []string{parent}}), markAttempted: done}
	f.lastError.Store(&errNotLoaded)
	follow := func(ctx context.Context) {
		defer f.lastError.Store(&errNotLoaded)
		hbasemodel.Follow(ctx, source, f, func(why error, began bool) {
			f.lastError.Store(&why)
			f.markAttempted()
			if began {
				log.Warn().Err(why).Msg("the quorum is away")
			}
		})
	}
	group.Go(ctx, func() { supervisor.New(log).Part("model").Run(ctx, follow) })
	return &Quorum{Model: f.Model, Away: f.away, firstAttemptDone: first.Done()}
}

// follower is a model that also records why it is not up to date.
type follower struct {
	*hbasemodel.Model
	lastError     atomic.Pointer[error] // nil while the model is up to date
	markAttempted func()
}

// Ready implements hbasemodel.Sink.
func (f *follower) Ready(zxid int64, at time.Time) {
	f.Model.Ready(zxid, at)
	f.lastError.Store(nil)
	f.markAttempted()
}

func (f *follower) away() error {
	if fault := f.lastError.Load(); fault != nil {
		return *fault
	}
	return nil
}
