package journal

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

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
			return all, fmt.Errorf("%w: the writes from 0x%x to 0x%x are missing", ErrDamaged, int64(last)+1, int64(r.Before))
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
