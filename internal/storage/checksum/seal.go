package checksum

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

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
		strings.HasPrefix(k, record.OfficePrefix+"/")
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
