package crash

import (
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// machines holds notes that are named after their sessions. A note outlives its session, to explain the departure.
const machines notes.Topic[Machine] = "machine"

// Machine tells a paused process from one whose machine is gone. The zero value means that neither is known.
type Machine struct {
	// Paused means that the process is overdue, while its machine answers the keeper.
	Paused bool `json:"paused,omitempty"`
	// Lost is when the machine last answered, if it now answers no server.
	Lost time.Time `json:"lost,omitzero"`
	// Spared says why Options.UnreachableTimeout does not end the session.
	Spared string `json:"spared,omitempty"`
}

// Machine returns what the servers know about the machine of a session's owner, or knew when the session ended.
func (d *Detector) Machine(id znode.SessionID) Machine {
	m, _ := machines.Get(d.o.Board, id.Hex())
	return m
}

func (d *Detector) machines() map[znode.SessionID]Machine {
	changed := d.o.Board.Changed()
	d.mu.Lock()
	defer d.mu.Unlock()
	all := map[znode.SessionID]Machine{}
	for id, p := range d.processes {
		if p.machineRead != changed {
			p.machine, p.machineRead = d.Machine(id), changed
		}
		if p.machine != (Machine{}) {
			all[id] = p.machine
		}
	}
	return all
}

// unreachableOps returns the op, if one is needed, that notes that the machine of p answers no server. d.surveying must
// be held.
func (d *Detector) unreachableOps(p *process, spared string) []store.Op {
	noted := d.Machine(p.id)
	m := Machine{Lost: noted.Lost, Spared: noted.Spared}
	if m.Lost.IsZero() {
		m.Lost = p.contact.answered
	}
	if p.contact.outage.timeout > 0 {
		m.Spared = spared
	}
	if m == noted {
		return nil
	}
	event := d.o.Log.Warn().Str("session", p.id.Hex()).Strs("ports", p.names)
	if m.Spared != "" {
		event = event.Str("waits_because", m.Spared)
	}
	event.Msg("the machine of a server answers no member")
	return []store.Op{machines.Put(p.id.Hex(), m)}
}

// answeringOps returns the ops that note which processes are paused, and delete the notes that this server knows to be
// out of date. A process that has lost its connection is not called paused: the quorum may be keeping it out.
// Neither is one behind a proxy, which may answer the pulse from this machine.
func (d *Detector) answeringOps(found findings) (ops []store.Op) {
	noted := d.Machines()
	for id, absent := range d.absences() {
		_, missed := found[id]
		_, silent, known := d.quiet(id, absent)
		p, _ := d.process(id)
		switch m, paused := noted[id], silent && d.beats(id) && !p.proxied(); {
		case paused && absent.IsZero() && !m.Paused && d.session(id) != nil:
			ops = append(ops, machines.Put(id.Hex(), Machine{Paused: true}))
		case m.Paused && known && !paused && !found[id].Unknown, !m.Lost.IsZero() && !missed:
			if d.session(id) != nil {
				ops = append(ops, machines.Delete(id.Hex()))
			}
		}
	}
	return ops
}

// beats reports whether the pulse of a session's owner is answered.
func (d *Detector) beats(id znode.SessionID) bool {
	p, _ := d.process(id)
	return !p.shared && p.pulse.beats()
}
