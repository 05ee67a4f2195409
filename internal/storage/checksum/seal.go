package checksum

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file defines the seal and the checksums of keys and tables, and verifies a full read of a store against them.

const (
	sealVersion = 1
	sealBytes   = 1 + 4*8 + crc32.Size
)

// ErrSeal is the record.ErrDamaged that means that the covered keys and their seal disagree. Either may be wrong.
var ErrSeal = fmt.Errorf("%w", record.ErrDamaged)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// seal is the value of record.SumKey.
type seal struct {
	total, change uint64
	digest        record.Digest
}

func (s seal) encode() []byte {
	b := append(make([]byte, 0, sealBytes), sealVersion)
	for _, v := range []uint64{s.total, s.change, uint64(s.digest.Zxid), s.digest.Sum} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// decodeSeal decodes a seal. It returns nil and no error for an intact seal of a later version.
func decodeSeal(b []byte) (*seal, error) {
	end := len(b) - crc32.Size
	if end < 1 || crc32.Checksum(b[:end], castagnoli) != binary.BigEndian.Uint32(b[end:]) {
		return nil, fmt.Errorf("%w: %s has a wrong checksum", ErrSeal, record.SumKey)
	}
	if b[0] != sealVersion || len(b) != sealBytes {
		return nil, nil
	}
	field := func(i int) uint64 { return binary.BigEndian.Uint64(b[1+8*i:]) }
	digest := record.Digest{Zxid: znode.Zxid(field(2)), Sum: field(3)}
	return &seal{total: field(0), change: field(1), digest: digest}, nil
}

// covered reports whether a seal covers key. It requires the zxid at the end, because one flipped bit turns the seal's
// own key into l/sum or o/sum.
func covered(key store.Key) bool {
	const zxidDigits = 16
	k := string(key)
	if slash := len(k) - zxidDigits - 1; slash < 0 || k[slash] != '/' {
		return k == record.HeadKey || k == record.MetaKey
	}
	return strings.HasPrefix(k, record.LogPrefix) || strings.HasPrefix(k, record.PagePrefix) ||
		strings.HasPrefix(k, record.RegistrationPrefix+"/")
}

// sumOf returns the checksum of a key with its value.
func sumOf(key store.Key, value []byte) uint32 {
	return crc32.Update(crc32.Checksum([]byte(key), castagnoli), castagnoli, value)
}

// edit is a put or a delete of a covered key.
type edit struct {
	key     store.Key
	value   []byte
	sum     uint32
	deleted bool
}

// editsOf returns the edits among the ops of a transaction or the events of a change.
func editsOf[T store.Op | store.Event](all []T) []edit {
	edits := make([]edit, 0, len(all))
	for _, one := range all {
		if op := store.Op(one); covered(op.Key) {
			edits = append(edits, edit{key: op.Key, value: op.Value, sum: sumOf(op.Key, op.Value), deleted: op.Delete})
		}
	}
	return edits
}

// changeOf returns the checksum of the puts among edits. Deletes are excluded, because a store does not report the
// deletion of a key that does not exist.
func changeOf(edits []edit) (sum uint64) {
	for _, e := range edits {
		if !e.deleted {
			sum += uint64(e.sum)
		}
	}
	return sum
}

// signTag is the protobuf tag of field 5 with wire type varint. The checksum precedes the message as an earlier value
// of that field, which the message then overrides. A separate field would not work: earlier releases preserve unknown
// fields when they change a table, so the checksum would become stale.
const signTag = 5 << 3

// Sign prepends a checksum to the protobuf message of a table or a namespace (package schema).
func Sign(message []byte) []byte {
	return append(binary.AppendUvarint([]byte{signTag}, uint64(crc32.Checksum(message, castagnoli))), message...)
}

// Intact reports whether value is unchanged since Sign returned it, or has no checksum.
func Intact(value []byte) bool {
	if len(value) == 0 || value[0] != signTag {
		return true
	}
	sum, n := binary.Uvarint(value[1:])
	return n > 0 && sum == uint64(crc32.Checksum(value[1+n:], castagnoli))
}

// IsTable reports whether a key belongs to package schema.
func IsTable(key store.Key) bool {
	return strings.HasPrefix(string(key), "t/") || strings.HasPrefix(string(key), "h/")
}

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
