package hbaserpc

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// LatestTimestamp stands in a cell for the time when the server writes it
// (HConstants.LATEST_TIMESTAMP).
const LatestTimestamp = math.MaxInt64

// CellType is Cell.proto's CellType, KeyValue.Type.
type CellType uint8

// The types that are stored. The delete types say what they hide.
const (
	CellPut                 CellType = 4
	CellDelete              CellType = 8  // one version
	CellDeleteFamilyVersion CellType = 10 // all columns of the family at one timestamp
	CellDeleteColumn        CellType = 12 // all versions up to the timestamp
	CellDeleteFamily        CellType = 14 // all of the family up to the timestamp
)

// Cell is one version of one column of a row.
type Cell struct {
	Row, Family, Qualifier []byte
	Timestamp              int64 // milliseconds since the Unix epoch, or LatestTimestamp
	Type                   CellType
	Value                  []byte
}

// Append implements Message. Cells are written and read by hand, since a scan has
// thousands of them and generated code allocates memory for most of their fields.
func (m *Cell) Append(dst []byte) []byte {
	text := func(num protowire.Number, b []byte) {
		dst = protowire.AppendBytes(protowire.AppendTag(dst, num, protowire.BytesType), b)
	}
	number := func(num protowire.Number, n uint64) {
		dst = protowire.AppendVarint(protowire.AppendTag(dst, num, protowire.VarintType), n)
	}
	text(1, m.Row)
	text(2, m.Family)
	text(3, m.Qualifier)
	number(4, uint64(m.Timestamp))
	number(5, uint64(m.Type))
	text(6, m.Value)
	return dst
}

// Decode implements Message. Tags are dropped.
func (m *Cell) Decode(b []byte) error {
	texts := [...]*[]byte{1: &m.Row, 2: &m.Family, 3: &m.Qualifier, 6: &m.Value}
	for len(b) > 0 {
		num, typ, head := protowire.ConsumeTag(b)
		if head < 0 {
			return fmt.Errorf("%w: Cell: %w", ErrMalformed, protowire.ParseError(head))
		}
		size := protowire.ConsumeFieldValue(num, typ, b[head:])
		if size < 0 {
			return fmt.Errorf("%w: Cell, field %d: %w", ErrMalformed, num, protowire.ParseError(size))
		}
		value := b[head : head+size]
		b = b[head+size:]
		switch {
		case typ == protowire.BytesType && int(num) < len(texts) && texts[num] != nil:
			text, _ := protowire.ConsumeBytes(value)
			*texts[num] = text[:len(text):len(text)]
		case typ == protowire.VarintType && num == 4:
			n, _ := protowire.ConsumeVarint(value)
			m.Timestamp = int64(n)
		case typ == protowire.VarintType && num == 5:
			n, _ := protowire.ConsumeVarint(value)
			m.Type = CellType(n)
		}
	}
	if m.Row == nil {
		return fmt.Errorf("%w: a cell without a row", ErrMalformed)
	}
	return nil
}

// The sizes of KeyValue's parts.
const (
	lengthSize = 4
	// keyFixed is what a key holds besides row, family and qualifier: the lengths
	// of row and family, timestamp and type.
	keyFixed = 2 + 1 + 8 + 1
)

// appendBlock appends cells as KeyValueCodec writes them: each behind its length,
//
//	int32 key length | int32 value length |
//	int16 length, row | int8 length, family | qualifier | int64 timestamp | int8 type |
//	value
func appendBlock(dst []byte, cells []Cell) []byte {
	for i := range cells {
		c := &cells[i]
		key := keyFixed + len(c.Row) + len(c.Family) + len(c.Qualifier)
		dst = binary.BigEndian.AppendUint32(dst, uint32(2*lengthSize+key+len(c.Value)))
		dst = binary.BigEndian.AppendUint32(dst, uint32(key))
		dst = binary.BigEndian.AppendUint32(dst, uint32(len(c.Value)))
		dst = binary.BigEndian.AppendUint16(dst, uint16(len(c.Row)))
		dst = append(dst, c.Row...)
		dst = append(dst, byte(len(c.Family)))
		dst = append(dst, c.Family...)
		dst = append(dst, c.Qualifier...)
		dst = binary.BigEndian.AppendUint64(dst, uint64(c.Timestamp))
		dst = append(dst, byte(c.Type))
		dst = append(dst, c.Value...)
	}
	return dst
}

