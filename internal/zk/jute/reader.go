package jute

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// ErrImplausible means that a value claims to be longer than Reader.MaxBuffer.
var ErrImplausible = errors.New("jute: a value claims an impossible length")

// Reader reads values in order from a stream of unknown length. After the first error, every method returns
// zero values.
type Reader struct {
	// MaxBuffer, unless it is 0, is the length in bytes above which a buffer or a string is ErrImplausible.
	MaxBuffer int

	in     io.Reader
	number [8]byte
	err    error
}

// maxPreallocBytes limits what a Reader allocates before the input has proved to be that long.
const maxPreallocBytes = 1 << 20

// NewReader returns a Reader that reads from in. It does not buffer, and reads a few bytes at a time.
func NewReader(in io.Reader) *Reader { return &Reader{in: in} }

// Err returns the first error, or nil. That is an error of the stream, ErrNegative, ErrImplausible, or the
// error passed to Fail. io.EOF means that the stream ended between two values.
func (r *Reader) Err() error { return r.err }

// Fail makes err the Reader's error unless it already has one.
func (r *Reader) Fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// take reads n bytes, at most 8. After an error it returns zeros.
func (r *Reader) take(n int) []byte {
	b := r.number[:n]
	if r.err == nil {
		_, r.err = io.ReadFull(r.in, b)
	}
	if r.err != nil {
		clear(b)
	}
	return b
}

// Byte reads a single byte.
func (r *Reader) Byte() byte { return r.take(1)[0] }

// Int reads a 4-byte int.
func (r *Reader) Int() int32 { return int32(binary.BigEndian.Uint32(r.take(4))) }

// Long reads an 8-byte long.
func (r *Reader) Long() int64 { return int64(binary.BigEndian.Uint64(r.take(8))) }

// Buffer reads a buffer, which the caller may keep. It returns nil for null.
func (r *Reader) Buffer() []byte {
	n := int(r.Int())
	switch {
	case r.err != nil || n == null:
		return nil
	case n < 0:
		r.err = ErrNegative
		return nil
	case r.MaxBuffer > 0 && n > r.MaxBuffer:
		r.err = fmt.Errorf("%w: %d bytes", ErrImplausible, n)
		return nil
	}
	b := make([]byte, 0, min(n, maxPreallocBytes))
	for len(b) < n {
		have := len(b)
		b = append(b, make([]byte, min(n-have, max(have, maxPreallocBytes)))...)
		if _, err := io.ReadFull(r.in, b[have:]); err != nil {
			r.err = unexpectedEOF(err)
			return nil
		}
	}
	return b
}

// unexpectedEOF turns io.EOF into io.ErrUnexpectedEOF, for a stream that ends within a value.
func unexpectedEOF(err error) error {
	if err == io.EOF { //nolint:errorlint // ReadFull returns it as it is
		return io.ErrUnexpectedEOF
	}
	return err
}

// String reads a string: valid UTF-8, "" for null.
func (r *Reader) String() string { return decodeUTF8(r.Buffer()) }
