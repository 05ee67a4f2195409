package probe

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// hooks are the coprocessors of a world, by their full class names.
type hooks struct {
	master, everywhere []string
	// declared are in the tables' descriptors, and open on their regions.
	declared, open map[string][]string
	// reopened is when a table's regions have last opened.
	reopened map[string]time.Time
	// undescribed are the tables whose descriptors access control hides.
	undescribed []string
	// passed has each coprocessor that a read has passed.
	passed []string
}

// loaded returns the coprocessors of some regions.
func (h *hooks) loaded(regions []*pb.ClusterWork_Region) []string {
	all := slices.Clone(h.everywhere)
	for _, r := range regions {
		all = append(all, h.open[tableOf(r.RegionSpecifier.Value)]...)
	}
	return all
}

// settings returns a region server's page /conf.
func (h *hooks) settings() []byte {
	return fmt.Appendf(nil, "<configuration><property><name>hbase.coprocessor.region.classes</name>"+
		"<value>%s</value></property></configuration>", strings.Join(h.everywhere, ",\n"))
}

// named returns classes as servers report them.
func named(classes []string) (all []*pb.Coprocessor) {
	for _, class := range classes {
		all = append(all, &pb.Coprocessor{Name: new(path.Base(strings.ReplaceAll(class, ".", "/")))})
	}
	return all
}

// declare sets the coprocessors in a table's descriptor.
func (w *world) declare(table string, classes ...string) {
	w.set(func() { w.hooks.declared[table] = classes })
}

// alter also reopens the table's regions.
func (w *world) alter(table string, classes ...string) {
	w.declare(table, classes...)
	w.set(func() { w.hooks.open[table], w.hooks.reopened[table] = classes, time.Now() })
}

// pass notes the coprocessors that a read of a region passes.
func (w *world) pass(region *hbaserpc.RegionSpecifier) {
	w.hooks.passed = slices.Concat(w.hooks.passed, w.hooks.everywhere, w.hooks.open[tableOf(region.Name)])
	w.hooks.passed = slices.Compact(slices.Sorted(slices.Values(w.hooks.passed)))
}

// sentStatus is a masterStatus as a master sends it.
type sentStatus struct{ *masterStatus }

func (m sentStatus) Append(dst []byte) []byte {
	return generated{&m.loaded}.Append(m.masterStatus.Append(dst))
}

// tables returns the tables that have regions.
func (w *world) tables() []payload.TableName {
	all := []payload.TableName{hbaserpc.MetaInfo.Table}
	for _, r := range w.regions {
		if !slices.Contains(all, r.Table) {
			all = append(all, r.Table)
		}
	}
	return all
}

func (w *world) regionCounts() (all []*pb.ClusterWork_Table) {
	for _, table := range w.tables() {
		counts := &pb.ClusterWork_Counts{TotalRegions: new(uint32(1))}
		if w.states[table.String()] == payload.TableDisabled {
			counts.TotalRegions = new(uint32)
		}
		name := &pb.TableName{Namespace: []byte(table.Namespace), Qualifier: []byte(table.Qualifier)}
		all = append(all, &pb.ClusterWork_Table{TableName: name, RegionStatesCount: counts})
	}
	return all
}

// serveHooks answers the calls with which the checks avoid coprocessors.
func (w *world) serveHooks(s *hbaserpc.Server) {
	w.hooks = hooks{declared: map[string][]string{}, open: map[string][]string{}, reopened: map[string]time.Time{}}
	hbaserpc.Handle(s, hbaserpc.ClientService, "Get",
		func(_ context.Context, c *hbaserpc.Call, in *hbaserpc.GetRequest) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) {
				w.pass(&in.Region)
				written := w.hooks.reopened[tableOf(in.Get.Row)].UnixMilli() >= in.Get.TimeRange.From
				return &hbaserpc.GetResponse{Result: &hbaserpc.Result{Exists: &written}}, nil
			})
		})
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetTableDescriptors",
		func(_ context.Context, c *hbaserpc.Call, _ *hbaserpc.Empty) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) { return w.descriptors(), nil })
		})
	hbaserpc.Handle(s, hbaserpc.AdminService, "GetOnlineRegion",
		func(_ context.Context, c *hbaserpc.Call, _ *hbaserpc.Empty) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return w.answer(c, func() (hbaserpc.Message, []hbaserpc.Cell) {
				out := &hbaserpc.GetOnlineRegionResponse{}
				for _, r := range slices.Backward(w.regions) {
					if r.Server.Host == c.Remote.String() && r.State == "OPEN" {
						out.Regions = append(out.Regions,
							hbaserpc.RegionInfo{ID: r.ID, Table: r.Table, Start: []byte(r.Start), End: []byte(r.End)})
					}
				}
				return out, nil
			})
		})
}

func (w *world) descriptors() *hbaserpc.GetTableDescriptorsResponse {
	out := &hbaserpc.GetTableDescriptorsResponse{}
	for _, table := range w.tables() {
		schema := hbaserpc.TableSchema{Table: table}
		for n, class := range w.hooks.declared[table.String()] {
			schema.Attributes = append(schema.Attributes,
				hbaserpc.Pair{Name: fmt.Sprint("coprocessor$", n+1), Value: "|" + class + "|1001|"})
		}
		if !slices.Contains(w.hooks.undescribed, table.String()) {
			out.Schemas = append(out.Schemas, schema)
		}
	}
	return out
}
