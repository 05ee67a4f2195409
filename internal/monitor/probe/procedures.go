package probe

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file lists the unfinished procedures of a master, and decides whether the master is working on an unavailable
// region.

// maxProcedures bounds the procedures that are kept.
const maxProcedures = 100

// unfinishedStates names the values of ProcedureState. A failed procedure still has to be rolled back.
var unfinishedStates = map[int32]string{
	1: "INITIALIZING", 2: "RUNNABLE", 3: "WAITING", 4: "WAITING_TIMEOUT", 7: "FAILED",
}

// fieldPath is the sequence of field numbers that leads to a field of a nested message. An empty path selects the
// message itself, and nil selects nothing.
type fieldPath []protowire.Number

// procedureTargets has, for each state message of MasterProcedure.proto, the fields that name what the procedure works
// on.
var procedureTargets = map[string]struct{ table, region, server, wal fieldPath }{
	"RegionInfo":                         {region: fieldPath{}},
	"RegionRemoteProcedureBaseStateData": {region: fieldPath{1}, server: fieldPath{2}},
	"ServerCrashStateData":               {server: fieldPath{1}},
	"SplitWALData":                       {wal: fieldPath{1}},
	"SplitWALRemoteData":                 {wal: fieldPath{1}},
	"CreateTableStateData":               {table: fieldPath{2, 1}},
	"ModifyTableStateData":               {table: fieldPath{3, 1}},
	"CloneSnapshotStateData":             {table: fieldPath{3, 1}},
	"RestoreSnapshotStateData":           {table: fieldPath{3, 1}},
	"TruncateTableStateData":             {table: fieldPath{4, 1}},
	"DeleteTableStateData":               {table: fieldPath{2}},
	"EnableTableStateData":               {table: fieldPath{2}},
	"DisableTableStateData":              {table: fieldPath{2}},
	"ReopenTableRegionsStateData":        {table: fieldPath{1}},
	"MergeTableRegionsStateData":         {table: fieldPath{2, 2}},
}

// in returns the first field at this path in a message, or nil.
func (path fieldPath) in(message []byte) []byte {
	if path == nil {
		return nil
	}
	for len(path) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		switch {
		case size < 0:
			return nil
		case number == path[0] && kind == protowire.BytesType:
			message, _ = protowire.ConsumeBytes(message[protowire.SizeTag(number):])
			path = path[1:]
		default:
			message = message[size:]
		}
	}
	return message
}

// lastPart returns what follows the last separator in a name, cut to a length that fits on a screen.
func lastPart(name string, separator byte) string {
	name = name[strings.LastIndexByte(name, separator)+1:]
	return strings.Clone(name[:min(len(name), 200)])
}

func describeProcedure(p *pb.ListedProcedure) hbasemodel.MasterProcedure {
	row := hbasemodel.MasterProcedure{
		ID: p.GetProcId(), Class: lastPart(p.GetClassName(), '.'), State: unfinishedStates[p.GetState()],
		Since: time.UnixMilli(min(max(int64(p.GetSubmittedTime()), 0), time.Now().UnixMilli())),
	}
	for _, data := range p.StateMessage {
		at := procedureTargets[lastPart(data.GetTypeUrl(), '.')]
		if t := new(pb.TableName); at.table != nil && (protoMessage{t}).Decode(at.table.in(data.Value)) == nil {
			row.Table = tableName(t)
		}
		if r := new(hbaserpc.RegionInfo); at.region != nil && r.Decode(at.region.in(data.Value)) == nil {
			row.Table, row.Region = r.Table.String(), r.Encoded()
		}
		if s := new(pb.ServerName); at.server != nil && (protoMessage{s}).Decode(at.server.in(data.Value)) == nil {
			row.Server = serverName(s)
		}
		row.WAL = cmp.Or(row.WAL, lastPart(string(at.wal.in(data.Value)), '/'))
	}
	return row
}

