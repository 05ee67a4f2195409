package rollback

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file decides what a server does when it believes that the store has lost writes. It may record the loss only if
// no other server is serving that store. Otherwise there is a dispute, which the operator must decide.

// Claim is a Loss that one server has noticed, and that may not be real.
type Claim struct {
	Loss
	// Noted means that the store already had a note about the Loss.
	Noted bool

	st           store.Store
	stillLacking []store.Compare // these hold as long as the log lacks the writes
	serversGone  []store.Compare // each holds once a server's registration is gone
}

// Report leaves a note in the store as soon as the servers that were registered there are gone. A backup contains
// their registrations, so that takes one lease. If somebody keeps renewing one, the error is a Dispute.
func (c *Claim) Report(ctx context.Context, limits timeouts.Limits) error {
	const interval = 250 * time.Millisecond
	// A server that has not noticed the restore stops renewing after limits.Silence.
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
	for some := range slices.Chunk(c.serversGone, c.st.Limits().Ops) {
		gone, err := replica.Holds(ctx, c.st, some...)
		if err != nil {
			return false, err
		}
		if !gone {
			return replica.Holds(ctx, c.st, c.noteMissing())
		}
	}
	return false, nil
}

// Note makes sure that the store has a note about the loss, even if other servers are serving it.
func (c *Claim) Note(ctx context.Context) error {
	// Every member of etcd evaluates the compares, so one member with a faulty copy cannot end the others' sessions.
	compares := append(slices.Clip(c.stillLacking), c.noteMissing())
	_, err := c.st.Commit(ctx, store.Txn{Compares: compares, Ops: []store.Op{c.Put()}})
	if !errors.Is(err, store.ErrConflict) {
		return err
	}
	unnoted, err := replica.Holds(ctx, c.st, c.noteMissing())
	if unnoted {
		return errors.New("the log in etcd has changed while this server compared it with its own")
	}
	return err
}

// noteMissing returns a compare that holds while the store has no note about the loss.
func (c *Claim) noteMissing() store.Compare { return store.Compare{Key: c.Put().Key} }

// ErrDisputed means that one server considers the store restored from a backup, while others keep serving it.
var ErrDisputed = errors.New("this server has seen writes that etcd lacks, but other servers serve that etcd")

// Dispute is ErrDisputed with the Loss that the server claims. Only the operator can decide it.
type Dispute struct{ Loss }

func (Dispute) Error() string { return ErrDisputed.Error() }
func (Dispute) Unwrap() error { return ErrDisputed }

// Disputes holds a note for each Dispute, under the name of the server that claims the loss.
const Disputes notes.Topic[Dispute] = "dispute"

// disputeLife is how long a Dispute is reported after its server's last attempt to start. That server may be gone.
const disputeLife = 24 * time.Hour

// Disputants returns the sorted names of the servers whose disputes are open. An accepted loss closes all earlier
// disputes, because it ends their sessions.
func Disputants(disputes map[string]Dispute, accepted []Loss, now time.Time) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(disputes)), func(name string) bool {
		d := disputes[name]
		return now.Sub(d.Noticed) > disputeLife ||
			slices.ContainsFunc(accepted, func(l Loss) bool { return l.After >= d.After })
	})
}

// Facts is what a server knows about the store's past. Check fills in the first two fields, and a running server needs
// no more. The others are set when a server starts.
type Facts struct {
	Claim *Claim // the store lacks writes that the server has seen
	Gone  error  // the store lacks the server's whole tree

	HasMark           bool // the server has a Mark
	OtherEndpoints    bool // the Mark was made at other endpoints, and so perhaps in another store
	Disputed          bool // the server remembers that others have served without its Mark
	DisputePosted     bool // the store has this server's note of a Dispute
	Required          bool // the operator says that the store has a tree, but no server has served it
	Imported          bool // the tree comes from a snapshot or a ZooKeeper, or is about to
	Restored          bool // the operator says that the store was restored
	RestoredLastStart bool // Restored was set at the last start, too
}

// Step is what a server does after it has compared its Mark with the store.
type Step int

// A starting server continues after Serve and Note, and after a Report that nobody disputes.
const (
	Serve  Step = iota
	Note        // call Claim.Note
	Report      // call Claim.Report
	Post        // leave a note of the Dispute, for the operator to decide
	Refuse      // the tree is gone
)

// Decision is a Step, and what else the server does if it continues to start.
type Decision struct {
	Step     Step
	Accept   bool // record the loss in the server's own Dispute as real
	Assume   bool // report the Claim that Assume returns
	Leftover bool // Restored is left over from the last start: no loss explains it
}

// Decide returns what a server does. Only the operator ends a Dispute: otherwise, a supervisor would restart the server
// until the others happened to be down. If --restored is still set from the last start, a server with a Mark assumes no
// new loss, because the Mark would reveal a second restore.
func Decide(f Facts) Decision {
	d := Decision{Accept: f.Restored && f.DisputePosted, Assume: f.Restored && (!f.RestoredLastStart || !f.HasMark)}
	d.Leftover = f.RestoredLastStart && f.Claim == nil && !d.Accept
	switch lacks := f.Claim != nil; {
	case lacks && (f.Claim.Noted || f.Restored):
		d.Step = Note
	case lacks && (f.Disputed || f.DisputePosted || f.OtherEndpoints):
		return Decision{Step: Post}
	case lacks:
		d.Step = Report
	case !f.Imported && (f.Gone != nil || f.Required && !f.HasMark):
		return Decision{Step: Refuse}
	}
	return d
}
