package checksum

import (
	"cmp"
	"context"
	"fmt"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/store"
)

// Source is the part of a store that Verify needs.
type Source interface {
	Load(ctx context.Context, each func(store.KV) error) (store.Revision, error)
}

// Report describes data in which Verify has found no damage.
type Report struct {
	Revision store.Revision
	Bytes    int64
	// Sealed is false if the last writer was a release without checksums: then the tree is not verified.
	Sealed bool
}

// Verify reads all of src, and passes each key but the seal to each, which may be nil. The caller
// must not rely on what it got until Verify has returned nil. An error of each is returned only if
// the data is intact, since damage is the better explanation. Damage matches record.ErrDamaged.
func Verify(ctx context.Context, src Source, each func(store.KV) error) (Report, error) {
	var s scan
	err := s.run(ctx, src, each)
	return Report{Revision: s.rev, Bytes: s.bytes, Sealed: s.sealed}, err
}

// scan is one pass over a store.
type scan struct {
	ledger // its sums are kept only if the map exists
	bytes  int64

	seal    *seal
	sealRev store.Revision
	newest  store.Revision // of all covered keys
	damage  error          // the first that was found
}

func (s *scan) run(ctx context.Context, src Source, each func(store.KV) error) (err error) {
	var refused error
	s.rev, err = src.Load(ctx, func(kv store.KV) error {
		s.add(kv)
		if each != nil && refused == nil && kv.Key != record.SumKey {
			refused = each(kv)
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.sealed = s.seal != nil && s.newest <= s.sealRev
	if s.damage == nil && s.sealed && s.total != s.seal.total {
		return fmt.Errorf("%w: its checksum is %x, but %x was written", record.ErrDamaged, s.total, s.seal.total)
	}
	return cmp.Or(s.damage, refused)
}

func (s *scan) add(kv store.KV) {
	s.bytes += int64(len(kv.Key) + len(kv.Value))
	var damage error
	switch {
	case kv.Key == record.SumKey:
		s.seal, damage = decodeSeal(kv.Value)
		s.sealRev = kv.ModRevision
	case covered(kv.Key):
		sum := sumOf(kv.Key, kv.Value)
		s.total += uint64(sum)
		s.newest = max(s.newest, kv.ModRevision)
		if s.sums != nil {
			s.sums[kv.Key] = sum
		}
		if kv.Key == record.HeadKey {
			s.head, s.headRev = kv.Value, kv.ModRevision
		}
	case IsTable(kv.Key) && !Intact(kv.Value):
		damage = fmt.Errorf("%w: %q has a wrong checksum", record.ErrDamaged, kv.Key)
	}
	s.damage = cmp.Or(s.damage, damage)
}
