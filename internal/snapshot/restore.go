package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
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

// This file restores a snapshot. It reads the whole tree into memory, marks the store as being restored, deletes the
// old keys, writes the new ones in batches, and finally replaces the marker. No server loads the store while the marker
// is there.

// RestoreOptions configures Restore and RestoreTree.
type RestoreOptions struct {
	Prefix string // the prefix of the store's keys, for messages
	// Clear deletes everything below the prefix first.
	Clear bool
	// KeepSessions also restores the sessions and their ephemeral znodes. They expire unless their clients
	// come back. Use it only if nothing was written after the snapshot: a client that has seen later writes
	// and keeps its session never learns that they were undone, and its watches do not fire.
	KeepSessions bool
	// Source, for RestoreTree, marks the tree as a copy of a running ZooKeeper, whose later transactions will
	// follow.
	Source *record.CopySource
	// While lists conditions that must hold when the restore begins. Otherwise the error matches ErrChanged.
	While []store.Compare
	// DryRun changes nothing.
	DryRun bool
	// Alone means that no other process can reach the store, so the check for running servers is skipped.
	Alone bool
	// Log receives status messages. Progress, if set, is called with the number of bytes written so far.
	Log      zerolog.Logger
	Progress func(bytes int)
}

// Report describes what Restore did, or would do.
type Report struct {
	Info Info `json:"snapshot"`
	// Deleted counts the keys that existed before. Resumed means that an interrupted restore had left them.
	Deleted int  `json:"deleted"`
	Resumed bool `json:"resumed"`
	// Sessions and Ephemerals count what was restored, and DroppedEphemerals the ephemeral znodes that were not.
	Sessions          int `json:"sessions"`
	Ephemerals        int `json:"ephemerals"`
	DroppedEphemerals int `json:"droppedEphemerals"`
	// Floor is a lower bound: all future zxids are above it.
	Floor Hex `json:"floor"`
}

// Restore writes the tree of a snapshot to st. It first reads and checks the whole file, and holds the tree
// in memory. An interrupted restore can be run again. Its leftovers cannot be served, so they are deleted
// regardless of o.Clear. If st is nil, Restore does a dry run.
//
// The error matches ErrNotEmpty, ErrServed, ErrChanged, an error of Read or of package store, or
// record.ErrVersion if a later version has written to the store.
func Restore(ctx context.Context, st store.Store, file io.Reader, o RestoreOptions) (Report, error) {
	r := &restore{st: st, o: o}
	return r.run(ctx, func() error { return r.read(file) })
}

// restore is the state of a restore in progress.
type restore struct {
	st               store.Store
	o                RestoreOptions
	target           *target
	info             Info
	last             znode.Zxid // the highest zxid in the tree
	floor            znode.Zxid // all future zxids are above it; see setFloor
	image            *replica.Image
	otherOps         []store.Op // the writes for keys that are not part of the tree
	maxTableVersions int        // the length of the longest table history in others
	report           Report
	// largest is the largest record.
	largest struct {
		key   string
		bytes int
	}
}

// run performs the restore. load reads the tree into r.
func (r *restore) run(ctx context.Context, load func() error) (_ Report, err error) {
	r.target = &target{}
	if r.st != nil {
		if r.target, err = inspectTarget(ctx, r.st, r.o.Source != nil); err != nil {
			return Report{}, err
		}
	}
	t := r.target
	if !t.empty() && !t.unfinished && !r.o.Clear {
		return Report{}, fmt.Errorf("%w: %d keys below %s", ErrNotEmpty, len(t.keys), r.o.Prefix)
	}
	if err := load(); err != nil {
		return Report{}, err
	}
	dropped := r.info.Znodes - r.image.Znodes() // ephemerals whose sessions are not restored
	r.report = Report{
		Info: r.info, Deleted: len(t.keys), Resumed: t.unfinished,
		Ephemerals: r.info.Ephemerals - dropped, DroppedEphemerals: dropped, Floor: Hex(r.floor),
	}
	if r.o.KeepSessions {
		r.report.Sessions = r.info.Sessions
	}
	if r.st == nil {
		return r.report, nil
	}
	const overheadBytes = 1 << 10 // what is written together with a record
	if limits := r.st.Limits(); r.largest.bytes+overheadBytes > limits.Bytes {
		return Report{}, fmt.Errorf("%w: %s has %d bytes, and this store takes %d", store.ErrTooLarge, r.largest.key,
			r.largest.bytes, limits.Bytes)
	}
	if !r.o.DryRun {
		err = r.write(ctx)
	}
	return r.report, err
}

