package journal

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

const (
	block      = 4 << 10
	sector     = 512
	payload    = sector - crc32.Size // of a sector
	headLength = 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// format is a way to store entries.
type format struct {
	ownerMagic, recordMagic string
	payload                 int // how many bytes of a sector are not its checksum
}

var (
	current = format{"hqjF", "hqjR", payload}
	former  = format{"hqjf", "hqjr", sector}
)

// size is how many bytes of a file an entry with content of that length takes.
func (f format) size(length int) int64 {
	perBlock := int64(block / sector * f.payload)
	return (headLength + int64(length) + perBlock - 1) / perBlock * block
}

// Blank fills b, which consists of whole blocks, with what a file holds where nothing was written yet.
func Blank(b []byte) {
	clear(b)
	seal(b)
}

// seal writes the checksums of the sectors of b.
func seal(b []byte) {
	for s := range slices.Chunk(b, sector) {
		binary.BigEndian.PutUint32(s[payload:], crc32.Checksum(s[:payload], castagnoli))
	}
}

func sealed(s []byte) bool {
	return binary.BigEndian.Uint32(s[payload:]) == crc32.Checksum(s[:payload], castagnoli)
}

// encode writes an entry to b, which has the size for it.
func encode(b []byte, magic string, id uint64, content []byte) {
	clear(b)
	copy(b, magic)
	binary.BigEndian.PutUint64(b[8:], id)
	binary.BigEndian.PutUint32(b[16:], uint32(len(content)))
	binary.BigEndian.PutUint32(b[4:], entrySum(b, content))
	content = content[copy(b[headLength:payload], content):]
	for at := sector; len(content) > 0; at += sector {
		content = content[copy(b[at:at+payload], content):]
	}
	seal(b)
}

func entrySum(head, content []byte) uint32 {
	return crc32.Update(crc32.Checksum(head[8:headLength], castagnoli), castagnoli, content)
}

// entry is what a block begins with.
type entry struct {
	id      uint64
	content []byte
}

var (
	// errNone: no complete entry begins there, and nothing shows that there was one.
	errNone = errors.New("no entry")
	// errSector: a sector is not as it was written.
	errSector = errors.New("a sector is damaged")
)

// read returns the entry that begins at a block. Errors other than errNone and errSector are those of the disk.
func (f format) read(file File, magic string, at int64) (e entry, err error) {
	b, err := f.sectors(file, at, 1)
	if err != nil {
		return e, err
	}
	const most = 1 << 30
	length := binary.BigEndian.Uint32(b[16:])
	if string(b[:4]) != magic || length > most {
		return e, errNone
	}
	end := headLength + int(length)
	if end > len(b) {
		if b, err = f.sectors(file, at, (end+f.payload-1)/f.payload); err != nil {
			return e, err
		}
	}
	if entrySum(b, b[headLength:end]) != binary.BigEndian.Uint32(b[4:]) {
		return e, errNone
	}
	return entry{binary.BigEndian.Uint64(b[8:]), b[headLength:end]}, nil
}

// sectors returns the payload of n sectors.
func (f format) sectors(file File, at int64, n int) ([]byte, error) {
	b := make([]byte, n*sector)
	if got, err := file.ReadAt(b, at); got < len(b) {
		if errors.Is(err, io.EOF) {
			err = errNone
		}
		return nil, err
	}
	if f == former {
		return b, nil
	}
	for i := range n {
		s := b[i*sector:][:sector]
		switch {
		case sealed(s):
			copy(b[i*payload:], s[:payload])
		case at+int64(i)*sector < Size:
			return nil, errSector
		default: // a very large record was making the file longer, and nothing is blank there
			return nil, errNone
		}
	}
	return b[:n*payload], nil
}
