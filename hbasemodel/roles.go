package hbasemodel

import (
	"cmp"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// roles are what the owner of an ephemeral znode is, by its kind; the higher rank
// counts.
var roles = map[znodes.Kind]struct {
	role Role
	rank int
}{
	znodes.KindMaster:       {RoleMaster, 4},
	znodes.KindBackupMaster: {RoleBackupMaster, 3},
	znodes.KindRegionServer: {RoleRegionServer, 2},
	znodes.KindMaintenance:  {RoleTool, 1},
}

// serverOf gives the server that has a session, the zero value if none has.
func (c *cluster) serverOf(s SessionID) payload.ServerName {
	for _, rel := range slices.Sorted(maps.Keys(c.owned[s])) {
		if server := masterServer(c.nodes[rel]); server != (payload.ServerName{}) {
			return server
		}
	}
	return payload.ServerName{}
}

// Roles fills in what each session's client is, going by the znodes that the model
// was told: Role, Servers and Cluster. The sessions are the caller's.
func (m *Model) Roles(sessions []*Session) {
	parents := slices.DeleteFunc(m.knownParents(), func(parent string) bool { return !m.mayListCluster(parent) })
	m.mu.Lock()
	defer m.mu.Unlock()
	var clusters []*cluster
	for _, parent := range parents {
		if c := m.visible(parent); c != nil {
			clusters = append(clusters, c)
		}
	}
	for _, s := range sessions {
		s.Role, s.Servers, s.Cluster = RoleClient, nil, ""
		rank := 0
		for _, c := range clusters {
			for rel := range c.owned[s.ID] {
				n := c.nodes[rel]
				if r := roles[n.kind]; r.rank > rank {
					rank, s.Role, s.Cluster = r.rank, r.role, c.parent
				}
				if name := cmp.Or(masterServer(n).String(), n.name); n.kind != znodes.KindMaintenance {
					s.Servers = append(s.Servers, name)
				}
			}
		}
		slices.Sort(s.Servers)
		s.Servers = slices.Compact(s.Servers)
	}
}

func (m *Model) knownParents() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(maps.Keys(m.clusters))
}
