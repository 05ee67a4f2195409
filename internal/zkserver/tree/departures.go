package tree

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file records the arrivals and departures of the ephemeral znodes that Batch.Noted selects. An arrival says who
// owns such a znode, and a departure why it was deleted.

// maxRenewedArrivals is how many arrivals are rewritten when a session moves. An HBase session has two.
const maxRenewedArrivals = 8

// FromOperator is the prefix of Request.From in a CloseSession that an operator ordered. The operator's name
// follows.
const FromOperator = "operator "

// noted reports whether the arrival and departure of the znode n at path are recorded.
func (b *Batch) noted(path znode.Path, n *Node) bool {
	return b.Noted != nil && n.Owner.Kind() == znode.Ephemeral && b.Noted(path)
}

// recordArrival records who created the znode n at path, or which server keeps its session now.
func (p *plan) recordArrival(path znode.Path, n *Node, s *record.Session) {
	a := &record.Arrival{Czxid: n.Czxid, Timeout: s.Timeout, Address: p.From, Server: s.Server}
	p.change(record.EphemeralOf(path, n.Node).About(record.Change{Kind: record.ArrivalSet, Arrival: a}))
}

// recordDeparture records why the znode n at path is deleted. If its owner did not ask for that, the
// remaining details about the owner are in the Arrival.
func (p *plan) recordDeparture(path znode.Path, n *Node) {
	ephemeral := record.EphemeralOf(path, n.Node)
	d := &record.Departure{Czxid: n.Czxid, Left: p.Now}
	switch op, ends := p.Op.(CloseSession); {
	case ends:
		d.Cause = record.CauseClosed
		switch operator, ordered := strings.CutPrefix(p.From, FromOperator); {
		case ordered && op.Orphaned:
			d.Cause, d.ByAddress = record.CauseServerDied, operator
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

// describeSession copies the session's timeout and server into d.
func (p *plan) describeSession(id znode.SessionID, d *record.Departure) {
	if s := p.Batch.Session(id); s != nil {
		d.Timeout, d.Server = s.Timeout, s.Server
	}
}

// renewArrivals records the new server of a moved session in the arrivals of its znodes.
func (p *plan) renewArrivals(id znode.SessionID, s *record.Session) {
	if p.Noted == nil {
		return
	}
	paths := slices.DeleteFunc(p.Ephemerals(id), func(path znode.Path) bool { return !p.Noted(path) })
	for _, path := range paths[:min(len(paths), maxRenewedArrivals)] {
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
