package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file is the writing half of a Mirror. It turns the queued transactions into records of the log, and commits each
// on condition that the log's head is unchanged and the Mirror still has the Turn.

const (
	// maxRecordTxns and maxRecordBytes limit a record. A record with a single transaction may be larger.
	maxRecordTxns  = 1000
	maxRecordBytes = 256 << 10
	// resendInterval is how long the store may take to answer before the commit is sent again.
	resendInterval = 2 * time.Second
	retryDelay     = 100 * time.Millisecond
)

// write writes the received transactions to the log until ctx ends.
func (m *Mirror) write(ctx context.Context) error {
	for {
		if err := m.drain(ctx); err != nil {
			return err
		}
		select {
		case <-m.arrived:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// drain writes all queued transactions.
func (m *Mirror) drain(ctx context.Context) error {
	for {
		if m.pending == nil { // otherwise retry the pending record, whose outcome is unknown
			var err error
			if m.pending, err = m.next(); err != nil || m.pending == nil {
				return err
			}
		}
		r := m.pending
		if err := m.append(ctx, r); err != nil {
			return err
		}
		m.pending = nil
		m.mu.Lock()
		m.queue = slices.Delete(m.queue, 0, len(r.Txns))
		m.status.Zxid = r.Zxid
		m.status.Copied += len(r.Txns)
		m.mu.Unlock()
	}
}

// Finish writes the transactions that were still queued when Run ended, and then rest, which comes from the
// servers' logs.
func (m *Mirror) Finish(ctx context.Context, rest []*datatree.Txn) error {
	m.mu.Lock()
	for _, txn := range rest {
		if txn.Zxid > m.status.Known {
			m.queue, m.status.Known = append(m.queue, queuedTxn{txn, time.Now()}), txn.Zxid
		}
	}
	m.mu.Unlock()
	if err := m.drain(ctx); err != nil {
		return err
	}
	// This fails without a majority, even if nothing was left to write.
	return m.server.Replica().CatchUp(ctx, m.server.Store())
}

// next builds a record from the queued transactions. It returns nil if there are none.
func (m *Mirror) next() (*record.Record, error) {
	m.mu.Lock()
	waiting := m.queue[:min(len(m.queue), maxRecordTxns)]
	m.mu.Unlock()
	r := &record.Record{Head: record.Head{Term: m.head.Term, Number: m.head.Number + 1,
		Writer: record.Writer{ID: m.id}}, Before: m.head.Zxid}
	size := 0
	for _, txn := range waiting {
		if len(r.Txns) > 0 && txn.Zxid != r.Zxid+1 { // zxids jump after an election
			break
		}
		if m.carriedOver == nil {
			changes, err := m.apply(txn.Txn)
			if err != nil {
				return nil, err
			}
			m.carriedOver = &record.Txn{Session: txn.Session, Time: txn.Time, Changes: changes}
		}
		for i := range m.carriedOver.Changes {
			size += m.carriedOver.Changes[i].Size()
		}
		if len(r.Txns) > 0 && size > maxRecordBytes { // it goes into the next record
			break
		}
		r.Txns, m.carriedOver = append(r.Txns, *m.carriedOver), nil
		r.Zxid = txn.Zxid
	}
	if len(r.Txns) == 0 {
		return nil, nil
	}
	if m.head.Writer.ID != m.id {
		r.Term = r.First()
	}
	return r, nil
}

// append writes r after the last record.
func (m *Mirror) append(ctx context.Context, r *record.Record) error {
	ops := replica.Ops(r, nil)
	if m.server.Replica().Zxid() >= m.checkpoint { // otherwise the replica has not seen the last checkpoint yet
		m.server.Replica().View(func(v *replica.View) {
			if more := v.Checkpoint(r.Zxid, ops, m.server.Store().Limits(), replica.Sizes{}); len(more) > 0 {
				ops, m.checkpoint = append(ops, more...), r.Zxid
			}
		})
	}
	applied := func() bool { return m.server.Replica().Zxid() >= r.Zxid }
	if err := m.commit(ctx, store.Txn{Compares: m.guards(), Ops: ops}, applied); err != nil {
		return err
	}
	m.head = r.Head
	return nil
}

// guards returns comparisons that succeed if the log's head is the one that m knows, and m still has the turn.
func (m *Mirror) guards() []store.Compare {
	return []store.Compare{{Key: record.HeadKey, ModRevision: m.rev, Value: m.head.Append(nil)}, m.turn.holds()}
}

// commit commits txn, which changes record.HeadKey, and retries until the outcome is known. done must report
// whether the Replica shows the effect of txn.
func (m *Mirror) commit(ctx context.Context, txn store.Txn, done func() bool) error {
	send := func(ctx context.Context) (store.Revision, error) { return m.server.Store().Commit(ctx, txn) }
	for {
		limited, cancel := context.WithTimeout(ctx, timeouts.Silence)
		rev, err := timeouts.Hedge(limited, resendInterval, store.Unanswered, send)
		cancel()
		switch {
		case err == nil:
			m.rev = rev
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, store.ErrConflict): // an earlier attempt may have succeeded
			if err := m.server.Replica().Wait(ctx, rev); err != nil {
				return err
			}
			if !done() {
				return ErrTaken
			}
			m.server.Replica().View(func(v *replica.View) { _, m.rev = v.Head() })
			return nil
		case store.Unanswered(err):
		default:
			return err
		}
		if err := timeouts.Sleep(ctx, retryDelay); err != nil {
			return err
		}
	}
}

// Release turns the copy into an independent tree, which the servers on the store then serve. Call it after
// Finish, when the ensemble has stopped. The handover is then pending.
func (m *Mirror) Release(ctx context.Context) error {
	var ops []store.Op
	if err := m.server.Replica().WaitZxid(ctx, m.head.Zxid); err != nil {
		return err
	}
	m.server.Replica().View(func(v *replica.View) { ops = v.RegistrationOps() })
	room := m.server.Store().Limits().Ops / 2
	for len(ops) > room {
		// It is harmless if these operations take effect twice.
		if _, err := replica.CommitOnce(ctx, m.server.Store(), store.Txn{Ops: ops[:room]}); err != nil {
			return err
		}
		ops = ops[room:]
	}
	ops = append(ops, store.Op{Key: record.CopierKey, Delete: true})
	if source := m.server.Replica().Source(); source != nil {
		ops = append(ops, store.Op{Key: record.ReturnKey, Value: []byte(source.Servers)})
	}
	ops = append(PositionOf(m.server).Begin().Ops, ops...)
	released := func() bool { return m.server.Replica().Source() == nil }
	err := m.commit(ctx, store.Txn{Compares: m.guards(), Ops: ops}, released)
	if err != nil {
		return err
	}
	return m.server.Replica().Wait(ctx, m.rev) // wait until the local server has seen the release
}

// apply applies a transaction to the tree, checks its digest, and returns the changes for the log. The
// departures of masters and region servers come first.
func (m *Mirror) apply(txn *datatree.Txn) ([]record.Change, error) {
	var departures, changes []record.Change
	for _, c := range m.tree.Apply(txn) {
		if c.Path == znode.Config { // it is not copied
			continue
		}
		if c.Why != nil && m.server.Noted() != nil && m.server.Noted()(c.Path) {
			departures = append(departures, record.EphemeralOf(c.Path,
				c.Old.Node).About(record.Change{Kind: record.DepartureSet, Departure: c.Why}))
		}
		changes = append(changes, c.Change)
	}
	if txn.Digested {
		if !m.tree.Agrees(txn.Digest) {
			return nil, fmt.Errorf("%w: after transaction 0x%x the digest is %x, and should be %x",
				ErrDiffers, int64(txn.Zxid), m.tree.Digest(), txn.Digest)
		}
		m.mu.Lock()
		m.status.Compared++
		m.mu.Unlock()
	}
	return append(departures, changes...), nil
}
