package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/shim/checksum"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options are what a Save is told.
type Options struct {
	Prefix  string  // of the store's keys, for the header
	Version string  // of this hquorum, likewise
	Packing Packing // Gzip if empty
	// Progress is told now and then how many records were done; nil: nobody is.
	Progress func(records int)
	// Made is the time that the snapshot is of; now if it is zero.
	Made time.Time
	// Served, if set, is the tree of a running server. It is saved instead if the stored one is damaged.
	Served *replica.Replica
}

// made is Made as the header has it.
func (o Options) made() time.Time {
	return cmp.Or(o.Made, time.Now()).UTC().Truncate(time.Millisecond)
}

// progressEvery is how many records go by between two reports.
const progressEvery = 4096

func (o Options) progress(records int) {
	if o.Progress != nil && records%progressEvery == 0 {
		o.Progress(records)
	}
}

// Save writes the tree in st to out, as it is at one revision. Servers go on. What
// is of this moment only is left out: who writes, the secret that servers share, the
// queues of candidates, the last events.
//
// If it fails, out tells its reader so. The error matches ErrNothing, ErrChanged,
// record.ErrRestoring, record.ErrVersion, record.ErrDamaged or one of package store.
func Save(ctx context.Context, st store.Store, out io.Writer, o Options) (Info, error) {
	w, err := NewWriter(out, Header{
		Made: o.made(), Prefix: o.Prefix, Cluster: Hex(st.ClusterID()), Hquorum: o.Version, Origin: FromHquorum, Packing: o.Packing,
	})
	if err != nil {
		return Info{}, err
	}
	info, err := save(ctx, st, w, o)
	if err != nil {
		_ = w.Fail(err) // out may be what failed
	}
	return info, err
}

// Again reports whether a Save, or a Read of what a server saved, that failed so can
// be tried again: history went faster than the save, for example.
func Again(err error) bool {
	return errors.Is(err, store.ErrCompacted) || errors.Is(err, ErrUnfinished) || errors.Is(err, ErrChanged)
}

func save(ctx context.Context, st store.Store, w *Writer, o Options) (Info, error) {
	c, err := load(ctx, st)
	if errors.Is(err, record.ErrDamaged) && o.Served != nil {
		c, err = rescue(ctx, st, o.Served)
	}
	switch {
	case errors.Is(err, replica.ErrFormat):
		return saveFormer(ctx, st, w, o)
	case err != nil:
		return Info{}, err
	case !c.born:
		return Info{}, fmt.Errorf("%w: below %s", ErrNothing, o.Prefix)
	}
	var rev int64
	var last znode.Zxid
	var tree []replica.Format1Record
	c.tree.View(func(v *replica.View) { rev, last, tree = int64(v.Revision()), v.Zxid(), v.Format1Records() })
	base := baseOf(last, rev)
	c.others = append(c.others, about(w.header.Made.UnixMilli(), base, st.ClusterID())...)
	slices.SortFunc(c.others, func(a, b Record) int { return strings.Compare(a.Key, b.Key) })
	if err := w.merge(ctx, tree, c.others, o); err != nil {
		return Info{}, err
	}
	w.totals.Format = record.Format
	return w.Close(rev, base, last)
}

// baseOf returns the zxid base that a tree of the first release needs so that its zxids go on
// above last at that revision.
func baseOf(last znode.Zxid, revision int64) znode.Zxid {
	return max(last-znode.LastZxid(0, revision)+znode.MaxPosition, 0) &^ znode.MaxPosition
}

// about returns what the first release keeps of a tree as a whole, and the present format does not.
func about(now int64, base znode.Zxid, cluster uint64) []Record {
	return []Record{
		{Key: record.ClockKey, Value: record.Clock{Time: now}.Append(nil)},
		{Key: record.MetaKey, Value: record.Meta{Base: base, Cluster: cluster, Time: now}.Append(nil)},
	}
}

// merge puts the records of the tree and the others, both in the order of their keys.
func (w *Writer) merge(ctx context.Context, tree []replica.Format1Record, others []Record, o Options) error {
	put := func(r Record) error {
		o.progress(w.totals.Records)
		return errors.Join(ctx.Err(), w.Put(r))
	}
	for _, r := range tree {
		for len(others) > 0 && others[0].Key < r.Key {
			if err := put(others[0]); err != nil {
				return err
			}
			others = others[1:]
		}
		if err := put(Record{Key: r.Key, Value: r.Append(nil)}); err != nil {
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

// loaded is a store of the present format.
type loaded struct {
	tree *replica.Replica
	born bool // there is a tree
	// others are the keys that are none of hquorum's servers, and on no lease.
	others []Record
}

// load reads all that is in st. The error matches replica.ErrFormat if that is of the first
// release.
func load(ctx context.Context, st store.Store) (*loaded, error) {
	l := &loaded{tree: replica.New(zerolog.Nop(), replica.Hooks{})} // servers say what is wrong with it
	return l, l.tree.Load(func(each func(store.KV) error) (store.Revision, error) {
		return checksum.New(st).Load(ctx, func(kv store.KV) error {
			kind, _, _ := record.ParseKey(string(kv.Key))
			l.born = l.born || kind == record.KindMeta
			switch {
			case ctx.Err() != nil:
				return ctx.Err()
			case kind != record.KindOther:
				return each(kv)
			case kv.Lease == 0:
				l.others = append(l.others, recordOf(kv))
			}
			return nil
		})
	})
}

// rescue takes the tree from a server's memory, and from st the tables that are intact.
func rescue(ctx context.Context, st store.Store, served *replica.Replica) (*loaded, error) {
	l := &loaded{tree: served, born: true}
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

// saveFormer saves a store of the first release, whose records are those of a snapshot.
func saveFormer(ctx context.Context, st store.Store, w *Writer, o Options) (Info, error) {
	var meta record.Meta
	rev, err := st.Load(ctx, func(kv store.KV) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if passing(kv) {
			return nil
		}
		if kv.Key == record.MetaKey {
			format, err := record.FormatOf(kv.Value)
			if err != nil || format == record.Format { // it was another one a moment ago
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
	return w.Close(int64(rev), meta.Base, znode.LastZxid(meta.Base, int64(rev)))
}

// passing reports whether kv means something to the servers and clients of this
// moment only.
func passing(kv store.KV) bool {
	switch kind, _, _ := record.ParseKey(string(kv.Key)); kind {
	case record.KindNode, record.KindSession:
		return false
	case record.KindCounter, record.KindArrival, record.KindDeparture, record.KindMeta, record.KindClock, record.KindOther:
		return kv.Lease != 0
	default:
		return true
	}
}