// setFloor chooses the zxid above which the restored tree continues. It is the highest of three: the zxid that the
// clock gives, the last zxid of the tree that is replaced, and the snapshot's last zxid advanced by the snapshot's age.
func (r *restore) setFloor() {
	const maxClockSkew = time.Minute
	age := max(time.Since(r.info.Made), 0) + maxClockSkew
	lost := znode.Zxid(age/time.Second) << replica.ZxidTimeShift
	last := r.last + min(lost, (math.MaxInt64-r.last)/2)
	r.floor = replica.NextZxid(max(last, r.target.last), time.Now().Add(maxClockSkew))
}

func (r *restore) write(ctx context.Context) error {
	if !r.target.unfinished {
		if err := r.target.awaitIdle(ctx, r.st, r.o); err != nil {
			return err
		}
	}
	b, err := r.begin(ctx)
	if err != nil {
		return err
	}
	if err := r.clear(ctx, b); err != nil {
		return err
	}
	b.written, b.progress = 0, r.o.Progress
	for _, op := range r.otherOps {
		if err := b.add(ctx, op); err != nil {
			return err
		}
	}
	for op := range r.image.Pages() {
		if err := b.add(ctx, op); err != nil {
			return err
		}
	}
	if err := b.flush(ctx); err != nil {
		return err
	}
	return r.finish(ctx, b)
}

// begin writes a marker that keeps servers from loading the data until finish. It also deletes the keys that
// name the writer, so that a server that is still running unnoticed cannot write any more.
func (r *restore) begin(ctx context.Context) (*batch, error) {
	marker := record.Restoring{Floor: r.floor, Time: time.Now().UnixMilli()}.Append(nil)
	txn := store.Txn{
		Compares: append([]store.Compare{
			{Key: record.MetaKey, ModRevision: r.target.metaRev},
			{Key: record.HeadKey, ModRevision: r.target.headRev},
			{Key: record.WriterKey, ModRevision: r.target.writerRev},
			{Key: record.SourceKey, ModRevision: r.target.sourceRev},
		}, r.o.While...),
		Ops: []store.Op{
			{Key: record.MetaKey, Value: marker},
			{Key: record.HeadKey, Delete: true}, {Key: record.WriterKey, Delete: true},
		},
	}
	for {
		rev, err := r.st.Commit(ctx, txn)
		switch {
		case errors.Is(err, store.ErrConflict):
			return nil, ErrChanged
		case err != nil:
			return nil, err
		case rev > store.Revision(r.maxTableVersions):
			return newBatch(r.st, rev), nil
		}
		// Table versions are revisions, and the restored ones must be below all future ones. Commit again
		// until the store's revision is high enough.
		txn.Compares = []store.Compare{{Key: record.MetaKey, ModRevision: rev}}
	}
}

