package session

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// registration is the key on a lease that shows the other servers that this one is alive.
type registration struct {
	lease        store.LeaseID
	ttl          time.Duration
	renewed      time.Time         // the lease lasts at least until renewed + ttl
	rev          store.Revision    // the revision that wrote the key
	knownServers map[string]string // the servers at the last renewal
}

// announcement is the value of a server's key.
type announcement struct {
	writer string // the record.Writer.ID of its records
	lease  store.LeaseID
	ttl    time.Duration
}

func (a announcement) String() string {
	return fmt.Sprintf("%s %x %v", a.writer, int64(a.lease), a.ttl)
}

// parseAnnouncement is the inverse of String. Fields that it cannot parse stay zero.
func parseAnnouncement(value string) (a announcement) {
	var ttl string
	_, _ = fmt.Sscanf(value, "%s %x %s", &a.writer, &a.lease, &ttl)
	a.ttl, _ = time.ParseDuration(ttl)
	return a
}

// Register announces this server to the others, and keeps renewing the registration until Close, even if it
// returns an error. Call it before serving the first client.
func (m *Manager) Register(ctx context.Context) error {
	err := replica.Retry(ctx, func() error { return m.register(ctx) })
	m.refused.Store(&err)
	m.running.Go(m.expireAll)
	m.running.Go(m.keepAlive)
	return err
}

// register takes a new lease, and writes this server's key.
func (m *Manager) register(ctx context.Context) (err error) {
	r := registration{renewed: time.Now(), lease: store.NewLease(), knownServers: m.o.Replica.Servers()}
	// On a slow store, these two writes take longer than the lease lasts.
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer cancel()
	lease := r.lease
	renewing.Go(func() {
		for pause.For(ctx, maxTick) == nil {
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
	m.registrations.Add(1)
	m.setRegistered(r)
	return nil
}

// grant creates a lease. Raft may drop the request, so it is repeated.
func (m *Manager) grant(ctx context.Context, lease store.LeaseID) (ttl time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.StoreTimeout)
	defer cancel()
	grant := func(ctx context.Context) (time.Duration, error) { return m.o.Store.Grant(ctx, lease, m.o.Lease) }
	ttl, err = patience.Ask(ctx, patience.Tick, func(error) bool { return true }, grant)
	if errors.Is(err, store.ErrLeaseExists) { // the answer to another attempt was lost
		err = fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return ttl, err
}

// announcement returns the value for the key of r.
func (m *Manager) announcement(r registration) string {
	return announcement{m.o.Committer.ID(), r.lease, r.ttl}.String()
}

// announce writes the key of r.
func (m *Manager) announce(ctx context.Context, r registration) (store.Revision, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.StoreTimeout)
	defer cancel()
	put := store.Op{Key: store.Key(record.ServerKey(m.o.Server)), Value: []byte(m.announcement(r)), Lease: r.lease}
	return patience.Ask(ctx, patience.Tick, store.Unanswered, func(ctx context.Context) (store.Revision, error) {
		return m.o.Store.Commit(ctx, store.Txn{Ops: []store.Op{put}})
	})
}

// Alive returns nil as long as the others consider this server alive. Requests to a server that is considered
// dead do not keep a session alive.
func (m *Manager) Alive() error {
	if m.leased.Covers(time.Now()) {
		return nil
	}
	if why := m.refused.Load(); why != nil && *why != nil {
		return *why
	}
	return errLeaseOver
}

var errLeaseOver = fmt.Errorf("%w: this server could not renew its lease in time", store.ErrUnavailable)

// Leased returns the time until which the lease is certain to last.
func (m *Manager) Leased() *patience.Mark { return &m.leased }

// Registration returns a number that rises whenever this server has registered, before Leased advances. A session
// from an earlier registration needs Reclaim.
func (m *Manager) Registration() int64 { return m.registrations.Load() }

// setRegistered records a new or renewed registration. The caller holds m.mu.
func (m *Manager) setRegistered(r registration) {
	m.registered = r
	m.leased.Advance(r.renewed.Add(r.ttl - patience.Margin))
}

// Lease returns how long a server stays registered after its last renewal.
func (m *Manager) Lease() time.Duration { return m.o.Lease }

// storeTimeout returns how long the store may be silent before sessions stop aging. A live client was last
// heard from at most a third of its timeout before the silence began, so its session becomes due two thirds
// of the timeout later at the earliest. The renewal interval (a sixth) plus this limit (a third) is less than
// that, so the silence is noticed in time.
func (m *Manager) storeTimeout() time.Duration { return min(m.o.Min/3, 4*maxTick) }

// storeAnswers reports whether the store has answered recently. The caller holds m.mu.
func (m *Manager) storeAnswers() bool { return time.Since(m.answered) <= m.storeTimeout() }

// storeAnswered records that clients could be served at the given time, and reports whether that time is
// recent. A long gap since the previous call does not count against any session, because its client could not
// be heard or answered.
func (m *Manager) storeAnswered(at time.Time) (recent bool) {
	m.mu.Lock()
	silence, sessions := max(at.Sub(m.answered), 0), len(m.owned)
	m.answered = m.answered.Add(silence)
	long := silence > m.storeTimeout()
	if long {
		m.unserved += silence
		for _, o := range m.owned {
			o.excused = min(o.silentSince()+silence, m.now())
		}
		for _, o := range m.orphans {
			o.since = o.since.Add(silence)
		}
	}
	if recent = m.storeAnswers(); long || recent && m.paused {
		m.wakeExpiry()
	}
	m.mu.Unlock()
	if long {
		m.o.Log.Warn().Dur("silence", silence.Round(time.Millisecond)).Int("sessions", sessions).
			Msg("no client could be served for a while: sessions are extended by that time")
	}
	return recent
}

// Unserved returns the total time since New in which no client could be served, and by which sessions are extended.
func (m *Manager) Unserved() time.Duration {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.storeAnswers() {
		return m.unserved
	}
	return m.unserved + time.Since(m.answered)
}

// Refresh restarts the timeouts of all sessions. Call it when clients are admitted again after they were
// refused. A leader election has the same effect in ZooKeeper.
func (m *Manager) Refresh() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.owned {
		o.excused = m.now()
	}
}
