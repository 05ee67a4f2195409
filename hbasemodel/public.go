package hbasemodel

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file builds the view of a Model for a visitor, that is, a client without a login. secrecy.go tracks what is
// protected, and this file removes it from znodes, events and the results of probes.

// Visitor is what Model.Public has to know beyond the clusters' own znodes.
type Visitor struct {
	// Listed reports whether a client without a login can find the znode at path.
	Listed func(path string) bool
	// Note returns the note of a finding's event without protected names.
	Note func(Event) string
	// Present is set when a model of the past is shown. It is the current model, whose ACLs then apply as well: what is
	// protected now is also hidden in the past.
	Present *Model
}

// Public returns a live view of m that has only what a client without a login may read, and no names from HBase's
// protected answers (Secrecy.Answers). HBase's masters and region servers, and all counts, stay. Views say what they
// lack, and the ids of events may have gaps. A cluster in which nothing is protected looks the same, at no cost.
func (m *Model) Public(v Visitor) *Model { return &Model{m.knowledge, &v} }

// IsPublic reports whether m is a result of Public.
func (m *Model) IsPublic() bool { return m.visitor != nil }

// mayListCluster reports whether the name of a cluster may be shown. m.mu is not held, because this may ask the quorum.
func (m *Model) mayListCluster(parent string) bool {
	return m.visitor == nil || slices.Contains(m.parents, parent) || m.isTopHBase(parent) || m.visitor.Listed(parent)
}

func (m *Model) isTopHBase(parent string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.clusters[parent]
	return above(parent) == "" && (c != nil && c.isHBase() || m.endings[parent].event != nil)
}

// visible is like clusterOrDeleted, but returns only what the Model's reader may see. m.mu is held.
func (m *Model) visible(parent string) *cluster {
	c := m.clusterOrDeleted(parent)
	if c == nil {
		return nil
	}
	m.forgetDepartures(c)
	if m.visitor == nil {
		return c
	}
	secrecy := m.secrecy(parent)
	closed := func(rel string) bool { return m.isProtected(parent, rel) }
	switch {
	case secrecy.Generation == 0:
		return c
	case !c.ending.deleted() && c.hidesServers(closed):
		return nil
	case c.public == nil || c.public.secrecy != secrecy:
		c.public = c.publicCopy(closed, secrecy)
	}
	p := c.public
	p.ending, p.history = c.ending, c.history
	if secrecy.Answers {
		c.history.view() // so that the copy does not sort them again
		h := *c.history
		h.probes, h.inventory = h.probes.withoutNames(), Inventory{}
		p.history = &h
	}
	return p
}

// publicCopy returns the znodes that a visitor may see. A protected znode that a visitor can list keeps only its name.
func (c *cluster) publicCopy(closed func(rel string) bool, secrecy Secrecy) *cluster {
	p := newCluster(c.parent, c.chosen)
	p.whole, p.secrecy = c, secrecy
	unlisted := map[string]bool{} // by directory
	add := func(rel string) {
		dir := above(rel)
		if _, known := unlisted[dir]; !known {
			unlisted[dir] = anyOnPath(dir, closed)
		}
		n := c.nodes[rel]
		switch buried := unlisted[dir] && rel != ""; {
		case n != nil && n.showsServers() && (buried || closed(rel)):
			p.set(rel, n.serverOnly())
		case buried && (n == nil || dir != "" || !n.hasFixedName()):
		case buried || closed(rel):
			p.set(rel, c.lookUp(rel).nameOnly())
		default:
			p.set(rel, new(*c.lookUp(rel)))
		}
	}
	for rel := range c.nodes {
		add(rel)
	}
	for rel := range c.backlog {
		add(rel)
	}
	if secrecy.Answers {
		for _, rel := range c.history.inventory.viewRoots() {
			p.hidden[rel]++
		}
	}
	return p
}

// showsServers reports whether a znode is needed to show which servers exist, and whether HBase runs.
func (n *node) showsServers() bool {
	switch n.kind {
	case znodes.KindRegionServer, znodes.KindBackupMaster:
		return n.server != payload.ServerName{}
	default:
		return slices.Contains([]string{"", "master", "rs", "backup-masters"}, n.rel)
	}
}

// hasFixedName reports whether a child of the parent has the same name in every HBase.
func (n *node) hasFixedName() bool {
	return n.kind != znodes.KindUnknown && (n.kind != znodes.KindMeta || n.rel == metaName)
}

