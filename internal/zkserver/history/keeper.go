package history

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"iter"
	"os"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file moves transactions from the replica's hooks to the log files. The hooks only append to a bounded buffer,
// which one goroutine writes to disk every flushInterval.

// Options configure a Recorder. All fields except Log are required.
type Options struct {
	// Dir is the directory of the files.
	Dir string
	// Age and Size (in bytes) limit how much history is kept.
	Age  time.Duration
	Size int64
	// Count returns the server's current load counters.
	Count func() Counts
	Log   zerolog.Logger
}

// Delay is how long it takes until a change can be read from the files.
const Delay = 2 * flushInterval

const (
	// maxWaitingBytes limits the data that waits to be written.
	maxWaitingBytes = 64 << 20
	// flushBytes is the amount of data that triggers a write before flushInterval has passed. It keeps the
	// buffers small, which matters because the tree is locked while a buffer grows.
	flushBytes = 1 << 20
	// flushInterval is the time between two regular flushes, which make the changes readable.
	flushInterval = time.Second
	// aliveInterval is the time between two log entries that record that nothing else has changed.
	aliveInterval = time.Minute
	// retryDelay is how long the Recorder waits after the disk has refused a write.
	retryDelay = 10 * time.Second
)

// Recorder records the history of a tree.
type Recorder struct {
	o         Options
	r         *replica.Replica
	firstScan *scan         // the scan that Begin started; nil once the writer has taken it
	flushDue  chan struct{} // size 1; signals that flushBytes more are waiting

	mu             sync.Mutex // guards the remaining fields; the hooks take it under the replica's lock
	waiting        entries
	departureLines []byte       // lines for departuresFile, including departures that no transaction showed
	dropped        bool         // transactions were dropped since the last snapshot began
	completeUntil  time.Time    // after Replaced, the time up to which the Recorder saw all changes
	panicErr       error        // a panic in Applied
	writeErr       error        // why the history cannot be written; see Problem
	txn            datatree.Txn // reused for each transaction
}

// New returns a Recorder. Call Begin and then Run to make it write.
func New(o Options) *Recorder { return &Recorder{o: o, flushDue: make(chan struct{}, 1)} }

// Begin starts the first scan of r's tree. The history contains every change from then on. r's Hooks must call
// the Recorder.
func (k *Recorder) Begin(r *replica.Replica) {
	k.r = r
	k.firstScan = newScan(r)
}

// Applied queues a transaction for writing. It is a hook for replica.Hooks and must not panic, so it catches a panic,
// and Run raises it again.
func (k *Recorder) Applied(zxid znode.Zxid, t *record.Txn, numbers []int32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.dropped {
		return
	}
	before := len(k.waiting)
	k.panicErr = supervisor.Catch(func() {
		translate(&k.txn, zxid, t, numbers)
		k.waiting.add(&k.txn)
	})
	switch {
	case k.panicErr != nil, len(k.waiting) > maxWaitingBytes:
		k.dropped, k.waiting = true, nil // k.departureLines stays: no snapshot restores departures
	case before/flushBytes < len(k.waiting)/flushBytes:
		select {
		case k.flushDue <- struct{}{}:
		default:
		}
	}
}

// Replaced records that the tree was replaced, and that the Recorder has missed the changes after completeUntil.
// It is a hook for replica.Hooks.
func (k *Recorder) Replaced(completeUntil time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.completeUntil.IsZero() {
		k.completeUntil = completeUntil
	}
	k.dropped, k.waiting = true, nil
}

// takeMissing reports whether transactions were dropped since the last snapshot began, and returns the time up
// to which the Recorder saw all changes, if that is known. It resets both, because the next snapshot covers the
// loss.
func (k *Recorder) takeMissing() (completeUntil time.Time, dropped bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	completeUntil, dropped = k.completeUntil, k.dropped
	k.completeUntil, k.dropped = time.Time{}, false
	return completeUntil, dropped
}

// takePanic returns the last panic of Applied, once.
func (k *Recorder) takePanic() (bug error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	bug, k.panicErr = k.panicErr, nil
	return bug
}

