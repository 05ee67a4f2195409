package journal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/shim/checksum"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// ErrDamaged: records that were answered are missing, or may be.
var ErrDamaged = errors.New("the journal is damaged")

// Store is one that can be asked for a key.
type Store interface {
	store.Store
	// Get returns what key holds; its ModRevision is 0 if there is no such key.
	Get(ctx context.Context, key store.Key) (store.KV, error)
}

// PrefixOf returns that of the store that the files belong to; empty: they are new.
func PrefixOf(files [2]File) (prefix string, unread error) {
	for _, f := range files {
		e, _, err := owner(f)
		if err == nil {
			return string(e.content), nil
		}
		if !errors.Is(err, errNone) {
			unread = err
		}
	}
	return "", unread
}

// InUse reports whether meta, the value of record.MetaKey, says that the last records may be in a journal.
func InUse(meta []byte) bool {
	_, err := record.FormatOf(meta)
	return errors.Is(err, record.ErrJournal)
}

// names reports whether meta names the journal of that id.
func names(meta []byte, id uint64) bool { return bytes.Equal(meta, record.JournalMeta(id)) }

// Check returns the error that Recover would return for a store with these values of record.MetaKey, which is InUse,
// and record.HeadKey.
func Check(files [2]File, meta, head []byte) error {
	_, err := missing(files, meta, head)
	return err
}

// Recover brings the records to st that it lacks, and returns how many transactions these had. It does nothing if st
// knows of no journal. The error matches record.ErrJournal if the files are not those of the journal that st knows of,
// and ErrDamaged if records are or may be missing. Then st gets those before, and still knows of the journal. Recover
// never writes to the files. It may be interrupted and called again.
func Recover(ctx context.Context, files [2]File, st Store) (txns int, err error) {
	meta, err := st.Get(ctx, record.MetaKey)
	if err != nil || !InUse(meta.Value) {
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
	records, damage := missing(files, meta.Value, at.Value)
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

// joined is from how many bytes on a record gets no more.
const joined = 1 << 20

// missing returns the records after head, joined to larger ones, up to the first that cannot be had.
func missing(files [2]File, meta, head []byte) ([]*record.Joined, error) {
	last, err := record.DecodeHead(head)
	if err != nil {
		return nil, err
	}
	found, damage := scanFiles(files, meta)
	all, gap := chain(found, last.Zxid)
	return all, cmp.Or(damage, gap)
}

// chain puts the records after a zxid in order, up to the first that is missing.
func chain(records []*record.Record, last znode.Zxid) (all []*record.Joined, err error) {
	records = slices.DeleteFunc(records, func(r *record.Record) bool { return r.Zxid <= last })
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
