package crash

import (
	"crypto/subtle"
	"net/netip"
	"time"

	"github.com/hquorum/hquorum/internal/shim/board"
	"github.com/hquorum/hquorum/shim/znode"
)

// limits are named after their sessions.
const limits board.Topic[limit] = "limit"

// limit has turned away a connection from the machine of a process that had none.
type limit struct {
	Option string    `json:"option"`
	At     time.Time `json:"at"`
}

// Expects reports whether a process connects from an address.
func (d *Detector) Expects(from netip.Addr) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.byHost[from]) > 0
}

// Reserves reports whether a session is that of a process, and has that password.
func (d *Detector) Reserves(id znode.SessionID, password []byte) bool {
	if _, known := d.process(id); !known {
		return false
	}
	s := d.session(id)
	return s != nil && subtle.ConstantTimeCompare(s.Password[:], password) == 1
}

// TurnedAway tells that a limit has ended a connection which may have been that of a process.
func (d *Detector) TurnedAway(from netip.Addr, option string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.byHost[from] {
		if p.offline {
			note := limits.Put(p.id.Hex(), limit{option, time.Now()})
			d.unposted[note.Key] = note
		}
	}
}

// Limit returns the option that may have kept the client of a session out since a time, empty if none has.
func (d *Detector) Limit(id znode.SessionID, since time.Time) string {
	if l, noted := limits.Get(d.o.Board, id.Hex()); noted && l.At.After(since) {
		return l.Option
	}
	return ""
}
