package probe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/locate"
)

// This file makes one reading of the region check. It lists all regions, normally from hbase:meta, looks for holes and
// overlaps, and then asks each server to confirm that it serves its regions.

// maxMetaRows and maxMetaTime bound one reading of hbase:meta.
const maxMetaRows, maxMetaTime = 1_000_000, 2 * time.Minute

var metaKey = regionKey{locate.MetaTable.String(), hbaserpc.MetaInfo.Encoded()}

// regionScan is one reading of all regions. Its goroutine owns it until the result is delivered.
type regionScan struct {
	*Prober
	*caller
	parent   string
	meta     *hbasemodel.MetaLocation
	callable map[payload.ServerName]bool
	// mayScanMeta means that reading hbase:meta runs no foreign coprocessor. master is the zero value unless the active
	// master is responsive.
	mayScanMeta bool
	master      payload.ServerName

	// unreadReason says why hbase:meta could not be read.
	unreadReason string
	rows         int
	tables       []string
	open         map[payload.ServerName][]openRegion
	suspects     map[regionKey]suspectRegion
	// changingTables are being created, enabled or disabled. Their regions are not checked.
	changingTables []string
	// incompleteTable is a table with a row in hbase:meta that names a server without its start code, or "".
	incompleteTable string
	// unconfirmedServers are the servers that have not confirmed their regions.
	unconfirmedServers []payload.ServerName
}

// openRegion includes the full name of a region, because client RPCs do not accept the encoded name.
type openRegion struct {
	key  regionKey
	full []byte
}

// read sorts all regions into open ones and suspects.
func (r *regionScan) read(ctx context.Context) {
	r.open, r.suspects = map[payload.ServerName][]openRegion{}, map[regionKey]suspectRegion{}
	r.classify(metaKey, hbaserpc.MetaRegion.Name, r.meta.State.String(), r.meta.Server, r.meta.ServerLives)
	if len(r.suspects) > 0 {
		r.unreadReason = "hbase:meta is not open"
	}
	if r.unreadReason != "" {
		return
	}
	list, hole := r.readMeta, hbasemodel.RegionMissing
	if !r.mayScanMeta {
		list, hole = r.askForRegions, hbasemodel.RegionNotOpen
	}
	tables := list(ctx)
	live := r.liveServers(r.parent)
	r.tables = slices.AppendSeq([]string{metaKey.table}, maps.Keys(tables))
	for table, regions := range tables {
		r.checkCoverage(table, regions, hole)
		for _, region := range regions {
			_, lives := live[region.Server]
			r.classify(regionKey{table, region.Encoded}, region.Name, region.State, region.Server, lives)
		}
	}
	if r.unreadReason == "" {
		r.callServers(ctx)
	}
}

// readMeta returns the regions of the enabled tables, each in the order of their rows. If it fails, it sets r.unread.
func (r *regionScan) readMeta(ctx context.Context) map[string][]*locate.Region {
	ctx, cancel := context.WithTimeout(ctx, maxMetaTime)
	defer cancel()
	regions, more, err := locate.Sweep(ctx, r.rpc, r.meta.Server, nil, maxMetaRows)
	var states map[string]payload.TableState
	if err == nil {
		states, err = r.tableStates(ctx)
	}
	switch {
	case more != nil, ctx.Err() != nil:
		r.unreadReason, r.rows = "hbase:meta is too large to be read", maxMetaRows
	case hbaserpc.HasClass(err, hbaserpc.NoSuchFamily):
		r.unreadReason = "this needs HBase 2 or later"
	case err != nil:
		r.unreadReason = fmt.Sprintf("hbase:meta cannot be read: %.200s", err)
		if timedOut(err) {
			r.unreadReason = "hbase:meta cannot be read: its server " + r.meta.Server.Address() + " does not answer"
		}
		if f := r.failureOf(err, true); f == nil || f.kind != hbasemodel.FailureSkipped {
			r.suspects[metaKey] = suspectRegion{fault: hbasemodel.RegionNotServed, server: r.meta.Server}
		}
	}
	if r.unreadReason != "" {
		return nil
	}
	r.rows = len(regions)
	tables := map[string][]*locate.Region{}
	for _, region := range regions {
		if table := region.Table.String(); region.State != "SPLIT" && region.State != "MERGED" {
			tables[table] = append(tables[table], region)
		}
	}
	for table, state := range states {
		if state == payload.TableEnabling || state == payload.TableDisabling {
			r.changingTables = append(r.changingTables, table)
		}
		if state != payload.TableEnabled || table == metaKey.table {
			delete(tables, table)
		} else if tables[table] == nil {
			tables[table] = []*locate.Region{} // all its rows are missing
		}
	}
	return tables
}

