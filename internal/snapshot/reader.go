package snapshot

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
)

// Read reads a snapshot to its end, checks all of it, and calls each, which may be
// nil, for every record in turn; what each is given is its to keep. A file that
// turns out to be damaged is an error only where the damage is: records before it
// have been told. The error is each's, the reader's, or matches ErrDamaged,
// ErrForeign, ErrNewer or ErrUnfinished.
func Read(in io.Reader, each func(Record) error) (Info, error) {
	r := &reader{in: in, sum: sha256.New(), each: each}
	if err := r.run(); err != nil {
		return Info{}, err
	}
	return r.info, nil
}

type reader struct {
	in     io.Reader
	sum    hash.Hash
	each   func(Record) error
	info   Info
	counts Totals
	at     int64 // bytes read
	start  int64 // of the frame
	frames uint32
	last   string // key
}

func (r *reader) run() error {
	start := make([]byte, len(magic))
	n, err := io.ReadFull(r.in, start)
	cut := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	switch {
	case err != nil && !cut:
		return err
	case !bytes.HasPrefix(start, []byte(magic[:family])[:min(n, family)]) || n == 0:
		return ErrForeign
	case cut:
		return r.damaged("the first bytes", "it ends here")
	case string(start) != magic:
		return fmt.Errorf("%w: version %d, and this one knows version %d", ErrNewer, start[family], magic[family])
	}
	r.sum.Write(start)
	r.at = int64(len(magic))
	for {
		kind, body, err := r.frame()
		if err != nil {
			return err
		}
		switch {
		case kind == frameError:
			return fmt.Errorf("%w: %s", ErrUnfinished, body)
		case (kind == frameHeader) != (r.frames == 1):
			return r.damaged(r.name(), "the header must come first, and only once")
		case kind == frameHeader:
			if err := json.Unmarshal(body, &r.info.Header); err != nil {
				return r.damaged("header", err.Error())
			}
			if p := r.info.Packing; p != Gzip && p != Plain {
				return fmt.Errorf("%w: chunks are compressed with %q", ErrNewer, p)
			}
		case kind == frameChunk:
			if err := r.chunk(body); err != nil {
				return err
			}
		case kind == frameTotals:
			return r.end(body)
		default:
			return r.damaged(r.name(), fmt.Sprintf("a frame of kind %q", kind))
		}
	}
}

// frame reads the next frame; its body is unpacked.
func (r *reader) frame() (kind byte, body []byte, err error) {
	r.start = r.at
	r.frames++
	head, err := r.take(frameHead)
	if err != nil {
		return 0, nil, err
	}
	stored, raw := binary.BigEndian.Uint32(head[1:]), binary.BigEndian.Uint32(head[5:])
	if stored > chunkMost || raw > chunkMost {
		return 0, nil, r.damaged(r.name(), "its length is impossible")
	}
	if body, err = r.take(int64(stored)); err != nil {
		return 0, nil, err
	}
	tail, err := r.take(frameTail)
	if err != nil {
		return 0, nil, err
	}
	if sumOf(r.frames-1, head, body) != binary.BigEndian.Uint32(tail) {
		return 0, nil, r.damaged(r.name(), "its checksum is wrong")
	}
	if kind = head[0]; kind == frameChunk && r.info.Packing == Gzip {
		if body, err = unpack(body, raw); err != nil {
			return 0, nil, r.damaged(r.name(), err.Error())
		}
	}
	if len(body) != int(raw) {
		return 0, nil, r.damaged(r.name(), "its length is wrong")
	}
	return kind, body, nil
}

func (r *reader) name() string { return fmt.Sprintf("frame %d", r.frames) }

func (r *reader) damaged(what, reason string) error {
	return damageAt(r.start, what, reason)
}

// take reads n bytes. What is allocated grows with what is there, whatever n says.
func (r *reader) take(n int64) ([]byte, error) {
	var b bytes.Buffer
	got, err := io.CopyN(&b, r.in, n)
	r.at += got
	if errors.Is(err, io.EOF) {
		return nil, damageAt(r.at, r.name(), "the file ends here")
	}
	if err != nil {
		return nil, err
	}
	r.sum.Write(b.Bytes()) // never fails
	return b.Bytes(), nil
}

func unpack(body []byte, raw uint32) ([]byte, error) {
	unzip, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(unzip, int64(raw)+1))
}

func (r *reader) chunk(b []byte) error {
	for len(b) > 0 {
		var numbers [3]uint64
		for i := range numbers {
			v, n := binary.Uvarint(b)
			if n <= 0 {
				return r.damaged(r.name(), "a record is broken")
			}
			numbers[i], b = v, b[n:]
		}
		key, value := numbers[0], numbers[1]
		if key > uint64(len(b)) || value > uint64(len(b))-key {
			return r.damaged(r.name(), "a record is longer than its chunk")
		}
		rec := Record{Key: string(b[:key]), Value: b[key : key+value : key+value], Revision: int64(numbers[2])}
		b = b[key+value:]
		if rec.Key <= r.last || rec.Revision < 0 {
			return r.damaged(r.name(), fmt.Sprintf("the key %q is out of order", rec.Key))
		}
		r.last = rec.Key
		r.counts.count(rec)
		if r.each == nil {
			continue
		}
		if err := r.each(rec); err != nil {
			return err
		}
	}
	return nil
}

// end reads what comes with and after the totals.
func (r *reader) end(body []byte) error {
	if err := json.Unmarshal(body, &r.info.Totals); err != nil {
		return r.damaged("totals", err.Error())
	}
	want := r.info.Totals
	r.counts.Revision, r.counts.Base, r.counts.LastZxid, r.counts.Format = want.Revision, want.Base, want.LastZxid, want.Format
	r.counts.CanReturn = want.CanReturn
	r.counts.FromMemory = want.FromMemory
	if r.counts != want {
		return r.damaged("totals", fmt.Sprintf("%d records were saved, and %d are here", want.Records, r.counts.Records))
	}
	sum := r.sum.Sum(nil)
	r.start = r.at
	stored, err := r.take(int64(len(sum)))
	if err != nil {
		return err
	}
	if !bytes.Equal(sum, stored) {
		return r.damaged("overall checksum", "it does not match")
	}
	switch n, err := io.CopyN(io.Discard, r.in, 1); {
	case n > 0:
		return damageAt(r.at, "the end", "more data follows")
	case !errors.Is(err, io.EOF):
		return err
	}
	r.info.Bytes, r.info.SHA256 = r.at, hex.EncodeToString(sum)
	return nil
}
