package hbasemodel

import (
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/visitor"
)

// homes are the znodes that the rows of each kind are read from, or from whose descendants.
var homes = map[payload.Kind][]string{
	payload.KindRegionServer: {"rs"},
	payload.KindBackupMaster: {"backup-masters"},
	payload.KindDraining:     {"draining"},
	payload.KindMeta:         {"meta-region-server"},
	payload.KindTable:        {"table"},
	payload.KindNamespace:    {"namespace"},
	payload.KindPeer:         {"replication/peers"},
	payload.KindQueue:        {"replication/rs"},
	payload.KindSplitTask:    {"splitWAL"},
	payload.KindProcedure:    slices.Sorted(maps.Keys(procedureKinds)),
	payload.KindMaintenance:  {"master-maintenance"},
	payload.KindACL:          {"acl"},
	payload.KindTokenKey:     {"tokenauth/keys"},
	payload.KindRSGroup:      {"rsgroup"},
	payload.KindTransition:   {"region-in-transition"},
	payload.KindTableLock:    {"table-lock"},
	payload.KindRecovering:   {"recovering-regions"},
}

// byName reports whether the name of a znode is enough for its row.
func (n *node) byName() bool {
	return n.kind == payload.KindRegionServer || n.kind == payload.KindBackupMaster || n.kind == payload.KindDraining
}

// hiddenAs returns the entry of Cluster.Hidden for a znode.
func (n *node) hiddenAs() string {
	if n.byName() {
		return above(n.rel) + "/*"
	}
	return n.rel
}

// hides reports whether a view of these znodes and their descendants may lack rows because of ACLs.
func (c *cluster) hides(rels ...string) bool {
	within := func(inner, outer string) bool { return strings.HasPrefix(inner+"/", outer+"/") }
	for hidden := range c.hidden {
		for _, rel := range rels {
			if within(rel, hidden) || within(hidden, rel) && !strings.HasSuffix(hidden, "/*") {
				return true
			}
		}
	}
	return false
}

// hiddenKeeping returns the Keeping of a view for which hides is true.
func (c *cluster) hiddenKeeping(rows int) Keeping {
	why := "ACLs hide znodes; log in as HBase's user, for example with --zk-sasl-keytab"
	if c.whole != nil {
		why = "protected data is " + visitor.Hidden + "; " + visitor.Advice
	}
	if rows > 0 {
		return Keeping{Availability: Kept, Hidden: true, Reason: "incomplete, because " + why}
	}
	return Keeping{Availability: NotKept, Hidden: true, Reason: "unknown, because " + why}
}
