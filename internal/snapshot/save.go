package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file saves a store's tree as a snapshot. If the stored tree is damaged or gone, it can save the tree in a
// running server's memory instead.

// Options configures Save and SaveTree.
type Options struct {
	Prefix  string  // the prefix of the store's keys, for the header
	Version string  // hquorum's version, for the header
	Packing Packing // Gzip if empty
	// Progress, if set, is called periodically with the number of records written.
	Progress func(records int)
	// Made is the time of the snapshot. The zero value means now.
	Made time.Time
	// Served, if set, is the tree of a running server. It is saved instead if the stored one is damaged or gone,
	// or if Rescue is set.
	Served *replica.Replica
	Rescue bool
	// Replaced means that the store's content cannot be trusted, so only Served is saved.
	Replaced bool
	// Advice is added to the error if the store cannot be read.
	Advice string
}

// made returns Made in the form that the header stores.
func (o Options) made() time.Time {
	return cmp.Or(o.Made, time.Now()).UTC().Truncate(time.Millisecond)
}

// recordsPerReport is the number of records between two calls of Progress.
const recordsPerReport = 4096

func (o Options) progress(records int) {
	if o.Progress != nil && records%recordsPerReport == 0 {
		o.Progress(records)
	}
}

// Save writes the tree in st to out, as it is at one revision. Servers keep running. Save leaves out
// transient state: the writer's identity, the servers' shared secret, the election queues, and the last
// events.
//
// If Save fails, it marks the output as failed, so that a reader notices. The error matches ErrNothing,
// ErrChanged, record.ErrRestoring, record.ErrVersion, record.ErrDamaged or an error of package store.
func Save(ctx context.Context, st store.Store, out io.Writer, o Options) (Info, error) {
	w, err := NewWriter(out, Header{
		Made: o.made(), Prefix: o.Prefix, Cluster: Hex(st.ClusterID()), Hquorum: o.Version, Origin: FromHquorum,
		Packing: o.Packing,
	})
	if err != nil {
		return Info{}, err
	}
	info, err := save(ctx, st, w, o)
	if err != nil {
		_ = w.Fail(err) // writing to out may be what failed
	}
	return info, err
}

// Retryable reports whether it is worth retrying a Save, or a Read of a server's snapshot, that failed with err.
// For example, etcd may have compacted the revision during the save.
func Retryable(err error) bool {
	return errors.Is(err, store.ErrCompacted) || errors.Is(err, ErrUnfinished) || errors.Is(err, ErrChanged)
}

func save(ctx context.Context, st store.Store, w *Writer, o Options) (Info, error) {
	c, err := o.chooseTree(ctx, st)
	switch {
	case errors.Is(err, replica.ErrFormat):
		return saveFormat1(ctx, st, w, o)
	case err != nil:
		return Info{}, fmt.Errorf("%w%s", err, o.Advice)
	case !c.exists:
		return Info{}, fmt.Errorf("%w: below %s", ErrNothing, o.Prefix)
	}
	w.totals.FromMemory, w.totals.Format, w.totals.CanReturn = c.tree == o.Served, record.Format, c.tree.CanReturn()
	var rev int64
	var last znode.Zxid
	var tree iter.Seq2[string, []byte]
	c.tree.View(func(v *replica.View) { rev, last, tree = int64(v.Revision()), v.Zxid(), v.Format1Records() })
	base := baseOf(last, rev)
	c.others = append(c.others, format1Globals(w.header.Made.UnixMilli(), base, st.ClusterID())...)
	slices.SortFunc(c.others, func(a, b Record) int { return strings.Compare(a.Key, b.Key) })
	if err := w.merge(ctx, tree, c.others, o); err != nil {
		return Info{}, err
	}
	return w.Close(rev, base, last)
}

// baseOf returns the zxid base with which a tree of build 70f9f03, at that revision, continues above last.
func baseOf(last znode.Zxid, revision int64) znode.Zxid {
	return max(last-record.LastZxid(0, revision)+record.MaxPosition, 0) &^ record.MaxPosition
}

// format1Globals returns the records about the whole tree that build 70f9f03 needs and the current format
// lacks.
func format1Globals(now int64, base znode.Zxid, cluster uint64) []Record {
	return []Record{
		{Key: record.ClockKey, Value: record.Clock{Time: now}.Append(nil)},
		{Key: record.MetaKey, Value: record.Meta{Base: base, Cluster: cluster, Time: now}.Append(nil)},
	}
}

// merge writes the records of tree and others in key order. Both must be sorted.
func (w *Writer) merge(ctx context.Context, tree iter.Seq2[string, []byte], others []Record, o Options) error {
	put := func(r Record) error {
		o.progress(w.totals.Records)
		return errors.Join(ctx.Err(), w.Put(r))
	}
	for key, value := range tree {
		for len(others) > 0 && others[0].Key < key {
			if err := put(others[0]); err != nil {
				return err
			}
			others = others[1:]
		}
		if err := put(Record{Key: key, Value: value}); err != nil {
			return err
		}
	}
	for _, r := range others {
		if err := put(r); err != nil {
			return err
		}
	}
	return nil
}

