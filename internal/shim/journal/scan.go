package journal

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hquorum/hquorum/internal/shim/record"
)

// owner reads the first block of a file. The error is errNone where nobody has written it.
func owner(file File) (entry, format, error) {
	if e, err := former.read(file, former.ownerMagic, 0); !errors.Is(err, errNone) {
		return e, former, err
	}
	e, err := current.read(file, current.ownerMagic, 0)
	if errors.Is(err, errSector) {
		err = errNone
	}
	return e, current, err
}

// Prepared reports whether Start can use a file as it is. Any other file needs Size bytes of Blank first.
func Prepared(file File) bool {
	_, f, err := owner(file)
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

// place is a block of one of the files.
type place struct {
	file int
	at   int64
}

// scan is what the files of a journal hold.
type scan struct {
	records []*record.Record
	newest  *record.Record
	end     place   // of newest
	damaged []place // where an entry may have begun
}

// scanFiles returns the records of the journal that meta names. The error says why there may have been more.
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
	// A damaged record before the newest one shows as a gap, if it is needed. One after it can begin in two places.
	next := []place{{0, block}, {1, block}}
	if s.newest != nil {
		next[s.end.file] = s.end
	}
	for _, p := range next {
		if slices.Contains(s.damaged, p) {
			return s.records, fmt.Errorf("%w: file %d, byte %d: %w", ErrDamaged, p.file, p.at, errSector)
		}
	}
	return s.records, nil
}

var errForeign = errors.New("its first block is damaged, or belongs to another journal")

// read adds what a file holds. It stops at the first error of the disk, which may take long over each.
func (s *scan) read(number int, file File, meta []byte) error {
	first, f, err := owner(file)
	if err != nil && !errors.Is(err, errNone) {
		return err
	}
	owned := err == nil && names(meta, first.id)
	for at := int64(block); at < Size; {
		e, err := f.read(file, f.recordMagic, at)
		switch {
		case errors.Is(err, errSector):
			s.damaged = append(s.damaged, place{number, at})
		case err != nil && !errors.Is(err, errNone):
			return err
		}
		if at += f.size(len(e.content)); err != nil || !names(meta, e.id) {
			continue
		}
		r, err := record.DecodeRecord(e.content)
		if err != nil {
			return err
		}
		if s.records = append(s.records, r); s.newest == nil || r.Zxid > s.newest.Zxid {
			s.newest, s.end = r, place{number, at}
		}
	}
	if !owned {
		return errForeign
	}
	return checkLength(file)
}
