package conn

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/hquorum/hquorum/internal/zk/proto"
)

var (
	// errLong: a frame is longer than jute.maxbuffer.
	errLong = refuse("the request is too long",
		"raise --jute-maxbuffer (jute.maxbuffer) here and jute.maxbuffer of the clients, "+
			"or make them send smaller requests")
	// errNotZooKeeper: what has come is no frame of the protocol.
	errNotZooKeeper = refuse("this is not ZooKeeper's protocol", "find out what else connects to this port")
)

// lengthError says what is wrong with the length that rest begins with.
func lengthError(n, limit int, rest []byte) error {
	if start := rest[:min(len(rest), 8)]; n < 0 || printable(start[:proto.FrameHeader]) {
		return fmt.Errorf("%w: it begins with %q", errNotZooKeeper, start)
	}
	return withLimit(errLong, int64(n), int64(limit), "bytes")
}

func printable(b []byte) bool {
	return !bytes.ContainsFunc(b, func(r rune) bool { return r < ' ' || r > '~' })
}

const (
	inSmall = 4 << 10  // what an idle connection keeps
	inLarge = 64 << 10 // what a busy one grows to without a large frame
)

// input cuts the bytes of a socket into frames without copying them.
type input struct {
	r     io.Reader
	limit int // the longest frame
	// fits, if set, is asked of a frame that has not arrived yet.
	fits func(n int) error
	// arrived, if set, counts the bytes.
	arrived *atomic.Int64
	buf     []byte
	at      int // buf[at:] is not consumed yet
}

// next returns the next frame, without its length, if it is there in full. The
// frame is valid until fill.
func (b *input) next() (frame []byte, ok bool, err error) {
	rest := b.buf[b.at:]
	if len(rest) < proto.FrameHeader {
		return nil, false, nil
	}
	n := int(int32(binary.BigEndian.Uint32(rest)))
	if n < 0 || n > b.limit {
		return nil, false, lengthError(n, b.limit, rest)
	}
	if len(rest)-proto.FrameHeader < n {
		if b.fits != nil {
			return nil, false, b.fits(n)
		}
		return nil, false, nil
	}
	b.at += proto.FrameHeader + n
	return rest[proto.FrameHeader : proto.FrameHeader+n : proto.FrameHeader+n], true, nil
}

// back undoes the last next.
func (b *input) back(frame []byte) { b.at -= proto.FrameHeader + len(frame) }

// fill reads what is there, at least one byte. The buffer grows with what has
// arrived, not with what a length announces.
func (b *input) fill() error {
	rest := len(b.buf) - b.at
	switch {
	case rest == 0 && cap(b.buf) > inLarge:
		b.buf = make([]byte, 0, inSmall)
	case b.at > 0:
		copy(b.buf, b.buf[b.at:])
		b.buf = b.buf[:rest]
	}
	b.at = 0
	if rest == cap(b.buf) {
		b.buf = append(make([]byte, 0, max(2*rest, inSmall)), b.buf...)
	}
	n, err := b.r.Read(b.buf[rest:cap(b.buf)])
	b.buf = b.buf[:rest+n]
	if n > 0 {
		if b.arrived != nil {
			b.arrived.Add(int64(n))
		}
		if rest == 0 && n == cap(b.buf) && n < inLarge {
			b.buf = append(make([]byte, 0, 2*n), b.buf...)
		}
		return nil
	}
	if err == nil {
		err = io.ErrNoProgress
	}
	return err
}

// shrink drops the buffer, and keeps only what has not been consumed.
func (b *input) shrink() { b.buf, b.at = append(make([]byte, 0, inSmall), b.buf[b.at:]...), 0 }

// begun reports whether there are bytes that were not consumed: a frame has begun to
// arrive.
func (b *input) begun() bool { return len(b.buf) > b.at }

// word returns the first four bytes if they may be a four-letter word. As the
// length of a frame they would be too much for any jute.maxbuffer.
func (b *input) word() (string, bool) {
	const n = 4
	rest := b.buf[b.at:]
	if len(rest) < n {
		return "", false
	}
	for _, ch := range rest[:n] {
		if ch < 'a' || ch > 'z' {
			return "", false
		}
	}
	return string(rest[:n]), true
}
