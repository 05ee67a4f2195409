package session

import (
	"context"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	maxTick          = 500 * time.Millisecond
	leaseCallTimeout = 5 * time.Second
	// defaultLease is how long the others consider this server alive after its last renewal.
	defaultLease = 6 * time.Second
	// leaseMargin is how much earlier the server considers itself dead.
	leaseMargin = time.Second
)

// registration is the key on a lease that shows the other servers that this one is alive.
type registration struct {
	lease        store.LeaseID
	ttl          time.Duration
	renewed      time.Time         // the lease lasts at least until renewed + ttl
	number       int               // rises with each registration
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

func (m *Manager) register(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, leaseCallTimeout)
	defer cancel()
	r := registration{renewed: time.Now(), lease: store.NewLease(), knownServers: m.o.Replica.Servers()}
	ttl, err := m.o.Store.Grant(ctx, r.lease, m.o.Lease)
	if err != nil {
		return err
	}
	r.ttl = ttl
	if r.rev, err = m.announce(ctx, r); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	r.number = m.registered.number + 1
	m.setRegistered(r)
	return nil
}

// announcement returns the value for the key of r.
func (m *Manager) announcement(r registration) string {
	return announcement{m.o.Committer.ID(), r.lease, r.ttl}.String()
}

// announce writes the key of r.
func (m *Manager) announce(ctx context.Context, r registration) (store.Revision, error) {
	put := store.Op{Key: store.Key(record.ServerKey(m.o.Server)), Value: []byte(m.announcement(r)), Lease: r.lease}
	return m.o.Store.Commit(ctx, store.Txn{Ops: []store.Op{put}})
}

// Alive returns nil as long as the others consider this server alive. Requests to a server that is considered
// dead do not keep a session alive.
func (m *Manager) Alive() error {
	if m.AliveAt(time.Now()) {
		return nil
	}
	if why := m.refused.Load(); why != nil && *why != nil {
		return *why
	}
	return errLeaseOver
}

var errLeaseOver = fmt.Errorf("%w: this server could not renew its lease in time", store.ErrUnavailable)

// AliveAt reports whether the lease still holds at now. It is cheap enough for every request.
func (m *Manager) AliveAt(now time.Time) bool { return int64(now.Sub(m.start)) <= m.aliveUntil.Load() }

// setRegistered records a new or renewed registration. The caller holds m.mu.
func (m *Manager) setRegistered(r registration) {
	m.registered = r
	m.aliveUntil.Store(int64(r.renewed.Sub(m.start) + r.ttl - leaseMargin))
}

// Lease returns how long a server stays registered after its last renewal.
func (m *Manager) Lease() time.Duration { return m.o.Lease }

// RenewSoon requests a lease renewal before the next tick.
func (m *Manager) RenewSoon() {
	select {
	case m.renewNow <- struct{}{}:
	default: // one is pending
	}
}

// keepAlive renews the registration until Close, and ends the sessions of dead servers.
func (m *Manager) keepAlive() {
	ticker := time.NewTicker(m.tick)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-m.renewNow:
		case <-m.ctx.Done():
			return
		}
		m.startPeriod()
		if m.o.Lagging() {
			continue
		}
		_, err := m.renew(m.ctx)
		if m.ctx.Err() != nil {
			return
		}
		if m.refused.Store(&err); err != nil || !m.o.Serving() {
			continue
		}
		// No client can resume a session while the journal hangs, so the clock stops when the hang begins.
		if m.storeAnswered(time.Now().Add(-m.o.Committer.JournalStall())) {
			m.endOrphans()
		}
	}
}

// renew renews the lease. Success also proves that the store works, and no session expires without that
// proof. again reports that the others considered this server dead, so that it had to register again.
func (m *Manager) renew(ctx context.Context) (again bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, leaseCallTimeout)
	defer cancel()
	start := time.Now()
	m.mu.RLock()
	r := m.registered
	m.mu.RUnlock()
	current := m.o.Replica.Seen() >= r.rev
	servers := m.o.Replica.Servers()
	shown := servers[m.o.Server]
	if current && shown == "" {
		return true, m.register(ctx)
	}
	gone, err := m.o.Store.Renew(ctx, []store.LeaseID{r.lease})
	switch {
	case err != nil:
		return false, err
	case len(gone) > 0:
		return true, m.register(ctx)
	}
	if current && shown != m.announcement(r) || m.hasNewcomer(r, servers) {
		// Either a concurrent or delayed attempt has tied the key to a lease that is not being renewed, or
		// another server has started. That server has read the key from a disk, where no checksum covers it.
		// If the key were lost there, that server would end our sessions.
		if r.rev, err = m.announce(ctx, r); err != nil {
			return false, err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.registered.lease == r.lease {
		r.renewed, r.knownServers = start, servers
		m.setRegistered(r)
	}
	return false, nil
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
// from the time of the call, even if the process dies. The error is ErrExpired or comes from the store.
func (m *Manager) Prolong(ctx context.Context, id znode.SessionID) error {
	again, err := m.renew(ctx)
	if err != nil {
		return err
	}
	if _, ours := m.Info(id); !ours || again { // others may be about to end it
		return ErrExpired
	}
	return nil
}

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
