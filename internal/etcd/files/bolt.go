package files

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math"
	"slices"
)

// This file reads a bbolt database file without trusting it.
//
// bbolt has checksums only on its two meta pages. It follows the numbers on all other pages blindly, partly in
// goroutines whose panics cannot be recovered. WalkBolt checks each number before it uses it.
//
// The source of truth is bbolt's package internal/common.

const (
	pageHeader   = 16 // id, flags, count, overflow
	elementSize  = 16
	bucketHeader = 16 // root page, sequence
	metaSize     = 64

	branchPage   = 0x01
	leafPage     = 0x02
	freelistPage = 0x10

	magic      = 0xed0cdaed
	noFreelist = math.MaxUint64
)

var native = binary.NativeEndian

// WalkBolt checks the structure of a file, and calls each for every key of every bucket, in order. Before the keys
// of a bucket it calls each with a nil key. Nested buckets count as damage, because etcd has none.
func WalkBolt(file []byte, each func(bucket string, key, value []byte) error) error {
	m, err := newestMeta(file)
	if err != nil {
		return err
	}
	if m.pages > uint64(len(file))/m.pageSize {
		return fmt.Errorf("it has only %d of %d bytes", len(file), m.pages*m.pageSize)
	}
	r := &reader{file: file, meta: m, used: make([]bool, m.pages)}
	buckets := tree{reader: r, flags: 1, each: func(name, value []byte) error {
		return r.bucket(string(name), value, each)
	}}
	if err := buckets.walk(m.root); err != nil {
		return err
	}
	return r.checkFreelist()
}

type meta struct{ pageSize, root, freelist, pages, transaction uint64 }

// newestMeta chooses the meta page as bbolt does. One of the two may be torn by a power cut.
func newestMeta(file []byte) (meta, error) {
	newest, found := metaAt(file, 0)
	for size := uint64(1 << 10); size <= 16<<20; size *= 2 {
		second, ok := metaAt(file, size)
		if !ok || second.pageSize != size {
			continue
		}
		if !found || second.transaction > newest.transaction {
			return second, nil
		}
		break
	}
	if !found {
		return meta{}, errors.New("it has no valid meta page")
	}
	return newest, nil
}

func metaAt(file []byte, at uint64) (m meta, valid bool) {
	if at+pageHeader+metaSize > uint64(len(file)) {
		return m, false
	}
	b := file[at+pageHeader:][:metaSize]
	sum := fnv.New64a()
	sum.Write(b[:56])
	m = meta{
		pageSize: uint64(native.Uint32(b[8:])), root: native.Uint64(b[16:]), freelist: native.Uint64(b[32:]),
		pages: native.Uint64(b[40:]), transaction: native.Uint64(b[48:]),
	}
	return m, native.Uint32(b) == magic && native.Uint64(b[56:]) == sum.Sum64() && m.pageSize >= 1<<10
}

type reader struct {
	meta
	file []byte
	used []bool // by page
}

// page returns a page with its overflow. A page can be in use only once.
func (r *reader) page(id uint64) ([]byte, error) {
	if id < 2 || id >= r.pages {
		return nil, fmt.Errorf("it refers to page %d, and has %d pages", id, r.pages)
	}
	page := r.file[id*r.pageSize:]
	end := id + 1 + uint64(native.Uint32(page[12:]))
	if native.Uint64(page) != id || end > r.pages {
		return nil, fmt.Errorf("page %d has a wrong header", id)
	}
	if slices.Contains(r.used[id:end], true) {
		return nil, fmt.Errorf("page %d is in use twice", id)
	}
	for i := id; i < end; i++ {
		r.used[i] = true
	}
	return page[:(end-id)*r.pageSize], nil
}

