package zkserver

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

// adminSource is the server as admin sees it.
type adminSource struct{ s *Server }

var _ admin.Source = adminSource{}

func (x adminSource) Trouble() error { return x.s.cfg.StorageProblem() }

func (x adminSource) Damage() error { return cmp.Or(x.s.loss.err.get(), x.s.checks.damage.get()) }

func (x adminSource) Warnings() []error { return x.s.cfg.Warnings() }

// nearExpiry is the part of its timeout after whose silence a session is near its
// end. A client pings after a third, and may be late once.
const nearExpiry = 2.0 / 3

func (x adminSource) Serving() error {
	if err := x.s.duties().Serving; err != nil || x.s.cfg.PortProblem == nil {
		return err
	}
	return x.s.cfg.PortProblem()
}

func (x adminSource) Aside() error { return x.s.state.aside.get() }

func (x adminSource) ReadOnly() bool { return !x.s.cfg.NoReadOnly && x.s.duties().ReadOnly }

func (x adminSource) Figures() admin.Figures {
	s := x.s
	f := admin.Figures{
		Traffic: s.hub.Stats(), Commits: s.committer.Stats(), Connections: s.hub.Len(),
		Uptime: time.Since(s.started), Lives: s.sessions.Counts(),
		Lag: time.Duration(s.probes.lag.Load()), Silence: s.probes.sinceAnswer(),
		Store: s.store.Reports(time.Now()), Batches: s.batchSizes.Snapshot(time.Now()),
		Away:     s.outages.lengths.Snapshot(time.Now()),
		Revision: s.replica.Revision(),
	}
	f.Quotas, f.Softly = s.quotas()
	f.Mistakes = len(s.crashes.Mistakes())
	w := s.Writer()
	f.WritesHere, f.WriterAddress = w.Here, w.Address
	f.Followers, f.Synced = s.relay.Followers()
	s.sessions.Each(func(i session.Info) {
		f.Owned++
		silent := i.Heard.Seconds() / i.Timeout.Seconds()
		f.Silent = max(f.Silent, silent)
		if silent > nearExpiry {
			f.NearExpiry++
		}
	})
	s.hub.Conns(func(c *conn.Conn) { f.Outstanding += c.Info().Queued })
	f.Outstanding = max(0, f.Outstanding-f.Traffic.Throttled.Waiting) // the store has not been asked for these
	s.replica.View(func(v *replica.View) {
		f.Zxid, f.Nodes, f.Ephemerals, f.DataSize, f.Sessions = v.Zxid(), v.NodeCount(), v.EphemeralCount(), v.DataSize(), v.SessionCount()
	})
	return f
}

func (x adminSource) Settings() admin.Settings {
	c := x.s.cfg
	member := c.Relay != nil
	leads := member && x.s.duties().Serving == nil && x.s.Writer().Here
	x.s.listeners.mu.Lock()
	defer x.s.listeners.mu.Unlock()
	return admin.Settings{
		Member: member, Leads: leads,
		Version: c.Version, DataDir: c.DataDir, TickTime: c.TickTime,
		ClientPort: x.s.listeners.port, SecureClientPort: x.s.listeners.securePort,
		MaxClientCnxns:    max(c.MaxClientCnxns, 0),
		MinSessionTimeout: c.MinSessionTimeout, MaxSessionTimeout: c.MaxSessionTimeout, HandshakeTimeout: handshakeTimeout,
	}
}

func (x adminSource) Connections() []conn.Info {
	var infos []conn.Info
	x.s.hub.Conns(func(c *conn.Conn) { infos = append(infos, c.Info()) })
	slices.SortFunc(infos, func(a, b conn.Info) int { return cmp.Compare(a.Remote, b.Remote) })
	return infos
}

func (x adminSource) Sessions() []session.Info {
	var infos []session.Info
	x.s.sessions.Each(func(i session.Info) { infos = append(infos, i) })
	return infos
}

func (x adminSource) Ephemerals() []admin.Owner {
	var owners []admin.Owner
	x.s.replica.View(func(v *replica.View) {
		for _, id := range v.EphemeralOwners() {
			owners = append(owners, admin.Owner{Session: id, Paths: v.Ephemerals(id)})
		}
	})
	return owners
}

func (x adminSource) Protected(p znode.Path) (protected bool) {
	public := func(a znode.ACL) bool { return a.ID.Scheme == "world" && a.Perms&znode.Read != 0 }
	x.s.replica.View(func(v *replica.View) {
		for ; !protected; p = p.Parent() {
			n := v.Node(p)
			protected = n == nil || len(n.ACL) > 0 && !slices.ContainsFunc(n.ACL, public)
			if p == znode.Root {
				return
			}
		}
	})
	return protected
}

func (x adminSource) Watches() *watch.Manager { return x.s.watches }

func (x adminSource) ResetConnections() { x.s.hub.Conns((*conn.Conn).Reset) }

func (x adminSource) ResetFigures() { x.s.hub.Reset() }
