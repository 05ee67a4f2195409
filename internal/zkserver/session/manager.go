package session

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options configures a Manager. Store, Replica, Committer, Server, Min and Max are required.
type Options struct {
	Store     store.Store
	Replica   *replica.Replica
	Committer *commit.Committer
	// Server names this process among those that share the store.
	Server string
	// Lease is how long the others consider this server alive after its last renewal. The default is 6 s. The
	// store may round it up.
	Lease time.Duration
	// Min and Max bound the timeouts that clients may have (minSessionTimeout
	// and maxSessionTimeout).
	Min, Max time.Duration
	// StoreTimeout limits each call to the store for a client that opens or resumes a session. The default is
	// 10 s, plus the Committer's Slack. The client's write may wait longer if other writes are queued before it.
	StoreTimeout time.Duration
	Log          zerolog.Logger
	// Ended, if set, is called with the outcome of each attempt to end a session, or of each of its steps. The rules of
	// commit.Write's Done apply to it.
	Ended func(znode.SessionID, *commit.Outcome)
	// Serving, if set, reports whether clients can connect. While they cannot, no session ages.
	Serving func() bool
	// Lagging, if set, reports whether the server has fallen behind the store, or must not show its tree. It then
	// lets its lease expire, so that the others take care of its sessions.
	Lagging func() bool
}

// Manager keeps the sessions that this server owns.
type Manager struct {
	// These do not change after New.
	o     Options
	tick  time.Duration // the interval between lease renewals
	start time.Time     // the origin of now: every time.Duration that denotes a moment counts from here

	ids atomic.Int64 // the last session id that was used; it only grows
	// periodStart is when the current period for measuring silence began. Only keepAlive uses it.
	periodStart time.Duration

	opened, expired, crashed, closed atomic.Int64         // see Counts
	stallSampler                     zerolog.BurstSampler // limits the log lines about short gaps in the service

	// These are read without a lock, so that a goroutine that hangs cannot keep the server from noticing that it is
	// dead. leasedUntil and registrations only grow, and only under mu. A new registration raises registrations first.
	leasedUntil   timeouts.Watermark    // timeouts.Margin before the lease may end
	registrations atomic.Int64          // see Registration
	aside         atomic.Bool           // see SetSteppedAside
	renewErr      atomic.Pointer[error] // why the last renewal failed; it points to nil after a success
	// askedToLeave has the IDs of the live sessions that were asked to leave since the server stepped aside.
	askedToLeave sync.Map
	// shortElsewhere has the sessions that other servers have opened and still own, with the moment until which each
	// may be short.
	shortElsewhere sync.Map

	// mu guards the next group of fields, and the sessions and orphans in it. It may be taken under the replica's lock,
	// and is not held while a connection is kicked.
	mu sync.RWMutex
	// owned holds this server's sessions. Only add inserts one, after the log has made this server its owner, and only
	// drop removes one. The log has the last word: an entry may be out of date, but its requests then fail.
	owned    map[znode.SessionID]*ownedSession
	nextScan time.Duration // when expiryLoop scans the sessions again, unless it is woken
	paused   bool          // expiryLoop is waiting for the store to answer
	// storeAnsweredAt is when the store last accepted a renewal while clients could be served. It never moves back.
	storeAnsweredAt time.Time
	unserved        time.Duration // the sum of the long gaps between those times
	registered      registration  // this server's current registration
	// servers holds the announcements of the live servers, and orphans the sessions that no server keeps, both as of
	// the last call of endOrphans. Only keepAlive calls that.
	servers map[string]string
	orphans map[znode.SessionID]*orphan
	// closingInSteps counts the calls of closeInSteps that are in progress. It has no entry of 0.
	closingInSteps map[znode.SessionID]int
	closesStoredBy time.Duration // when the closes that EndShort has submitted should be stored

	// The channels have capacity 1.
	wake        chan struct{} // makes expiryLoop scan again
	renewNow    chan struct{} // makes keepAlive renew before its next tick
	registering chan struct{} // is full while the server registers again
	ctx         context.Context
	cancel      context.CancelFunc
	running     sync.WaitGroup
}

// ownedSession is a session of this server. Manager.mu guards all fields except lastHeard and silence, which are
// atomic, and loggedDeadline. Its moments are measured by Manager.now.
//
// The session does not time out before silentSince plus its Timeout, or while its connection is Busy.
type ownedSession struct {
	// Session changes when the client resumes the session here, or its connection reclaims it. A decision to end the
	// session carries the Epoch at which it was made, and has no effect at any other.
	Session
	registration int64 // the Manager.Registration under which the session got its Epoch

	lastHeard    atomic.Int64  // when the client was last heard from
	excusedUntil time.Duration // silence until then does not count, because the server could not serve the client
	grace        grace
	silence      silence

	conn    Conn          // the session's only connection, or nil; the one that it replaces is kicked
	address string        // of the last connection
	boundAt time.Duration // when it got that connection

	shortUntil time.Duration // until then, EndShort may close the session

	// No expiry is started while ending or closing is set.
	ending         bool          // its expiry is in progress
	closing        bool          // its client's closeSession is in progress
	retryAt        time.Duration // when its expiry is retried
	loggedDeadline time.Duration // the missed deadline that was last logged; only expiryLoop uses it
}

// silentSince returns the time from which the session's timeout counts. The caller holds Manager.mu.
func (o *ownedSession) silentSince() time.Duration {
	return max(time.Duration(o.lastHeard.Load()), o.excusedUntil)
}

