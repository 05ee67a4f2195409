package journal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file scans the files after a crash, determines whether an acknowledged record may be missing, and copies the
// records that the store lacks to the store.

// ErrDamaged means that acknowledged records are or may be missing.
var ErrDamaged = errors.New("the journal is damaged")

// Store is a store.Store that can also read a single key.
type Store interface {
	store.Store
	// Get returns the value of key. ModRevision is 0 if the key does not exist.
	Get(ctx context.Context, key store.Key) (store.KV, error)
}

// PrefixOf returns the key prefix of the store to which the files belong, or "" if they are new. It returns an error
// only if a read failed and neither file yielded a prefix.
func PrefixOf(files [2]File) (prefix string, readErr error) {
	for _, f := range files {
		e, _, err := readOwner(f)
		if err == nil {
			return string(e.content), nil
		}
		if !errors.Is(err, errNoEntry) {
			readErr = err
		}
	}
	return "", readErr
}

// InUse reports whether meta, the value of record.MetaKey, indicates that the latest records may be in a journal.
func InUse(meta []byte) bool {
	_, err := record.FormatOf(meta)
	return errors.Is(err, record.ErrJournal)
}

// namesJournal reports whether meta names the journal with this id.
func namesJournal(meta []byte, id uint64) bool { return bytes.Equal(meta, record.JournalMeta(id)) }

// Check returns the error that Recover would return for a store with these values of record.MetaKey and record.HeadKey.
// InUse(meta) must be true.
func Check(files [2]File, meta, head []byte) error {
	_, err := missingRecords(files, meta, head)
	return err
}

// Recover copies the records that st lacks from the files to st, and returns the number of transactions in them. It
// does nothing if st does not name a journal. It never writes to the files, and may be interrupted and called again.
//
// The error matches record.ErrJournal if the files do not belong to the journal that st names. It matches ErrDamaged if
// records are or may be missing. In that case st receives the records before the gap, and still names the journal.
func Recover(ctx context.Context, files [2]File, st Store) (txns int, err error) {
	meta, err := st.Get(ctx, record.MetaKey)
	if err != nil || !InUse(meta.Value) {
		return 0, err
	}
	sealed := checksum.New(st)
	if _, err := sealed.Load(ctx, nil); err != nil { // verify first, or a new seal would hide damage
		return 0, err
	}
	at, err := st.Get(ctx, record.HeadKey)
	if err != nil {
		return 0, err
	}
	records, damage := missingRecords(files, meta.Value, at.Value)
	txn := store.Txn{Compares: []store.Compare{{Key: record.HeadKey, ModRevision: at.ModRevision}}}
	for _, r := range records {
		txn.Ops = r.Ops()
		rev, err := sealed.Commit(ctx, txn)
		if err != nil {
			return txns, fmt.Errorf("replay the journal into the store: %w", err)
		}
		txn.Compares[0].ModRevision = rev
		txns += r.Len()
	}
	if damage != nil {
		return txns, damage
	}
	txn.Ops = []store.Op{{Key: record.MetaKey, Value: record.FormatMeta()}}
	_, err = sealed.Commit(ctx, txn)
	return txns, err
}

// fullJoinedBytes is the size above which no more records are added to a joined record.
const fullJoinedBytes = 1 << 20

// missingRecords returns the records after head, joined into larger ones. It stops at the first that cannot be read.
func missingRecords(files [2]File, meta, head []byte) ([]*record.Joined, error) {
	last, err := record.DecodeHead(head)
	if err != nil {
		return nil, err
	}
	found, damage := scanFiles(files, meta)
	all, gap := chain(found, last.Zxid)
	return all, cmp.Or(damage, gap)
}

// chain sorts and joins the records after the zxid last. It stops at the first gap.
func chain(records []*record.Record, last znode.Zxid) (all []*record.Joined, err error) {
	records = slices.DeleteFunc(records, func(r *record.Record) bool { return r.Zxid <= last })
	slices.SortFunc(records, func(a, b *record.Record) int { return int(a.Zxid - b.Zxid) })
	for _, r := range records {
		if r.Before != last {
			return all, fmt.Errorf("%w: the writes from 0x%x to 0x%x are missing", ErrDamaged, int64(last)+1,
				int64(r.Before))
		}
		last = r.Zxid
		if n := len(all); n == 0 || all[n-1].Size() > fullJoinedBytes || !all[n-1].Add(r) {
			next := &record.Joined{}
			next.Add(r)
			all = append(all, next)
		}
	}
	return all, nil
}

// readOwner reads the first block of a file. It returns errNoEntry if that block was never written or is damaged.
func readOwner(file File) (entry, format, error) {
	if e, err := legacyFormat.read(file, legacyFormat.ownerMagic, 0); !errors.Is(err, errNoEntry) {
		return e, legacyFormat, err
	}
	e, err := currentFormat.read(file, currentFormat.ownerMagic, 0)
	if errors.Is(err, errBadSector) {
		err = errNoEntry
	}
	return e, currentFormat, err
}

// Prepared reports whether Start can use a file as it is. Any other file must first be filled by Blank, to Size bytes.
func Prepared(file File) bool {
	_, f, err := readOwner(file)
	return err == nil && f == currentFormat && checkLength(file) == nil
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
