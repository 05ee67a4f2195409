package snapshot

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// Header is what is known when a save begins.
type Header struct {
	// Made is when that was.
	Made time.Time `json:"made"`
	// Prefix is that of the keys in etcd, empty for what comes from a ZooKeeper.
	Prefix string `json:"prefix,omitempty"`
	// Cluster is the id of the etcd cluster, 0 for a ZooKeeper.
	Cluster Hex `json:"cluster"`
	// Hquorum is the version that saved it.
	Hquorum string `json:"hquorum"`
	// Origin is where it comes from.
	Origin Origin `json:"origin"`
	// Packing says how chunks are packed.
	Packing Packing `json:"packing"`
}

// Origin says what a snapshot was made of.
type Origin string

// The origins.
const (
	FromHquorum Origin = "hquorum"
	// FromZooKeeper: read znode by znode over ZooKeeper's protocol, persistent
	// znodes only. What changed meanwhile may be there by halves.
	FromZooKeeper Origin = "zookeeper"
)

// Packing says how chunks are packed.
type Packing string

// The ways to pack.
const (
	Gzip  Packing = "gzip" // the default
	Plain Packing = "none"
)

// Totals is what is known when a save ends.
type Totals struct {
	// Revision is etcd's at which the tree was so.
	Revision int64 `json:"revision"`
	// Base is the zxid base with which the records are a tree of build 70f9f03,
	// LastZxid the highest zxid that can have been handed out.
	Base     Hex `json:"base"`
	LastZxid Hex `json:"lastZxid"`
	// Format is that of the store from 2 on, where zxids tell the time. The first
	// release does not know it.
	Format int `json:"format,omitempty"`
	// CanReturn means that the way back to a ZooKeeper was open, so zxids may have jumped after the snapshot.
	CanReturn bool `json:"canReturn,omitempty"`
	// Records counts all keys, Znodes, Ephemerals among them and Sessions some.
	Records    int `json:"records"`
	Znodes     int `json:"znodes"`
	Ephemerals int `json:"ephemerals"`
	Sessions   int `json:"sessions"`
	// DataBytes are those of all znodes.
	DataBytes int64 `json:"dataBytes"`
	// FromMemory means that etcd did not have the tree, which may be older than the snapshot.
	FromMemory bool `json:"fromMemory,omitempty"`
}

// Info is all that a snapshot says about itself.
type Info struct {
	Header
	Totals
	// Bytes is the length of the file, SHA256 its sum without the last 32, in hex.
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// last is LastZxid as what it is.
func (t Totals) last() znode.Zxid { return znode.Zxid(t.LastZxid) }

// Hex is a number that JSON has as text in hexadecimal, since few readers of JSON
// have 64 bits.
type Hex uint64

// String is "0x" and digits.
func (h Hex) String() string { return fmt.Sprintf("0x%x", uint64(h)) }

// MarshalText implements encoding.TextMarshaler.
func (h Hex) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *Hex) UnmarshalText(text []byte) error {
	v, err := strconv.ParseUint(string(text), 0, 64)
	*h = Hex(v)
	return err
}

const (
	magic = "hqsnap\x00\x01"
	// family is the part of magic that all versions share.
	family = len(magic) - 1

	frameHead = 9 // bytes before the body
	frameTail = 4

	chunkSize = 1 << 20 // a chunk is closed when it has so many bytes
	// chunkMost bounds the body of a frame: the largest value that a store takes,
	// and much more.
	chunkMost = 1 << 28
)

// The kinds of frames.
const (
	frameHeader = 'H'
	frameChunk  = 'C'
	frameTotals = 'T'
	frameError  = 'E'
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sumOf is the crc of the frame with this number.
func sumOf(number uint32, head, body []byte) uint32 {
	sum := crc32.Update(0, castagnoli, binary.BigEndian.AppendUint32(nil, number))
	return crc32.Update(crc32.Update(sum, castagnoli, head), castagnoli, body)
}
