package checksum

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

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
