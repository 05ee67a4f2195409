package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file makes the initial copy of a ZooKeeper's tree, and implements the Turn: a leased key that lets only one of
// the servers on a store copy at a time.

// Begin returns these errors if the store has a tree that is not a copy.
var (
	// ErrOwn means that the tree is in use, or was a copy and has replaced the ZooKeeper.
	ErrOwn = errors.New("the tree here is not a copy")
	// ErrUnused means that the tree has never been used.
	ErrUnused = errors.New("`hquorum serve` has already created a new, empty quorum here: " +
		"delete its data directory (in an etcd of your own, its prefix), and join again")
)

// Replace selects what Begin does with an existing copy.
type Replace int

const (
	// ReplaceNone keeps it.
	ReplaceNone Replace = iota
	// ReplaceOlder deletes it unless it is newer than the ZooKeeper's tree.
	ReplaceOlder
	// ReplaceAny deletes it.
	ReplaceAny
)

// ErrNewer means that Begin found changes in the store that the ZooKeeper lacks.
var ErrNewer = errors.New("the tree here has changes that the ZooKeeper lacks")

// Copying configures Begin.
type Copying struct {
	Join    Join
	Servers func() string // called after Join; its result goes into record.CopySource
	Replace Replace
	Restore snapshot.RestoreOptions
}

// Begin copies the ZooKeeper into a store that has no tree, or has a copy that c.Replace allows it to delete.
// It returns the Turn to continue copying, or nil if another server has it. A caller that already has the Turn
// passes it as turn, and loses it if Begin fails. Other servers on the store switch to the new copy.
func Begin(ctx context.Context, st store.Store, turn *Turn, c Copying) (*Turn, error) {
	for logged := false; ; logged = true {
		var err error
		if turn == nil {
			turn, err = Take(ctx, st, c.Restore.Alone)
		}
		if err == nil {
			if err = turn.begin(ctx, st, c); err == nil {
				return turn, nil
			}
			turn.End()
			turn = nil
		}
		if !errors.Is(err, ErrTaken) || c.Replace != ReplaceNone {
			return nil, err
		}
		if there, err := Exists(ctx, st); err != nil || there {
			return nil, err
		}
		if !logged {
			c.Restore.Log.Info().Msg("another server is copying the tree: waiting for it")
		}
		if err := timeouts.Sleep(ctx, retryDelay); err != nil {
			return nil, err
		}
	}
}

func (t *Turn) begin(ctx context.Context, st store.Store, c Copying) error {
	there, err := Exists(ctx, st)
	if err != nil || there && c.Replace == ReplaceNone {
		return err
	}
	following, end := context.WithCancel(ctx)
	stream, tree, err := c.Join(following, 0)
	if err != nil {
		end()
		return errors.Join(err, ctx.Err())
	}
	t.readAhead = readAhead(stream, tree.Zxid, end)
	if there && c.Replace == ReplaceOlder {
		if last, err := lastZxid(ctx, st); err != nil || last > tree.Zxid {
			return cmp.Or(err, fmt.Errorf("%w: it ends at 0x%x, and the ZooKeeper's at 0x%x", ErrNewer, int64(last),
				int64(tree.Zxid)))
		}
	}
	o := c.Restore
	o.Source = &record.CopySource{Since: time.Now().UnixMilli(), Servers: c.Servers()}
	o.Clear = c.Replace != ReplaceNone
	o.While = []store.Compare{t.holds()}
	_, err = snapshot.RestoreTree(ctx, st, tree, o)
	switch {
	case errors.Is(err, snapshot.ErrChanged):
		return fmt.Errorf("%w: %w", ErrTaken, err)
	case err == nil:
		t.since, err = st.Sync(ctx)
	}
	return err
}

// Exists reports whether the store has a copy. If it has another tree, the error matches ErrOwn or ErrUnused.
func Exists(ctx context.Context, st store.Store) (bool, error) {
	if there, err := keyExists(ctx, st, record.HeadKey); err != nil || !there {
		return false, err
	}
	if copied, err := keyExists(ctx, st, record.SourceKey); err != nil || copied {
		return copied, err
	}
	moved, err := keyExists(ctx, st, record.ReturnKey)
	if err == nil && !moved {
		moved, err = treeWasUsed(ctx, st)
	}
	switch {
	case errors.Is(err, errReplaced):
		return false, nil
	case err != nil:
		return false, err
	case !moved:
		return false, ErrUnused
	}
	return false, ErrOwn
}

// errFound stops a Load early.
var errFound = errors.New("found")

// errReplaced means that another server has begun to replace the tree while it was being read.
var errReplaced = errors.New("the tree was replaced")

