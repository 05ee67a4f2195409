package crash

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file tracks which processes are overdue with their pings, and ends the sessions on a machine that an operator
// declares to be off (Expire).

// silences holds notes that are named after their sessions. The session's server writes and deletes its note.
const silences notes.Topic[silence] = "silence"

// silence informs the other servers that a process is overdue.
type silence struct {
	Session znode.SessionID `json:"session"`
	Epoch   int64           `json:"epoch"`
	Since   time.Time       `json:"since"`
}

// graceTimeout is how late a ping may be, and how long a client may take to reconnect, before it counts as silent.
const graceTimeout = 5 * time.Second

// sinceLastHeard returns how long ago the client of a session was last heard from, and whether it is overdue. absent is
// process.absentSince. known is false if the session belongs to another server.
func (d *Detector) sinceLastHeard(id znode.SessionID, absent time.Time) (quiet time.Duration, silent, known bool) {
	switch info, ours := d.o.Sessions.Info(id); {
	case ours && info.Connected: // a client pings after a third of its timeout
		return info.Heard, info.Heard > info.Timeout/3+min(graceTimeout, info.Timeout/3), true
	case ours:
		return info.Heard, info.Heard > graceTimeout, true
	case !absent.IsZero(): // its server is gone, which is noticed only when that server's lease expires
		return time.Since(absent) + d.o.Sessions.Lease(), time.Since(absent) > graceTimeout, true
	}
	return 0, false, false
}

// absences returns process.absentSince for each process, by session.
func (d *Detector) absences() map[znode.SessionID]time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	all := make(map[znode.SessionID]time.Time, len(d.processes))
	for id, p := range d.processes {
		all[id] = p.absentSince
	}
	return all
}

func (d *Detector) silent() map[znode.SessionID]time.Time {
	all, notes := map[znode.SessionID]time.Time{}, silences.All(d.o.Notes)
	for id, absent := range d.absences() {
		quiet, silent, known := d.sinceLastHeard(id, absent)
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
	notes := silences.All(d.o.Notes)
	for id := range d.absences() {
		note, noted := notes[id.Hex()]
		switch quiet, silent, ours := d.sinceLastHeard(id, time.Time{}); {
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

// Expired describes a process whose session Expire has ended.
type Expired struct {
	Session znode.SessionID
	Znodes  []znode.Path
	Heard   time.Time
}

// Expire ends the sessions of all processes on host. It ends none if one of them may still be alive. by names the
// operator, and must not be empty.
func (d *Detector) Expire(ctx context.Context, host, by string) ([]Expired, error) {
	all := d.processesOn(host)
	if len(all) == 0 {
		return nil, fmt.Errorf("no server on %q has a session: use a host of hquorum rs, or its IP address", host)
	}
	epochs, heardAt, objections := make([]int64, len(all)), make([]time.Time, len(all)), make([]error, len(all))
	var asking supervisor.Group
	for i, p := range all {
		epochs[i] = d.epoch(p.id)
		asking.Go(ctx, func() {
			heardAt[i], objections[i] = d.lastHeard(ctx, &p, answerTimeout)
			if errors.Is(objections[i], errNoSessionServer) {
				heardAt[i], objections[i] = d.lastHeard(ctx, &p, operatorTimeout)
			}
		})
	}
	asking.Wait()
	if err := cmp.Or(objections...); err != nil {
		return nil, fmt.Errorf("no session was ended: %w", err)
	}
	var ended []Expired
	for i, p := range all {
		s := session.Session{ID: p.id, Epoch: epochs[i]}
		if err := d.o.Sessions.EndByOperator(ctx, s, heardAt[i], by); err != nil {
			return ended, fmt.Errorf("ended %d of %d sessions, but not that of %s: %w", i, len(all), p.names[0], err)
		}
		d.o.Log.Warn().Str("session", p.id.Hex()).Strs("ports", p.names).Str("by", by).
			Msg("session ends: an operator says that its machine is off")
		ended = append(ended, Expired{p.id, p.paths, heardAt[i]})
	}
	return ended, nil
}

// processesOn returns the processes that name host or connect from it, sorted by name.
func (d *Detector) processesOn(host string) (all []process) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.processes {
		named := slices.ContainsFunc(p.names, func(name string) bool {
			own, _, _ := net.SplitHostPort(name) // an invalid address yields an empty host
			return strings.EqualFold(own, host)
		})
		if named || hostOf(p.client).String() == host {
			all = append(all, *p)
		}
	}
	slices.SortFunc(all, func(a, b process) int { return slices.Compare(a.names, b.names) })
	return all
}

var errNoSessionServer = errors.New("the hquorum server that keeps the session does not answer; " +
	"if it is down, try again in ten seconds")

// lastHeard asks all servers of the quorum when they last heard from p. It returns an error if p may still be alive. A
// client pings only after a third of its timeout, so until a ping is overdue, p's port must be dead as well.
func (d *Detector) lastHeard(ctx context.Context, p *process, timeout time.Duration) (time.Time, error) {
	all, err := d.ask(ctx, d.otherServers(), timeout, p.id)
	if err != nil {
		return time.Time{}, err
	}
	all[d.o.Server] = d.buildResponse(ctx, p.id)
	var latest response
	alive, knowsPort := false, false
	for _, t := range all {
		alive, knowsPort = alive || t.Alive, knowsPort || t.KnowsPort
		if t.SinceLastHeard != nil && (latest.SinceLastHeard == nil || *t.SinceLastHeard < *latest.SinceLastHeard) {
			latest = t
		}
	}
	if latest.SinceLastHeard == nil {
		return time.Time{}, fmt.Errorf("%s: %w", p.names[0], errNoSessionServer)
	}
	quiet := *latest.SinceLastHeard
	if latest.Silent || knowsPort && !alive && quiet > graceTimeout {
		return time.Now().Add(-quiet), nil
	}
	sign := ""
	if alive {
		sign = ", and its port answers"
	}
	return time.Time{}, fmt.Errorf("%s was last heard from %.0f s ago%s; try again when hquorum status "+
		"shows it as silent, or says that its machine does not answer",
		p.names[0], quiet.Seconds(), sign)
}
