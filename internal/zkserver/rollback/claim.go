package rollback

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// Claim is a Loss in which one server believes.
type Claim struct {
	Loss
	// Noted means that the store already had a note about the Loss.
	Noted bool

	st    store.Store
	gap   []store.Compare // hold while the log lacks the writes
	alone []store.Compare // each holds once a server's registration is gone
}

// Report leaves a note in the store as soon as the servers that were registered there are gone. A backup contains
// their registrations, so that takes one lease. If somebody keeps renewing one, the error is a Dispute.
func (c *Claim) Report(ctx context.Context, limits timeouts.Limits) error {
	const interval = 250 * time.Millisecond
	// A server that has not understood the restore stops renewing after limits.Silence.
	for end := time.Now().Add(limits.Silence + 2*limits.Lease); time.Now().Before(end); {
		disputed, err := c.disputed(ctx)
		if err != nil {
			return err
		}
		if !disputed {
			return c.Note(ctx)
		}
		if err := timeouts.Sleep(ctx, interval); err != nil {
			return err
		}
	}
	return Dispute{c.Loss}
}

// disputed reports whether the store has no note about the loss, and one of its servers is still registered.
func (c *Claim) disputed(ctx context.Context) (bool, error) {
	for some := range slices.Chunk(c.alone, c.st.Limits().Ops) {
		gone, err := replica.Holds(ctx, c.st, some...)
		if err != nil {
			return false, err
		}
		if !gone {
			return replica.Holds(ctx, c.st, c.unnoted())
		}
	}
	return false, nil
}

// Note makes sure that the store has a note about the loss, whoever else serves it.
func (c *Claim) Note(ctx context.Context) error {
	// Every member of etcd evaluates the compares, so one member with a faulty copy cannot end the others' sessions.
	_, err := c.st.Commit(ctx, store.Txn{Compares: append(slices.Clip(c.gap), c.unnoted()), Ops: []store.Op{c.Put()}})
	if !errors.Is(err, store.ErrConflict) {
		return err
	}
	unnoted, err := replica.Holds(ctx, c.st, c.unnoted())
	if unnoted {
		return errors.New("the log in etcd has changed while this server compared it with its own")
	}
	return err
}

func (c *Claim) unnoted() store.Compare { return store.Compare{Key: c.Put().Key} }
