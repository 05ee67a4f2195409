package crash

import (
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// silences holds notes that are named after their sessions. The keeper of a session writes and deletes its note.
const silences notes.Topic[silence] = "silence"

// silence informs the other servers that a process is overdue.
type silence struct {
	Session znode.SessionID `json:"session"`
	Epoch   int64           `json:"epoch"`
	Since   time.Time       `json:"since"`
}

// graceTimeout is how late a ping may be, and how long a client may take to reconnect, before it counts as silent.
const graceTimeout = 5 * time.Second

// quiet returns how long ago the client of a session was last heard from, and whether it is overdue. absent is
// process.absent. known is false if another server keeps the session.
func (d *Detector) quiet(id znode.SessionID, absent time.Time) (quiet time.Duration, silent, known bool) {
	switch info, ours := d.o.Sessions.Info(id); {
	case ours && info.Connected: // a client pings after a third of its timeout
		return info.Heard, info.Heard > info.Timeout/3+min(graceTimeout, info.Timeout/3), true
	case ours:
		return info.Heard, info.Heard > graceTimeout, true
	case !absent.IsZero(): // its server is gone, which is noticed only after a lease
		return time.Since(absent) + d.o.Sessions.Lease(), time.Since(absent) > graceTimeout, true
	}
	return 0, false, false
}

// absences returns process.absent for each process, by session.
func (d *Detector) absences() map[znode.SessionID]time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := make(map[znode.SessionID]time.Time, len(d.processes))
	for id, p := range d.processes {
		all[id] = p.absent
	}
	return all
}

func (d *Detector) silent() map[znode.SessionID]time.Time {
	all, notes := map[znode.SessionID]time.Time{}, silences.All(d.o.Board)
	for id, absent := range d.absences() {
		quiet, silent, known := d.quiet(id, absent)
		if silent {
			all[id] = time.Now().Add(-quiet)
		} else if note, noted := notes[id.Hex()]; noted && !known && d.epoch(id) == note.Epoch {
			all[id] = note.Since
		}
	}
	return all
}

// epoch returns the epoch of a session, or -1 if the session has ended.
func (d *Detector) epoch(id znode.SessionID) int64 {
	if s := d.session(id); s != nil {
		return s.Epoch
	}
	return -1
}

// silenceOps returns the ops that update the notes about this server's sessions, and delete the notes about sessions
// that have ended.
func (d *Detector) silenceOps() (ops []store.Op) {
	notes := silences.All(d.o.Board)
	for id := range d.absences() {
		note, noted := notes[id.Hex()]
		switch quiet, silent, ours := d.quiet(id, time.Time{}); {
		case silent && d.session(id) != nil && (!noted || note.Epoch != d.epoch(id)):
			ops = append(ops, silences.Put(id.Hex(), silence{id, d.epoch(id), time.Now().Add(-quiet)}))
		case ours && !silent && noted:
			ops = append(ops, silences.Delete(id.Hex()))
		}
	}
	for name, note := range notes {
		if d.session(note.Session) == nil {
			ops = append(ops, silences.Delete(name))
		}
	}
	return ops
}
