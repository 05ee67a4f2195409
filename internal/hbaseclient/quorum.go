// Package lookup holds what the packages locate, catalog and atlas share: a model of the quorum, which may be
// unreachable, a way to call HBase servers, which may not answer, and the rule for which of them get a Kerberos login.
package hbaseclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel"
)

// ErrQuorum means that the quorum is unreachable.
var ErrQuorum = errors.New("the quorum is unreachable")

var errUnseen = errors.New("it was not reached yet")

// Quorum is a model of a quorum, with the state of the connection to it. Create it with NewQuorum or Follow.
type Quorum struct {
	*hbasemodel.Model
	// Away returns why the quorum is unreachable at the moment, or nil.
	Away func() error
	// tried is closed when the first attempt to load the tree has succeeded or failed, or when following stops. It is
	// nil if there is nothing to wait for.
	tried <-chan struct{}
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

// Unseen returns an ErrQuorum until the model has loaded the tree once, and nil from then on.
func (q *Quorum) Unseen() error {
	if _, seen := q.Observed(); seen {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrQuorum, cmp.Or(q.Away(), errUnseen))
}

// Tried waits until the first attempt to load the tree has succeeded or failed. If ctx ends first, the error matches
// both ErrQuorum and ctx's error.
func (q *Quorum) Tried(ctx context.Context) error {
	if q.tried == nil {
		return nil
	}
	select {
	case <-q.tried:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", cmp.Or(q.Unseen(), ErrQuorum), ctx.Err())
	}
}