// checkCells says whether the cells fit into a block: a row has at most 32,767
// bytes, a family 127.
func checkCells(cells []Cell) error {
	for i := range cells {
		if len(cells[i].Row) > math.MaxInt16 || len(cells[i].Family) > math.MaxInt8 {
			return fmt.Errorf("%w: a cell with a row of %d bytes and a family of %d", ErrMalformed, len(cells[i].Row), len(cells[i].Family))
		}
	}
	return nil
}

// decodeBlock reads what appendBlock writes. The cells share b. What follows a
// value, tags, is dropped.
func decodeBlock(b []byte) ([]Cell, error) {
	cells := slices.Grow([]Cell(nil), countCells(b))
	for len(b) > 0 {
		if len(b) < lengthSize {
			return nil, brokenCell(len(cells), "%d bytes are left", len(b))
		}
		n := binary.BigEndian.Uint32(b)
		if b = b[lengthSize:]; uint64(n) > uint64(len(b)) {
			return nil, brokenCell(len(cells), "%d bytes of %d", len(b), n)
		}
		var c Cell
		if why := c.readKeyValue(b[:n:n]); why != "" {
			return nil, brokenCell(len(cells), "%s", why)
		}
		cells, b = append(cells, c), b[n:]
	}
	return cells, nil
}

// countCells counts the cells of a block, up to the first whose length is impossible.
func countCells(b []byte) (count int) {
	for ; len(b) >= lengthSize; count++ {
		n := binary.BigEndian.Uint32(b)
		if b = b[lengthSize:]; n < 2*lengthSize+keyFixed || uint64(n) > uint64(len(b)) {
			break
		}
		b = b[n:]
	}
	return count
}

func brokenCell(i int, format string, args ...any) error {
	return fmt.Errorf("%w: cell %d: %s", ErrMalformed, i, fmt.Sprintf(format, args...))
}

func (m *Cell) readKeyValue(b []byte) (why string) {
	if len(b) < 2*lengthSize {
		return "no lengths"
	}
	keySize, valueSize := uint64(binary.BigEndian.Uint32(b)), uint64(binary.BigEndian.Uint32(b[lengthSize:]))
	if b = b[2*lengthSize:]; keySize < keyFixed || keySize+valueSize > uint64(len(b)) {
		return fmt.Sprintf("a key of %d and a value of %d in %d bytes", keySize, valueSize, len(b))
	}
	key, end := b[:keySize], keySize+valueSize
	m.Value = b[keySize:end:end]
	m.Type = CellType(key[keySize-1])
	m.Timestamp = int64(binary.BigEndian.Uint64(key[keySize-9:]))
	names := key[: keySize-9 : keySize-9]
	row := int(binary.BigEndian.Uint16(names))
	if row > len(names)-3 {
		return fmt.Sprintf("a row of %d bytes", row)
	}
	m.Row, names = names[2:2+row:2+row], names[2+row:]
	family := int(names[0])
	if family > len(names)-1 {
		return fmt.Sprintf("a family of %d bytes", family)
	}
	m.Family, m.Qualifier = names[1:1+family:1+family], names[1+family:]
	return ""
}

// Block is the cells that came behind a message. What refers to them takes its
// share from the front.
type Block []Cell

// Take takes the next n cells. The error matches ErrMalformed if there are fewer.
func (b *Block) Take(n int) ([]Cell, error) {
	if n < 0 || n > len(*b) {
		return nil, fmt.Errorf("%w: %d cells of the %d behind the message", ErrMalformed, n, len(*b))
	}
	cells := (*b)[:n:n]
	*b = (*b)[n:]
	return cells, nil
}
