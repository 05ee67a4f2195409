package crash

import (
	"context"
	"maps"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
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
