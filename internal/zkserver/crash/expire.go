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
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/znode"
)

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
	epochs, heard, objections := make([]int64, len(all)), make([]time.Time, len(all)), make([]error, len(all))
	var asking supervisor.Group
	for i, p := range all {
		epochs[i] = d.epoch(p.id)
		asking.Go(ctx, func() {
			if heard[i], objections[i] = d.lastHeard(ctx, &p, answerTimeout); errors.Is(objections[i], errNoKeeper) {
				heard[i], objections[i] = d.lastHeard(ctx, &p, operatorTimeout)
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
		if err := d.o.Sessions.EndByOperator(ctx, s, heard[i], by); err != nil {
			return ended, fmt.Errorf("ended %d of %d sessions, but not that of %s: %w", i, len(all), p.names[0], err)
		}
		d.o.Log.Warn().Str("session", p.id.Hex()).Strs("ports", p.names).Str("by", by).
			Msg("session ends: an operator says that its machine is off")
		ended = append(ended, Expired{p.id, p.paths, heard[i]})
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

var errNoKeeper = errors.New("the hquorum server that keeps the session does not answer; " +
	"if it is down, try again in ten seconds")

// lastHeard asks all servers of the quorum when they last heard from p. It returns an error if p may still be alive. A
// client pings only after a third of its timeout, so until a ping is overdue, p's port must be dead as well.
func (d *Detector) lastHeard(ctx context.Context, p *process, patience time.Duration) (time.Time, error) {
	all, err := d.ask(ctx, d.others(), patience, p.id)
	if err != nil {
		return time.Time{}, err
	}
	all[d.o.Server] = d.testify(ctx, p.id)
	var keeper testimony
	lives, knows := false, false
	for _, t := range all {
		lives, knows = lives || t.Lives, knows || t.Knows
		if t.Quiet != nil && (keeper.Quiet == nil || *t.Quiet < *keeper.Quiet) {
			keeper = t
		}
	}
	if keeper.Quiet == nil {
		return time.Time{}, fmt.Errorf("%s: %w", p.names[0], errNoKeeper)
	}
	quiet := *keeper.Quiet
	if keeper.Silent || knows && !lives && quiet > graceTimeout {
		return time.Now().Add(-quiet), nil
	}
	sign := ""
	if lives {
		sign = ", and its port answers"
	}
	return time.Time{}, fmt.Errorf("%s was last heard from %.0f s ago%s; try again when hquorum status "+
		"shows it as silent, or says that its machine does not answer",
		p.names[0], quiet.Seconds(), sign)
}