var releaseNumber = regexp.MustCompile(`^[0-9.]*`)

// serverOnly returns a copy of n that has only a server's name, ports and release.
func (n *node) serverOnly() *node {
	s := *n
	s.origin = n.origin.withoutData()
	switch m := n.message.(type) {
	case payload.Master:
		s.message = payload.Master{Server: m.Server, InfoPort: m.InfoPort}
	case payload.RegionServerInfo:
		info := payload.RegionServerInfo{InfoPort: m.InfoPort}
		if v := m.Version; v != nil {
			number := releaseNumber.FindString(v.Version)
			info.Version = &payload.VersionInfo{Version: number, Major: v.Major, Minor: v.Minor}
		}
		s.message = info
	default:
		s.message = nil
	}
	return &s
}

// nameOnly returns a copy of n as a source without a login would report it.
func (n *node) nameOnly() *node {
	s := *n
	s.message, s.origin = nil, n.origin.withoutData()
	s.origin.Hidden, s.origin.Err, s.origin.Problem = true, nil, ""
	return &s
}

// withoutData returns o without the fields that can quote the znode's data.
func (o Origin) withoutData() Origin {
	if o.Writer = ""; o.Err != nil {
		o.Err, o.Problem = payload.ErrMalformed, payload.ErrMalformed.Error()
	}
	return o
}

// viewRoots returns the subtrees whose views the inventory replaces.
func (now Inventory) viewRoots() (all []string) {
	for kind, rows := range map[znodes.Kind]int{
		znodes.KindTable: len(now.Tables), znodes.KindNamespace: len(now.Namespaces),
		znodes.KindPeer: len(now.Peers), znodes.KindQueue: len(now.Queues),
	} {
		if rows > 0 {
			all = append(all, viewRoots[kind]...)
		}
	}
	for _, s := range switches {
		if _, reported := now.Switches[s.name]; reported {
			all = append(all, s.rel)
		}
	}
	return all
}

const hiddenAbort = "aborted: the reason is " + textfmt.HiddenFromVisitors

// publicDepartures returns the departures for a visitor. It omits abort reasons if HBase's answers are protected.
func (c *cluster) publicDepartures(all []*Leaver) []*Leaver {
	rows := make([]*Leaver, 0, len(all))
	for _, l := range all {
		if c.secrecy.Answers && l.AbortReason != "" {
			l = new(*l)
			l.AbortReason, l.Explanation = "", hiddenAbort
		}
		if l.Role == RoleMaster || l.Server != (payload.ServerName{}) {
			rows = append(rows, l)
		}
	}
	return rows
}

// aboutServers reports whether an event reveals only that a server, or the whole cluster, has come or gone.
func (e *Event) aboutServers() bool {
	switch e.Kind {
	case ClusterUp, ClusterDown, MasterElected, MasterLost:
		return true
	case BackupJoined, BackupLeft, RegionServerOnline, RegionServerRestarted, RegionServerOffline, DepartureExplained:
		return e.Server != payload.ServerName{}
	default:
		return false
	}
}

// publicEvents filters and redacts events in place, to what the Model's reader may see. m.mu is not held.
func (m *Model) publicEvents(events []Event) []Event {
	if m.visitor == nil {
		return events
	}
	listed, shown := map[string]bool{}, events[:0]
	for _, e := range events {
		if e.Kind == ViewLost || e.Kind == ViewRestored { // a visitor sees the same in State
			shown = append(shown, e)
			continue
		}
		if _, known := listed[e.Cluster]; !known {
			listed[e.Cluster] = m.mayListCluster(e.Cluster)
		}
		if !listed[e.Cluster] || e.protected || !m.redact(&e) {
			continue
		}
		if e.Kind == AnomalyRaised || e.Kind == AnomalyCleared || e.Kind == AnomalyDoubtful {
			e.Note = m.visitor.Note(e)
		}
		shown = append(shown, e)
	}
	return shown
}