// tableStates returns the states of the tables that have one in hbase:meta.
func (r *regionScan) tableStates(ctx context.Context) (map[string]payload.TableState, error) {
	const atOnce = 1_000
	in := &hbaserpc.ScanRequest{
		Region: &hbaserpc.MetaRegion, NumberOfRows: new(uint32(atOnce)), Heartbeats: true,
		Scan: &hbaserpc.Scan{Columns: []hbaserpc.Column{{Family: []byte("table")}}, Caching: atOnce},
	}
	states := map[string]payload.TableState{}
	err := hbaseclient.EachRow(ctx, r.rpc, r.meta.Server, in, func(cells []hbaserpc.Cell) bool {
		for _, c := range cells {
			state := new(pb.TableState)
			if string(c.Qualifier) == "state" && (protoMessage{state}).Decode(c.Value) == nil {
				states[string(c.Row)] = payload.TableState(state.GetState())
			}
		}
		return len(states) < maxMetaRows
	})
	return states, err
}

// checkCoverage finds the holes and overlaps between the regions of a table. It records holes with the given fault.
func (r *regionScan) checkCoverage(table string, regions []*locate.Region, fault hbasemodel.RegionFault) {
	hole := func(from, to []byte) {
		r.suspects[regionKey{table, rowRange(from, to)}] = suspectRegion{fault: fault}
	}
	// The regions so far cover the rows up to end, or all rows if complete is set.
	var end []byte
	complete, last := false, ""
	for _, region := range regions {
		switch order := bytes.Compare(region.Start, end); {
		case complete || order < 0:
			r.suspects[regionKey{table, last}] = suspectRegion{fault: hbasemodel.RegionOverlapping}
			r.suspects[regionKey{table, region.Encoded}] = suspectRegion{fault: hbasemodel.RegionOverlapping}
		case order > 0:
			hole(end, region.Start)
		}
		if !complete && (len(region.End) == 0 || bytes.Compare(region.End, end) > 0) {
			end, complete, last = region.End, len(region.End) == 0, region.Encoded
		}
	}
	if !complete {
		hole(end, nil)
	}
}

func rowRange(from, to []byte) string {
	switch {
	case len(from)+len(to) == 0:
		return "all rows"
	case len(from) == 0:
		return fmt.Sprintf("the rows before %+.60q", to)
	case len(to) == 0:
		return fmt.Sprintf("the rows from %+.60q on", from)
	}
	return fmt.Sprintf("the rows from %+.60q to %+.60q", from, to)
}

// classify adds a region to the open ones or to the suspects, unless it is a suspect already.
func (r *regionScan) classify(key regionKey, full []byte, state string, server payload.ServerName, lives bool) {
	if _, known := r.suspects[key]; known {
		return
	}
	switch open := state == "" || state == "OPEN" || state == "SPLITTING" || state == "MERGING"; {
	case open && lives:
		r.open[server] = append(r.open[server], openRegion{key, full})
	case open && server.StartCode == payload.NoStartCode:
		r.incompleteTable = max(r.incompleteTable, key.table)
	case open && server.Host != "":
		r.suspects[key] = suspectRegion{fault: hbasemodel.RegionOnDeadServer, server: server, state: "OPEN"}
	case (state == "CLOSING" || state == "FAILED_CLOSE") && !lives && server.StartCode > 0: // it may not have flushed
		r.suspects[key] = suspectRegion{fault: hbasemodel.RegionOnDeadServer, server: server, state: state}
	case state == "OPENING" || state == "CLOSING":
		r.suspects[key] = suspectRegion{fault: hbasemodel.RegionInTransition}
	default:
		r.suspects[key] = suspectRegion{fault: hbasemodel.RegionClosed}
	}
}

