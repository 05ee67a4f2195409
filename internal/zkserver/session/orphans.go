package session

import (
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file ends the sessions of dead servers, unless their clients resume them elsewhere in time.

// nonWriterDelay is how long the other servers leave a dead server's sessions to the writer.
const nonWriterDelay = 2 * time.Second

// orphan is a session that no server keeps. If its client comes back, the session gets a new epoch, and this entry no
// longer applies. Manager.mu guards its fields, and epoch, timeout, owner and rev never change.
type orphan struct {
	epoch   int64
	since   time.Time // when its client was last heard from, as far as is known
	ending  bool      // its end is in progress
	timeout time.Duration
	grace   grace
	znodes  int // its number of ephemeral znodes at since, if its record is marked as ending

	owner announcement   // the last announcement of the session's server
	rev   store.Revision // a revision at which the session had this epoch
	// ownerWasGone means that the session's server was seen without a registration at or after rev. The revision
	// matters because the replica can show a record before it shows a key that was written earlier. It is never
	// cleared.
	ownerWasGone bool
}

// outlasts reports whether a session stays an orphan although its server is back, with the announcement back. A server
// that has registered again raises a session's epoch before it answers the client. So an unchanged epoch means that the
// client has not returned, and a server that comes and goes cannot keep a silent session alive.
func (o *orphan) outlasts(back string) bool {
	return o != nil && o.ownerWasGone && o.owner.number > 0 && parseAnnouncement(back).number > o.owner.number
}

// endOrphans ends each session that no server keeps, one timeout after it first saw the session in that
// state. These are the sessions of dead servers and of this server's earlier runs, whose clients no server
// has heard from since. Every server runs endOrphans. The epoch ensures that a session ends only once, and
// not at all if its client has come back. endOrphans also finishes a closeInSteps that has stalled.
func (m *Manager) endOrphans() {
	now, seen := time.Now(), m.o.Replica.Seen()
	alive := m.o.Replica.Servers()
	head, me := m.o.Committer.Head()
	vacant := !isRegistered(alive, head.Writer)
	writes := me || vacant
	due := map[znode.SessionID]*orphan{}
	m.o.Replica.View(func(v *replica.View) {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.o.Replica.Source() != nil { // the source ZooKeeper hears from their clients
			clear(m.orphans)
			return
		}
		_, rev := v.Head()
		before := m.orphans
		m.orphans = map[znode.SessionID]*orphan{}
		for id, s := range v.Sessions() {
			o := before[id]
			if o != nil && o.epoch != s.Epoch {
				o = nil
			}
			keeper, there := alive[s.Server]
			kept := there && s.Server != m.o.Server && !o.outlasts(keeper) || m.owned[id] != nil
			if kept && !s.Ending() || m.closingInSteps[id] > 0 {
				continue
			}
			if o == nil {
				o = &orphan{
					epoch: s.Epoch, since: m.silentSince(s, now), timeout: time.Duration(s.Timeout) * time.Millisecond,
					owner: parseAnnouncement(m.servers[s.Server]), rev: rev,
				}
			}
			o.ownerWasGone = o.ownerWasGone || !there && seen >= o.rev
			if s.Ending() {
				if n := len(v.Ephemerals(id)); n != o.znodes { // another server is deleting them
					o.znodes, o.since = n, now
				}
			}
			m.orphans[id] = o
			if now.Sub(o.since) >= m.orphanTimeout(s, writes) && !o.ending {
				o.ending = true
				due[id] = o
			}
		}
		m.servers = alive
	})
	if len(due) > 0 {
		m.running.Go(func() { // lease renewals must not wait for this
			// The store may be a copy, whose writer lives on with the original and would end the real sessions. This
			// harmless write returns only when this server's writes reach its own store.
			if vacant && !me && head.Writer.Address != "" {
				_ = m.o.Committer.AppendNoOp(m.ctx) // the writes below report a store that fails
			}
			for _, id := range slices.Sorted(maps.Keys(due)) {
				m.endOrphan(Session{ID: id, Epoch: due[id].epoch}, due[id])
			}
		})
	}
}

// isRegistered reports whether a writer is one of the live servers.
func isRegistered(alive map[string]string, w record.Writer) bool {
	for _, value := range alive {
		if parseAnnouncement(value).writer == w.ID {
			return true
		}
	}
	return false
}

// silentSince returns the time from which the timeout of a new orphan counts. An in-process client died with
// its server, one lease before that server's key vanished. The caller holds m.mu.
func (m *Manager) silentSince(s *record.Session, now time.Time) time.Time {
	if s.InProcess && s.Server != m.o.Server {
		return now.Add(-parseAnnouncement(m.servers[s.Server]).ttl)
	}
	return now
}

// orphanTimeout returns how long an orphan lives.
func (m *Manager) orphanTimeout(s *record.Session, writes bool) time.Duration {
	timeout := time.Duration(s.Timeout) * time.Millisecond
	if s.Ending() {
		timeout = stepTimeout
	}
	if !writes && s.Server != m.o.Server {
		timeout += nonWriterDelay
	}
	return timeout
}

func (m *Manager) endOrphan(s Session, o *orphan) {
	m.submitEnd(s, tree.CloseSession{ID: s.ID, Expired: true, Orphaned: true}, func(out commit.Outcome) {
		if out.Failure() == nil {
			m.o.Log.Warn().Str("session", s.ID.Hex()).
				Msg("session ends: its server is gone, and its client did not come back")
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		o.ending = false
	})
}

// request returns an internal request. It is made on behalf of s, unless s is zero.
func (m *Manager) request(s Session, op tree.Op) tree.Request {
	return tree.Request{Internal: true, Session: s.ID, Epoch: s.Epoch, Now: time.Now().UnixMilli(), Op: op}
}
