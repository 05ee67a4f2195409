package checksum

import (
	"cmp"
	"context"
	"fmt"

	"github.com/hquorum/hquorum/internal/storage/record"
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
	// Sealed is false if the last writer was a release without checksums. The tree is then unverified.
	Sealed bool
}

// Verify reads all of src, and calls each, which may be nil, for every key except the seal. The caller must not trust
// those keys until Verify has returned nil. If the data is damaged, the error matches record.ErrDamaged. An error from
// each is returned only if the data is intact, because damage is the better explanation.
func Verify(ctx context.Context, src Source, each func(store.KV) error) (Report, error) {
	var s scan
	err := s.run(ctx, src, each)
	return Report{Revision: s.rev, Bytes: s.bytes, Sealed: s.sealed}, err
}

// scan is one pass over a store.
type scan struct {
	ledger // sums is filled only if it is not nil
	bytes  int64

	seal    *seal
	sealRev store.Revision
	newest  store.Revision // the highest ModRevision of any covered key
	damage  error          // the first damage found
}

func (s *scan) run(ctx context.Context, src Source, each func(store.KV) error) (err error) {
	var eachErr error
	s.rev, err = src.Load(ctx, func(kv store.KV) error {
		s.add(kv)
		if each != nil && eachErr == nil && kv.Key != record.SumKey {
			eachErr = each(kv)
		}
		return nil
	})
	if err != nil {
		return err
	}
	s.sealed = s.seal != nil && s.newest <= s.sealRev
	if s.damage == nil && s.sealed && s.total != s.seal.total {
		return fmt.Errorf("%w: its checksum is %x, but %x was written", ErrSeal, s.total, s.seal.total)
	}
	return cmp.Or(s.damage, eachErr)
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
