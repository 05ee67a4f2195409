package hbasemodel

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file records the masters and region servers that have left. The source reports the cause of a departure
// separately from the deletion of the znode, either before or after it, so the two are matched here.

// Leaver is a master, backup master or region server whose znode is gone. A backup master that became active does not
// count.
type Leaver struct {
	Role Role `json:"role" enum:"master,backup-master,region-server"`
	// Name is host,port,startcode if that is known, and otherwise the znode's name. Server is the parsed form, or the
	// zero value.
	Name   string             `json:"name"`
	Server payload.ServerName `json:"server"`
	// Departure is what the source reported. With CauseUnknown it is derived from the znode, and Left is when the model
	// noticed the deletion.
	Departure
	// Explanation is a sentence for users, with the relevant figures.
	Explanation string `json:"explanation"`
	// Drained means that the model saw the region server leave while it was marked as draining.
	Drained bool `json:"drained,omitempty" doc:"it was marked as draining when it left"`

	// origin is the znode's last state. It is zero if the model knows the znode only from Departed.
	origin Origin
	// elected marks a backup master that became active. The view omits it, but it still identifies the owner of its
	// session.
	elected bool
}

// Words is like Departure.Words, but allows for a master that exits on SIGTERM without closing its session.
func (l *Leaver) Words() string {
	if l.Crashed && l.Exit == "" && (l.Role == RoleMaster || l.Role == RoleBackupMaster) {
		return "stopped or crashed"
	}
	return l.Departure.Words()
}

func (c *cluster) departures(o Observed) *View[Leaver] {
	rows := c.history.view()
	if c.whole != nil {
		rows = c.publicDepartures(rows)
	}
	keeping := c.keeping(len(rows), support{absent: "no master or region server is known to have left"})
	if len(c.history.latest()) >= maxDepartures {
		keeping.Reason = "only the latest " + strconv.Itoa(maxDepartures) + " departures are listed"
	}
	return &View[Leaver]{Observed: o, Rows: rows, Keeping: keeping}
}

// roleAt returns the role of the server that owns the znode at a path, or "" if it is not a server's znode.
func roleAt(rel string) Role {
	switch kind := znodes.KindAt(rel); kind {
	case znodes.KindMaster, znodes.KindBackupMaster, znodes.KindRegionServer:
		return roles[kind].role
	}
	return ""
}

// explain records why a znode was deleted, or is about to be. It returns an event if this is the first news of the
// cause, or of an abort.
func (c *cluster) explain(rel string, d Departure, at time.Time, late bool) []Event {
	if d.Left.IsZero() {
		d.Left = at
	}
	h := c.history
	n, named := c.nodes[rel], roleAt(rel) != RoleMaster
	if n != nil && n.key() == d.key() {
		h.pending[rel] = d
		return nil
	}
	// Only the path of a hidden znode is known. That identifies a server if it includes the start code.
	if n != nil && n.anonymous() && named {
		h.pending[rel] = d
	}
	was := cmp.Or(h.departures[d.key()], &Leaver{})
	if hidden := (&Departure{Path: d.Path}).key(); named && was.Cause == "" && h.departures[hidden] != nil {
		was = h.departures[hidden]
		delete(h.departures, hidden)
	}
	d.Member = cmp.Or(d.Member, was.Member) // the name of a member that is gone is forgotten after a while
	if d.Czxid = cmp.Or(d.Czxid, was.Czxid); d == was.Departure {
		return nil
	}
	row := c.newDepartureRow(rel, d, *was)
	h.put(row)
	learned := was.Cause == CauseUnknown && row.Cause != CauseUnknown ||
		was.Cause != "" && was.Exit == "" && row.Exit == ExitAborted
	if !learned || row.elected {
		return nil
	}
	return []Event{{
		Kind: DepartureExplained, Cluster: c.parent, Time: row.Left, Late: late,
		Server: row.Server, Name: row.Name, Cause: row.Cause, Note: row.Explanation, Origin: row.origin,
		Crashed: row.Crashed, Exit: row.Exit, protected: c.hidesServers(c.isClosed),
	}}
}

// recordDeparture records that a znode is gone.
func (c *cluster) recordDeparture(n *node, at time.Time) *Leaver {
	d := Departure{
		Path: n.origin.Path, Session: n.origin.Session, Since: n.origin.Ctime,
		Left: at, Czxid: n.origin.Czxid, Cause: c.causeOf(n),
	}
	h := c.history
	if reported, is := h.pending[n.rel]; is && (reported.key() == d.key() || n.anonymous()) {
		d = reported
	} else if was := h.departures[d.key()]; was != nil && d.Cause == CauseUnknown {
		d = was.Departure
	}
	delete(h.pending, n.rel)
	d.Czxid = cmp.Or(d.Czxid, n.origin.Czxid)
	drained := n.kind == znodes.KindRegionServer && c.nodes["draining/"+n.name] != nil
	row := c.newDepartureRow(n.rel, d, Leaver{Server: masterServer(n), Drained: drained, origin: n.origin})
	h.put(row)
	return row
}

// causeOf returns the cause of a deletion, as far as the tree alone shows it.
func (c *cluster) causeOf(n *node) Cause {
	master := c.nodes["master"]
	switch {
	case n.kind == znodes.KindBackupMaster && master != nil && masterServer(master) == masterServer(n):
		return CauseWithdrawn
	case n.origin.Session == 0 && !n.anonymous(): // a persistent znode can only be deleted
		return CauseDeleted
	}
	return CauseUnknown
}

// newDepartureRow builds the row of a departure. It takes Server, Drained, origin and elected from known.
func (c *cluster) newDepartureRow(rel string, d Departure, known Leaver) *Leaver {
	l := &Leaver{Role: roleAt(rel), Server: known.Server, Departure: d, Drained: known.Drained, origin: known.origin}
	// A backup master deletes its own znode only when it becomes active (ActiveMasterManager).
	l.elected = known.elected || l.Role == RoleBackupMaster && d.Cause == CauseWithdrawn
	if l.Server == (payload.ServerName{}) {
		l.Server, _ = payload.ParseServerName(base(rel)) // zero if it is not a server name
	}
	if l.Server == (payload.ServerName{}) {
		l.Server = c.ownerOf(d.Session)
	}
	if l.Name = l.Server.String(); l.Name == "" || l.Role != RoleMaster {
		l.Name = base(rel)
	}
	l.Explanation = l.explain(c.ownerOf(d.By))
	return l
}

// ownerOf returns the server that owns or owned a session, or the zero value if that is not known.
func (c *cluster) ownerOf(s SessionID) payload.ServerName {
	if s == 0 {
		return payload.ServerName{}
	}
	if server := c.serverOf(s); server != (payload.ServerName{}) {
		return server
	}
	return c.history.serverOf(s)
}

// Keeper returns the name to show for the server that kept the session, or "" if none is known.
func (d *Departure) Keeper() string { return serverLabel(d.Member, d.Shim) }

// Keeper returns the name to show for the server that keeps the session, or "" if none is known.
func (s *Session) Keeper() string { return serverLabel(s.Member, s.Shim) }

// serverLabel returns a member's name, or else its ID if that is meaningful. An hquorum server draws a random ID of 16
// hex digits at each start, which means nothing to a reader. But a ZooKeeper server's ID is its address, and an
// embedding program may choose its own.
func serverLabel(name, id string) string {
	if random := len(id) == 16 && strings.Trim(id, "0123456789abcdef") == ""; name != "" || random {
		return name
	}
	return id
}