// clear deletes the existing keys, and revokes their leases.
func (r *restore) clear(ctx context.Context, b *batch) error {
	for _, key := range r.target.keys {
		if err := b.add(ctx, store.Op{Key: key, Delete: true}); err != nil {
			return err
		}
	}
	if err := b.flush(ctx); err != nil {
		return err
	}
	for _, id := range r.target.leases {
		if err := r.st.Revoke(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// activationOps returns the ops that turn the stored pages into a tree, either an independent one or the copy of a
// running ZooKeeper. A tree that comes from a ZooKeeper with its sessions can later move back there.
func (r *restore) activationOps() []store.Op {
	back := store.Op{Key: record.ReturnKey, Value: []byte{}}
	switch {
	case r.o.Source != nil:
		return append(r.image.FirstAt(time.Now(), r.last), back,
			store.Op{Key: record.SourceKey, Value: r.o.Source.Append(nil)})
	case r.info.Origin == FromZooKeeper && r.report.Sessions > 0:
		return append(r.image.First(time.Now(), r.floor), back)
	}
	return r.image.First(time.Now(), r.floor)
}

// finish commits the ops of activationOps, after which servers can load the tree.
func (r *restore) finish(ctx context.Context, b *batch) error {
	_, err := checksum.New(r.st).Commit(ctx, store.Txn{
		Compares: []store.Compare{{Key: record.MetaKey, ModRevision: b.meta}},
		Ops:      r.activationOps(),
	})
	switch {
	case errors.Is(err, store.ErrConflict):
		return ErrChanged
	case errors.Is(err, store.ErrUnknown):
		return fmt.Errorf("the last step may or may not have completed: start a server, "+
			"which says if a restore was not finished: %w", err)
	}
	return err
}

const (
	// Batches stay this small to spare etcd, even if it would accept more.
	maxBatchOps   = 512
	maxBatchBytes = 1 << 20
)

// batch collects ops and commits them, on condition that the meta record is still this restore's marker.
type batch struct {
	st     store.Store
	meta   store.Revision // the revision of this restore's marker
	limits store.Limits
	txn    store.Txn
	bytes  int
	// written counts the committed bytes. progress, if set, is called with it after each commit.
	written  int
	progress func(written int)
}

func newBatch(st store.Store, meta store.Revision) *batch {
	l := st.Limits()
	l.Ops, l.Bytes = min(l.Ops, maxBatchOps), l.Bytes-len(record.MetaKey)
	return &batch{st: st, meta: meta, limits: l}
}

func (b *batch) add(ctx context.Context, op store.Op) error {
	size := len(op.Key) + len(op.Value)
	if size > b.limits.Bytes {
		return fmt.Errorf("%w: %s has %d bytes, and this store takes %d", store.ErrTooLarge, op.Key, len(op.Value),
			b.limits.Bytes)
	}
	if len(b.txn.Ops) > 0 && (len(b.txn.Ops) >= b.limits.Ops || b.bytes+size > min(maxBatchBytes, b.limits.Bytes)) {
		if err := b.flush(ctx); err != nil {
			return err
		}
	}
	b.txn.Ops, b.bytes = append(b.txn.Ops, op), b.bytes+size
	return nil
}

func (b *batch) flush(ctx context.Context) error {
	if len(b.txn.Ops) == 0 {
		return nil
	}
	b.txn.Compares = []store.Compare{{Key: record.MetaKey, ModRevision: b.meta}}
	if err := commitRetrying(ctx, b.st, b.txn); err != nil {
		return err
	}
	b.written += b.bytes
	b.txn, b.bytes = store.Txn{}, 0
	if b.progress != nil {
		b.progress(b.written)
	}
	return nil
}

// commitTimeout is how long a commit waits for an unreachable store.
const commitTimeout = time.Minute

// commitRetrying commits txn, and retries while the store does not answer. txn must be safe to apply twice.
func commitRetrying(ctx context.Context, st store.Store, txn store.Txn) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	made, err := replica.CommitOnce(ctx, st, txn)
	if err == nil && !made {
		return ErrChanged
	}
	return err
}

// read loads a whole snapshot. Ephemeral znodes whose sessions are not restored are treated as deleted now.
func (r *restore) read(file io.Reader) (err error) {
	history := map[string]int{} // the number of past versions of each table
	r.image, err = replica.ReadFormat1(func(each func(store.KV) error) (store.Revision, error) {
		info, err := Read(file, func(rec Record) error {
			if n := len(rec.Key) + len(rec.Value); n > r.largest.bytes {
				r.largest.key, r.largest.bytes = rec.Key, n
			}
			switch kind, _, _ := record.ParseKey(rec.Key); {
			case rec.Key == record.MemberIDsKey: // with new IDs, the members would seem to have lost their data
				return nil
			case kind == record.KindOther:
				op := store.Op{Key: store.Key(rec.Key), Value: rec.Value}
				// Renumber past versions from 1, so that they keep their order and stay below all future revisions.
				if table, ok := pastVersion(rec.Key); ok {
					history[table]++
					r.maxTableVersions = max(r.maxTableVersions, history[table])
					op.Key = store.Key(fmt.Sprintf("%s%016x", table, history[table]))
				}
				r.otherOps = append(r.otherOps, op)
				return nil
			case kind == record.KindSession && !r.o.KeepSessions:
				return nil
			}
			return each(store.KV{Key: store.Key(rec.Key), Value: rec.Value, ModRevision: store.Revision(rec.Revision)})
		})
		r.info, r.last = info, info.last()
		r.setFloor()
		// Return the revision whose zxids start at the floor.
		return store.Revision(r.floor-znode.Zxid(info.Base)) >> 12, err
	}, r.o.Log)
	r.otherOps = append(r.otherOps, rollback.Restore{Time: time.Now(), Made: r.info.Made}.Put())
	return err
}

// pastVersion reports whether key holds a past version of a table of package schema. Such a key ends in the
// etcd revision that wrote the version, and table is the part before that.
func pastVersion(key string) (table string, ok bool) {
	const digits = 16
	cut := len(key) - digits
	if !strings.HasPrefix(key, "h/") || cut < 1 || key[cut-1] != '/' ||
		strings.Trim(key[cut:], "0123456789abcdef") != "" {
		return "", false
	}
	return key[:cut], true
}
