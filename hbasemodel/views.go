package hbasemodel

import (
	"fmt"
	"maps"
	"slices"
)

// Snapshot is all views of a cluster, of one moment.
type Snapshot struct {
	Cluster       *Cluster              `json:"cluster"`
	Masters       *Masters              `json:"masters"`
	RegionServers *View[RegionServer]   `json:"regionServers"`
	Draining      *View[DrainingServer] `json:"draining"`
	Meta          *View[MetaLocation]   `json:"meta"`
	Tables        *Tables               `json:"tables"`
	Namespaces    *View[Namespace]      `json:"namespaces"`
	Replication   *Replication          `json:"replication"`
	Switches      *Switches             `json:"switches"`
	SplitTasks    *View[SplitTask]      `json:"splitTasks"`
	Procedures    *View[Procedure]      `json:"procedures"`
	Maintenance   *View[Maintenance]    `json:"maintenance"`
	Security      *Security             `json:"security"`
	Groups        *View[Group]          `json:"groups"`
	Transitions   *View[Transition]     `json:"transitions"`
	TableLocks    *View[TableLock]      `json:"tableLocks"`

	RecoveringRegions *View[RecoveringRegion] `json:"recoveringRegions"`
	Departures        *View[Leaver]           `json:"departures"`
	Terms             *View[Term]             `json:"terms"`
	Sizes             *Sizes                  `json:"sizes"`
	// Probes is nil if nobody has called the servers.
	Probes *Probes `json:"probes,omitempty"`
}

// Clusters gives the clusters that are known: those of HBase before those of jobs (see WithoutJobs), and otherwise
// sorted by parent.
func (m *Model) Clusters() []*Cluster {
	return slices.DeleteFunc(m.visibleClusters(), func(c *Cluster) bool { return !m.mayListCluster(c.Parent) })
}

func (m *Model) visibleClusters() []*Cluster {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := []*Cluster{}
	parents := slices.AppendSeq(slices.Collect(maps.Keys(m.clusters)), maps.Keys(m.endings))
	slices.Sort(parents)
	for _, parent := range slices.Compact(parents) {
		if c := m.visible(parent); c != nil {
			all = append(all, c.view(m.observed))
		}
	}
	slices.SortStableFunc(all, hbaseFirst)
	return all
}

// Snapshot gives all views of a cluster at once. The error of this and of every
// view is ErrNoCluster.
func (m *Model) Snapshot(parent string) (*Snapshot, error) {
	return read(m, parent, func(c *cluster, o Observed) *Snapshot {
		return &Snapshot{
			Cluster: c.view(o), Masters: c.masters(o), RegionServers: c.servers.view(o), Draining: c.draining.view(o),
			Meta: c.metaRows(o), Tables: c.tableStates(o), Namespaces: c.namespaceRows(o),
			Replication: c.replication(o),
			Switches:    c.switchRows(o), SplitTasks: c.splits.view(o), Procedures: c.procedures.view(o),
			Maintenance: c.maintenance.view(o), Security: c.security(o), Groups: c.groups.view(o),
			Transitions: c.transitions.view(o), TableLocks: c.locks.view(o), RecoveringRegions: c.recovering.view(o),
			Departures: c.departures(o), Terms: c.terms(o), Sizes: c.sizes(o), Probes: c.history.probes,
		}
	})
}

// Cluster gives the cluster under a parent.
func (m *Model) Cluster(parent string) (*Cluster, error) {
	return read(m, parent, (*cluster).view)
}

// Masters gives the active master and those that wait.
func (m *Model) Masters(parent string) (*Masters, error) {
	return read(m, parent, (*cluster).masters)
}

// RegionServers gives the region servers that live.
func (m *Model) RegionServers(parent string) (*View[RegionServer], error) {
	return rows(m, parent, func(c *cluster) *rowCache[RegionServer] { return c.servers })
}

