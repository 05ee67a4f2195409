package crash

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file ends the sessions of machines that no server can reach (Options.UnreachableTimeout). A server that sees an
// outage asks the master whether the process still reports, polls the other servers, counts their votes, and publishes
// the result as a Machine note.

const (
	// byTimeout takes the place of the operator's name if Options.UnreachableTimeout has ended a session.
	byTimeout = "--unreachable-timeout"
	// pollInterval is the time between two questions while the outages that this server sees stay the same.
	pollInterval = 2 * time.Second
	// minCheckInterval is the least time between two checks. It groups the machines whose deadlines are close together.
	minCheckInterval = 100 * time.Millisecond
)

// watchMachines records which machines answer no server, and ends their sessions when the timeout has passed, until ctx
// ends.
func (d *Detector) watchMachines(ctx context.Context) {
	var polled outageStatuses // as of the last poll that all servers answered
	var polledAt time.Time
	for next := keepaliveInterval; ; {
		select {
		case <-time.After(max(next, minCheckInterval)):
		case <-d.mastersAnswered:
		case <-ctx.Done():
			return
		}
		found, epochs, wait := d.checkMachines(ctx)
		began := time.Now()
		_ = d.post(ctx, d.pausedOps(found)...) // retried in the next round
		maps.DeleteFunc(found, func(id znode.SessionID, _ outageStatus) bool { _, asks := epochs[id]; return !asks })
		if len(found) > 0 && (!maps.Equal(found, polled) || time.Since(polledAt) >= pollInterval) &&
			d.poll(ctx, epochs) {
			polled, polledAt = found, began
		}
		next = wait - time.Since(began)
	}
}

// checkMachines returns the outages that this server sees, the epochs of the sessions whose machines it does not reach,
// and the time until the next check.
func (d *Detector) checkMachines(
	ctx context.Context,
) (_ outageStatuses, _ map[znode.SessionID]int64, next time.Duration) {
	defer supervisor.Step(ctx)()
	d.reachMu.Lock()
	defer d.reachMu.Unlock()
	found, overdue := d.collectOutages()
	if next = keepaliveInterval; len(overdue) > 0 {
		next = d.askMasters(ctx, overdue)
	}
	epochs := map[znode.SessionID]int64{}
	for _, p := range overdue {
		if time.Since(p.reach.answeredAt) >= unreachableAfter {
			epochs[p.id] = d.epoch(p.id)
		}
	}
	return found, epochs, next
}

// pollResponses holds the responses of the registered servers to one poll about machines.
type pollResponses struct {
	servers  int
	statuses []outageStatuses // of the servers that have answered, including this one
}

// pollResult is the outcome of a poll for one process.
type pollResult struct {
	reached     bool   // a server reaches its machine
	unreachable bool   // no server does, and most have evidence
	due         bool   // its session must end
	waitReason  string // why the session is not ended, worded for operators
}

// countVotes combines the responses about a process. Each server can prevent the end of its session, and only a
// majority that still reaches most of the cluster can bring it about.
func (b pollResponses) countVotes(id znode.SessionID) (t pollResult) {
	silent, isolated, reports, due := 0, 0, false, len(b.statuses) == b.servers
	for _, found := range b.statuses {
		f, missed := found[id]
		if !missed {
			return pollResult{reached: true}
		}
		if !f.Unknown {
			silent, reports, due = silent+1, reports || f.StillReports, due && f.Due
		}
		if f.MassOutage {
			isolated++
		}
	}
	switch t.unreachable = 2*silent > b.servers; {
	case !t.unreachable:
	case 2*(silent-isolated) <= b.servers:
		t.waitReason = "half or more of the cluster's machines fell silent together, so hquorum itself may be cut off"
	case reports:
		t.waitReason = "the active master still hears from it"
	default:
		t.due = due
	}
	return t
}

