package replica

import (
	"cmp"
	"math/bits"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// Servers of different releases compare digests, so the hashes in this file must never change.

// contentHash hashes the parts of the znode at p that do not change when its children do.
func contentHash(p znode.Path, n *record.Node) uint64 {
	h := mix(xxhash.Sum64String(string(p)), xxhash.Sum64(n.Data))
	for _, a := range n.ACL {
		h = mix(mix(mix(h, uint64(a.Perms)), xxhash.Sum64String(a.ID.Scheme)), xxhash.Sum64String(a.ID.ID))
	}
	h = mix(mix(h, uint64(n.Czxid)), uint64(n.Mzxid))
	h = mix(mix(h, uint64(n.Ctime)), uint64(n.Mtime))
	return mix(mix(h, uint64(n.Version)<<32|uint64(uint32(n.Aversion))), uint64(n.Owner))
}

// hash returns the znode's contribution to the digest. Its children contribute separately.
func (n *node) hash() uint64 { return mix(mix(n.contentHash, uint64(n.Creates)), uint64(n.Pzxid)) }

// mix adds v to a hash. It is one-to-one in each argument, so a single wrong field always shows.
func mix(h, v uint64) uint64 {
	const odd = 0x9e3779b97f4a7c15
	return bits.RotateLeft64((h^v)*odd, 29)
}

// Digest returns the digest of the tree.
func (v *View) Digest() record.Digest { return record.Digest{Zxid: v.head.Zxid, Sum: v.digest} }

// Digest returns the digest after the last record. It does not lock the tree.
func (r *Replica) Digest() record.Digest {
	r.digests.mu.Lock()
	defer r.digests.mu.Unlock()
	if n := len(r.digests.recent); n > 0 {
		return r.digests.recent[n-1]
	}
	return record.Digest{}
}

// DigestAt returns the digest after one of the last records. It does not lock the tree.
func (r *Replica) DigestAt(zxid znode.Zxid) (d record.Digest, known bool) {
	r.digests.mu.Lock()
	defer r.digests.mu.Unlock()
	i, known := slices.BinarySearchFunc(r.digests.recent, zxid, func(d record.Digest, z znode.Zxid) int {
		return cmp.Compare(d.Zxid, z)
	})
	if known {
		d = r.digests.recent[i]
	}
	return d, known
}

// DigestExpired reports whether zxid is older than all records that DigestAt covers.
func (r *Replica) DigestExpired(zxid znode.Zxid) bool {
	r.digests.mu.Lock()
	defer r.digests.mu.Unlock()
	return len(r.digests.recent) == 0 || zxid < r.digests.recent[0].Zxid
}

// minDigests is the number of recent records that DigestAt always covers: a few seconds' worth under load.
const minDigests = 1 << 14

// digests holds the digests after the most recent records, oldest first.
type digests struct {
	mu     sync.Mutex
	recent []record.Digest
}

func (d *digests) add(next record.Digest) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.recent) == 2*minDigests {
		d.recent = append(d.recent[:0], d.recent[minDigests:]...)
	}
	d.recent = append(d.recent, next)
}

func (d *digests) clear() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recent = nil
}