// storeContent is the content of a store in the current format.
type storeContent struct {
	tree   *replica.Replica
	exists bool // the store holds a tree
	// others holds the keys that do not belong to hquorum's servers and have no lease.
	others []Record
}

// load reads everything in st. The error matches replica.ErrFormat if the data is of build 70f9f03.
func load(ctx context.Context, st store.Store) (*storeContent, error) {
	l := &storeContent{tree: replica.New(zerolog.Nop(), replica.Hooks{})} // no log: the servers report problems
	return l, l.tree.Load(func(each func(store.KV) error) (store.Revision, error) {
		return checksum.New(st).Load(ctx, func(kv store.KV) error {
			kind, _, _ := record.ParseKey(string(kv.Key))
			l.exists = l.exists || kind == record.KindMeta
			switch {
			case ctx.Err() != nil:
				return ctx.Err()
			case kind != record.KindOther:
				return each(kv)
			case kv.Lease == 0 && !isPendingSurviveNote(kv):
				l.others = append(l.others, recordOf(kv))
			}
			return nil
		})
	})
}

// isPendingSurviveNote reports whether kv is the note with which `member survive` ends all sessions at the next start.
// Snapshots omit it, and leave that decision to the restore. Otherwise a build that ignores the note would keep it, and
// the sessions would end at some later upgrade.
func isPendingSurviveNote(kv store.KV) bool {
	loss, ok := rollback.Losses.Decode(kv)
	return ok && loss.Survived && !loss.Settled
}

// chooseTree returns the stored tree, or the served one if there is proof that the store has lost it.
func (o Options) chooseTree(ctx context.Context, st store.Store) (*storeContent, error) {
	if o.Replaced {
		return &storeContent{tree: o.Served, exists: true}, nil
	}
	if o.Served == nil {
		return load(ctx, st)
	}
	release, err := o.Served.ReserveCopy(ctx)
	if err != nil {
		return nil, err
	}
	defer release() // before the file is written, so that a slow reader delays no other snapshot or check
	c, err := load(ctx, st)
	if o.Rescue || errors.Is(err, record.ErrDamaged) || err == nil && !c.exists {
		return rescue(ctx, st, o.Served)
	}
	return c, err
}

// rescue takes the tree from a server's memory, and the intact tables from st.
func rescue(ctx context.Context, st store.Store, served *replica.Replica) (*storeContent, error) {
	l := &storeContent{tree: served, exists: true}
	_, err := st.Load(ctx, func(kv store.KV) error {
		if checksum.IsTable(kv.Key) && checksum.Intact(kv.Value) {
			l.others = append(l.others, recordOf(kv))
		}
		return nil
	})
	return l, err
}

func recordOf(kv store.KV) Record {
	return Record{Key: string(kv.Key), Value: kv.Value, Revision: int64(kv.ModRevision)}
}

// saveFormat1 saves a store of build 70f9f03, whose records already have the snapshot's format.
func saveFormat1(ctx context.Context, st store.Store, w *Writer, o Options) (Info, error) {
	var meta record.Meta
	rev, err := st.Load(ctx, func(kv store.KV) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if transient(kv) {
			return nil
		}
		if kv.Key == record.MetaKey {
			format, err := record.FormatOf(kv.Value)
			if err != nil || format == record.Format { // the format has just changed
				return fmt.Errorf("%w: %s", ErrChanged, kv.Key)
			}
			if meta, err = record.DecodeMeta(kv.Value); err != nil {
				return fmt.Errorf("%s: %w", kv.Key, err)
			}
		}
		o.progress(w.totals.Records)
		return w.Put(recordOf(kv))
	})
	if err != nil {
		return Info{}, err
	}
	return w.Close(int64(rev), meta.Base, record.LastZxid(meta.Base, int64(rev)))
}

// transient reports whether kv matters only to the servers and clients that are running now.
func transient(kv store.KV) bool {
	switch kind, _, _ := record.ParseKey(string(kv.Key)); kind {
	case record.KindNode, record.KindSession:
		return false
	case record.KindCounter, record.KindArrival, record.KindDeparture, record.KindMeta, record.KindClock,
		record.KindOther:
		return kv.Lease != 0
	default:
		return true
	}
}

// Progress returns a function that logs progress, at most every two seconds. format has one verb, for n/unit.
func Progress(log zerolog.Logger, format string, unit int) func(n int) {
	last := time.Now()
	return func(n int) {
		if time.Since(last) > 2*time.Second {
			last = time.Now()
			log.Info().Msgf(format, n/unit)
		}
	}
}
