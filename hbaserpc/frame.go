package hbaserpc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// preamble opens a connection: "HBas", the version and the way to authenticate,
// which is simple (RpcClient's and AuthMethod's codes).
const (
	preambleMagic = "HBas"
	version       = 0
	authSimple    = 0x50
	authKerberos  = 0x51
	preamble      = preambleMagic + "\x00\x50"
	// registryPreamble asks for the cluster's id instead, and nothing more
	// (RpcClient.REGISTRY_PREAMBLE_HEADER).
	registryPreamble = "Regist"
)

// noCall is the id of an answer to the connection itself, Java's -1.
const noCall = 1<<32 - 1

// defaultMaxFrame bounds a frame where the options do not, in bytes.
const defaultMaxFrame = 64 << 20

// firstRead is how much memory the mere length of a frame is worth.
const firstRead = 64 << 10

// frameGrowth is by which factor the buffer of a frame may exceed the bytes that have arrived.
const frameGrowth = 8

// readFrame reads what stands behind an int32 of its length. The memory it takes
// grows with what arrives, not with what is announced.
func readFrame(r io.Reader, most int) ([]byte, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if uint64(n) > uint64(most) {
		return nil, fmt.Errorf("%w: %d bytes, allowed are %d", ErrTooLarge, n, most)
	}
	var b []byte
	for len(b) < int(n) {
		larger := make([]byte, min(int64(n), max(firstRead, frameGrowth*int64(len(b)))))
		if _, err := io.ReadFull(r, larger[copy(larger, b):]); errors.Is(err, io.EOF) {
			return nil, io.ErrUnexpectedEOF
		} else if err != nil {
			return nil, err
		}
		b = larger
	}
	return b, nil
}

// appendFrame appends a frame of a header, a message if there is one, and a block.
func appendFrame(dst []byte, header, m Message, block []byte) []byte {
	at := len(dst)
	dst = appendDelimited(append(dst, 0, 0, 0, 0), header)
	if m != nil {
		dst = appendDelimited(dst, m)
	}
	dst = append(dst, block...)
	binary.BigEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
	return dst
}

// appendDelimited appends m behind its length.
func appendDelimited(dst []byte, m Message) []byte {
	at := len(dst)
	dst = m.Append(dst)
	var length [binary.MaxVarintLen64]byte
	return slices.Insert(dst, at, length[:binary.PutUvarint(length[:], uint64(len(dst)-at))]...)
}

// cut takes a message behind its length off the front.
func cut(b []byte) (m, rest []byte, err error) {
	m, n := protowire.ConsumeBytes(b)
	if n < 0 {
		return nil, nil, fmt.Errorf("%w: frame: %w", ErrMalformed, protowire.ParseError(n))
	}
	return m, b[n:], nil
}

// decodeFirst takes a message off the front and decodes it into m.
func decodeFirst(b []byte, m interface{ Decode(b []byte) error }) (rest []byte, err error) {
	first, rest, err := cut(b)
	if err != nil {
		return nil, err
	}
	return rest, m.Decode(first)
}

// behind takes the block off the end of a frame, of which nothing else may be left.
func behind(rest []byte, length int) (Block, error) {
	if max(length, 0) != len(rest) {
		return nil, fmt.Errorf("%w: %d bytes behind the message, %d are announced", ErrMalformed, len(rest), max(length, 0))
	}
	return decodeBlock(rest)
}
