package probe

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/locate"
)

// statusRegionCounts is the option TABLE_TO_REGIONS_COUNT, which HBase has from 2.2 on.
const statusRegionCounts hbaserpc.StatusOption = 11

// askForRegions stands in for readMeta where hbase:meta must not be read. The master names the enabled tables, and the
// servers list their open regions. That shows which rows are offline, but not why.
func (r *roll) askForRegions(ctx context.Context) map[string][]*locate.Region {
	tables := r.enabledTables(ctx)
	if len(tables) == 0 {
		r.unread = "no master reports the coprocessors and the tables"
		return nil
	}
	delete(tables, metaKey.table)
	servers := slices.SortedFunc(maps.Keys(r.liveServers(r.parent)), compareNames)
	lists := make([]*hbaserpc.GetOnlineRegionResponse, len(servers))
	r.inTurns(ctx, len(servers), func(i int) {
		if !r.callable[servers[i]] {
			return
		}
		out, address := &hbaserpc.GetOnlineRegionResponse{}, servers[i].Address()
		_, err := r.rpc.Call(ctx, address, hbaserpc.AdminService, "GetOnlineRegion", &hbaserpc.Empty{}, nil, out)
		if err == nil {
			lists[i] = out
		}
	})
	for i, list := range lists {
		if list == nil {
			r.unread, r.unheard = servers[i].Address()+" has not listed its regions", servers[i:i+1]
			return nil
		}
		r.rows += len(list.Regions)
		for _, open := range list.Regions {
			if regions, enabled := tables[open.Table.String()]; enabled && open.ReplicaID == 0 {
				tables[open.Table.String()] = append(regions, &locate.Region{
					Name: open.Name(), Encoded: open.Encoded(), Start: open.Start, End: open.End, Server: servers[i],
				})
			}
		}
	}
	for _, regions := range tables {
		slices.SortFunc(regions, func(a, b *locate.Region) int { return bytes.Compare(a.Start, b.Start) })
	}
	return tables
}

// enabledTables returns the enabled tables without their regions. It returns nil if the master does not name them.
func (r *roll) enabledTables(ctx context.Context) map[string][]*locate.Region {
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{statusRegionCounts}}
	var out pb.ClusterWork
	if r.master.Host == "" || r.callMaster(ctx, r.master, "GetClusterStatus", in, generated{&out}) != nil {
		return nil
	}
	tables := map[string][]*locate.Region{}
	for _, t := range out.GetClusterStatus().GetTableRegionStatesCount() {
		if t.GetRegionStatesCount().GetTotalRegions() > 0 { // the master counts none for a disabled table
			tables[tableName(t.TableName)] = nil
		}
	}
	if states, err := r.o.Model.Tables(r.parent); err == nil {
		for _, t := range states.Rows {
			if _, counted := tables[t.Name]; counted && t.State == payload.TableEnabling {
				r.turning = t.Name
				delete(tables, t.Name)
			}
		}
	}
	return tables
}
