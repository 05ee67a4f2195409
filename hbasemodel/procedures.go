package hbasemodel

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// ProcedureKind is what a barrier of servers is for.
type ProcedureKind string

// The kinds, and where they are.
const (
	ProcedureSnapshot ProcedureKind = "snapshot" // online-snapshot
	ProcedureFlush    ProcedureKind = "flush"    // flush-table-proc
	ProcedureRollLog  ProcedureKind = "roll-log" // rolllog-proc
)

var procedureKinds = map[string]ProcedureKind{
	"online-snapshot": ProcedureSnapshot, "flush-table-proc": ProcedureFlush, "rolllog-proc": ProcedureRollLog,
}

// Procedure is a barrier that a master holds with region servers
// (ZKProcedureCoordinator): the members join, then each reports that it is done.
type Procedure struct {
	Kind ProcedureKind `json:"kind"`
	Name string        `json:"name"`
	// Table is that of a snapshot, empty for others.
	Table string `json:"table,omitempty"`
	// Since is when it was begun, the zero time where its beginning is gone.
	Since time.Time `json:"since,omitzero"`
	// Acquired and Reached are the members that joined, and that are done.
	Acquired []string `json:"acquired"`
	Reached  []string `json:"reached"`
	// Aborted: it was given up, for this reason.
	Aborted bool   `json:"aborted,omitempty"`
	Reason  string `json:"reason,omitempty"`
	// Origin is that of acquired/NAME or, where that is gone, of abort/NAME or
	// reached/NAME.
	Origin Origin `json:"origin"`
}

// invalidateProcedure invalidates the row of a barrier: online-snapshot/acquired/NAME and
// what is beside and below it.
func (c *cluster) invalidateProcedure(rel string) {
	head, rest, _ := strings.Cut(rel, "/")
	if _, ok := procedureKinds[head]; !ok {
		return
	}
	_, rest, ok := strings.Cut(rest, "/")
	if !ok {
		return
	}
	name, _, _ := strings.Cut(rest, "/")
	c.procedures.invalidate(head + "/" + name)
}

// procedure builds the row of a key like online-snapshot/NAME.
func (c *cluster) procedure(key string) *Procedure {
	head, name, _ := strings.Cut(key, "/")
	acquired, reached, abort := head+"/acquired/"+name, head+"/reached/"+name, head+"/abort/"+name
	var at *node
	for _, rel := range []string{reached, abort, acquired} {
		if n := c.nodes[rel]; n != nil {
			at = n
		}
	}
	if at == nil {
		return nil
	}
	p := &Procedure{
		Kind: procedureKinds[head], Name: name, Table: as[znodes.Snapshot](at).Table,
		Acquired: c.members(acquired), Reached: c.members(reached), Origin: at.origin,
	}
	if n := c.nodes[acquired]; n != nil {
		p.Since = n.origin.Ctime
	}
	if n := c.nodes[abort]; aborts(n) {
		p.Aborted, p.Reason = true, as[znodes.ForeignException](n).Summary()
		if n.origin.Err != nil {
			p.Reason = n.origin.Problem
		}
	}
	return p
}

// aborts reports whether a znode below abort, which may be nil, aborts its procedure. HBase also creates an empty one
// when it cleans up after a success, and its servers ignore that (ZKProcedureMemberRpcs.abort).
func aborts(n *node) bool {
	return n != nil && n.origin.Form != payload.FormEmpty && n.origin.Form != payload.FormNull
}

func (c *cluster) members(rel string) []string {
	names := slices.Sorted(maps.Keys(c.children[rel]))
	for i, member := range names {
		names[i] = base(member)
	}
	return names
}
