package tree

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// maxRenewed is how many of its arrivals are written again when a session moves;
// a session of HBase has two.
const maxRenewed = 8

// FromOperator begins the Request.From of a CloseSession that an operator has ordered, whose name follows. A writer of
// version 1.0 can read such a request.
const FromOperator = "operator "

// noted reports whether it is noted who made the znode n at path, and why it goes.
func (b *Batch) noted(path znode.Path, n *Node) bool {
	return b.Noted != nil && n.Owner.Kind() == znode.Ephemeral && b.Noted(path)
}

// recordArrival notes who made the znode n at path, or which server keeps its session now.
func (p *plan) recordArrival(path znode.Path, n *Node, s *record.Session) {
	a := &record.Arrival{Czxid: n.Czxid, Timeout: s.Timeout, Address: p.From, Server: s.Server}
	p.change(record.EphemeralOf(path, n.Node).About(record.Change{Kind: record.ArrivalSet, Arrival: a}))
}

// recordDeparture notes why the znode n at path goes. Of an owner that did not ask for it, the
// Arrival tells the rest.
func (p *plan) recordDeparture(path znode.Path, n *Node) {
	ephemeral := record.EphemeralOf(path, n.Node)
	d := &record.Departure{Czxid: n.Czxid, Left: p.Now}
	switch op, ends := p.Op.(CloseSession); {
	case ends:
		d.Cause = record.CauseClosed
		switch operator, ordered := strings.CutPrefix(p.From, FromOperator); {
		case ordered:
			d.Cause, d.ByAddress = record.CauseExpired, operator
		case op.Orphaned:
			d.Cause = record.CauseServerDied
		case op.Expired:
			d.Cause, d.Connection = record.CauseExpired, record.ConnectionEnded
			if op.Connected {
				d.Connection = record.ConnectionOpen
			}
		}
		d.Address, d.Heard, d.Silence = op.Address, op.Heard, op.Silence
		p.describeSession(ephemeral.Session, d)
	case p.Request.Session == ephemeral.Session:
		d.Cause, d.Address, d.Heard = record.CauseWithdrawn, p.From, p.Now
		p.describeSession(ephemeral.Session, d)
	default:
		d.Cause, d.By, d.ByAddress = record.CauseDeleted, p.Request.Session, p.From
	}
	p.change(ephemeral.About(record.Change{Kind: record.DepartureSet, Departure: d}))
}

// describeSession fills in what the session's record says.
func (p *plan) describeSession(id znode.SessionID, d *record.Departure) {
	if s := p.Batch.Session(id); s != nil {
		d.Timeout, d.Server = s.Timeout, s.Server
	}
}

// renewArrivals notes for the znodes of a session that moves which server keeps it now.
func (p *plan) renewArrivals(id znode.SessionID, s *record.Session) {
	if p.Noted == nil {
		return
	}
	paths := slices.DeleteFunc(p.Ephemerals(id), func(path znode.Path) bool { return !p.Noted(path) })
	for _, path := range paths[:min(len(paths), maxRenewed)] {
		p.recordArrival(path, p.Node(path), s)
	}
}

func (p *plan) setArrival(a SetArrival) error {
	if err := p.checkSession(a.Ephemeral.Session); err != nil {
		return err
	}
	n := p.Node(a.Ephemeral.Path)
	if n == nil || record.EphemeralOf(a.Ephemeral.Path, n.Node) != a.Ephemeral || n.Czxid != a.Arrival.Czxid {
		return ErrNoNode
	}
	p.change(a.Ephemeral.About(record.Change{Kind: record.ArrivalSet, Arrival: &a.Arrival}))
	return nil
}
