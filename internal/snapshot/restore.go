package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/hquorum/hquorum/internal/shim/checksum"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/rs/zerolog"
)

// RestoreOptions are what a Restore is told.
type RestoreOptions struct {
	Prefix string // of the store's keys, for messages
	// Clear has everything below the prefix deleted first.
	Clear bool
	// KeepSessions restores the sessions and their ephemeral znodes, too: they live on
	// until they expire, unless their clients come back. It is right only where nothing
	// was written after the snapshot: a client that has seen such writes and keeps its
	// session is not told that they are undone, and its watches are silent about it.
	KeepSessions bool
	// Source, for RestoreTree, says that the tree is a copy of a ZooKeeper that goes on, whose next
	// transactions will follow.
	Source *record.CopySource
	// While has to hold when this begins, or else the error matches ErrChanged.
	While []store.Compare
	// DryRun changes nothing.
	DryRun bool
	// Alone says that nobody else can reach the store, so that no server is looked for.
	Alone bool
	// Log receives what goes on. Progress, if it is not nil, is called with how many bytes were written.
	Log      zerolog.Logger
	Progress func(bytes int)
}

// Report is what a Restore did, or would do.
type Report struct {
	Info Info `json:"snapshot"`
	// Deleted counts the keys that were there before; Resumed says that they were
	// those of a restore that was interrupted.
	Deleted int  `json:"deleted"`
	Resumed bool `json:"resumed"`
	// Sessions and Ephemerals are those that live on, DroppedEphemerals those that
	// do not.
	Sessions          int `json:"sessions"`
	Ephemerals        int `json:"ephemerals"`
	DroppedEphemerals int `json:"droppedEphemerals"`
	// Floor is what all zxids from now on are above.
	Floor Hex `json:"floor"`
}

// Restore makes the tree of a snapshot in st. All of file is read and checked first, and the tree is in
// memory then. A restore that is interrupted can be run again: what is there is then deleted first, whatever
// o.Clear says, since it cannot be served. Without a store it is a dry run.
//
// The error matches ErrNotEmpty, ErrServed, ErrChanged, one of Read's, of package
// store or, where a later build has been, record.ErrVersion.
func Restore(ctx context.Context, st store.Store, file io.Reader, o RestoreOptions) (Report, error) {
	r := &restore{st: st, o: o}
	return r.run(ctx, func() error { return r.read(file) })
}

// restore is one on its way.
type restore struct {
	st     store.Store
	o      RestoreOptions
	target *target
	info   Info
	last   znode.Zxid // the highest one in the tree
	floor  znode.Zxid
	image  *replica.Image
	others []store.Op // that restore what is no part of the tree
	depth  int        // of the longest history of a table among them
	report Report
	// largest is the record that has the most bytes.
	largest struct {
		key   string
		bytes int
	}
}

