package datatree

import (
	"encoding/binary"
	"hash/crc32"
	"strings"
	"unicode/utf8"

	"github.com/hquorum/hquorum/shim/znode"
)

// Digest returns the checksum of all znodes, which ZooKeeper servers use to compare their trees.
func (t *Tree) Digest() uint64 { return t.digest }

// Agrees reports whether a server with this tree could have sent digest. A server whose locale is not UTF-8
// hashes different bytes for a non-ASCII path, so any digest agrees while the tree has such a path.
func (t *Tree) Agrees(digest uint64) bool { return digest == t.digest || t.nonASCIIPaths > 0 }

// notASCII returns 1 if a path is not ASCII, and otherwise 0.
func notASCII(p znode.Path) int {
	for i := range len(p) {
		if p[i] >= utf8.RuneSelf {
			return 1
		}
	}
	return 0
}

// updateDigest updates the tree's digest after the znode n at p has changed.
func (t *Tree) updateDigest(p znode.Path, n *Node) {
	if t.scope != nil {
		return
	}
	t.digest -= uint64(n.digest)
	n.digest = digestOf(p, n)
	t.digest += uint64(n.digest)
}

// digestOf returns a znode's share of the digest, in ZooKeeper's digest version 2. Znodes below /zookeeper have
// no share, because each server counts quotas on its own.
func digestOf(p znode.Path, n *Node) uint32 {
	if strings.HasPrefix(string(p), string(znode.ZooKeeper)+"/") {
		return 0
	}
	if p == znode.Root {
		p = ""
	}
	var stat [60]byte
	b := stat[:0]
	for _, v := range [...]int64{int64(n.Czxid), int64(n.Mzxid), int64(n.Pzxid), n.Ctime, n.Mtime} {
		b = binary.BigEndian.AppendUint64(b, uint64(v))
	}
	for _, v := range [...]int32{n.Version, n.Creates, n.Aversion} {
		b = binary.BigEndian.AppendUint32(b, uint32(v))
	}
	b = binary.BigEndian.AppendUint64(b, uint64(n.Owner))
	crc := crc32.ChecksumIEEE([]byte(p))
	crc = crc32.Update(crc, crc32.IEEETable, n.Data)
	return crc32.Update(crc, crc32.IEEETable, b)
}
