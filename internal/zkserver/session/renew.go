package session

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file renews the server's lease. The renewals also drive the sessions' clock: sessions age only while the store
// accepts them.

const (
	// maxTick is the longest time between two renewals.
	maxTick = 500 * time.Millisecond
	// maxRenewals limits the renewals that wait for the store.
	maxRenewals = 32
)

// RenewSoon requests a lease renewal before the next tick.
func (m *Manager) RenewSoon() {
	select {
	case m.renewNow <- struct{}{}:
	default: // one is pending
	}
}

// keepAlive renews the registration until Close, and ends the sessions of dead servers. A renewal does not wait for
// the earlier ones, which may be slow or lost.
func (m *Manager) keepAlive() {
	ticker := time.NewTicker(m.tick)
	defer ticker.Stop()
	outcomes, pending := make(chan error, maxRenewals), 0
	var asked time.Time
	for m.ctx.Err() == nil {
		select {
		case <-ticker.C:
		case <-m.renewNow:
		case err := <-outcomes:
			pending--
			m.handleRenewal(err)
			continue
		case <-m.ctx.Done():
			return
		}
		m.startPeriod()
		due := pending == 0 || time.Since(asked) > m.tick/2 // a longer gap would count as silence
		if due && pending < maxRenewals && !m.o.Lagging() {
			pending, asked = pending+1, time.Now()
			m.running.Go(func() { outcomes <- m.renew(m.ctx) })
		}
	}
}

func (m *Manager) handleRenewal(err error) {
	m.renewErr.Store(&err)
	if err != nil || !m.o.Serving() {
		return
	}
	// No client can resume a session while the journal hangs, so the clock stops when the hang begins.
	recent := m.storeAnswered(time.Now().Add(-m.o.Committer.JournalStall()))
	if recent {
		m.endOrphans()
	}
}

// renew renews the lease. Success also proves that the store works, and no session expires without that
// proof. If the others have considered this server dead, it registers again.
func (m *Manager) renew(ctx context.Context) error {
	start, r := time.Now(), m.currentRegistration()
	current := m.o.Replica.Seen() >= r.rev
	servers := m.o.Replica.Servers()
	shown := servers[m.o.Server]
	if current && shown == "" {
		return m.registerAgain(ctx, r)
	}
	gone, err := m.renewLease(ctx, r.lease)
	switch {
	case err != nil:
		return err
	case gone:
		return m.registerAgain(ctx, r)
	}
	if current && shown != m.announcement(r) || m.hasNewcomer(r, servers) {
		// Either a delayed attempt has tied the key to a lease that is not being renewed, or
		// another server has started. That server has read the key from a disk, where no checksum covers it.
		// If the key were lost there, that server would end our sessions.
		if r.rev, err = m.announce(ctx, r); err != nil {
			return err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.registered.lease == r.lease && !start.Before(m.registered.renewedAt) {
		r.renewedAt, r.knownServers, r.rev = start, servers, max(r.rev, m.registered.rev)
		m.setRegistered(r)
	}
	return nil
}

// registerAgain replaces the registration lost, which has ended. If several renewals notice that, only one registers.
func (m *Manager) registerAgain(ctx context.Context, lost registration) error {
	select {
	case m.registering <- struct{}{}:
	case <-ctx.Done():
		return errLeaseOver
	}
	if m.currentRegistration().lease != lost.lease {
		<-m.registering
		return m.renew(ctx)
	}
	defer func() { <-m.registering }()
	return m.register(ctx)
}

func (m *Manager) currentRegistration() registration {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.registered
}

func (m *Manager) renewLease(ctx context.Context, lease store.LeaseID) (gone bool, err error) {
	ctx, cancel := m.withStoreTimeout(ctx)
	defer cancel()
	ended, err := m.o.Store.Renew(ctx, []store.LeaseID{lease})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) { // the store would only return "context canceled"
		err = errLeaseOver
	}
	return len(ended) > 0, err
}

// hasNewcomer reports whether another server has registered since r was last renewed.
func (m *Manager) hasNewcomer(r registration, servers map[string]string) bool {
	for id, announced := range servers {
		if id != m.o.Server && r.knownServers[id] != announced {
			return true
		}
	}
	return false
}

// Prolong renews the lease at once. The session of an in-process client then lives for at least its timeout
// from the time of the call, even if the process dies, unless it needs Reclaim.
// The error is ErrExpired or comes from the store.
func (m *Manager) Prolong(ctx context.Context, id znode.SessionID) error {
	if err := m.renew(ctx); err != nil {
		return err
	}
	if _, ours := m.Info(id); !ours {
		return ErrExpired
	}
	return nil
}
