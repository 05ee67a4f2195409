package metrics

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/shim/store"
)

// This file holds TimedStore, a store.Store that measures another one: how long its calls take
// and how they fail.
//
// It promises to change nothing of what the calls do, and costs two looks at the clock a call.
// It asks for a store that is not nil. It is as safe for concurrent use as what it measures;
// the function that NewTimedStore is given is called by whoever called the store.
//
// The truth about what the calls mean is package store.

// Call names a call that is measured.
type Call int

// The calls.
const (
	Commit Call = iota
	Sync
	Grant
	Renew
	Revoke
	Load
	Append // to the journal
	calls
)

var names = [calls]string{"commit", "sync", "grant", "renew", "revoke", "load", "journal"}

// String is the call's name in lower case.
func (c Call) String() string { return names[c] }

// FailureReason is why a call failed.
type FailureReason int

// The reasons. A conflict and a lease that is gone are answers, not failures.
const (
	Unavailable FailureReason = iota
	Unknown
	NoSpace
	OtherFailure
	reasons
)

var reasonNames = [reasons]string{"unavailable", "unknown", "no_space", "other"}

// String is the reason as a metric's label.
func (r FailureReason) String() string { return reasonNames[r] }

// StoreReport is what was measured of a call.
type StoreReport struct {
	Call   Call
	Times  Snapshot       // nanoseconds, of those that did not fail
	Failed [reasons]int64 // by FailureReason
}

// StoreCall is a call that has ended.
type StoreCall struct {
	Call  Call
	Began time.Time
	Took  time.Duration
	Err   error
}

// TimedStore measures the store within.
type TimedStore struct {
	store.Store
	observe func(StoreCall)
	calls   [calls]struct {
		times  Distribution
		failed [reasons]atomic.Int64
	}
}

// NewTimedStore returns a TimedStore that measures within. observe, if not nil, is told of every
// call that has ended, before the caller is.
func NewTimedStore(within store.Store, observe func(StoreCall)) *TimedStore {
	return &TimedStore{Store: within, observe: observe}
}

// journal is one that is measured with the store.
type journal struct {
	store.Journal
	within *TimedStore
}

// Append implements store.Journal.
func (j journal) Append(record []byte) error {
	return j.within.measure(Append, func() error { return j.Journal.Append(record) })
}

// Journal returns j as one that is measured; nil is none.
func (s *TimedStore) Journal(j store.Journal) store.Journal {
	if j == nil {
		return nil
	}
	return journal{j, s}
}

// Reports returns what was measured so far, a StoreReport a call.
func (s *TimedStore) Reports(now time.Time) []StoreReport {
	all := make([]StoreReport, calls)
	for i := range all {
		r := &all[i]
		r.Call, r.Times = Call(i), s.calls[i].times.Snapshot(now)
		for reason := range reasons {
			r.Failed[reason] = s.calls[i].failed[reason].Load()
		}
	}
	return all
}

// Commit implements store.Store.
func (s *TimedStore) Commit(ctx context.Context, txn store.Txn) (rev store.Revision, err error) {
	err = s.measure(Commit, func() (err error) { rev, err = s.Store.Commit(ctx, txn); return err })
	return rev, err
}

// Sync implements store.Store.
func (s *TimedStore) Sync(ctx context.Context) (rev store.Revision, err error) {
	err = s.measure(Sync, func() (err error) { rev, err = s.Store.Sync(ctx); return err })
	return rev, err
}

// Grant implements store.Store.
func (s *TimedStore) Grant(
	ctx context.Context, id store.LeaseID, ttl time.Duration,
) (granted time.Duration, err error) {
	err = s.measure(Grant, func() (err error) { granted, err = s.Store.Grant(ctx, id, ttl); return err })
	return granted, err
}

// Renew implements store.Store.
func (s *TimedStore) Renew(ctx context.Context, ids []store.LeaseID) (gone []store.LeaseID, err error) {
	err = s.measure(Renew, func() (err error) { gone, err = s.Store.Renew(ctx, ids); return err })
	return gone, err
}

// Revoke implements store.Store.
func (s *TimedStore) Revoke(ctx context.Context, id store.LeaseID) error {
	return s.measure(Revoke, func() error { return s.Store.Revoke(ctx, id) })
}

// Load implements store.Store.
func (s *TimedStore) Load(ctx context.Context, each func(store.KV) error) (rev store.Revision, err error) {
	err = s.measure(Load, func() (err error) { rev, err = s.Store.Load(ctx, each); return err })
	return rev, err
}

func (s *TimedStore) measure(call Call, act func() error) error {
	d := StoreCall{Call: call, Began: time.Now()}
	d.Err = act()
	d.Took = time.Since(d.Began)
	c := &s.calls[call]
	if reason, failed := why(d.Err); failed {
		c.failed[reason].Add(1)
	} else {
		c.times.Observe(int64(d.Took))
	}
	if s.observe != nil {
		s.observe(d)
	}
	return d.Err
}

func why(err error) (r FailureReason, failed bool) {
	switch {
	case err == nil, errors.Is(err, store.ErrConflict), errors.Is(err, store.ErrLeaseGone), errors.Is(err, store.ErrLeaseExists), errors.Is(err, store.ErrTooLarge):
		return 0, false
	case errors.Is(err, store.ErrNoSpace):
		return NoSpace, true
	case errors.Is(err, store.ErrUnknown):
		return Unknown, true
	case errors.Is(err, store.ErrUnavailable):
		return Unavailable, true
	}
	return OtherFailure, true
}
