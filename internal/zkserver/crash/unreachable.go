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

const (
	// byTimeout takes the place of the operator's name if Options.UnreachableTimeout has ended a session.
	byTimeout = "--unreachable-timeout"
	// pollInterval is the time between two questions while this server's findings stay the same.
	pollInterval = 2 * time.Second
	// minSurveyInterval groups the machines whose deadlines are close together.
	minSurveyInterval = 100 * time.Millisecond
)

// watchMachines notes which machines answer no server, and ends their sessions when they are due, until ctx ends.
func (d *Detector) watchMachines(ctx context.Context) {
	var polled findings // at the last question that all servers answered
	var polledAt time.Time
	for next := pulseInterval; ; {
		select {
		case <-time.After(max(next, minSurveyInterval)):
		case <-d.heard:
		case <-ctx.Done():
			return
		}
		found, epochs, wait := d.surveyMachines(ctx)
		began := time.Now()
		_ = d.post(ctx, d.answeringOps(found)...) // retried in the next round
		maps.DeleteFunc(found, func(id znode.SessionID, _ finding) bool { _, asks := epochs[id]; return !asks })
		if len(found) > 0 && (!maps.Equal(found, polled) || time.Since(polledAt) >= pollInterval) &&
			d.poll(ctx, epochs) {
			polled, polledAt = found, began
		}
		next = wait - time.Since(began)
	}
}

// surveyMachines returns this server's findings, the epochs of the sessions whose machines it does not reach, and the
// time until the next survey.
func (d *Detector) surveyMachines(ctx context.Context) (_ findings, _ map[znode.SessionID]int64, next time.Duration) {
	defer supervisor.Step(ctx)()
	d.surveying.Lock()
	defer d.surveying.Unlock()
	found, overdue := d.survey()
	if next = pulseInterval; len(overdue) > 0 {
		next = d.askMasters(ctx, overdue)
	}
	epochs := map[znode.SessionID]int64{}
	for _, p := range overdue {
		if time.Since(p.contact.answered) >= unreachableAfter {
			epochs[p.id] = d.epoch(p.id)
		}
	}
	return found, epochs, next
}

// panel is what the registered servers have answered to one question about machines.
type panel struct {
	size     int
	findings []findings // of the servers that have answered, including this one
}

// tally is what a panel says about one process.
type tally struct {
	reached     bool   // a server reaches its machine
	unreachable bool   // none does, and most have evidence
	due         bool   // its session must end
	spared      string // why it will not, for operators
}

// tally combines the findings about a process. Each server can prevent the end of its session, and only a majority that
// still reaches most of the cluster can bring it about.
func (b panel) tally(id znode.SessionID) (t tally) {
	silent, isolated, reports, due := 0, 0, false, len(b.findings) == b.size
	for _, found := range b.findings {
		f, missed := found[id]
		if !missed {
			return tally{reached: true}
		}
		if !f.Unknown {
			silent, reports, due = silent+1, reports || f.Reports, due && f.Due
		}
		if f.Mass {
			isolated++
		}
	}
	switch t.unreachable = 2*silent > b.size; {
	case !t.unreachable:
	case 2*(silent-isolated) <= b.size:
		t.spared = "half or more of the cluster's machines fell silent together, so hquorum itself may be cut off"
	case reports:
		t.spared = "the active master still hears from it"
	default:
		t.due = due
	}
	return t
}

