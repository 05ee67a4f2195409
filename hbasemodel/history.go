package hbasemodel

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Limits on what a history keeps.
const (
	maxDepartures = 10_000
	maxTerms      = 100
	// maxGoneAddresses is how many addresses of departed servers are kept.
	maxGoneAddresses = 4096
)

// MostDepartures is the maximum number of rows in the view of departures.
const MostDepartures = maxDepartures

// history holds what a cluster knows beyond its current znodes. It survives Reset. Model.mu guards it.
type history struct {
	departures map[departureKey]*Leaver // shared with readers: replaced, never changed
	sorted     []*Leaver                // the same, the latest first; nil if it must be sorted again
	rows       []*Leaver                // the view's rows; nil if they must be rebuilt
	oldest     time.Time                // no departure is earlier; zero if there is none
	// pending holds departures that were reported before their znodes were deleted, by path below the parent.
	pending map[string]Departure

	// These are the results of calls to HBase's servers. readiness is keyed by the master's epoch.
	probes    *Probes
	inventory Inventory
	readiness map[int64]*Readiness

	// The previous values, for the Old field of events.
	master  payload.ServerName
	id      string
	meta    map[int]payload.ServerName    // where each replica of hbase:meta was last open
	servers map[string]payload.ServerName // the latest incarnation by address
}

func newHistory() *history {
	return &history{
		departures: map[departureKey]*Leaver{}, pending: map[string]Departure{}, readiness: map[int64]*Readiness{},
		meta: map[int]payload.ServerName{}, servers: map[string]payload.ServerName{},
	}
}

// departureKey identifies one incarnation of a znode.
type departureKey struct {
	path    string
	session SessionID
	since   int64 // milliseconds since the Unix epoch
}

func (d *Departure) key() departureKey { return departureKey{d.Path, d.Session, d.Since.UnixMilli()} }

func (n *node) key() departureKey {
	return departureKey{n.origin.Path, n.origin.Session, n.origin.Ctime.UnixMilli()}
}

// put records a departure, and replaces any earlier record of it.
func (h *history) put(l *Leaver) {
	h.departures[l.key()] = l
	h.sorted, h.rows = nil, nil
	h.updateOldest(l)
	if len(h.departures) >= 2*maxDepartures {
		h.latest()
	}
}

func (h *history) updateOldest(l *Leaver) {
	if h.oldest.IsZero() || l.Left.Before(h.oldest) {
		h.oldest = l.Left
	}
}

// forgetDepartures applies Options.KeepDepartures to a cluster. m.mu is held.
func (m *Model) forgetDepartures(c *cluster) {
	if m.keep > 0 && !c.history.oldest.IsZero() {
		c.history.forget(m.now().Add(-m.keep))
	}
}

// forget drops all that is known of the servers that left before a time.
func (h *history) forget(before time.Time) {
	if !h.oldest.Before(before) {
		return
	}
	h.sorted, h.rows, h.oldest = nil, nil, time.Time{}
	for key, l := range h.departures {
		if !l.Left.Before(before) {
			h.updateOldest(l)
			continue
		}
		delete(h.departures, key)
		delete(h.readiness, l.Czxid)
		if address := l.Server.Address(); h.servers[address] == l.Server {
			delete(h.servers, address)
		}
	}
}

// latest returns all departures, the latest first, and drops those that no view shows. It keeps one master more than
// the view of terms shows, so that the view can detect that it is truncated.
func (h *history) latest() []*Leaver {
	if h.sorted != nil {
		return h.sorted
	}
	h.sorted = slices.SortedFunc(maps.Values(h.departures), func(b, a *Leaver) int {
		return cmp.Or(a.Left.Compare(b.Left), cmp.Compare(a.Path, b.Path), cmp.Compare(a.Session, b.Session),
			a.Since.Compare(b.Since))
	})
	kept, masters := h.sorted[:0], 0
	for i, l := range h.sorted {
		if l.Role == RoleMaster {
			masters++
		}
		if i < maxDepartures || l.Role == RoleMaster && masters <= maxTerms {
			kept = append(kept, l)
		} else {
			delete(h.departures, l.key())
		}
	}
	h.sorted = kept
	return kept
}

// view returns the rows of the view of departures.
func (h *history) view() []*Leaver {
	if h.rows == nil {
		h.rows = []*Leaver{}
		for i, l := range h.latest() {
			if i < maxDepartures && !l.elected {
				h.rows = append(h.rows, l)
			}
		}
	}
	return h.rows
}

// serverOf returns the departed server that owned a session, or the zero value.
func (h *history) serverOf(s SessionID) payload.ServerName {
	for _, l := range h.departures {
		if l.Session == s && l.Server != (payload.ServerName{}) {
			return l.Server
		}
	}
	return payload.ServerName{}
}

// restarted records a new server, and returns the previous incarnation at its address, if there was one. alive is the
// number of live servers.
func (h *history) restarted(s payload.ServerName, alive int) (before payload.ServerName, ok bool) {
	address := s.Address()
	before, ok = h.servers[address]
	if ok && before.StartCode >= s.StartCode {
		return payload.ServerName{}, false
	}
	h.servers[address] = s
	for old := range h.servers {
		if len(h.servers) <= alive+maxGoneAddresses {
			break
		}
		if old != address {
			delete(h.servers, old)
		}
	}
	return before, ok
}

// ChangeKind says what a transaction did to a znode.
type ChangeKind string

// The kinds of changes.
const (
	ZnodeCreated ChangeKind = "created"
	ZnodeDeleted ChangeKind = "deleted"
	// DataSet means that the data was written, though it may be the same as before.
	DataSet ChangeKind = "data"
	ACLSet  ChangeKind = "acl"
)