// callServers asks each server to confirm its regions, and moves those that it does not serve to the suspects.
func (r *regionScan) callServers(ctx context.Context) {
	servers := slices.Collect(maps.Keys(r.open))
	denied := make([]map[regionKey]bool, len(servers))
	r.forEachServer(ctx, len(servers), func(i int) {
		if r.callable[servers[i]] {
			denied[i] = r.unservedRegions(ctx, servers[i])
		}
	})
	for i, server := range servers {
		if denied[i] == nil {
			r.unconfirmedServers = append(r.unconfirmedServers, server)
		}
		for key := range denied[i] {
			r.suspects[key] = suspectRegion{fault: hbasemodel.RegionNotServed, server: server}
		}
		r.open[server] = slices.DeleteFunc(r.open[server], func(o openRegion) bool { return denied[i][o.key] })
	}
}

// unservedRegions sends a server an empty batch for each of its regions, and returns those that it does not serve. It
// returns nil if the call fails for another reason.
func (r *regionScan) unservedRegions(ctx context.Context, server payload.ServerName) map[regionKey]bool {
	open, out := r.open[server], &hbaserpc.MultiResponse{}
	err := r.callServer(ctx, server, "Multi", emptyBatch(open), out)
	all, denied := hbaserpc.Elsewhere(err), map[regionKey]bool{}
	if err != nil && !all {
		return nil
	}
	for i, o := range open {
		if all || i < len(out.Regions) && out.Regions[i].Exception != nil &&
			hbaserpc.Elsewhere(&hbaserpc.RemoteError{Class: hbaserpc.Class(out.Regions[i].Exception.Name)}) {
			denied[o.key] = true
		}
	}
	return denied
}

// statusRegionCounts is the option TABLE_TO_REGIONS_COUNT, which HBase has from 2.2 on.
const statusRegionCounts hbaserpc.StatusOption = 11

// askForRegions replaces readMeta when hbase:meta must not be read. The master lists the enabled tables, and the
// servers list their open regions. That shows which rows are offline, but not why.
func (r *regionScan) askForRegions(ctx context.Context) map[string][]*locate.Region {
	tables := r.enabledTables(ctx)
	if len(tables) == 0 {
		r.unreadReason = "no master reports the coprocessors and the tables"
		return nil
	}
	delete(tables, metaKey.table)
	servers := slices.SortedFunc(maps.Keys(r.liveServers(r.parent)), compareNames)
	lists := make([]*hbaserpc.GetOnlineRegionResponse, len(servers))
	r.forEachServer(ctx, len(servers), func(i int) {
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
			r.unreadReason, r.unconfirmedServers = servers[i].Address()+" has not listed its regions", servers[i:i+1]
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

// enabledTables returns the enabled tables without their regions. It returns nil if the master does not list them.
func (r *regionScan) enabledTables(ctx context.Context) map[string][]*locate.Region {
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{statusRegionCounts}}
	var out pb.ClusterWork
	if r.master.Host == "" || r.callMaster(ctx, r.master, "GetClusterStatus", in, protoMessage{&out}) != nil {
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
				r.changingTables = append(r.changingTables, t.Name)
				delete(tables, t.Name)
			}
		}
	}
	return tables
}

// emptyBatch is a MultiRequest that names regions, and does nothing in them. hbaserpc.MultiRequest would allocate
// several objects for each region.
type emptyBatch []openRegion

// Append implements hbaserpc.Message.
func (b emptyBatch) Append(dst []byte) []byte {
	const field1 = 1<<3 | byte(protowire.BytesType) // MultiRequest.regionAction and RegionAction.region
	const byName = "\x08\x01\x12"                   // RegionSpecifier.type is REGION_NAME, and its value follows
	for _, r := range b {
		specifier := len(byName) + protowire.SizeBytes(len(r.full))
		dst = protowire.AppendVarint(append(dst, field1), uint64(1+protowire.SizeBytes(specifier)))
		dst = protowire.AppendVarint(append(dst, field1), uint64(specifier))
		dst = protowire.AppendBytes(append(dst, byName...), r.full)
	}
	return dst
}

// Decode implements hbaserpc.Message. A request is only sent.
func (emptyBatch) Decode([]byte) error { return errors.ErrUnsupported }
