package hbasemodel

import (
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/inventory"
)

// homes are the znodes that the rows of each kind are read from, or from whose descendants.
var homes = map[inventory.Kind][]string{
	inventory.KindRegionServer: {"rs"},
	inventory.KindBackupMaster: {"backup-masters"},
	inventory.KindDraining:     {"draining"},
	inventory.KindMeta:         {"meta-region-server"},
	inventory.KindTable:        {"table"},
	inventory.KindNamespace:    {"namespace"},
	inventory.KindPeer:         {"replication/peers"},
	inventory.KindQueue:        {"replication/rs"},
	inventory.KindSplitTask:    {"splitWAL"},
	inventory.KindProcedure:    slices.Sorted(maps.Keys(procedureKinds)),
	inventory.KindMaintenance:  {"master-maintenance"},
	inventory.KindACL:          {"acl"},
	inventory.KindTokenKey:     {"tokenauth/keys"},
	inventory.KindRSGroup:      {"rsgroup"},
	inventory.KindTransition:   {"region-in-transition"},
	inventory.KindTableLock:    {"table-lock"},
	inventory.KindRecovering:   {"recovering-regions"},
}

// byName reports whether the name of a znode is enough for its row.
func (n *node) byName() bool {
	return n.kind == inventory.KindRegionServer || n.kind == inventory.KindBackupMaster ||
		n.kind == inventory.KindDraining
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
	why := "ACLs hide znodes; " + textfmt.LoginAdvice()
	if c.whole != nil {
		why = "protected data is " + textfmt.HiddenFromVisitors + "; " + textfmt.VisitorAdvice()
	}
	if rows > 0 {
		return Keeping{Availability: Kept, Hidden: true, Reason: "incomplete, because " + why}
	}
	return Keeping{Availability: NotKept, Hidden: true, Reason: "unknown, because " + why}
}
