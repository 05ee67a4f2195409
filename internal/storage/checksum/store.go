package checksum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// This file wraps a store. It keeps a ledger of the checksums of all covered keys, from which it seals each transaction
// and verifies each change without reading the store again.

// Store seals what is written through it, and verifies what is read. Its callers never see the seal.
type Store struct {
	store.Store
	// Digest, if set, returns the digest that goes into the next seal.
	Digest func() record.Digest
	// Compare, if set, is called with the digest of each seal after Watch has delivered its change.
	Compare func(record.Digest)
	// Deleted, if set, is called when Watch finds that another program has deleted covered keys.
	Deleted func(error)

	mu     sync.Mutex // guards the remaining fields
	ledger *ledger    // nil until the first Load
	// unsealedRev is the revision of the last commit that changed covered keys without a seal. The ledger learns of
	// such commits only from Watch or Load.
	unsealedRev store.Revision
}

// New returns a Store on top of inner. Set its hooks before its first use.
func New(inner store.Store) *Store { return &Store{Store: inner} }

// Limits implements store.Store. It leaves room for the seal.
func (s *Store) Limits() store.Limits {
	l := s.Store.Limits()
	l.Ops--
	l.Bytes -= len(record.SumKey) + sealBytes
	return l
}

// Load implements store.Store. It verifies the data as Verify does.
func (s *Store) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	s.mu.Lock()
	started := s.unsealedRev
	if s.ledger != nil {
		started = max(started, s.ledger.rev)
	}
	s.mu.Unlock()

	found := scan{ledger: ledger{sums: map[store.Key]uint32{}}}
	if err := found.run(ctx, s.Store, each); err != nil {
		return 0, err
	}
	rev := found.rev
	s.mu.Lock()
	defer s.mu.Unlock()
	if rev < started { // the store was restored
		s.ledger, s.unsealedRev = nil, 0
	}
	if s.ledger == nil || s.ledger.rev <= rev {
		s.ledger = &found.ledger
	}
	return rev, nil
}

// Watch implements store.Store. It must continue from a revision that Load has returned or Watch has reached. It
// returns record.ErrDamaged instead of delivering a damaged change.
func (s *Store) Watch(ctx context.Context, from store.Revision, emit func(store.Change) error) error {
	return s.Store.Watch(ctx, from, func(c store.Change) (err error) {
		if s.isForeignDeletion(c) {
			return s.withholdDeletion(c, emit)
		}
		var found *seal
		if i := slices.IndexFunc(c.Events, func(e store.Event) bool { return e.Key == record.SumKey }); i >= 0 {
			if !c.Events[i].Delete {
				if found, err = decodeSeal(c.Events[i].Value); err != nil {
					return err
				}
			} else if len(c.Events) == 1 {
				if err = s.recount(ctx); err != nil {
					return err
				}
			}
			c.Events = slices.Delete(c.Events, i, i+1)
		}
		if !s.advanceLedger(editsOf(c.Events), c.Revision, found) {
			return fmt.Errorf("%w: revision %d has a wrong checksum", record.ErrDamaged, c.Revision)
		}
		if err = emit(c); err == nil && found != nil && s.Compare != nil {
			s.Compare(found.digest)
		}
		return err
	})
}

// isForeignDeletion reports whether c deletes covered keys of a complete tree without putting any. hquorum never does
// that: it deletes them together with a new record, or after a restore has replaced the head with its marker.
func (s *Store) isForeignDeletion(c store.Change) bool {
	if slices.ContainsFunc(c.Events, func(e store.Event) bool { return !e.Delete && covered(e.Key) }) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ledger != nil && s.ledger.headRev != 0 && slices.ContainsFunc(c.Events, func(e store.Event) bool {
		_, counted := s.ledger.sums[e.Key]
		return counted
	})
}

// withholdDeletion delivers c without the covered keys. The ledger keeps counting them, so that later seals reveal the
// loss instead of approving it. Without its head, the log cannot continue.
func (s *Store) withholdDeletion(c store.Change, emit func(store.Change) error) error {
	what := fmt.Errorf("somebody deleted hquorum's keys in etcd at revision %d", c.Revision)
	if s.Deleted != nil {
		s.Deleted(what)
	}
	if slices.ContainsFunc(c.Events, func(e store.Event) bool { return e.Key == record.HeadKey }) {
		return fmt.Errorf("%w: %w", record.ErrDamaged, what)
	}
	c.Events = slices.DeleteFunc(c.Events, func(e store.Event) bool { return covered(e.Key) || e.Key == record.SumKey })
	return emit(c)
}

// recount rebuilds the ledger after a wrong seal was withdrawn, because this ledger may have produced that seal.
func (s *Store) recount(ctx context.Context) error {
	s.mu.Lock()
	s.ledger = nil
	s.mu.Unlock()
	_, err := s.Load(ctx, nil)
	return err
}

// advanceLedger advances the ledger to rev. If the edits contradict their seal, it returns false and changes nothing.
func (s *Store) advanceLedger(edits []edit, rev store.Revision, with *seal) bool {
	if with != nil && with.change != changeOf(edits) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ledger == nil || rev <= s.ledger.rev {
		return true
	}
	if with != nil && with.total != s.ledger.totalAfter(edits) {
		return false
	}
	s.ledger.apply(edits, rev)
	s.ledger.sealed = with != nil || s.ledger.sealed && len(edits) == 0
	return true
}