// translate converts t to ZooKeeper's form, and stores the result in txn.
func translate(txn *datatree.Txn, zxid znode.Zxid, t *record.Txn, numbers []int32) {
	txn.Reset()
	txn.Session, txn.Zxid, txn.Time, txn.Request = t.Session, zxid, t.Time, 1
	for i := range t.Changes {
		c := &t.Changes[i]
		if c.Kind == record.SessionSet && c.Session.Client != (record.Client{}) {
			txn.Clients = map[znode.SessionID]record.Client{c.ID: c.Session.Client}
		}
		if c.Kind == record.SessionSet && i > 0 { // only the session's Client is needed
			continue
		}
		txn.Add(*c, numbers[i])
		switch c.Kind {
		case record.SessionEnded, record.SessionSet:
			txn.Session = c.ID
		case record.DepartureSet:
			if c.Departure.Cause == record.CauseExpired || c.Departure.Cause == record.CauseServerDied {
				txn.Request = 0 // no client asked for the end of the session
			}
		default:
		}
	}
}

// takeEntries returns the waiting entries and departures, and installs emptied as the buffer for new entries. complete
// is true if nothing was dropped.
func (k *Recorder) takeEntries(emptied entries) (waiting entries, left []byte, complete bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	waiting, k.waiting = k.waiting, emptied
	left, k.departureLines = k.departureLines, nil
	return waiting, left, !k.dropped
}

// Run writes the history until ctx ends.
func (k *Recorder) Run(ctx context.Context) error {
	k.addRestored()
	for {
		err := newWriter(k).run(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		k.setWriteErr(err)
		k.o.Log.Warn().Err(err).Str("dir", k.o.Dir).Msg("the history cannot be written; clients are still served")
		if err := timeouts.Sleep(ctx, retryDelay); err != nil {
			return err
		}
	}
}

// Problem returns why the history cannot be written now, or nil.
func (k *Recorder) Problem() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.writeErr
}

func (k *Recorder) setWriteErr(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.writeErr = err
}

// writer writes the files until an error occurs. It is not safe for concurrent use.
type writer struct {
	k              *Recorder
	log            *persistence.Log
	load           *meter
	currentRun     *run       // the current run; if nil, the next snapshot starts one
	snapshotZxid   znode.Zxid // zxid of the last snapshot
	snapshotAt     time.Time  // when that snapshot was taken
	closedLogBytes int64      // bytes in the closed logs since then
	filledSize     int64      // the size of filledFile after the last trimInheritedFiles; -1 before the first
	lastZxid       znode.Zxid // the last transaction written
	aliveAt        time.Time  // when writeAlive was last called
	spare          entries    // the buffer that was written last, for reuse
}

func newWriter(k *Recorder) *writer {
	return &writer{k: k, load: newMeter(k.o.Dir, k.o.Count), filledSize: -1}
}

func (w *writer) run(ctx context.Context) (err error) {
	defer func() {
		completeUntil, _ := w.k.takeMissing()
		_ = w.fail(completeUntil) // err has the cause, unless the run has already ended
		if w.log != nil {
			if closing := w.log.Close(); err == nil {
				err = closing
			}
		}
	}()
	if err := w.startSnapshot(context.WithoutCancel(ctx)); err != nil { // even if the server stops at once
		return err
	}
	for ctx.Err() == nil {
		if err := w.trimInheritedFiles(ctx); err != nil {
			return err
		}
		if err := w.round(ctx); err != nil {
			return err
		}
		w.k.setWriteErr(nil)
	}
	if err := w.load.sample(time.Second); err != nil { // the last, partial minute
		return err
	}
	if w.currentRun == nil { // the waiting entries follow a gap
		return nil
	}
	now := time.Now()
	complete, err := w.flush()
	if err != nil || !complete {
		return err
	}
	return errors.Join(w.writeAlive(now), w.end(Stopped))
}