// redact removes from an event what is protected by now, and reports whether anything may be shown.
func (m *Model) redact(e *Event) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	secrecy := m.secrecy(e.Cluster)
	if secrecy.Generation == 0 {
		return true
	}
	c, closed := m.clusters[e.Cluster], func(rel string) bool { return m.isProtected(e.Cluster, rel) }
	concealed := anyOnPath(strings.TrimPrefix(strings.TrimPrefix(e.Origin.Path, e.Cluster), "/"), closed)
	switch {
	case c != nil && c.hidesServers(closed):
		return false
	case e.aboutServers():
		if e.Origin = e.Origin.withoutData(); secrecy.Answers && e.Exit == ExitAborted {
			e.Note = hiddenAbort
		}
		return !concealed || c != nil
	case e.Origin.Path != "":
		return !concealed
	}
	return !secrecy.Answers || e.Kind != TableState && e.Kind != SwitchFlip // these come from the Inventory
}

// withoutNames returns the servers, states and counts of p, which may be nil, but no table, region, file or step. It
// copies field by field, so that a new field is hidden until it is listed here.
func (p *Probes) withoutNames() *Probes {
	if p == nil {
		return nil
	}
	names := aliases{}
	shown := &Probes{
		Failures: p.Failures, Strays: names.regions(p.Strays), Unread: p.Unread, Hung: p.Hung,
		HungUnknown: p.HungUnknown, FaultsOmitted: textfmt.Withhold(p.FaultsOmitted), Answered: p.Answered,
		Uncounted: p.Uncounted,
	}
	if r := p.Reports; r != nil {
		shown.Reports = &Reports{
			At: r.At, Expires: r.Expires, Servers: r.Servers, Unconfirmed: textfmt.Withhold(r.Unconfirmed),
		}
	}
	if m := p.Master; m != nil {
		shown.Master = &MasterProbe{
			Server: m.Server, Epoch: m.Epoch, At: m.At, Readiness: m.Readiness, Step: names.of(m.Step),
			Advancing: m.Advancing, Transitions: names.regions(m.Transitions), Unlisted: m.Unlisted, Ghosts: m.Ghosts,
			Cleared: m.Cleared, RefusesAt: m.RefusesAt, Version: m.Version, ProceduresPaused: m.ProceduresPaused,
			MaintenanceMode: m.MaintenanceMode, Coprocessor: m.Coprocessor,
		}
		if m.Procedures != nil {
			shown.Master.Procedures = &MasterProcedures{Count: m.Procedures.Count}
			for _, row := range m.Procedures.Rows {
				shown.Master.Procedures.Rows = append(shown.Master.Procedures.Rows, *names.procedure(&row))
			}
		}
	}
	if c := p.Census; c != nil {
		shown.Census = &Census{
			At: c.At, Expires: c.Expires, Counts: c.Counts, Servers: c.Servers,
			Unconfirmed: textfmt.Withhold(c.Unconfirmed),
		}
		for _, g := range c.Unavailable {
			shown.Census.Unavailable = append(shown.Census.Unavailable, RegionGroup{
				Table: names.of(g.Table), Fault: g.Fault, Count: g.Count, Names: []string{hiddenName},
				Server: g.Server, Since: g.Since, Abandoned: g.Abandoned,
			})
		}
	}
	for _, f := range p.Faults {
		shown.Faults = append(shown.Faults, ServerFault{
			Server: f.Server, Kind: f.Kind, Table: names.of(f.Table), Region: names.of(f.Region),
			Exception: names.of(f.Exception), Since: f.Since,
		})
	}
	return shown
}

const hiddenName = "(hidden)"

// aliases replace names. Different names get different aliases, so that they can still be counted.
type aliases map[string]string

func (a aliases) of(name string) string {
	if name == "" || name == "hbase:meta" {
		return name
	}
	a[name] = cmp.Or(a[name], fmt.Sprintf("(hidden %d)", len(a)+1))
	return a[name]
}

func (a aliases) regions(all []ProbedRegion) (shown []ProbedRegion) {
	for _, r := range all {
		shown = append(shown, ProbedRegion{
			Table: a.of(r.Table), Encoded: a.of(r.Encoded), State: r.State, Server: r.Server, Since: r.Since,
		})
	}
	return shown
}

func (a aliases) procedure(p *MasterProcedure) *MasterProcedure {
	if p == nil {
		return nil
	}
	return &MasterProcedure{
		ID: p.ID, Class: p.Class, State: p.State, Since: p.Since, Table: a.of(p.Table), Region: a.of(p.Region),
		Server: p.Server, WAL: a.of(p.WAL), WaitsFor: a.procedure(p.WaitsFor),
	}
}
