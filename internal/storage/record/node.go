package record

import (
	"encoding/binary"

	"github.com/hquorum/hquorum/shim/znode"
)

// Node is what is stored of a znode: all but what its children say about it.
type Node = znode.Node

// The flags of an encoded Node. An open ACL is what nearly every znode has.
const (
	nodeHasData = 1 << iota
	nodeOpenACL
	nodeFlags = nodeHasData | nodeOpenACL
)

// AppendNode encodes n behind dst. Data comes last and as it is, so that a person
// who looks at the store can read it.
func AppendNode(dst []byte, n Node) []byte { return append(appendNodeHead(dst, &n), n.Data...) }

// appendNodeHead encodes all but the data.
func appendNodeHead(dst []byte, n *Node) []byte {
	var flags byte
	if n.Data != nil {
		flags |= nodeHasData
	}
	open := isOpen(n.ACL)
	if open {
		flags |= nodeOpenACL
	}
	dst = append(dst, version, flags)
	dst = binary.AppendVarint(dst, int64(n.Czxid))
	dst = binary.AppendVarint(dst, int64(n.Mzxid))
	dst = binary.AppendVarint(dst, n.Ctime)
	dst = binary.AppendVarint(dst, n.Mtime)
	dst = binary.AppendVarint(dst, int64(n.Version))
	dst = binary.AppendVarint(dst, int64(n.Aversion))
	dst = binary.AppendVarint(dst, int64(n.Owner))
	if !open {
		dst = AppendACL(dst, n.ACL)
	}
	return dst
}

// NodeSize returns the length of the encoding of n.
func NodeSize(n Node) int { return len(appendNodeHead(make([]byte, 0, 128), &n)) + len(n.Data) }

// DecodeNode decodes what AppendNode made. The Data it returns aliases b.
func DecodeNode(b []byte) (Node, error) {
	c := open(b)
	flags := c.byte()
	if flags&^nodeFlags != 0 {
		c.fail()
	}
	n := Node{
		Czxid: c.zxid(), Mzxid: c.zxid(),
		Ctime: c.int64(), Mtime: c.int64(),
		Version: c.int32(), Aversion: c.int32(),
		Owner: znode.Owner(c.int64()),
	}
	if flags&nodeOpenACL != 0 {
		n.ACL = znode.OpenACL
	} else if n.ACL = c.acl(); isOpen(n.ACL) {
		c.fail()
	}
	if flags&nodeHasData != 0 {
		n.Data = c.rest()
	}
	return decoded(&c, n)
}