// poll asks the other servers which outages they see, and acts on those of the sessions in epochs. A session whose
// epoch has changed, because it was resumed, is not ended. poll reports whether every server has answered.
func (d *Detector) poll(ctx context.Context, epochs map[znode.SessionID]int64) (complete bool) {
	responses, err := d.ask(ctx, d.otherServers(), answerTimeout, allMachines)
	if err != nil {
		return false
	}
	others := d.otherServers()
	b, complete := pollResponses{servers: len(others) + 1}, true
	for server := range others {
		if t := responses[server]; t.Machines != nil {
			b.statuses = append(b.statuses, t.Machines)
		} else {
			complete = false
		}
	}
	notes, due := d.evaluatePoll(b, epochs)
	if d.post(ctx, notes...) != nil || d.failed() {
		return false
	}
	var ending supervisor.Group
	for p, answered := range due {
		ending.Go(ctx, func() { d.endUnreachable(ctx, p, epochs[p.id], answered) })
	}
	ending.Wait()
	return complete
}

// evaluatePoll adds this server's own response to b. It returns the notes to write, and the processes whose sessions
// must end, each with the time at which its machine last answered.
func (d *Detector) evaluatePoll(
	b pollResponses, asked map[znode.SessionID]int64,
) (notes []store.Op, due map[*process]time.Time) {
	d.reachMu.Lock()
	defer d.reachMu.Unlock()
	own, overdue := d.collectOutages()
	b.statuses, due = append(b.statuses, own), map[*process]time.Time{}
	for _, p := range overdue {
		if _, is := asked[p.id]; !is || d.session(p.id) == nil {
			continue
		}
		t, c := b.countVotes(p.id), p.reach
		if t.reached {
			c.outage.restart(time.Now().Add(pollInterval), d.o.Sessions.Unserved())
		}
		if t.unreachable {
			notes = append(notes, d.unreachableOps(p, t.waitReason)...)
		}
		if t.due {
			due[p] = c.answeredAt
		}
	}
	return notes, due
}

// endUnreachable ends a session as Expire does. If that fails, another server was faster, or the next poll tries again.
func (d *Detector) endUnreachable(ctx context.Context, p *process, epoch int64, answered time.Time) {
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	if d.o.Sessions.EndByOperator(ctx, session.Session{ID: p.id, Epoch: epoch}, answered, byTimeout) == nil {
		d.o.Log.Warn().Str("session", p.id.Hex()).Strs("ports", p.names).
			Dur("after", time.Since(answered).Round(time.Millisecond)).
			Msg("session ends: its machine has answered no member within --unreachable-timeout")
	}
}

// outageReportTimeout limits a call to Options.LastReport during an outage. The master of a large cluster answers
// slowly.
const outageReportTimeout = 2 * time.Second

// masterCheck holds what the master has reported about a process during an outage.
type masterCheck struct {
	askedAt      time.Time // the start of the latest completed call
	report       report    // the last report that the master has received
	reportSeenAt time.Time // when this server first learned of that report
}

// confirms reports whether the master was asked after deadline, and late enough to have received another report.
func (h *masterCheck) confirms(deadline time.Time) bool {
	return !h.askedAt.Before(deadline) && h.askedAt.Sub(h.reportSeenAt) >= h.report.nextDueWithin()
}

// nextMasterCheck returns how soon the master must be asked: when the outage begins, at its deadline, and then
// regularly.
func (o *outage) nextMasterCheck(unserved time.Duration) time.Duration {
	switch {
	case o.master.askedAt.IsZero():
		return 0
	case o.Due:
		return time.Until(o.master.askedAt.Add(o.master.report.nextDueWithin()))
	}
	return max(time.Until(o.deadline(unserved)), time.Until(o.master.reportSeenAt.Add(o.master.report.nextDueWithin())))
}

// recordMasterAnswer records the master's answer, which is zero if it gave none. A master that does not answer does not
// prevent the end of the session, unless its last answer showed that the process still reports.
func (o *outage) recordMasterAnswer(asked time.Time, last report, unserved time.Duration) {
	o.master.askedAt = asked
	if !last.at.IsZero() {
		changed := !last.at.Equal(o.master.report.at)
		o.StillReports = changed && !o.master.report.at.IsZero()
		if changed {
			o.master.report, o.master.reportSeenAt = last, time.Now()
		}
	}
	if o.StillReports {
		o.restart(time.Now(), unserved)
	}
}

