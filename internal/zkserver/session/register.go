package session

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file registers the server: it writes a key on a lease, which shows the other servers that this one is alive.

// registration describes this server's key and its lease. number, lease and ttl are fixed for one registration.
// Renewals update the other fields, and never move renewedAt or rev back.
type registration struct {
	number       int64 // see Manager.Registration
	lease        store.LeaseID
	ttl          time.Duration
	renewedAt    time.Time         // the lease lasts at least until renewedAt + ttl
	rev          store.Revision    // the revision that wrote the key
	knownServers map[string]string // the servers at the last renewal
}

// announcement is the value of a server's key.
type announcement struct {
	writer string // the record.Writer.ID of its records
	lease  store.LeaseID
	ttl    time.Duration
	number int64 // of the registration
}

func (a announcement) String() string {
	return fmt.Sprintf("%s %x %v %d", a.writer, int64(a.lease), a.ttl, a.number)
}

// parseAnnouncement is the inverse of String. Fields that it cannot parse stay zero.
func parseAnnouncement(value string) (a announcement) {
	var ttl string
	_, _ = fmt.Sscanf(value, "%s %x %s %d", &a.writer, &a.lease, &ttl, &a.number)
	a.ttl, _ = time.ParseDuration(ttl)
	return a
}

// Register announces this server to the others, and keeps renewing the registration until Close, even if it
// returns an error. Call it before serving the first client.
func (m *Manager) Register(ctx context.Context) error {
	err := replica.Retry(ctx, func() error { return m.register(ctx) })
	m.renewErr.Store(&err)
	m.running.Go(m.expiryLoop)
	m.running.Go(m.keepAlive)
	return err
}

// register takes a new lease, and writes this server's key.
func (m *Manager) register(ctx context.Context) (err error) {
	r := registration{renewedAt: time.Now(), lease: store.NewLease(), knownServers: m.o.Replica.Servers()}
	r.number = m.Registration() + 1
	// On a slow store, these two writes take longer than the lease lasts.
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer cancel()
	lease := r.lease
	renewing.Go(func() {
		for timeouts.Sleep(ctx, maxTick) == nil {
			if !m.o.Lagging() {
				_, _ = m.renewLease(ctx, lease) // it may not exist yet
			}
		}
	})
	if r.ttl, err = m.grant(ctx, lease); err != nil {
		return err
	}
	r.rev, err = m.announce(ctx, r)
	switch {
	case errors.Is(err, store.ErrLeaseGone): // the store has stalled in between
		return errLeaseOver
	case err != nil:
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.registrations.Store(r.number)
	m.setRegistered(r)
	return nil
}

// grant creates a lease. Raft may drop the request, so it is repeated.
func (m *Manager) grant(ctx context.Context, lease store.LeaseID) (ttl time.Duration, err error) {
	ctx, cancel := m.withStoreTimeout(ctx)
	defer cancel()
	grant := func(ctx context.Context) (time.Duration, error) { return m.o.Store.Grant(ctx, lease, m.o.Lease) }
	ttl, err = timeouts.Hedge(ctx, timeouts.Tick, func(error) bool { return true }, grant)
	if errors.Is(err, store.ErrLeaseExists) { // the answer to another attempt was lost
		err = fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return ttl, err
}

// announcement returns the value for the key of r.
func (m *Manager) announcement(r registration) string {
	return announcement{m.o.Committer.ID(), r.lease, r.ttl, r.number}.String()
}

// announce writes the key of r.
func (m *Manager) announce(ctx context.Context, r registration) (store.Revision, error) {
	ctx, cancel := m.withStoreTimeout(ctx)
	defer cancel()
	put := store.Op{Key: store.Key(record.ServerKey(m.o.Server)), Value: []byte(m.announcement(r)), Lease: r.lease}
	return timeouts.Hedge(ctx, timeouts.Tick, store.Unanswered, func(ctx context.Context) (store.Revision, error) {
		return m.o.Store.Commit(ctx, store.Txn{Ops: []store.Op{put}})
	})
}

// Alive returns nil as long as the others consider this server alive. Requests to a server that is considered
// dead do not keep a session alive.
func (m *Manager) Alive() error {
	if m.leasedUntil.Covers(time.Now()) {
		return nil
	}
	if why := m.renewErr.Load(); why != nil && *why != nil {
		return *why
	}
	return errLeaseOver
}

var errLeaseOver = fmt.Errorf("%w: this server could not renew its lease in time", store.ErrUnavailable)

// Leased returns the time until which the lease is certain to last.
func (m *Manager) Leased() *timeouts.Watermark { return &m.leasedUntil }

// Registration returns a number that rises whenever this server has registered, before Leased advances. A session
// from an earlier registration needs Reclaim.
func (m *Manager) Registration() int64 { return m.registrations.Load() }

// setRegistered records a new or renewed registration. The caller holds m.mu.
func (m *Manager) setRegistered(r registration) {
	m.registered = r
	m.leasedUntil.Advance(r.renewedAt.Add(r.ttl - timeouts.Margin))
}

// Lease returns how long a server stays registered after its last renewal.
func (m *Manager) Lease() time.Duration { return m.o.Lease }