// treeWasUsed reports whether a tree that is not a copy has anything beyond the built-in znodes.
func treeWasUsed(ctx context.Context, st store.Store) (bool, error) {
	_, err := st.Load(ctx, func(kv store.KV) error {
		more := false
		var err error
		switch kind, _, _ := record.ParseKey(string(kv.Key)); kind {
		case record.KindSource:
			return errReplaced
		case record.KindMeta:
			if _, err := record.FormatOf(kv.Value); errors.Is(err, record.ErrRestoring) {
				return errReplaced
			}
		case record.KindRecord:
			var r *record.Record
			if r, err = record.DecodeRecord(kv.Value); err == nil {
				more = slices.ContainsFunc(r.Txns, func(t record.Txn) bool { return len(t.Changes) > 0 })
			}
		case record.KindPage:
			err = record.DecodePage(kv.Value, func(i *record.Item) { more = more || !i.Path.Special() })
		default:
		}
		if more {
			return errFound
		}
		return err
	})
	if errors.Is(err, errFound) {
		return true, nil
	}
	return false, err
}

// lastZxid returns the zxid of the last transaction in a store. It stops before the znodes, whose keys sort later.
func lastZxid(ctx context.Context, st store.Store) (znode.Zxid, error) {
	var head record.Head
	_, err := st.Load(ctx, func(kv store.KV) (err error) {
		if kv.Key != record.HeadKey {
			return nil
		}
		head, err = record.DecodeHead(kv.Value)
		return cmp.Or(err, errFound)
	})
	if errors.Is(err, errFound) {
		err = nil
	}
	return LastChange(head), err
}

func keyExists(ctx context.Context, st store.Store, key store.Key) (bool, error) {
	_, err := st.Commit(ctx, store.Txn{Compares: []store.Compare{{Key: key}}})
	if errors.Is(err, store.ErrConflict) {
		return true, nil
	}
	return false, err
}

// ErrTaken means that another server on the store copies the ZooKeeper, or has taken over the copying.
var ErrTaken = errors.New("another server is copying the ZooKeeper")

// turnTimeout is how long after the death of the copying server another one can take the Turn.
const turnTimeout = 6 * time.Second

// Turn is the right to copy a ZooKeeper into a store. Only one server has it at a time.
type Turn struct {
	rev       store.Revision // the revision at which this Turn wrote record.CopierKey
	since     store.Revision // the revision from which the store has this Turn's copy
	release   func()
	readAhead *readAheadStream // the changes since the copy began, until a Mirror takes them
}

// End gives up the Turn. A Turn also ends when its server dies.
func (t *Turn) End() {
	if t.readAhead != nil {
		_ = t.readAhead.Close() // it is not needed
		t.readAhead = nil
	}
	t.release()
}

// movingKey exists while a move is in progress. Hold creates it, and Seize fails while it exists.
const movingKey store.Key = "m/note/move/waiting"

// Hold keeps other servers from seizing the Turn until release is called, or this server dies.
func (m *Mirror) Hold(ctx context.Context) (release func(), err error) {
	_, release, err = store.Claim(ctx, m.server.Store(), turnTimeout, []store.Compare{m.turn.holds()}, movingKey,
		[]byte("{}"))
	if errors.Is(err, store.ErrConflict) {
		err = ErrTaken
	}
	return release, err
}

// HasTurn returns false if the store confirms that the Mirror has lost its Turn, and true in all other cases.
func (m *Mirror) HasTurn(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	_, err := m.server.Store().Commit(ctx, store.Txn{Compares: []store.Compare{m.turn.holds()}})
	return !errors.Is(err, store.ErrConflict)
}

// Seize takes the Turn from the server that has it. It returns ErrTaken if that server holds it for a move.
func Seize(ctx context.Context, st store.Store) (*Turn, error) {
	return claimTurn(ctx, st, []store.Compare{{Key: movingKey}})
}

// Take acquires the Turn, or returns ErrTaken if another server has it. With force it takes the Turn from that server.
func Take(ctx context.Context, st store.Store, force bool) (*Turn, error) {
	var compares []store.Compare
	if !force {
		compares = []store.Compare{{Key: record.CopierKey}}
		// Check first, to avoid creating a useless lease.
		if taken, err := keyExists(ctx, st, record.CopierKey); err != nil || taken {
			return nil, cmp.Or(err, ErrTaken)
		}
	}
	return claimTurn(ctx, st, compares)
}

func claimTurn(ctx context.Context, st store.Store, compares []store.Compare) (*Turn, error) {
	rev, release, err := store.Claim(ctx, st, turnTimeout, compares, record.CopierKey, []byte{})
	if errors.Is(err, store.ErrConflict) {
		return nil, fmt.Errorf("%w: %w", ErrTaken, err)
	}
	return &Turn{rev: rev, since: rev, release: release}, err
}

// holds returns a comparison that succeeds as long as no other server has taken the Turn.
func (t *Turn) holds() store.Compare { return store.Compare{Key: record.CopierKey, ModRevision: t.rev} }
