package replica

import (
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// contents holds the data of a tree, without a View's indexes.
type contents struct {
	nodes map[znode.Path]*node // only Node is set, without its Children
	added []entry              // unsorted; Node is nil if the znode was removed again
	sessionData
}

type entry struct {
	path znode.Path
	*node
}

func newContents() contents {
	return contents{nodes: map[znode.Path]*node{}, sessionData: newSessionData()}
}

// add adds or replaces a znode.
func (c *contents) add(p znode.Path, is *tree.Node) {
	c.remove(p)
	n := &node{Node: is}
	c.nodes[p], c.added = n, append(c.added, entry{p, n})
}

func (c *contents) remove(p znode.Path) {
	if n := c.nodes[p]; n != nil {
		n.Node = nil
		delete(c.nodes, p)
	}
}

// put adds an item from a page.
func (c *contents) put(i *record.Item) {
	if i.Node == nil {
		c.set(&i.Change)
		return
	}
	i.Node.Data = slices.Clone(i.Node.Data) // otherwise the whole page would stay in memory
	c.add(i.Path, &tree.Node{Node: *i.Node, Creates: i.Creates, Pzxid: i.Pzxid})
}

// view builds a View, which takes over the data of c. It logs inconsistencies to r's logger.
func (c *contents) view(r *Replica) *View {
	v := newView()
	v.sessionData, v.nodes = c.sessionData, c.nodes
	c.added = slices.DeleteFunc(c.added, func(e entry) bool { return e.Node == nil })
	slices.SortFunc(c.added, func(a, b entry) int {
		return record.PositionOf(a.path).Compare(record.PositionOf(b.path))
	})
	var quotas []entry
	for _, e := range c.added {
		switch parent := v.nodes[e.path.Parent()]; {
		case e.path == znode.Root:
		case parent == nil:
			r.log.Error().Str("path", string(e.path)).Msg("a stored znode has no parent; it is left out")
			delete(v.nodes, e.path)
			continue
		default:
			e.parent = parent
			parent.children = parent.children.with(e.path.Name())
			parent.Children++ // safe: no reader has seen the node yet
		}
		e.Children = 0
		v.index(e.path, e.node)
		if _, part := quota.Split(e.path); part != quota.None {
			quotas = append(quotas, e)
		}
	}
	for _, e := range quotas {
		err := v.addQuota(e.path, e.Data)
		if err != nil {
			r.log.Warn().Err(err).Str("path", string(e.path)).
				Msg("the limits of a quota cannot be read; nothing is limited")
		}
	}
	return v
}

// sessionData is the part of a tree other than its znodes: the sessions, the creators of the tracked ephemeral znodes
// that exist (arrivals), and the reasons why others are gone (departures).
type sessionData struct {
	sessions   map[znode.SessionID]*record.Session
	arrivals   map[record.Ephemeral]*record.Arrival
	departures map[record.Ephemeral]*record.Departure
}

func newSessionData() sessionData {
	return sessionData{
		map[znode.SessionID]*record.Session{},
		map[record.Ephemeral]*record.Arrival{},
		map[record.Ephemeral]*record.Departure{},
	}
}

// set applies a change to a session, an arrival or a departure. If the change sets a departure, set returns it,
// completed with the owner's details from the arrival.
func (s *sessionData) set(c *record.Change) *record.Departure {
	e := c.Ephemeral()
	switch c.Kind {
	case record.SessionSet:
		s.sessions[c.ID] = c.Session
	case record.SessionEnded:
		delete(s.sessions, c.ID)
	case record.ArrivalSet:
		s.arrivals[e] = c.Arrival
		// A znode can be deleted and created again within one millisecond. Its departure is dropped only if both
		// happened in the same transaction, because then it was never gone.
		if d := s.departures[e]; d != nil && d.Czxid == c.Arrival.Czxid {
			delete(s.departures, e)
		}
	case record.DepartureSet:
		d := *c.Departure
		if a := s.arrivals[e]; a != nil {
			d.Complete(a)
			delete(s.arrivals, e)
		}
		s.departures[e] = &d
		return &d
	default:
		delete(s.departures, e)
	}
	return nil
}
