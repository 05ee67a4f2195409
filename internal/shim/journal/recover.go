package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hquorum/hquorum/internal/shim/checksum"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// ErrDamaged: records that were answered are missing.
var ErrDamaged = errors.New("the journal is damaged")

// Store is one that can be asked for a key.
type Store interface {
	store.Store
	// Get returns what key holds; its ModRevision is 0 if there is no such key.
	Get(ctx context.Context, key store.Key) (store.KV, error)
}

// PrefixOf returns that of the store that the files belong to; empty: they are new.
func PrefixOf(files [2]File) (string, error) {
	for _, f := range files {
		e, err := read(f, ownerMagic, 0)
		switch {
		case err == nil:
			return string(e.content), nil
		case !errors.Is(err, errNone) && !errors.Is(err, io.EOF):
			return "", err
		}
	}
	return "", nil
}

// Recover brings the records to st that it lacks, and returns how many transactions these had. It does nothing if st
// knows of no journal. The error matches record.ErrJournal if the files are not those of the journal that st knows of, and
// ErrDamaged if records are missing; then st gets those before. It may be interrupted and called again.
func Recover(ctx context.Context, files [2]File, st Store) (txns int, err error) {
	meta, err := st.Get(ctx, record.MetaKey)
	if err != nil || !errors.Is(formatError(meta.Value), record.ErrJournal) {
		return 0, err
	}
	sealed := checksum.New(st)
	if _, err := sealed.Load(ctx, nil); err != nil { // a new seal must not cover up damage
		return 0, err
	}
	at, err := st.Get(ctx, record.HeadKey)
	if err != nil {
		return 0, err
	}
	head, err := record.DecodeHead(at.Value)
	if err != nil {
		return 0, err
	}
	records, damage := missing(files, meta.Value, head.Zxid)
	txn := store.Txn{Compares: []store.Compare{{Key: record.HeadKey, ModRevision: at.ModRevision}}}
	for _, r := range records {
		txn.Ops = r.Ops()
		rev, err := sealed.Commit(ctx, txn)
		if err != nil {
			return txns, fmt.Errorf("bring the journal to the store: %w", err)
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

func formatError(meta []byte) error {
	_, err := record.FormatOf(meta)
	return err
}

// joined is from how many bytes on a record gets no more.
const joined = 1 << 20

// missing returns the records behind a zxid, joined to larger ones, up to the first that cannot be had.
func missing(files [2]File, meta []byte, last znode.Zxid) (all []*record.Joined, err error) {
	var found []entry
	owned := false
	for _, f := range files {
		owner, err := read(f, ownerMagic, 0)
		if err == nil && slices.Equal(record.JournalMeta(owner.id), meta) {
			owned = true
		}
		for at := int64(block); !errors.Is(err, io.EOF); {
			var e entry
			if e, err = read(f, entryMagic, at); err != nil {
				at += block // if it was needed, the chain has a gap
				continue
			}
			at += blocks(len(e.content))
			if slices.Equal(record.JournalMeta(e.id), meta) {
				found = append(found, e)
			}
		}
	}
	if !owned {
		return nil, record.ErrJournal
	}
	return chain(found, last)
}

// chain puts entries in order, up to the first that is missing.
func chain(found []entry, last znode.Zxid) (all []*record.Joined, err error) {
	var records []*record.Record
	for _, e := range found {
		r, err := record.DecodeRecord(e.content)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if r.Zxid > last {
			records = append(records, r)
		}
	}
	slices.SortFunc(records, func(a, b *record.Record) int { return int(a.Zxid - b.Zxid) })
	for _, r := range records {
		if r.Before != last {
			return all, fmt.Errorf("%w: the writes from 0x%x to 0x%x are missing", ErrDamaged, int64(last)+1, int64(r.Before))
		}
		last = r.Zxid
		if n := len(all); n == 0 || all[n-1].Size() > joined || !all[n-1].Add(r) {
			next := &record.Joined{}
			next.Add(r)
			all = append(all, next)
		}
	}
	return all, nil
}
