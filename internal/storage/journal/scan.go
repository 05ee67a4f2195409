package journal

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
)

// readOwner reads the first block of a file. It returns errNoEntry if that block was never written or is damaged.
func readOwner(file File) (entry, format, error) {
	if e, err := former.read(file, former.ownerMagic, 0); !errors.Is(err, errNoEntry) {
		return e, former, err
	}
	e, err := current.read(file, current.ownerMagic, 0)
	if errors.Is(err, errBadSector) {
		err = errNoEntry
	}
	return e, current, err
}

// Prepared reports whether Start can use a file as it is. Any other file must first be filled by Blank, to Size bytes.
func Prepared(file File) bool {
	_, f, err := readOwner(file)
	return err == nil && f == current && checkLength(file) == nil
}

func checkLength(file File) error {
	n, err := file.ReadAt(make([]byte, 1), Size-1)
	switch {
	case n == 1:
		return nil
	case errors.Is(err, io.EOF):
		return errors.New("it was cut short")
	}
	return err
}

// location identifies a block in one of the files.
type location struct {
	file int
	at   int64
}

// scan collects the content of a journal's files.
type scan struct {
	records []*record.Record
	newest  *record.Record
	end     location   // the block after newest
	damaged []location // damaged blocks, at which an entry may have begun
}

// scanFiles returns the records of the journal that meta names. An error means that there may have been more.
func scanFiles(files [2]File, meta []byte) ([]*record.Record, error) {
	var s scan
	var errs [2]error
	for i, file := range files {
		errs[i] = s.read(i, file, meta)
	}
	if errors.Is(errs[0], errForeign) && errors.Is(errs[1], errForeign) {
		return nil, record.ErrJournal
	}
	for i, err := range errs {
		if err != nil {
			return s.records, fmt.Errorf("%w: file %d: %w", ErrDamaged, i, err)
		}
	}
	// A damaged record before the newest one shows up as a gap, if it is needed. A record after the newest one can
	// begin in only two places: right after it, or at the start of the other file.
	next := []location{{0, blockBytes}, {1, blockBytes}}
	if s.newest != nil {
		next[s.end.file] = s.end
	}
	for _, p := range next {
		if slices.Contains(s.damaged, p) {
			return s.records, fmt.Errorf("%w: file %d, byte %d: %w", ErrDamaged, p.file, p.at, errBadSector)
		}
	}
	return s.records, nil
}

var errForeign = errors.New("its first block is damaged, or belongs to another journal")

// read adds the records of one file. It stops at the first I/O error, because each failing read may take a long time.
func (s *scan) read(number int, file File, meta []byte) error {
	first, f, err := readOwner(file)
	if err != nil && !errors.Is(err, errNoEntry) {
		return err
	}
	owned := err == nil && namesJournal(meta, first.id)
	for at := int64(blockBytes); at < Size; {
		e, err := f.read(file, f.recordMagic, at)
		switch {
		case errors.Is(err, errBadSector):
			s.damaged = append(s.damaged, location{number, at})
		case err != nil && !errors.Is(err, errNoEntry):
			return err
		}
		if at += f.size(len(e.content)); err != nil || !namesJournal(meta, e.id) {
			continue
		}
		r, err := record.DecodeRecord(e.content)
		if err != nil {
			return err
		}
		if s.records = append(s.records, r); s.newest == nil || r.Zxid > s.newest.Zxid {
			s.newest, s.end = r, location{number, at}
		}
	}
	if !owned {
		return errForeign
	}
	return checkLength(file)
}
