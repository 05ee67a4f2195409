package hbasemodel

import (
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// This file works out which views are incomplete because ACLs hide znodes.

// viewRoots has, for each kind of row, the subtrees from which the rows are read.
var viewRoots = map[znodes.Kind][]string{
	znodes.KindRegionServer: {"rs"},
	znodes.KindBackupMaster: {"backup-masters"},
	znodes.KindDraining:     {"draining"},
	znodes.KindMeta:         {"meta-region-server"},
	znodes.KindTable:        {"table"},
	znodes.KindNamespace:    {"namespace"},
	znodes.KindPeer:         {"replication/peers"},
	znodes.KindQueue:        {"replication/rs"},
	znodes.KindSplitTask:    {"splitWAL"},
	znodes.KindProcedure:    slices.Sorted(maps.Keys(procedureKinds)),
	znodes.KindMaintenance:  {"master-maintenance"},
	znodes.KindACL:          {"acl"},
	znodes.KindTokenKey:     {"tokenauth/keys"},
	znodes.KindRSGroup:      {"rsgroup"},
	znodes.KindTransition:   {"region-in-transition"},
	znodes.KindTableLock:    {"table-lock"},
	znodes.KindRecovering:   {"recovering-regions"},
}

// needsOnlyName reports whether a znode's row can be built from its name alone.
func (n *node) needsOnlyName() bool {
	return n.kind == znodes.KindRegionServer || n.kind == znodes.KindBackupMaster ||
		n.kind == znodes.KindDraining
}

// hiddenAs returns the entry of Cluster.Hidden for a znode.
func (n *node) hiddenAs() string {
	if n.needsOnlyName() {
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