// round writes what is waiting and what is due, and returns after flushInterval.
func (w *writer) round(ctx context.Context) error {
	defer supervisor.Within(ctx, flushInterval+w.k.snapshotTime())()
	now := time.Now()
	complete, err := w.flush()
	if err != nil {
		return err
	}
	supervisor.Rethrow(w.k.takePanic()) // the pause before the restart limits the rate of snapshots
	if complete && now.Sub(w.aliveAt) > aliveInterval {
		if err := w.writeAlive(now); err != nil {
			return err
		}
	}
	if err := w.load.sample(time.Minute); err != nil {
		return err
	}
	if w.snapshotDeleted() {
		if err := w.end(Failed); err != nil {
			return err
		}
	}
	if !complete || w.currentRun == nil || w.snapshotDue() {
		if err := w.startSnapshot(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return w.wait(ctx)
}

// wait returns after flushInterval, or when the logs are full or ctx ends. Meanwhile it flushes whenever flushBytes are
// waiting.
func (w *writer) wait(ctx context.Context) error {
	over := time.After(flushInterval)
	for ctx.Err() == nil {
		select {
		case <-w.k.flushDue:
			if _, err := w.flush(); err != nil || w.logsFull() {
				return err
			}
		case <-over:
			return nil
		case <-ctx.Done():
		}
	}
	return nil
}

// flush writes the waiting entries and departures. If nothing was dropped, it extends the current run to now.
func (w *writer) flush() (complete bool, err error) {
	now := time.Now()
	waiting, left, complete := w.k.takeEntries(w.spare[:0])
	w.spare = waiting
	if err := w.write(waiting); err != nil {
		return false, err
	}
	if len(left) > 0 {
		if err := writeLines(w.k.o.Dir, departuresFile, os.O_APPEND, left); err != nil {
			return false, err
		}
	}
	if complete && w.currentRun != nil {
		err = w.currentRun.extend(now)
	}
	return complete, err
}

// end ends the current run, if there is one.
func (w *writer) end(how End) error {
	ending := w.currentRun
	if w.currentRun = nil; ending == nil {
		return nil
	}
	return ending.end(how)
}

// fail ends the current run because changes are missing. If completeUntil is set, the run ends at that time at the
// latest.
func (w *writer) fail(completeUntil time.Time) error {
	if r := w.currentRun; r != nil && !completeUntil.IsZero() && completeUntil.Before(r.Until) {
		if r.Until = completeUntil; completeUntil.Before(r.Since) {
			r.Until = r.Since
		}
	}
	return w.end(Failed)
}

// snapshotDeleted reports whether someone has deleted the last snapshot or the log. Each needs the other.
func (w *writer) snapshotDeleted() bool {
	_, err := os.Stat(snapshotFile(w.k.o.Dir, w.snapshotZxid))
	return errors.Is(err, fs.ErrNotExist) || w.log.Deleted() // other errors prove nothing
}

// writeAlive logs that the last transaction was still the last one at the given time. Readers need this, because other
// servers may write while this one is down.
func (w *writer) writeAlive(then time.Time) error {
	w.aliveAt = then
	return w.log.Write((&datatree.Txn{Zxid: w.lastZxid, Time: then.UnixMilli()}).Append(nil))
}

// write writes transactions to the log.
func (w *writer) write(waiting entries) error {
	for zxid, entry := range waiting.all() {
		if zxid <= w.lastZxid {
			continue
		}
		if zxid != w.lastZxid+1 { // another server became the writer, and the zxids jumped
			if err := w.roll(zxid); err != nil {
				return err
			}
		}
		if err := w.log.Write(entry); err != nil {
			return err
		}
		w.lastZxid = zxid
	}
	return w.log.Flush()
}

// roll begins a new log.
func (w *writer) roll(first znode.Zxid) error {
	if err := w.log.Close(); err != nil {
		return err
	}
	log, err := persistence.NewLog(w.k.o.Dir, w.lastZxid, first)
	if err == nil {
		w.log, w.closedLogBytes = log, w.closedLogBytes+w.log.Size()
	}
	return err
}

// entries holds transactions in the log's encoding, each preceded by its zxid and its length.
type entries []byte

const entryHeaderBytes = 12

func (e *entries) add(txn *datatree.Txn) {
	begin := len(*e)
	b := binary.BigEndian.AppendUint64(*e, uint64(txn.Zxid))
	b = txn.Append(append(b, 0, 0, 0, 0))
	binary.BigEndian.PutUint32(b[begin+entryHeaderBytes-4:], uint32(len(b)-begin-entryHeaderBytes))
	*e = b
}

// split returns the entries up to and including last, and those after it.
func (e entries) split(last znode.Zxid) (until, later entries) {
	at := 0
	for zxid, entry := range e.all() {
		if zxid > last {
			break
		}
		at += entryHeaderBytes + len(entry)
	}
	return e[:at], e[at:]
}

func (e entries) all() iter.Seq2[znode.Zxid, []byte] {
	return func(yield func(znode.Zxid, []byte) bool) {
		for rest := []byte(e); len(rest) > 0; {
			end := entryHeaderBytes + binary.BigEndian.Uint32(rest[entryHeaderBytes-4:])
			if !yield(znode.Zxid(binary.BigEndian.Uint64(rest)), rest[entryHeaderBytes:end]) {
				return
			}
			rest = rest[end:]
		}
	}
}
