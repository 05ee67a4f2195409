package session

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/shim/commit"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options of a Manager. Store, Replica, Committer, Server, Min and Max are required.
type Options struct {
	Store     store.Store
	Replica   *replica.Replica
	Committer *commit.Committer
	// Server names this process among those that share the store.
	Server string
	// Lease is for how long the others take this server for alive after its last sign of life;
	// 6 s. The store may round it up.
	Lease time.Duration
	// Min and Max bound the timeouts that clients may have (minSessionTimeout
	// and maxSessionTimeout).
	Min, Max time.Duration
	// StoreTimeout bounds each call to the store for a client that opens or resumes a
	// session; 10 s. Its write may wait longer behind those of others.
	StoreTimeout time.Duration
	Log          zerolog.Logger
	// Ended, if set, is told what became of each attempt to end a session, as a
	// commit.Write's Done is.
	Ended func(znode.SessionID, *commit.Outcome)
	// Serving, if set, reports whether clients can connect. While they cannot, no session ages.
	Serving func() bool
	// Lagging, if set, reports that the replica has stopped following the store. The server then lets
	// its lease run out, so that the others look after its sessions.
	Lagging func() bool
}

// Manager keeps the sessions that this server owns.
type Manager struct {
	o     Options
	tick  time.Duration // between signs of life
	start time.Time     // what owned.heard counts from
	ids   atomic.Int64
	// periodStart is when the periods of silence began; it is keepAlive's.
	periodStart time.Duration

	opened, expired, crashed, closed atomic.Int64

	// These take no lock, so that nothing that hangs can keep the server from seeing that it is dead.
	aliveUntil atomic.Int64          // a margin before the lease may end, in nanoseconds since start
	refused    atomic.Pointer[error] // why the store did not take the last sign of life

	mu       sync.RWMutex
	owned    map[znode.SessionID]*owned
	next     time.Duration // when expireAll looks at them again
	paused   bool          // it waits until the store answers
	answered time.Time     // when the store last took a sign of life
	// registered is what the others know of this server, and servers what it has seen of them.
	registered registration
	servers    map[string]string
	orphans    map[znode.SessionID]*orphan
	tooMany    map[znode.SessionID]int // how many ephemeral znodes those may end with that had too many

	wake     chan struct{} // expireAll must look again
	renewNow chan struct{} // keepAlive must not wait for its tick
	ctx      context.Context
	cancel   context.CancelFunc
	running  sync.WaitGroup
}

// owned is a session of this server. All but heard and silence is under Manager.mu.
type owned struct {
	Session
	heard          atomic.Int64  // when its client was heard last, in nanoseconds since Manager.start
	excused        time.Duration // until when its client's silence does not count, because the store was away
	silence        silence
	address        string        // of the last connection
	conn           Conn          // nil: none
	registration   int           // of the registration under which it came here
	ending         bool          // its expiry is under way
	closing        bool          // its client's farewell is
	again          time.Duration // when its expiry is tried again
	loggedDeadline time.Duration // when its client was late, as logged; expireAll's alone
}

// silentSince returns from when the session's timeout counts. Manager.mu is held.
func (o *owned) silentSince() time.Duration { return max(time.Duration(o.heard.Load()), o.excused) }