// bucket walks the bucket that value describes. A small bucket has its only page inline in value.
func (r *reader) bucket(name string, value []byte, each func(bucket string, key, value []byte) error) error {
	if len(value) < bucketHeader {
		return fmt.Errorf("bucket %q has no header", name)
	}
	if err := each(name, nil, nil); err != nil {
		return err
	}
	keys := tree{reader: r, each: func(key, value []byte) error { return each(name, key, value) }}
	root, inline := native.Uint64(value), value[bucketHeader:]
	switch {
	case root != 0 && len(inline) == 0:
		return keys.walk(root)
	case root != 0 || len(inline) < pageHeader || native.Uint64(inline) != 0 || native.Uint16(inline[8:]) != leafPage:
		return fmt.Errorf("bucket %q has a wrong header", name)
	}
	return keys.elements(0, inline)
}

// checkFreelist reports a free page that is in use. etcd stores the list of free pages on systems other than Linux.
func (r *reader) checkFreelist() error {
	if r.freelist == noFreelist {
		return nil
	}
	page, err := r.page(r.freelist)
	if err != nil {
		return err
	}
	count, ids := uint64(native.Uint16(page[10:])), page[pageHeader:]
	if count == math.MaxUint16 { // the real count comes first
		count, ids = native.Uint64(ids), ids[8:]
	}
	if native.Uint16(page[8:]) != freelistPage || count > uint64(len(ids)/8) {
		return errors.New("the list of free pages has a wrong header")
	}
	for i := range count {
		id := native.Uint64(ids[8*i:])
		if id < 2 || id >= r.pages || r.used[id] {
			return fmt.Errorf("page %d is listed as free, and is not", id)
		}
		r.used[id] = true
	}
	return nil
}

// tree walks the pages of one bucket.
type tree struct {
	*reader
	flags uint32 // the flags that every leaf element must have
	each  func(key, value []byte) error
	last  []byte // the last key seen in a leaf
	least []byte // the last key seen in a branch; no later key may be smaller
}

func (t *tree) walk(id uint64) error {
	page, err := t.page(id)
	if err != nil {
		return err
	}
	return t.elements(id, page)
}

// elements walks a page. bbolt writes keys and values one after the other, without gaps, so a wrong count, position
// or size shows at the next element.
func (t *tree) elements(id uint64, page []byte) error {
	kind, count := native.Uint16(page[8:]), uint64(native.Uint16(page[10:]))
	next := pageHeader + count*elementSize
	if kind != leafPage && kind != branchPage || next > uint64(len(page)) || count == 0 && !emptyLeaf(page) {
		return fmt.Errorf("page %d has a wrong header", id)
	}
	for i := range count {
		at := pageHeader + i*elementSize
		e := decodeElement(kind, page[at:])
		end := next + e.keySize + e.valueSize
		if at+e.position != next || e.keySize == 0 || end > uint64(len(page)) ||
			kind == leafPage && e.flags != t.flags {
			return fmt.Errorf("element %d of page %d is wrong", i, id)
		}
		key, value := page[next:next+e.keySize], page[next+e.keySize:end]
		if bytes.Compare(key, t.last) <= 0 || bytes.Compare(key, t.least) < 0 {
			return fmt.Errorf("the keys of page %d are out of order", id)
		}
		var err error
		if kind == leafPage {
			t.last, err = key, t.each(key, value)
		} else {
			t.least = key
			err = t.walk(e.child)
		}
		if err != nil {
			return err
		}
		next = end
	}
	return nil
}

// emptyLeaf reports whether a page is a leaf with only zeros in the place of its first element.
func emptyLeaf(page []byte) bool {
	first := page[pageHeader:min(len(page), pageHeader+elementSize)]
	return native.Uint16(page[8:]) == leafPage && len(bytes.TrimLeft(first, "\x00")) == 0
}

type element struct {
	position, keySize, valueSize, child uint64
	flags                               uint32
}

func decodeElement(kind uint16, b []byte) element {
	field := func(i int) uint64 { return uint64(native.Uint32(b[4*i:])) }
	if kind == branchPage {
		return element{position: field(0), keySize: field(1), child: native.Uint64(b[8:])}
	}
	return element{flags: native.Uint32(b), position: field(1), keySize: field(2), valueSize: field(3)}
}