// Draining gives the region servers that take no more regions.
func (m *Model) Draining(parent string) (*View[DrainingServer], error) {
	return rows(m, parent, func(c *cluster) *rowCache[DrainingServer] { return c.draining })
}

// MetaLocations gives the replicas of hbase:meta, sorted by number.
func (m *Model) MetaLocations(parent string) (*View[MetaLocation], error) {
	return read(m, parent, (*cluster).metaRows)
}

// Tables gives the states of tables.
func (m *Model) Tables(parent string) (*Tables, error) {
	return read(m, parent, (*cluster).tableStates)
}

// Namespaces gives the namespaces.
func (m *Model) Namespaces(parent string) (*View[Namespace], error) {
	return read(m, parent, (*cluster).namespaceRows)
}

// Replication gives peers and queues, the latter sorted by server.
func (m *Model) Replication(parent string) (*Replication, error) {
	return read(m, parent, (*cluster).replication)
}

// Switches gives the switches of the master.
func (m *Model) Switches(parent string) (*Switches, error) {
	return read(m, parent, (*cluster).switchRows)
}

// SplitTasks gives the WALs that are to be split.
func (m *Model) SplitTasks(parent string) (*View[SplitTask], error) {
	return rows(m, parent, func(c *cluster) *rowCache[SplitTask] { return c.splits })
}

// Procedures gives the snapshots, flushes and log rolls under way.
func (m *Model) Procedures(parent string) (*View[Procedure], error) {
	return rows(m, parent, func(c *cluster) *rowCache[Procedure] { return c.procedures })
}

// Maintenance gives the tools that hold the balancer back.
func (m *Model) Maintenance(parent string) (*View[Maintenance], error) {
	return rows(m, parent, func(c *cluster) *rowCache[Maintenance] { return c.maintenance })
}

// Security gives names and counts of what guards the cluster.
func (m *Model) Security(parent string) (*Security, error) {
	return read(m, parent, (*cluster).security)
}

// Groups gives the groups of region servers.
func (m *Model) Groups(parent string) (*View[Group], error) {
	return rows(m, parent, func(c *cluster) *rowCache[Group] { return c.groups })
}

// Transitions gives the regions in transition, 1.x.
func (m *Model) Transitions(parent string) (*View[Transition], error) {
	return rows(m, parent, func(c *cluster) *rowCache[Transition] { return c.transitions })
}

// TableLocks gives the locks of tables, 1.x.
func (m *Model) TableLocks(parent string) (*View[TableLock], error) {
	return rows(m, parent, func(c *cluster) *rowCache[TableLock] { return c.locks })
}

// RecoveringRegions gives the regions whose edits are replayed, 1.x.
func (m *Model) RecoveringRegions(parent string) (*View[RecoveringRegion], error) {
	return rows(m, parent, func(c *cluster) *rowCache[RecoveringRegion] { return c.recovering })
}

// Departures gives the masters and region servers that left, the last one first,
// at most 1,000.
func (m *Model) Departures(parent string) (*View[Leaver], error) {
	return read(m, parent, (*cluster).departures)
}

// Terms gives who was in office, the active master first, at most 100.
func (m *Model) Terms(parent string) (*View[Term], error) {
	return read(m, parent, (*cluster).terms)
}

// Sizes gives what comes closest to jute.maxbuffer.
func (m *Model) Sizes(parent string) (*Sizes, error) {
	return read(m, parent, (*cluster).sizes)
}

// read takes a view of one cluster.
func read[V any](m *Model, parent string, take func(*cluster, Observed) V) (view V, err error) {
	listed := m.mayListCluster(parent)
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.visible(parent)
	if c == nil || !listed {
		return view, fmt.Errorf("%w: %s", ErrNoCluster, parent)
	}
	return take(c, m.observed), nil
}

// rows takes a view of cached rows.
func rows[R any](m *Model, parent string, of func(*cluster) *rowCache[R]) (*View[R], error) {
	return read(m, parent, func(c *cluster, o Observed) *View[R] { return of(c).view(o) })
}
