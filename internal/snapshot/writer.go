package snapshot

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// Record is a key of the store and what it holds.
type Record struct {
	Key      string // relative to the prefix
	Value    []byte
	Revision int64 // of etcd, that wrote it; 0: none
}

// Writer writes a snapshot.
type Writer struct {
	out    io.Writer
	sum    hash.Hash
	header Header
	totals Totals
	bytes  int64
	frames uint32
	last   string // key
	chunk  []byte
	packed bytes.Buffer
	head   [frameHead]byte
}

// NewWriter writes the header to out.
func NewWriter(out io.Writer, h Header) (*Writer, error) {
	h.Packing = cmp.Or(h.Packing, Gzip)
	w := &Writer{out: out, sum: sha256.New(), header: h}
	text, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	if err := w.write([]byte(magic)); err != nil {
		return nil, err
	}
	return w, w.frame(frameHeader, text, len(text))
}

var errOrder = errors.New("snapshot: keys are not in ascending order")

// Put adds a record; keys rise.
func (w *Writer) Put(r Record) error {
	if r.Key <= w.last {
		return fmt.Errorf("%w: %q after %q", errOrder, r.Key, w.last)
	}
	w.last = r.Key
	w.totals.count(r)
	w.chunk = binary.AppendUvarint(w.chunk, uint64(len(r.Key)))
	w.chunk = binary.AppendUvarint(w.chunk, uint64(len(r.Value)))
	w.chunk = binary.AppendUvarint(w.chunk, uint64(r.Revision))
	w.chunk = append(append(w.chunk, r.Key...), r.Value...)
	if len(w.chunk) < chunkSize {
		return nil
	}
	return w.flush()
}

// count adds a record.
func (t *Totals) count(r Record) {
	t.Records++
	switch kind, _, _ := record.ParseKey(r.Key); kind {
	case record.KindNode:
		t.Znodes++
		if n, err := record.DecodeNode(r.Value); err == nil {
			t.DataBytes += int64(len(n.Data))
			if n.Owner.Kind() == znode.Ephemeral {
				t.Ephemerals++
			}
		}
	case record.KindSession:
		t.Sessions++
	}
}

// Close ends the snapshot; revision, base and last zxid are the tree's.
func (w *Writer) Close(revision int64, base, last znode.Zxid) (Info, error) {
	if err := w.flush(); err != nil {
		return Info{}, err
	}
	w.totals.Revision, w.totals.Base, w.totals.LastZxid = revision, Hex(base), Hex(last)
	text, err := json.Marshal(w.totals)
	if err != nil {
		return Info{}, err
	}
	if err := w.frame(frameTotals, text, len(text)); err != nil {
		return Info{}, err
	}
	sum := w.sum.Sum(nil)
	if err := w.write(sum); err != nil {
		return Info{}, err
	}
	return Info{Header: w.header, Totals: w.totals, Bytes: w.bytes, SHA256: hex.EncodeToString(sum)}, nil
}

// Fail tells whoever reads the snapshot why it ends here.
func (w *Writer) Fail(why error) error {
	text := []byte(why.Error())
	return w.frame(frameError, text, len(text))
}

func (w *Writer) flush() error {
	if len(w.chunk) == 0 {
		return nil
	}
	body := w.chunk
	if w.header.Packing == Gzip {
		w.packed.Reset()
		pack := gzip.NewWriter(&w.packed)
		if _, err := pack.Write(body); err != nil {
			return err
		}
		if err := pack.Close(); err != nil {
			return err
		}
		body = w.packed.Bytes()
	}
	err := w.frame(frameChunk, body, len(w.chunk))
	w.chunk = w.chunk[:0]
	return err
}

func (w *Writer) frame(kind byte, body []byte, raw int) error {
	w.head[0] = kind
	binary.BigEndian.PutUint32(w.head[1:], uint32(len(body)))
	binary.BigEndian.PutUint32(w.head[5:], uint32(raw))
	sum := sumOf(w.frames, w.head[:], body)
	w.frames++
	for _, part := range [][]byte{w.head[:], body, binary.BigEndian.AppendUint32(nil, sum)} {
		if err := w.write(part); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) write(b []byte) error {
	w.sum.Write(b) // never fails
	n, err := w.out.Write(b)
	w.bytes += int64(n)
	return err
}