// New returns a Manager. The replica must be loaded.
func New(o Options) *Manager {
	o.StoreTimeout = cmp.Or(o.StoreTimeout, 10*time.Second)
	o.Lease = cmp.Or(o.Lease, defaultLease)
	if o.Serving == nil {
		o.Serving = func() bool { return true }
	}
	if o.Lagging == nil {
		o.Lagging = func() bool { return false }
	}
	m := &Manager{
		o: o, tick: max(min(o.Min/6, maxTick), time.Millisecond), start: time.Now(), answered: time.Now(),
		owned: map[znode.SessionID]*owned{}, tooMany: map[znode.SessionID]int{},
		wake: make(chan struct{}, 1), renewNow: make(chan struct{}, 1),
	}
	m.ids.Store(firstID())
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Close ends the goroutines. The sessions live on: their clients may resume them
// here or elsewhere for their timeouts.
func (m *Manager) Close() error {
	m.cancel()
	m.running.Wait()
	return nil
}

// Touch notes that the session's client was heard.
func (m *Manager) Touch(id znode.SessionID) {
	m.mu.RLock()
	if s := m.owned[id]; s != nil {
		now := int64(m.now())
		s.silence.note(now - max(s.heard.Swap(now), int64(s.excused)))
	}
	m.mu.RUnlock()
}

// Bind makes c the session's connection, and kicks the one before. ErrMoved or
// ErrExpired mean that s is no longer as Open or Resume returned it.
func (m *Manager) Bind(s Session, c Conn) error {
	m.mu.Lock()
	o := m.owned[s.ID]
	if o == nil || o.Epoch != s.Epoch {
		m.mu.Unlock()
		if o == nil {
			return ErrExpired
		}
		return ErrMoved
	}
	before := o.conn
	o.conn, o.address = c, c.Address()
	m.mu.Unlock()
	if before != nil && before != c {
		before.Kick(ErrMoved)
	}
	return nil
}

// Unbind says that the connection has gone; the session stays.
func (m *Manager) Unbind(id znode.SessionID, c Conn) {
	m.mu.Lock()
	if o := m.owned[id]; o != nil && o.conn == c {
		o.conn = nil
	}
	m.mu.Unlock()
}

// Len returns the number of sessions that this server owns.
func (m *Manager) Len() int {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return len(m.owned)
}

// Counts are the sessions whose lives this server has seen to since New.
type Counts struct {
	Opened  int64
	Expired int64 // for their clients' silence, or crashes
	Crashed int64 // of these, for crashes
	Closed  int64 // by their clients
}

// Counts returns the counts.
func (m *Manager) Counts() Counts {
	return Counts{Opened: m.opened.Load(), Expired: m.expired.Load(), Crashed: m.crashed.Load(), Closed: m.closed.Load()}
}

// Each calls f for every session that this server owns, in no order and without
// locks.
func (m *Manager) Each(f func(Info)) {
	m.mu.RLock()
	infos := make([]Info, 0, len(m.owned))
	now := m.now()
	for _, o := range m.owned {
		infos = append(infos, o.info(now))
	}
	m.mu.RUnlock()
	for _, info := range infos {
		f(info)
	}
}

// Info describes a session; ok is false if this server does not own it.
func (m *Manager) Info(id znode.SessionID) (info Info, ok bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	o := m.owned[id]
	if o == nil {
		return Info{}, false
	}
	return o.info(m.now()), true
}

func (o *owned) info(now time.Duration) Info {
	return Info{
		Session: o.Session, Heard: now - o.silentSince(), Silence: o.silence.longest(),
		Address: o.address, Connected: o.conn != nil,
	}
}

// OnSession notes that the session's record was removed, if s is nil, or that it
// is s now. It may be called while the replica is locked, or after.
func (m *Manager) OnSession(id znode.SessionID, s *record.Session) {
	m.mu.RLock()
	o := m.owned[id]
	epoch := int64(0)
	if o != nil {
		epoch = o.Epoch
	}
	m.mu.RUnlock()
	if reason := m.lost(s, epoch); o != nil && reason != nil {
		m.drop(o, epoch, reason)
	}
}

// lost returns why this server, the owner at epoch, is that no longer if the
// session's record is s now, nil if it is.
func (m *Manager) lost(s *record.Session, epoch int64) error {
	switch {
	case s == nil:
		return ErrExpired
	case s.Epoch > epoch && s.Server != m.o.Server:
		return ErrMoved
	}
	return nil
}

// drop forgets o and kicks its connection, unless o has another epoch by now.
func (m *Manager) drop(o *owned, epoch int64, reason error) {
	m.mu.Lock()
	if m.owned[o.ID] != o || o.Epoch != epoch {
		m.mu.Unlock()
		return
	}
	delete(m.owned, o.ID)
	conn := o.conn
	if o.closing {
		conn = nil // it waits for its reply
	}
	m.mu.Unlock()
	if conn != nil {
		conn.Kick(reason)
	}
}

// add notes that the log has made this server the owner of s.
func (m *Manager) add(s Session) {
	m.mu.Lock()
	o := m.owned[s.ID]
	if o == nil {
		o = &owned{}
		m.owned[s.ID] = o
	}
	now := m.now()
	o.Session, o.registration, o.ending, o.closing, o.again = s, m.registered.number, false, false, 0
	if o.heard.Store(int64(now)); now+s.Timeout < m.next {
		m.wakeExpiry()
	}
	conn := o.conn
	o.conn = nil
	m.mu.Unlock()
	if conn != nil {
		conn.Kick(ErrMoved)
	}
}

// now is the time since start, by a clock that nobody sets.
func (m *Manager) now() time.Duration { return time.Since(m.start) }