// unfinishedProcedures returns the unfinished procedures that have no parent, the oldest first.
func unfinishedProcedures(listed *pb.GetProceduresResponse) (roots []hbasemodel.MasterProcedure) {
	all := slices.DeleteFunc(slices.Clone(listed.Procedure), func(p *pb.ListedProcedure) bool {
		return unfinishedStates[p.GetState()] == ""
	})
	slices.SortFunc(all, func(a, b *pb.ListedProcedure) int { return cmp.Compare(b.GetProcId(), a.GetProcId()) })
	awaited := map[uint64]*pb.ListedProcedure{} // by the ID of the parent
	for _, p := range all {                     // children come before their parents
		leaf := awaited[p.GetProcId()]
		if p.ParentId != nil {
			awaited[p.GetParentId()] = cmp.Or(leaf, p)
			continue
		}
		row := describeProcedure(p)
		if leaf != nil {
			row.WaitsFor = new(describeProcedure(leaf))
		}
		roots = append(roots, row)
	}
	slices.Reverse(roots)
	return roots
}

func (c *caller) mayListProcedures() bool { return c.budget.allows("GetProcedures", &hbaserpc.Empty{}) }

// procedures returns the master's procedures, or nil if it does not list them.
func (i *masterQuery) procedures(ctx context.Context) *hbasemodel.MasterProcedures {
	var out pb.GetProceduresResponse
	if !i.mayListProcedures() {
		return nil
	}
	began := time.Now()
	if !i.tryCall(ctx, "GetProcedures", &hbaserpc.Empty{}, protoMessage{&out}) {
		if time.Since(began) >= i.deadline { // the master has just answered other calls, so the list is probably huge
			i.budget.charge("GetProcedures", &hbaserpc.Empty{}, maxReplyBytes/2, nil)
		}
		return nil
	}
	roots := unfinishedProcedures(&out)
	rows := slices.Clone(roots[:min(len(roots), maxProcedures)])
	if i.previous != nil && i.previous.Procedures != nil {
		dateSteps(rows, i.previous)
	}
	return &hbasemodel.MasterProcedures{Count: len(roots), Rows: rows}
}

// dateSteps sets the Since of each awaited child procedure to when its parent began to wait for it. The time of
// submission would be too early, because a procedure submits the children for all regions at once.
func dateSteps(rows []hbasemodel.MasterProcedure, before *hbasemodel.MasterProbe) {
	awaited := map[uint64]*hbasemodel.MasterProcedure{}
	for _, p := range before.Procedures.Rows {
		awaited[p.ID] = p.WaitsFor
	}
	for _, p := range rows {
		switch was, step := awaited[p.ID], p.WaitsFor; {
		case was == nil, step == nil:
		case was.ID == step.ID:
			step.Since = was.Since
		case was.Region != step.Region && step.Since.Before(before.At):
			step.Since = before.At
		}
	}
}

// workload is what a master works on.
type workload struct {
	ready bool
	// tables has the tables of its procedures. It has "" if a procedure may affect any table.
	tables map[string]bool
	// recovering has the servers that it recovers. Those procedures are not in tables.
	recovering []payload.ServerName
}

// workload asks a master what it is working on. It returns nil if the master does not list its procedures.
func (r *regionScan) workload(ctx context.Context, m *hbasemodel.MasterProbe) *workload {
	var out pb.GetProceduresResponse
	if !r.mayListProcedures() ||
		r.callMaster(ctx, m.Server, "GetProcedures", &hbaserpc.Empty{}, protoMessage{&out}) != nil {
		return nil
	}
	w := &workload{ready: m.Readiness.State == hbasemodel.MasterReady, tables: map[string]bool{}}
	for _, p := range unfinishedProcedures(&out) {
		if p.Table == "" && p.Server.Host != "" {
			w.recovering = append(w.recovering, p.Server)
		} else {
			w.tables[p.Table] = true
		}
	}
	return w
}

// abandons reports whether the master has no procedure that could bring a region back. A master that is not ready
// assigns most regions later, so it abandons only the system regions that it needs to start. w may be nil.
func (w *workload) abandons(key regionKey, s suspectRegion) bool {
	switch {
	case w == nil, w.tables[""], w.tables[key.table]:
		return false
	case key == metaKey && s.fault == hbasemodel.RegionOnDeadServer: // all other recoveries wait for this one
		return !slices.Contains(w.recovering, s.server)
	}
	return len(w.recovering) == 0 && (w.ready || key == metaKey || key.table == "hbase:namespace")
}
