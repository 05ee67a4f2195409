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

// This file is the last step of a cutover. It watches the ZooKeeper's sessions reconnect to hquorum, and reports those
// that are back, were refused, or have ended.

// clientsTimeout is how long a move waits for clients to return. By then their sessions have expired, or soon will.
const clientsTimeout = 90 * time.Second

const (
	// loginTime is how long a client must stay connected after its first request before it counts as back. That request
	// starts its login, if it has one, and by then a refusal by any member is known.
	loginTime = 3 * time.Second
	// idleTime is how long a client that sends nothing must stay connected. After that it is assumed to need no login.
	idleTime = 10 * time.Second
)

const loginRemedy = "repair that, and restart the refused programs; or go back with hquorum leave (docs/moving.md), " +
	"and start no ZooKeeper before it tells you to"

// awaitedSession is a session that has not reconnected yet, or whose login may still be refused.
type awaitedSession struct {
	name           string    // its role in HBase, if it has one
	hasEphemerals  bool      // it has ephemeral znodes
	resumedAt      time.Time // when it was first seen on a server of hquorum
	firstRequestAt time.Time // when its connection was first seen with a request
}

// reconnectTracker tracks the ZooKeeper's sessions after the takeover, until each has reconnected or ended.
type reconnectTracker struct {
	report        func(Event)
	began         time.Time
	requiresLogin bool // a client can be refused after it has resumed its session
	waiting       map[znode.SessionID]*awaitedSession
	refused       map[string]bool // the hosts whose refusals were reported

	back, ended int // numbers of sessions; ended counts only those without ephemeral znodes
}

// reportClients reports the clients that reconnect, until all have done so, were refused, or have lost their sessions.
func (m *cutover) reportClients(ctx context.Context, report func(Event)) {
	c := newReconnectTracker(m.Server.Sessions(), m.Config.SASL.Wanted() || len(m.Config.RequireAuth) > 0, report)
	all := len(c.waiting)
	for time.Since(c.began) < clientsTimeout && len(c.waiting) > 0 && ctx.Err() == nil {
		var connections []*hbasemodel.Session
		var refused []hbasemodel.RefusedLogin
		if c.requiresLogin || m.Config.TLS.Wanted() {
			connections, refused = m.Logins.Clients(ctx)
		}
		c.reportRefusals(refused)
		c.reportSessions(m.Server.Sessions(), connections)
		_ = timeouts.Sleep(ctx, 4*pollInterval) // the loop ends with ctx
	}
	c.summarize(all)
}

func newReconnectTracker(sessions []zkserver.Session, requiresLogin bool, report func(Event)) *reconnectTracker {
	c := &reconnectTracker{
		report: report, began: time.Now(), requiresLogin: requiresLogin,
		waiting: map[znode.SessionID]*awaitedSession{}, refused: map[string]bool{},
	}
	for _, s := range sessions {
		if !isClaim(s) {
			c.waiting[s.ID] = &awaitedSession{name: hbaseRole(&s), hasEphemerals: len(s.Ephemerals) > 0}
		}
	}
	return c
}

// reportRefusals reports each refusal once, and stops waiting for its session.
func (c *reconnectTracker) reportRefusals(all []hbasemodel.RefusedLogin) {
	for _, r := range all {
		if serverstate.MayBeScanner(r) || r.Last.Before(c.began.Add(-clientsTimeout)) {
			continue
		}
		a, reason := c.waiting[znode.SessionID(r.Session)], r.Address+" was refused: "+r.Why
		switch {
		case a != nil:
			delete(c.waiting, znode.SessionID(r.Session))
			c.report(warning("the login of "+cmp.Or(a.name, "a client")+" from "+reason, loginRemedy))
		case !c.refused[r.Address]:
			c.report(warning("a login from "+reason, loginRemedy))
		}
		c.refused[r.Address] = true
	}
}

// reportSessions reports the sessions that are back, and those that have ended.
func (c *reconnectTracker) reportSessions(sessions []zkserver.Session, connections []*hbasemodel.Session) {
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
		if c.requiresLogin && !admitted {
			continue
		}
		delete(c.waiting, s.ID)
		c.back++
		if a.name != "" {
			names, took = append(names, a.name), max(took, a.resumedAt.Sub(c.began))
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		c.report(passed("%s: back after %.1f s", strings.Join(names, ", "), took.Seconds()))
	}
	for id, a := range ended {
		delete(c.waiting, id)
		if a.hasEphemerals {
			c.report(warning(a.describe(id)+" has ended", ""))
		} else {
			c.ended++
		}
	}
}

// observe records the connection of a resumed session, which may be nil. It reports whether the connection has lasted
// long enough to rule out a refused login.
func (a *awaitedSession) observe(connection *hbasemodel.Session, now time.Time) bool {
	a.resumedAt = cmp.Or(a.resumedAt, now)
	if connection == nil || connection.Requests <= 1 { // the first is the handshake
		a.firstRequestAt = time.Time{}
		return connection != nil && now.Sub(connection.Established) >= idleTime
	}
	a.firstRequestAt = cmp.Or(a.firstRequestAt, now)
	return now.Sub(a.firstRequestAt) >= loginTime
}

func (a *awaitedSession) describe(id znode.SessionID) string {
	return fmt.Sprintf("%s: the session 0x%x", cmp.Or(a.name, "a client"), uint64(id))
}

// summarize reports how many of all clients are back, and which are still missing.
func (c *reconnectTracker) summarize(all int) {
	if c.ended > 0 {
		c.report(note(textfmt.Count(c.ended, "session", "sessions")+" without ephemeral znodes ended",
			"programs that only read often open a new session instead"))
	}
	sum := passed("%d of %d clients are back", c.back, all)
	if c.back < all && len(c.refused) > 0 {
		sum = problem(sum.Text+": hquorum has taken over, but has refused logins", "see hquorum doctor")
	}
	c.report(sum)
	for id, a := range c.waiting {
		c.report(warning(a.describe(id)+" is not back yet", "does it know an address where hquorum listens?"))
	}
}

// hbaseRole identifies a client by the HBase role that its ephemeral znodes show. It returns "" if there is none.
func hbaseRole(s *zkserver.Session) string {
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
