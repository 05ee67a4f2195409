package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Transition is a region on its way between servers: one of
// region-in-transition, 1.x (ZKAssign).
type Transition struct {
	// Region is the encoded name, as the znode is named.
	Region string             `json:"region"`
	Event  payload.EventType  `json:"event"`
	Server payload.ServerName `json:"server"`
	// Since is when the event was written.
	Since  time.Time `json:"since,omitzero"`
	Origin Origin    `json:"origin"`
}

func (c *cluster) transition(n *node) *Transition {
	t := as[znodes.RegionTransition](n)
	return &Transition{Region: n.name, Event: t.Event, Server: t.Server, Since: n.origin.Mtime, Origin: n.origin}
}

// TableLock is a lock on a table: one of table-lock/TABLE, 1.x
// (TableLockManager).
type TableLock struct {
	Table string `json:"table"`
	Name  string `json:"name"`
	// Owner is the zero value where the lock does not say.
	Owner   payload.ServerName `json:"owner"`
	Shared  bool               `json:"shared"`
	Purpose string             `json:"purpose,omitempty"`
	Since   time.Time          `json:"since,omitzero"`
	Session SessionID          `json:"session,omitzero"`
	Origin  Origin             `json:"origin"`
}

func (c *cluster) tableLock(n *node) *TableLock {
	l := as[znodes.TableLock](n)
	return &TableLock{
		Table: base(above(n.rel)), Name: n.name, Owner: l.Owner, Shared: l.Shared, Purpose: l.Purpose,
		Since: n.origin.Ctime, Session: n.origin.Session, Origin: n.origin,
	}
}
