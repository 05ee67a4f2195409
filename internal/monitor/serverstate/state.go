// Package serverstate combines all that is known about each of HBase's servers: whether a live one is serving, whether
// a departed one is still expected back, and which failure domain a group of servers shares. The doctor, the verdict
// and the dashboard all use it, so that they agree.
//
// All functions are pure.
package serverstate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// Trouble is the reason why a server that still holds its znode is not serving.
type Trouble string

// The values of Trouble. If several apply, the later one wins, because it explains the earlier ones.
const (
	Hung        Trouble = "writes hang"
	Silent      Trouble = "does not answer"
	Paused      Trouble = "paused"
	Dead        Trouble = "probably dead"
	Unreachable Trouble = "machine unreachable"
)

// Answers reports whether a server with this trouble, which may be empty, still answers reads.
func (t Trouble) Answers() bool { return t == "" || t == Hung }

// Troubles returns the live region servers that do not serve, by their full names. sessions may be nil.
func Troubles(s *hbasemodel.Snapshot, sessions []*hbasemodel.Session) map[string]Trouble {
	troubleOf, all := troubleFinder(s, sessions), map[string]Trouble{}
	for _, r := range s.RegionServers.Rows {
		if t := troubleOf(r.Server, r.Session); t != "" {
			all[r.Name] = t
		}
	}
	return all
}

// MasterTroubles is like Troubles, for the active master and the backups.
func MasterTroubles(s *hbasemodel.Snapshot, sessions []*hbasemodel.Session) map[string]Trouble {
	troubleOf, all := troubleFinder(s, sessions), map[string]Trouble{}
	for _, m := range masters(s) {
		if t := troubleOf(m.Server, m.Session); t != "" {
			all[m.Server.String()] = t
		}
	}
	return all
}

// masters returns the active master, if there is one, and the backups.
func masters(s *hbasemodel.Snapshot) []*hbasemodel.Master {
	if s.Masters.Active == nil {
		return s.Masters.Backups
	}
	return append([]*hbasemodel.Master{s.Masters.Active}, s.Masters.Backups...)
}

// Superseded returns the servers that still have a znode, although a later process has registered at their address.
func Superseded(s *hbasemodel.Snapshot) map[payload.ServerName]bool {
	latest, all := make(map[location]payload.ServerName, len(s.RegionServers.Rows)), map[payload.ServerName]bool{}
	add := func(server payload.ServerName, role hbasemodel.Role) {
		at := locationOf(server, role)
		switch other, taken := latest[at]; {
		case server.Host == "", other == server:
		case !taken:
			latest[at] = server
		case other.StartCode < server.StartCode:
			latest[at], all[other] = server, true
		default:
			all[server] = true
		}
	}
	for _, r := range s.RegionServers.Rows {
		add(r.Server, hbasemodel.RoleRegionServer)
	}
	for _, m := range masters(s) {
		add(m.Server, hbasemodel.RoleMaster)
	}
	return all
}

// troubleFinder returns a function that returns the Trouble of a live server, or "".
func troubleFinder(
	s *hbasemodel.Snapshot, sessions []*hbasemodel.Session,
) func(payload.ServerName, hbasemodel.SessionID) Trouble {
	byProbe, bySession := map[payload.ServerName]Trouble{}, map[hbasemodel.SessionID]Trouble{}
	if p := s.Probes; p != nil {
		for _, h := range p.Hung {
			byProbe[h.Server] = Hung
		}
		for _, f := range p.Failures {
			if f.Kind != hbasemodel.FailureSkipped {
				byProbe[f.Server] = Silent
			}
		}
	}
	for _, session := range sessions {
		switch {
		case !session.MachineLost.IsZero():
			bySession[session.ID] = Unreachable
		case SeemsDead(s, session):
			bySession[session.ID] = Dead
		case session.Paused:
			bySession[session.ID] = Paused
		}
	}
	superseded := Superseded(s)
	return func(server payload.ServerName, session hbasemodel.SessionID) Trouble {
		if superseded[server] { // its successor answers at its port
			return Dead
		}
		return cmp.Or(bySession[session], byProbe[server])
	}
}

// CountDead returns how many of the servers in troubles are probably dead. They do not count as up.
func CountDead(troubles map[string]Trouble) (dead int) {
	for _, t := range troubles {
		if t == Dead {
			dead++
		}
	}
	return dead
}

