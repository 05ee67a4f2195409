package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

const defaultGroup = "default"

// blameSettings reports whether the operator's own settings leave no server for a table's regions. If so, it adds that
// to a finding about them, and replaces its advice.
func (x *examination) blameSettings(f *finding, table string) bool {
	group, servers := x.serversFor(table)
	switch {
	case x.inMaintenanceMode() && !strings.HasPrefix(table, "hbase:"):
		f.detail += " The master is in maintenance mode, in which it opens only system tables."
		f.advice = "When your repair is done, restart the master without hbase.master.maintenance_mode."
	case len(servers) == 0 && group != defaultGroup:
		f.detail += " The table's rsgroup, " + group + ", has no live server."
		f.advice = "Start a server of that group, or add one to it: `move_servers_rsgroup` in `hbase shell`."
	case len(servers) > 0 && !slices.ContainsFunc(servers, takesRegions):
		which := "Every live region server"
		if len(servers) < len(x.Snapshot.RegionServers.Rows) {
			which += " of the table's rsgroup, " + group + ","
		}
		f.detail += " " + which + " is decommissioned, and so takes no regions."
		f.advice = "Run `recommission_regionserver '" + servers[0].Name + "'` in `hbase shell`, or start another " +
			"region server."
	default:
		return false
	}
	return true
}

func takesRegions(r *hbasemodel.RegionServer) bool { return !r.Draining }

func (x *examination) inMaintenanceMode() bool {
	active, m := x.Snapshot.Masters.Active, x.probes.Master
	return active != nil && m != nil && m.Epoch == active.Epoch && m.MaintenanceMode
}

// serversFor returns a table's rsgroup, and its live servers. Without rsgroups, all are in the default one.
func (x *examination) serversFor(table string) (group string, servers []*hbasemodel.RegionServer) {
	group, groupOf := defaultGroup, map[string]string{}
	for _, g := range x.Snapshot.Groups.Rows {
		if g.Name == defaultGroup { // its znode does not list the servers that have joined since it was written
			continue
		}
		if slices.Contains(g.Tables, table) {
			group = g.Name
		}
		for _, address := range g.Servers {
			groupOf[address] = g.Name
		}
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		if cmp.Or(groupOf[r.Server.Address()], defaultGroup) == group {
			servers = append(servers, r)
		}
	}
	return group, servers
}
