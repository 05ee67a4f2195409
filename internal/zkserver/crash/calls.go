package crash

import (
	"crypto/subtle"
	"net/netip"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file holds the methods that the server calls while it serves clients. Most go through callGuarded, so that a bug
// in the Detector cannot stop the server. It also records which connection limit may have kept a process from
// reconnecting.

// callTimeout is how long the server waits for the Detector in callGuarded.
const callTimeout = time.Second

// callGuarded returns the result of f, or the zero value if the Detector panics or hangs.
func callGuarded[T any](d *Detector, f func() T) T {
	result, _ := supervisor.Call(d.o.Part, callTimeout, f)
	return result
}

// runGuarded is callGuarded without a result.
func (d *Detector) runGuarded(f func()) {
	callGuarded(d, func() any {
		f()
		return nil
	})
}

// Disconnected records that the client of a session ended its connection, and not in response to a packet. orderly is
// true if the connection was closed cleanly, and false if it was reset.
func (d *Detector) Disconnected(id znode.SessionID, orderly bool) {
	d.runGuarded(func() { d.disconnected(id, orderly) })
}

// ResumeFailed records that a client tried and failed to resume a session with this password. If the session was ended
// because of a crash, that verdict was a Mistake.
func (d *Detector) ResumeFailed(id znode.SessionID, password []byte) {
	password = slices.Clone(password)
	d.runGuarded(func() { d.returned(id, password) })
}

// Expects reports whether a known process connects from this address.
func (d *Detector) Expects(from netip.Addr) bool {
	return callGuarded(d, func() bool { return d.expects(from) })
}

// IsServerSession reports whether a session belongs to a known process and has this password.
func (d *Detector) IsServerSession(id znode.SessionID, password []byte) bool {
	password = slices.Clone(password)
	return callGuarded(d, func() bool { return d.isServerSession(id, password) })
}

// ConnectionRejected records that the limit named by option rejected a connection, which may have come from a known
// process.
func (d *Detector) ConnectionRejected(from netip.Addr, option string) {
	d.runGuarded(func() { d.turnedAway(from, option) })
}

// Undetectable returns, by session, the processes whose crash this server could not detect.
func (d *Detector) Undetectable() map[znode.SessionID]Undetectable { return callGuarded(d, d.unseen) }

// Silent returns, by session, when each overdue process was last heard from.
func (d *Detector) Silent() map[znode.SessionID]time.Time { return callGuarded(d, d.silent) }

// Machines returns, by session, the Machine of each current process for which it is not zero.
func (d *Detector) Machines() map[znode.SessionID]Machine { return callGuarded(d, d.machines) }

// limitRejections holds notes that are named after their sessions.
const limitRejections notes.Topic[limitRejection] = "limit"

// limitRejection records that a connection limit rejected a connection from the machine of a disconnected process.
type limitRejection struct {
	Option string    `json:"option"`
	At     time.Time `json:"at"`
}

func (d *Detector) expects(from netip.Addr) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.byHost[from]) > 0
}

func (d *Detector) isServerSession(id znode.SessionID, password []byte) bool {
	if _, known := d.process(id); !known {
		return false
	}
	s := d.session(id)
	return s != nil && subtle.ConstantTimeCompare(s.Password[:], password) == 1
}

func (d *Detector) turnedAway(from netip.Addr, option string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.byHost[from] {
		if p.offline {
			note := limitRejections.Put(p.id.Hex(), limitRejection{option, time.Now()})
			d.queuedNotes[note.Key] = note
		}
	}
}

// Limit returns the option whose limit may have kept the session's client from connecting after since, or "" if there
// is none.
func (d *Detector) Limit(id znode.SessionID, since time.Time) string {
	if l, noted := limitRejections.Get(d.o.Notes, id.Hex()); noted && l.At.After(since) {
		return l.Option
	}
	return ""
}