// askMasters starts to ask the masters about all processes that may time out, as soon as that is due for one of them.
// Asking for all at once lets Options.LastReport share its calls. It returns how soon it must be called again.
// d.reachMu must be held.
func (d *Detector) askMasters(ctx context.Context, overdue []*process) (next time.Duration) {
	next, unserved := updateInterval, d.o.Sessions.Unserved()
	outages, gone := map[znode.Path]*outage{}, []znode.Path(nil)
	for _, p := range overdue {
		if gone = append(gone, p.reach.path); p.reach.outage.timeout > 0 && !d.askingMasters {
			outages[p.reach.path] = p.reach.outage
			next = min(next, p.reach.outage.nextMasterCheck(unserved))
		}
	}
	if next > 0 {
		return next
	}
	d.askingMasters = true
	supervisor.Go(ctx, func() {
		d.fetchLastReports(ctx, outages, func(master znode.Path) (name, address string) {
			if slices.Contains(gone, master) {
				return "", ""
			}
			return d.findPort(master)
		})
	})
	return updateInterval
}

// fetchLastReports concurrently asks the masters about the owner of each znode in outages, and then wakes
// watchMachines.
func (d *Detector) fetchLastReports(ctx context.Context, outages map[znode.Path]*outage, find portFinder) {
	var asking supervisor.Group
	asked := time.Now()
	for path, o := range outages {
		asking.Go(ctx, func() {
			report := d.lastReportWithin(ctx, outageReportTimeout, path, find)
			d.reachMu.Lock()
			defer d.reachMu.Unlock()
			o.recordMasterAnswer(asked, report, d.o.Sessions.Unserved())
		})
	}
	asking.Wait()
	d.reachMu.Lock()
	defer d.reachMu.Unlock()
	d.askingMasters = false
	signal(d.mastersAnswered)
}

// machines holds notes that are named after their sessions. A note outlives its session, to explain the departure.
const machines notes.Topic[Machine] = "machine"

// Machine distinguishes a paused process from one whose machine is gone. The zero value means that neither is known.
type Machine struct {
	// Paused means that the process is overdue, while its machine answers the session's server.
	Paused bool `json:"paused,omitempty"`
	// Lost is when the machine last answered, if it now answers no server.
	Lost time.Time `json:"lost,omitzero"`
	// Spared explains why Options.UnreachableTimeout does not end the session.
	Spared string `json:"spared,omitempty"`
}

// Machine returns what the servers know about the machine of a session's owner, or knew when the session ended.
func (d *Detector) Machine(id znode.SessionID) Machine {
	m, _ := machines.Get(d.o.Notes, id.Hex())
	return m
}

func (d *Detector) machines() map[znode.SessionID]Machine {
	changed := d.o.Notes.Changed()
	d.mu.Lock()
	defer d.mu.Unlock()
	all := map[znode.SessionID]Machine{}
	for id, p := range d.processes {
		if p.machineVersion != changed {
			p.machine, p.machineVersion = d.Machine(id), changed
		}
		if p.machine != (Machine{}) {
			all[id] = p.machine
		}
	}
	return all
}

// unreachableOps returns the op, if one is needed, that records that the machine of p answers no server. d.reachMu
// must be held.
func (d *Detector) unreachableOps(p *process, spared string) []store.Op {
	noted := d.Machine(p.id)
	m := Machine{Lost: noted.Lost, Spared: noted.Spared}
	if m.Lost.IsZero() {
		m.Lost = p.reach.answeredAt
	}
	if p.reach.outage.timeout > 0 {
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

// pausedOps returns the ops that record which processes are paused, and delete the notes that this server knows to be
// out of date. A process that has lost its connection is not called paused: the quorum may be keeping it out. Neither
// is one behind a proxy, because the proxy may answer the keepalive probes from this machine.
func (d *Detector) pausedOps(found outageStatuses) (ops []store.Op) {
	noted := d.Machines()
	for id, absent := range d.absences() {
		_, missed := found[id]
		_, silent, known := d.sinceLastHeard(id, absent)
		p, _ := d.process(id)
		switch m, paused := noted[id], silent && d.keepaliveAnswered(id) && !p.proxied(); {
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

// keepaliveAnswered reports whether the machine of a session's owner acknowledges keepalive probes.
func (d *Detector) keepaliveAnswered(id znode.SessionID) bool {
	p, _ := d.process(id)
	return !p.portShared && p.keepalive.answered()
}