// Commit implements store.Store. It seals a transaction that changes covered keys, provided that the transaction
// compares the head or writes the first one, and does not delete it.
func (s *Store) Commit(ctx context.Context, txn store.Txn) (store.Revision, error) {
	edits := editsOf(txn.Ops)
	if len(edits) == 0 {
		return s.Store.Commit(ctx, txn)
	}
	all, base := withEarlier(ctx, txn, edits)
	head := slices.IndexFunc(edits, func(e edit) bool { return e.key == record.HeadKey })
	if head < 0 && base == 0 || head >= 0 && edits[head].deleted {
		return s.commitUnsealed(ctx, txn)
	}
	total, current := s.totalAfter(all, base)
	if !current || base == 0 {
		if _, err := s.Load(ctx, nil); err != nil {
			return 0, err
		}
		total, _ = s.totalAfter(all, base)
	}
	next := seal{total: total, change: changeOf(edits)}
	if s.Digest != nil && base != 0 {
		next.digest = s.Digest()
	}
	// The seal is written first, so that a database that loses its last keys keeps the seal that reveals the loss.
	txn.Ops = slices.Concat([]store.Op{{Key: record.SumKey, Value: next.encode()}}, txn.Ops)
	rev, err := s.Store.Commit(ctx, txn)
	if err == nil {
		s.advanceLedger(all, rev, &seal{total: total, change: changeOf(all)})
	}
	return rev, err
}

func (s *Store) commitUnsealed(ctx context.Context, txn store.Txn) (store.Revision, error) {
	rev, err := s.Store.Commit(ctx, txn)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unsealedRev = max(s.unsealedRev, rev)
	return rev, err
}

// baseOf returns the revision of the head that txn builds on, or 0.
func baseOf(txn store.Txn) store.Revision {
	for _, c := range txn.Compares {
		if c.Key == record.HeadKey {
			return c.ModRevision
		}
	}
	return 0
}

// totalAfter returns the total after edits. current is true if the ledger has reached the head at base. If the ledger
// has passed that head, the total does not matter, because the compare will fail.
func (s *Store) totalAfter(edits []edit, base store.Revision) (total uint64, current bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ledger == nil {
		return 0, false
	}
	return s.ledger.totalAfter(edits), s.ledger.headRev >= base && s.ledger.rev >= s.unsealedRev
}

// Sealed reports whether the last write that this Store knows of has a seal.
func (s *Store) Sealed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ledger != nil && s.ledger.sealed
}

// VerifyHead asks the store to compare its head with the last one that was delivered or committed. Every write depends
// on that compare, so an etcd member with a damaged head would silently drop all further records. await must block
// until Watch has delivered the given revision.
func (s *Store) VerifyHead(ctx context.Context, await func(context.Context, store.Revision) error) error {
	known := s.head()
	if known.ModRevision == 0 {
		return nil
	}
	rev, err := s.Store.Commit(ctx, store.Txn{Compares: []store.Compare{known}})
	if !errors.Is(err, store.ErrConflict) {
		return err
	}
	if err := await(ctx, rev); err != nil || s.head().ModRevision != known.ModRevision {
		return err
	}
	return fmt.Errorf("%w: %s has changed, but nobody wrote it", record.ErrDamaged, record.HeadKey)
}

// head returns a compare that succeeds while the store's head equals the ledger's.
func (s *Store) head() store.Compare {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ledger == nil {
		return store.Compare{}
	}
	return store.Compare{Key: record.HeadKey, ModRevision: s.ledger.headRev, Value: s.ledger.head}
}

// ledger holds the checksum of each covered key at one revision, so that a writer can compute the
// next total without reading the store.
type ledger struct {
	sums    map[store.Key]uint32
	total   uint64
	sealed  bool // the stored seal matches total
	rev     store.Revision
	head    []byte         // the value of record.HeadKey
	headRev store.Revision // its ModRevision; 0 if the key does not exist
}

// totalAfter returns what the total would be after edits, which must not contain a key twice.
func (l *ledger) totalAfter(edits []edit) uint64 {
	total := l.total + changeOf(edits)
	for _, e := range edits {
		total -= uint64(l.sums[e.key])
	}
	return total
}

// apply moves the ledger to rev.
func (l *ledger) apply(edits []edit, rev store.Revision) {
	l.total, l.rev = l.totalAfter(edits), rev
	for _, e := range edits {
		if e.deleted {
			delete(l.sums, e.key)
		} else {
			l.sums[e.key] = e.sum
		}
		if e.key == record.HeadKey {
			if l.head, l.headRev = e.value, rev; e.deleted {
				l.headRev = 0
			}
		}
	}
}

type afterKey struct{}

// After returns the context for the Commit of a transaction that builds on others whose outcome is still open. Each
// transaction must compare the head that the one before it writes, and the first must compare a stored head.
func After(ctx context.Context, earlier []store.Txn) context.Context {
	if len(earlier) == 0 {
		return ctx
	}
	return context.WithValue(ctx, afterKey{}, earlier)
}

// withEarlier adds the edits of the transactions in ctx to those of txn, and returns the head on which they all build.
// The last edit of a key wins. So the total is the same, however many of these transactions the ledger has seen.
func withEarlier(ctx context.Context, txn store.Txn, edits []edit) (all []edit, base store.Revision) {
	earlier, _ := ctx.Value(afterKey{}).([]store.Txn)
	if len(earlier) == 0 {
		return edits, baseOf(txn)
	}
	all = slices.Clone(edits)
	for _, t := range slices.Backward(earlier) {
		all = append(all, editsOf(t.Ops)...)
	}
	slices.SortStableFunc(all, func(a, b edit) int { return cmp.Compare(a.key, b.key) })
	return slices.CompactFunc(all, func(a, b edit) bool { return a.key == b.key }), baseOf(earlier[0])
}
