package migrate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// clientsTimeout is how long a move waits for clients to return. By then their sessions have expired, or soon will.
const clientsTimeout = 90 * time.Second

const (
	// loginTime is how long a client must stay after its first request, which starts its login if it has one. By then
	// a refusal by any member is known.
	loginTime = 3 * time.Second
	// idleTime is how long a client that sends nothing must stay. It has no login then.
	idleTime = 10 * time.Second
)

const wayBack = "repair that, and restart the refused programs; or go back with hquorum leave (docs/moving.md), " +
	"and start no ZooKeeper before it tells you to"

// absentee is a session that is not known to be back.
type absentee struct {
	name    string    // its role in HBase, if it has one
	owner   bool      // it has ephemeral znodes
	arrived time.Time // when a server took it
	spoke   time.Time // when its connection was first seen with a request
}

// rollCall follows the sessions that the ZooKeeper had.
type rollCall struct {
	report  func(Event)
	began   time.Time
	logsIn  bool // a client can be refused after it has resumed its session
	waiting map[znode.SessionID]*absentee
	refused map[string]bool // the hosts whose refusals were reported

	back, ended int // ended counts only sessions without znodes
}

// reportClients reports the clients that reconnect, until all have done so, were refused, or have lost their sessions.
func (m *cutover) reportClients(ctx context.Context, report func(Event)) {
	c := newRollCall(m.Server.Sessions(), m.Config.SASL.Wanted() || len(m.Config.RequireAuth) > 0, report)
	all := len(c.waiting)
	for time.Since(c.began) < clientsTimeout && len(c.waiting) > 0 && ctx.Err() == nil {
		var connections []*hbasemodel.Session
		var refused []hbasemodel.RefusedLogin
		if c.logsIn || m.Config.TLS.Wanted() {
			connections, refused = m.Logins.Clients(ctx)
		}
		c.noteRefusals(refused)
		c.noteSessions(m.Server.Sessions(), connections)
		_ = timeouts.Sleep(ctx, 4*pollInterval) // the loop ends with ctx
	}
	c.sumUp(all)
}

func newRollCall(sessions []zkserver.Session, logsIn bool, report func(Event)) *rollCall {
	c := &rollCall{
		report: report, began: time.Now(), logsIn: logsIn,
		waiting: map[znode.SessionID]*absentee{}, refused: map[string]bool{},
	}
	for _, s := range sessions {
		if !isClaim(s) {
			c.waiting[s.ID] = &absentee{name: name(&s), owner: len(s.Ephemerals) > 0}
		}
	}
	return c
}

// noteRefusals reports each refusal once, and stops waiting for its session.
func (c *rollCall) noteRefusals(all []hbasemodel.RefusedLogin) {
	for _, r := range all {
		if serverstate.Casual(r) || r.Last.Before(c.began.Add(-clientsTimeout)) {
			continue
		}
		a, reason := c.waiting[znode.SessionID(r.Session)], r.Address+" was refused: "+r.Why
		switch {
		case a != nil:
			delete(c.waiting, znode.SessionID(r.Session))
			c.report(warning("the login of "+cmp.Or(a.name, "a client")+" from "+reason, wayBack))
		case !c.refused[r.Address]:
			c.report(warning("a login from "+reason, wayBack))
		}
		c.refused[r.Address] = true
	}
}

// noteSessions reports the sessions that are back, and those that have ended.
func (c *rollCall) noteSessions(sessions []zkserver.Session, connections []*hbasemodel.Session) {
	connected := map[znode.SessionID]*hbasemodel.Session{}
	for _, s := range connections {
		if s.Connected {
			connected[znode.SessionID(s.ID)] = s
		}
	}
	var names []string
	var took time.Duration
	now, ended := time.Now(), maps.Clone(c.waiting)
	for _, s := range sessions {
		delete(ended, s.ID)
		a := c.waiting[s.ID]
		if a == nil || s.Shim == "" {
			continue
		}
		admitted := a.observe(connected[s.ID], now)
		if c.logsIn && !admitted {
			continue
		}
		delete(c.waiting, s.ID)
		c.back++
		if a.name != "" {
			names, took = append(names, a.name), max(took, a.arrived.Sub(c.began))
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		c.report(fine("%s: back after %.1f s", strings.Join(names, ", "), took.Seconds()))
	}
	for id, a := range ended {
		delete(c.waiting, id)
		if a.owner {
			c.report(warning(a.session(id)+" has ended", ""))
		} else {
			c.ended++
		}
	}
}

// observe notes the connection of a resumed session, which may be nil, and reports whether it has outlasted its login.
func (a *absentee) observe(connection *hbasemodel.Session, now time.Time) bool {
	a.arrived = cmp.Or(a.arrived, now)
	if connection == nil || connection.Requests <= 1 { // the first is the handshake
		a.spoke = time.Time{}
		return connection != nil && now.Sub(connection.Established) >= idleTime
	}
	a.spoke = cmp.Or(a.spoke, now)
	return now.Sub(a.spoke) >= loginTime
}

func (a *absentee) session(id znode.SessionID) string {
	return fmt.Sprintf("%s: the session 0x%x", cmp.Or(a.name, "a client"), uint64(id))
}

// sumUp reports how many of all clients are back, and which are still missing.
func (c *rollCall) sumUp(all int) {
	if c.ended > 0 {
		c.report(note(textfmt.Count(c.ended, "session", "sessions")+" without ephemeral znodes ended",
			"programs that only read often open a new session instead"))
	}
	sum := fine("%d of %d clients are back", c.back, all)
	if c.back < all && len(c.refused) > 0 {
		sum = problem(sum.Text+": hquorum has taken over, but has refused logins", "see hquorum doctor")
	}
	c.report(sum)
	for id, a := range c.waiting {
		c.report(warning(a.session(id)+" is not back yet", "does it know an address where hquorum listens?"))
	}
}

// name identifies a client by the HBase role that its ephemeral znodes show. It returns "" if there is none.
func name(s *zkserver.Session) string {
	for _, p := range s.Ephemerals {
		if p.Office() {
			if p.Name() == "master" {
				return "the active master"
			}
			return p.Name()
		}
	}
	return ""
}