// SeemsDead reports whether a server has lost its connection to the quorum, and its port has accepted none since. A
// paused process would still accept them. That is no proof, so the session stays until it expires.
func SeemsDead(s *hbasemodel.Snapshot, session *hbasemodel.Session) bool {
	if session.Connected || !session.Told() || !session.MachineLost.IsZero() || len(session.Servers) == 0 {
		return false
	}
	closed := func(f hbasemodel.ProbeFailure) bool {
		return f.Kind == hbasemodel.FailureUnreachable && f.Since.After(session.Heard) &&
			slices.Contains(session.Servers, f.Server.String())
	}
	return len(session.Unreachable) > 0 || s.Probes != nil && slices.ContainsFunc(s.Probes.Failures, closed)
}

// Confirmed returns a time after which all live servers have answered and the regions have been counted. It returns the
// zero time if a server has joined since then.
func Confirmed(s *hbasemodel.Snapshot) time.Time {
	if s.Probes == nil || s.Probes.Census == nil {
		return time.Time{}
	}
	since := slices.MinFunc([]time.Time{s.Probes.Answered, s.Probes.Census.At}, time.Time.Compare)
	joined := func(r *hbasemodel.RegionServer) bool { return r.Since.After(since) }
	if slices.ContainsFunc(s.RegionServers.Rows, joined) ||
		slices.ContainsFunc(masters(s), func(m *hbasemodel.Master) bool { return m.Since.After(since) }) {
		return time.Time{}
	}
	return since
}

// Meta returns the location of hbase:meta itself, not of a replica, or nil if that is not known.
func Meta(s *hbasemodel.Snapshot) *hbasemodel.MetaLocation {
	known := func(m *hbasemodel.MetaLocation) bool { return m.Replica == 0 && !m.Origin.Hidden }
	if i := slices.IndexFunc(s.Meta.Rows, known); i >= 0 {
		return s.Meta.Rows[i]
	}
	return nil
}

// Serves reports whether hbase:meta is open on a live server.
func Serves(m *hbasemodel.MetaLocation) bool {
	return (m.ServerLives || m.ServerUnknown) && m.State == payload.RegionOpen
}

// MayBeScanner reports whether a refused login may have come from a port scanner: the client has presented neither
// credentials nor a session, and has not kept trying.
func MayBeScanner(r hbasemodel.RefusedLogin) bool {
	const minAttempts, minTime = 10, 30 * time.Second
	return r.Anonymous && r.Session == 0 && (r.Count < minAttempts || r.Last.Sub(r.First) < minTime)
}

// DescribeUnread describes which znodes of a cluster could not be read, and which login would help. It returns "" if
// all were read.
func DescribeUnread(c *hbasemodel.Cluster) string {
	switch {
	case len(c.Hidden) == 0 && c.Withheld:
		return "Names from HBase's own servers are " + textfmt.HiddenFromVisitors + "; " + textfmt.VisitorAdvice()
	case len(c.Hidden) == 0:
		return ""
	}
	const most = 20
	names := strings.Join(c.Hidden[:min(len(c.Hidden), most)], ", ")
	if len(c.Hidden) > most {
		names += " and more"
	}
	if c.Withheld {
		return "Protected in " + c.Parent + ", and " + textfmt.HiddenFromVisitors + ": " + names + "; " +
			textfmt.VisitorAdvice()
	}
	return "ACLs hide " + names + " in " + c.Parent + "; " + textfmt.LoginAdvice()
}

// Elected reports whether a backup master has left because it became active.
func Elected(e hbasemodel.Event) bool {
	return e.Kind == hbasemodel.BackupLeft && e.Cause == hbasemodel.CauseWithdrawn
}

// Replaces reports whether, in events of this kind, Old names the previous server.
func Replaces(kind hbasemodel.EventKind) bool {
	return kind == hbasemodel.MasterElected || kind == hbasemodel.RegionServerRestarted || kind == hbasemodel.MetaMoved
}

// ShortName returns host:port for the full name of a server, and any other text as it is.
func ShortName(name string) string {
	if server, err := payload.ParseServerName(name); err == nil {
		return server.Address()
	}
	return name
}