// run does what Restore says with what load has read.
func (r *restore) run(ctx context.Context, load func() error) (_ Report, err error) {
	r.target = &target{}
	if r.st != nil {
		if r.target, err = look(ctx, r.st, r.o.Source != nil); err != nil {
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
	dropped := r.info.Znodes - r.image.Znodes() // whose sessions are not restored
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
	const around = 1 << 10 // bytes that are written with a record
	if limits := r.st.Limits(); r.largest.bytes+around > limits.Bytes {
		return Report{}, fmt.Errorf("%w: %s has %d bytes, and this store takes %d", store.ErrTooLarge, r.largest.key, r.largest.bytes, limits.Bytes)
	}
	if !r.o.DryRun {
		err = r.write(ctx)
	}
	return r.report, err
}

// setFloor finds what is above every zxid that the tree, or the one that it replaces, can have handed out:
// those that are known, as many as fit in the time since the snapshot was made, and those that tell the
// present time.
func (r *restore) setFloor() {
	const (
		slack = time.Minute // clocks of machines differ
		// No server reaches these in a second: zxids, and of the first release 100,000
		// revisions of its store.
		rate, formerRate = 1 << 20, 100_000 << 12
	)
	lost := znode.Zxid((max(time.Since(r.info.Made), 0) + slack) / time.Second)
	if r.info.Format == record.Format {
		lost *= rate
	} else {
		lost *= formerRate
	}
	last := r.last + min(lost, (math.MaxInt64-r.last)/2)
	r.floor = replica.NextZxid(max(last, r.target.last), time.Now().Add(slack))
}

func (r *restore) write(ctx context.Context) error {
	if !r.target.unfinished {
		if err := r.target.idle(ctx, r.st, r.o); err != nil {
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
	b.written, b.told = 0, r.o.Progress
	for _, op := range r.others {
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

// begin marks the place: no server takes what is there for a tree until finish. One that is still
// at work, against all appearances, cannot write any more, since the writer's record is gone.
func (r *restore) begin(ctx context.Context) (*batch, error) {
	marker := record.Restoring{Floor: r.floor, Time: time.Now().UnixMilli()}.Append(nil)
	txn := store.Txn{
		Compares: append([]store.Compare{
			{Key: record.MetaKey, ModRevision: r.target.metaRev},
			{Key: record.HeadKey, ModRevision: r.target.headRev}, {Key: record.WriterKey, ModRevision: r.target.writerRev},
			{Key: record.SourceKey, ModRevision: r.target.sourceRev},
		}, r.o.While...),
		Ops: []store.Op{{Key: record.MetaKey, Value: marker}, {Key: record.HeadKey, Delete: true}, {Key: record.WriterKey, Delete: true}},
	}
	for {
		rev, err := r.st.Commit(ctx, txn)
		switch {
		case errors.Is(err, store.ErrConflict):
			return nil, ErrChanged
		case err != nil:
			return nil, err
		case rev > store.Revision(r.depth):
			return newBatch(r.st, rev), nil
		}
		// Versions of tables are revisions: earlier ones have to be below those to come.
		txn.Compares = []store.Compare{{Key: record.MetaKey, ModRevision: rev}}
	}
}

// clear deletes what is there.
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

// first returns the ops that make a tree of what was stored: one that goes on at its own pace, or as
// the copy of one that does. Where it comes from a ZooKeeper with its sessions, it may go back there.
func (r *restore) first() []store.Op {
	back := store.Op{Key: record.ReturnKey, Value: []byte{}}
	switch {
	case r.o.Source != nil:
		return append(r.image.FirstAt(time.Now(), r.last), back, store.Op{Key: record.SourceKey, Value: r.o.Source.Append(nil)})
	case r.info.Origin == FromZooKeeper && r.report.Sessions > 0:
		return append(r.image.First(time.Now(), r.floor), back)
	}
	return r.image.First(time.Now(), r.floor)
}

// finish puts what servers take the pages for a tree with.
func (r *restore) finish(ctx context.Context, b *batch) error {
	_, err := checksum.New(r.st).Commit(ctx, store.Txn{
		Compares: []store.Compare{{Key: record.MetaKey, ModRevision: b.meta}},
		Ops:      r.first(),
	})
	switch {
	case errors.Is(err, store.ErrConflict):
		return ErrChanged
	case errors.Is(err, store.ErrUnknown):
		return fmt.Errorf("the last step may have been done or not: start a server, which says if a restore was not finished: %w", err)
	}
	return err
}

const (
	// A batch is this small for etcd's sake, whatever it would take.
	batchOps   = 512
	batchBytes = 1 << 20
)

// batch gathers ops and commits them while the meta record is the one that this
// restore has put there.
type batch struct {
	st     store.Store
	meta   store.Revision
	limits store.Limits
	txn    store.Txn
	bytes  int
	// written counts the bytes that were committed; told, which may be nil, hears of them.
	written int
	told    func(written int)
}

func newBatch(st store.Store, meta store.Revision) *batch {
	l := st.Limits()
	l.Ops, l.Bytes = min(l.Ops, batchOps), l.Bytes-len(record.MetaKey)
	return &batch{st: st, meta: meta, limits: l}
}

func (b *batch) add(ctx context.Context, op store.Op) error {
	size := len(op.Key) + len(op.Value)
	if size > b.limits.Bytes {
		return fmt.Errorf("%w: %s has %d bytes, and this store takes %d", store.ErrTooLarge, op.Key, len(op.Value), b.limits.Bytes)
	}
	if len(b.txn.Ops) > 0 && (len(b.txn.Ops) >= b.limits.Ops || b.bytes+size > min(batchBytes, b.limits.Bytes)) {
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
	if b.told != nil {
		b.told(b.written)
	}
	return nil
}

// commitTimeout is how long a store may be away.
const commitTimeout = time.Minute

// commitRetrying commits what may be committed twice.
func commitRetrying(ctx context.Context, st store.Store, txn store.Txn) error {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	made, err := replica.CommitOnce(ctx, st, txn)
	if err == nil && !made {
		return ErrChanged
	}
	return err
}