// poll asks the other servers for their findings, and acts on those about the given sessions. A session that has been
// resumed since it had that epoch stays. poll reports whether every server has answered.
func (d *Detector) poll(ctx context.Context, epochs map[znode.SessionID]int64) (complete bool) {
	heard, err := d.ask(ctx, d.others(), answerTimeout, allMachines)
	if err != nil {
		return false
	}
	others := d.others()
	b, complete := panel{size: len(others) + 1}, true
	for server := range others {
		if t := heard[server]; t.Machines != nil {
			b.findings = append(b.findings, t.Machines)
		} else {
			complete = false
		}
	}
	notes, due := d.conclude(b, epochs)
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

// conclude adds this server's findings to b. It returns the notes to write, and the processes whose sessions must end,
// with the last answers of their machines.
func (d *Detector) conclude(b panel, asked map[znode.SessionID]int64) (notes []store.Op, due map[*process]time.Time) {
	d.surveying.Lock()
	defer d.surveying.Unlock()
	own, overdue := d.survey()
	b.findings, due = append(b.findings, own), map[*process]time.Time{}
	for _, p := range overdue {
		if _, is := asked[p.id]; !is || d.session(p.id) == nil {
			continue
		}
		t, c := b.tally(p.id), p.contact
		if t.reached {
			c.outage.restart(time.Now().Add(pollInterval), d.o.Sessions.Unserved())
		}
		if t.unreachable {
			notes = append(notes, d.unreachableOps(p, t.spared)...)
		}
		if t.due {
			due[p] = c.answered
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

// hearingTimeout limits a call to Options.LastReport during an outage. The master of a large cluster answers slowly.
const hearingTimeout = 2 * time.Second

// hearing is what the master has said about a process during an outage.
type hearing struct {
	asked  time.Time // when the latest call began that has returned
	report report    // the last one that the master has named
	seen   time.Time // when it first named that report
}

// confirms reports whether the master was asked after deadline, and late enough to have received another report.
func (h *hearing) confirms(deadline time.Time) bool {
	return !h.asked.Before(deadline) && h.asked.Sub(h.seen) >= h.report.patience()
}

// nextHearing returns how soon the master must be asked: when the outage begins, at its deadline, and then regularly.
func (o *outage) nextHearing(unserved time.Duration) time.Duration {
	switch {
	case o.master.asked.IsZero():
		return 0
	case o.Due:
		return time.Until(o.master.asked.Add(o.master.report.patience()))
	}
	return max(time.Until(o.deadline(unserved)), time.Until(o.master.seen.Add(o.master.report.patience())))
}

// hear records the master's answer, which is zero if it gave none. A master that does not answer is no obstacle, unless
// its last word was that it hears the process.
func (o *outage) hear(asked time.Time, last report, unserved time.Duration) {
	o.master.asked = asked
	if !last.at.IsZero() {
		changed := !last.at.Equal(o.master.report.at)
		o.Reports = changed && !o.master.report.at.IsZero()
		if changed {
			o.master.report, o.master.seen = last, time.Now()
		}
	}
	if o.Reports {
		o.restart(time.Now(), unserved)
	}
}

// askMasters starts to ask about all processes that may time out, if one of them needs it, so that Options.LastReport
// can share its calls. It returns how soon it must be called again. d.surveying must be held.
func (d *Detector) askMasters(ctx context.Context, overdue []*process) (next time.Duration) {
	next, unserved := updateInterval, d.o.Sessions.Unserved()
	outages, gone := map[znode.Path]*outage{}, []znode.Path(nil)
	for _, p := range overdue {
		if gone = append(gone, p.contact.path); p.contact.outage.timeout > 0 && !d.hearing {
			outages[p.contact.path] = p.contact.outage
			next = min(next, p.contact.outage.nextHearing(unserved))
		}
	}
	if next > 0 {
		return next
	}
	d.hearing = true
	supervisor.Go(ctx, func() {
		d.hearAll(ctx, outages, func(master znode.Path) (name, address string) {
			if slices.Contains(gone, master) {
				return "", ""
			}
			return d.find(master)
		})
	})
	return updateInterval
}

// hearAll asks about the owners of some znodes concurrently, and then wakes watchMachines.
func (d *Detector) hearAll(ctx context.Context, outages map[znode.Path]*outage, find finder) {
	var asking supervisor.Group
	asked := time.Now()
	for path, o := range outages {
		asking.Go(ctx, func() {
			report := d.lastReportWithin(ctx, hearingTimeout, path, find)
			d.surveying.Lock()
			defer d.surveying.Unlock()
			o.hear(asked, report, d.o.Sessions.Unserved())
		})
	}
	asking.Wait()
	d.surveying.Lock()
	defer d.surveying.Unlock()
	d.hearing = false
	signal(d.heard)
}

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
