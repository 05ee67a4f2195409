package doctor

import (
	"slices"

	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// skipHidden skips a rule if ACLs hide znodes that it reads, so that it cannot take them for missing or empty.
func (x *examination) skipHidden(rule string) {
	if x.Members != nil || len(x.Snapshot.Cluster.Hidden) == 0 {
		return
	}
	if x.readsHidden(rule) {
		x.without(readable, true)
		x.skip("", serverstate.Unread(x.Snapshot.Cluster))
	}
}

func (x *examination) readsHidden(rule string) bool {
	s := x.Snapshot
	servers, queues := s.RegionServers.Keeping.Hidden, s.Replication.Queues.Keeping.Hidden
	switch rule {
	case "M7", "M9":
		return s.Cluster.Counts.BackupMastersUnknown
	case "R1", "R3", "R4", "R8", "R13", "A3", "A4", "A5":
		return servers
	case "T1", "T2", "T3":
		return servers || s.Meta.Keeping.Hidden
	case "T4":
		return s.Tables.Keeping.Hidden
	case "D1":
		return servers || s.Draining.Keeping.Hidden
	case "S1":
		return servers || s.SplitTasks.Keeping.Hidden
	case "S2":
		return servers || s.Procedures.Keeping.Hidden
	case "P1", "P4", "P5", "P7":
		return servers || queues
	case "P2", "P3":
		return queues || s.Replication.Peers.Keeping.Hidden
	case "P6":
		return s.Replication.Peers.Keeping.Hidden
	case "L1":
		return s.Maintenance.Keeping.Hidden
	case "L2":
		return servers || s.TableLocks.Keeping.Hidden
	case "L3":
		return slices.Contains(s.Cluster.Hidden, "balancer")
	}
	return false
}
