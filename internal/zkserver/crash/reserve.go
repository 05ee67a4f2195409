package crash

import (
	"crypto/subtle"
	"net/netip"
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/shim/znode"
)

// limits holds notes that are named after their sessions.
const limits notes.Topic[limit] = "limit"

// limit records that a connection limit rejected a connection from the machine of a disconnected process.
type limit struct {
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
			note := limits.Put(p.id.Hex(), limit{option, time.Now()})
			d.unposted[note.Key] = note
		}
	}
}

// Limit returns the option whose limit may have kept the session's client from connecting after since, or "" if there
// is none.
func (d *Detector) Limit(id znode.SessionID, since time.Time) string {
	if l, noted := limits.Get(d.o.Board, id.Hex()); noted && l.At.After(since) {
		return l.Option
	}
	return ""
}