// New returns a Manager. The replica must be loaded.
func New(o Options) *Manager {
	o.StoreTimeout = cmp.Or(o.StoreTimeout, timeouts.Silence)
	o.Lease = cmp.Or(o.Lease, timeouts.ForTick(timeouts.Tick).Lease)
	if o.Serving == nil {
		o.Serving = func() bool { return true }
	}
	if o.Lagging == nil {
		o.Lagging = func() bool { return false }
	}
	if o.Ended == nil {
		o.Ended = func(znode.SessionID, *commit.Outcome) {}
	}
	m := &Manager{
		stallSampler: zerolog.BurstSampler{Burst: 1, Period: 5 * time.Minute},
		o:            o, tick: max(min(o.Min/6, maxTick), time.Millisecond),
		start: time.Now(), storeAnsweredAt: time.Now(),
		owned: map[znode.SessionID]*ownedSession{}, closingInSteps: map[znode.SessionID]int{},
		wake: make(chan struct{}, 1), renewNow: make(chan struct{}, 1), registering: make(chan struct{}, 1),
	}
	m.ids.Store(firstID())
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Close stops the goroutines. The sessions live on: their clients can resume them, here or on another server,
// within their timeouts.
func (m *Manager) Close() error {
	m.mu.Lock() // startClosingInSteps must not add a goroutine during the wait
	m.cancel()
	pending := m.closesStoredBy - m.now()
	m.mu.Unlock()
	time.Sleep(pending) // the Committer is closed next
	m.running.Wait()
	return nil
}

// Touch records a sign of life from the session's client.
func (m *Manager) Touch(id znode.SessionID) {
	m.mu.RLock()
	if s := m.owned[id]; s != nil {
		now := int64(m.now())
		s.silence.note(now - max(s.lastHeard.Swap(now), int64(s.excusedUntil)))
	}
	m.mu.RUnlock()
}

// Bind makes c the session's connection, and kicks the previous one. It returns ErrMoved or ErrExpired if the
// session has changed since Open or Resume returned s.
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
	o.conn, o.address, o.boundAt = c, c.Address(), m.now()
	m.mu.Unlock()
	if before != nil && before != c {
		before.Kick(ErrMoved)
	}
	return nil
}

// Unbind records that the connection has closed. The session stays.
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

// Counts holds the numbers of sessions that this server has opened and ended since New.
type Counts struct {
	Opened  int64
	Expired int64 // because the client was silent or crashed
	Crashed int64 // the part of Expired that is due to crashes
	Closed  int64 // by their clients
}

// Counts returns the current counts.
func (m *Manager) Counts() Counts {
	return Counts{
		Opened: m.opened.Load(), Expired: m.expired.Load(), Crashed: m.crashed.Load(), Closed: m.closed.Load(),
	}
}

// Each calls f for every session that this server owns, in no particular order. It holds no lock during the calls.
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

func (o *ownedSession) info(now time.Duration) Info {
	return Info{
		Session: o.Session, Heard: now - o.silentSince(), Silence: o.silence.longest(),
		Address: o.address, Connected: o.conn != nil,
	}
}

// OnSession handles a change to a session's record. s is the new record, or nil if it was removed. OnSession
// may be called while the replica is locked, or afterwards.
func (m *Manager) OnSession(id znode.SessionID, s *record.Session) {
	if s == nil {
		m.askedToLeave.Delete(id)
	}
	m.noteShort(id, s)
	m.mu.RLock()
	o := m.owned[id]
	epoch := int64(0)
	if o != nil {
		epoch = o.Epoch
	}
	m.mu.RUnlock()
	if reason := m.whyLost(s, epoch); o != nil && reason != nil {
		m.drop(o, epoch, reason)
	}
}

// whyLost returns why this server, which owned a session at epoch, has lost it now that its record is s. It
// returns nil if the server still owns the session.
func (m *Manager) whyLost(s *record.Session, epoch int64) error {
	switch {
	case s == nil || s.Ending():
		return ErrExpired
	case s.Epoch > epoch && s.Server != m.o.Server:
		return ErrMoved
	}
	return nil
}

// drop removes o and kicks its connection, unless its epoch has changed.
func (m *Manager) drop(o *ownedSession, epoch int64, reason error) {
	m.mu.Lock()
	if m.owned[o.ID] != o || o.Epoch != epoch {
		m.mu.Unlock()
		return
	}
	delete(m.owned, o.ID)
	conn := o.conn
	if o.closing {
		conn = nil // it still waits for the reply to closeSession
	}
	m.mu.Unlock()
	if conn != nil {
		conn.Kick(reason)
	}
}

// add records that the log has made this server the owner of s, and kicks the session's previous connection.
// registration is the value of Registration when the server submitted that request.
func (m *Manager) add(s Session, registration int64) {
	m.mu.Lock()
	o := m.owned[s.ID]
	if o == nil {
		o = &ownedSession{}
		m.owned[s.ID] = o
	}
	now := m.now()
	o.Session, o.registration, o.ending, o.closing, o.retryAt = s, registration, false, false, 0
	if o.lastHeard.Store(int64(now)); now+s.Timeout < m.nextScan {
		m.wakeExpiry()
	}
	conn := o.conn
	o.conn = nil
	m.mu.Unlock()
	if conn != nil {
		conn.Kick(ErrMoved)
	}
}

// withStoreTimeout returns a context with the deadline for one call to the store.
func (m *Manager) withStoreTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, m.o.StoreTimeout+m.o.Committer.Slack())
}

// now returns the monotonic time since m.start.
func (m *Manager) now() time.Duration { return time.Since(m.start) }
