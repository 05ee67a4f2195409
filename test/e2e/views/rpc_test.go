package views

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/locate"
)

// master calls the active master.
func (s *scene) master(method string, in, out hbaserpc.Message) error {
	server, err := payload.ParseServerName(s.status().Active)
	s.must(err)
	_, err = s.rpc.Call(s.t.Context(), server.Address(), hbaserpc.MasterService, method, in, nil, out)
	return err
}

// done waits for a procedure that a method of the master begins.
func (s *scene) done(method string, in hbaserpc.Message) error {
	s.t.Helper()
	var procedure hbaserpc.Procedure
	if err := s.master(method, in, &procedure); err != nil {
		return err
	}
	var result hbaserpc.GetProcedureResultResponse
	poll.Until(s.t, time.Minute, "the end of "+method, func() bool {
		s.must(s.master("getProcedureResult", &procedure, &result))
		return result.State == hbaserpc.ProcedureFinished
	})
	if result.Exception != nil {
		return fmt.Errorf("%s: %s", result.Exception.Class, result.Exception.Message)
	}
	return nil
}

// administer makes, describes and drops a table at the master.
func (s *scene) administer() {
	t := s.t
	var running hbaserpc.IsMasterRunningResponse
	s.must(s.master("IsMasterRunning", &hbaserpc.Empty{}, &running))
	var namespaces hbaserpc.ListNamespaceDescriptorsResponse
	s.must(s.master("ListNamespaceDescriptors", &hbaserpc.Empty{}, &namespaces))
	var status hbaserpc.GetClusterStatusResponse
	s.must(s.master("GetClusterStatus", &hbaserpc.GetClusterStatusRequest{}, &status))
	if c := status.Status; !running.Running || len(namespaces.Namespaces) != 2 || len(c.Live) != 2 || c.ClusterID == "" || c.Master.Host != "localhost" || c.Version == "" {
		t.Errorf("%+v %+v %+v", running, namespaces, c)
	}

	made := payload.TableName{Namespace: "default", Qualifier: "made"}
	schema := hbaserpc.TableSchema{Table: made, Families: []hbaserpc.FamilySchema{
		{Name: "cf1", Attributes: []hbaserpc.Pair{{Name: "VERSIONS", Value: "3"}}}, {Name: "cf2"},
	}}
	s.must(s.done("CreateTable", &hbaserpc.CreateTableRequest{Schema: schema, SplitKeys: [][]byte{[]byte("m"), []byte("t")}}))
	if err := s.done("CreateTable", &hbaserpc.CreateTableRequest{Schema: schema}); err == nil {
		t.Error("created twice")
	}
	var described hbaserpc.GetTableDescriptorsResponse
	s.must(s.master("GetTableDescriptors", &hbaserpc.GetTableDescriptorsRequest{TableFilter: hbaserpc.TableFilter{Tables: []payload.TableName{made}}}, &described))
	if len(described.Schemas) != 1 || len(described.Schemas[0].Families) != 2 || described.Schemas[0].Families[0].Name != "cf1" ||
		attribute(described.Schemas[0].Families[0], "VERSIONS") != "3" || attribute(described.Schemas[0].Families[1], "VERSIONS") != "1" {
		t.Errorf("%+v", described)
	}
	var names hbaserpc.GetTableNamesResponse
	s.must(s.master("GetTableNames", &hbaserpc.GetTableNamesRequest{}, &names))
	if len(names.Tables) != 1 || names.Tables[0] != made {
		t.Errorf("%+v", names)
	}
	all, err := s.locator.Regions(t.Context(), made)
	if err != nil || len(all) != 3 || string(all[2].Start) != "t" {
		t.Errorf("%+v %v", all, err)
	}
	s.must(s.done("DisableTable", &hbaserpc.TableRequest{Table: made}))
	var state hbaserpc.GetTableStateResponse
	s.must(s.master("GetTableState", &hbaserpc.TableRequest{Table: made}, &state))
	if at, err := s.locator.Fresh(t.Context(), made, []byte("x")); err != nil || at.State != "CLOSED" || !errors.Is(at.Err(), locate.ErrServer) || state.State != payload.TableDisabled {
		t.Errorf("%+v %v %+v", at, err, state)
	}
	s.must(s.done("EnableTable", &hbaserpc.TableRequest{Table: made}))
	s.must(s.done("DisableTable", &hbaserpc.TableRequest{Table: made}))
	s.must(s.done("DeleteTable", &hbaserpc.TableRequest{Table: made}))
	if _, err := s.locator.Fresh(t.Context(), made, []byte("x")); !errors.Is(err, locate.ErrNoTable) {
		t.Error(err)
	}
	if err := s.done("DeleteTable", &hbaserpc.TableRequest{Table: made}); !hbaserpc.HasClass(err, hbaserpc.TableNotFound) || hbaserpc.Passing(err) {
		t.Errorf("%v", err)
	}
}

func attribute(f hbaserpc.FamilySchema, name string) string {
	for _, p := range f.Attributes {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// call calls the server of a region.
func (s *scene) call(at locate.Location, method string, in hbaserpc.Message, cells []hbaserpc.Cell, out hbaserpc.Message) (hbaserpc.Block, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 20*time.Second)
	defer cancel()
	return s.rpc.Call(ctx, at.Server.Address(), hbaserpc.ClientService, method, in, cells, out)
}

// write writes and reads rows at the table's region server, and Java reads them too.
func (s *scene) write() {
	t := s.t
	at := s.at("own1")
	where := hbaserpc.RegionSpecifier{Name: at.Name}
	cell := func(row, value string) hbaserpc.Cell {
		return hbaserpc.Cell{Row: []byte(row), Family: []byte("cf"), Qualifier: []byte("a"), Timestamp: hbaserpc.LatestTimestamp, Type: hbaserpc.CellPut, Value: []byte(value)}
	}
	put := func(row string) hbaserpc.Mutation {
		return hbaserpc.Mutation{Row: []byte(row), Type: hbaserpc.Put, Timestamp: hbaserpc.LatestTimestamp, Behind: 1}
	}
	one, two, three := put("own1"), put("own2"), put("own3")
	_, err := s.call(at, "Mutate", &hbaserpc.MutateRequest{Region: where, Mutation: one}, []hbaserpc.Cell{cell("own1", "1")}, &hbaserpc.MutateResponse{})
	s.must(err)
	var multi hbaserpc.MultiResponse
	block, err := s.call(at, "Multi", &hbaserpc.MultiRequest{Regions: []hbaserpc.RegionAction{{Region: where, Actions: []hbaserpc.Action{
		{Index: 0, Mutation: &two}, {Index: 1, Mutation: &three}, {Index: 2, Get: &hbaserpc.Get{Row: []byte("own1")}},
	}}}}, []hbaserpc.Cell{cell("own2", "2"), cell("own3", "3")}, &multi)
	s.must(err)
	if len(multi.Regions) != 1 || multi.Regions[0].Exception != nil || len(multi.Regions[0].Results) != 3 || len(block) != 1 || string(block[0].Value) != "1" {
		t.Errorf("%+v %+v", multi, block)
	}
	for row, want := range map[string]string{"own1": "1", "own2": "2", "own3": "3"} {
		if got, err := s.java.Get(t.Context(), table, row, column); err != nil || got != want {
			t.Errorf("Java reads %q of %s, %v", got, row, err)
		}
	}
	gone := hbaserpc.Mutation{Row: []byte("own2"), Type: hbaserpc.Delete, Timestamp: hbaserpc.LatestTimestamp, Columns: []hbaserpc.ColumnValues{{
		Family: []byte("cf"), Values: []hbaserpc.QualifierValue{{Qualifier: []byte("a"), Timestamp: hbaserpc.LatestTimestamp, DeleteType: hbaserpc.DeleteMultipleVersions}},
	}}}
	_, err = s.call(at, "Mutate", &hbaserpc.MutateRequest{Region: where, Mutation: gone}, nil, &hbaserpc.MutateResponse{})
	s.must(err)
	many := uint32(10)
	var scanned hbaserpc.ScanResponse
	block, err = s.call(at, "Scan", &hbaserpc.ScanRequest{
		Region: &where, Scan: &hbaserpc.Scan{StartRow: []byte("own"), StopRow: []byte("owo")}, NumberOfRows: &many, CloseScanner: true,
	}, nil, &scanned)
	s.must(err)
	found, err := scanned.Rows(&block)
	if err != nil || len(found) != 2 || string(found[0][0].Row) != "own1" || string(found[1][0].Value) != "3" {
		t.Errorf("%+v %v", found, err)
	}
	var got hbaserpc.GetResponse
	block, err = s.call(at, "Get", &hbaserpc.GetRequest{Region: where, Get: hbaserpc.Get{Row: []byte("own2")}}, nil, &got)
	if err != nil || got.Result == nil || len(got.Result.Cells)+len(block) != 0 {
		t.Errorf("%+v %v", got, err)
	}
	_, err = s.call(at, "Get", &hbaserpc.GetRequest{Region: where, Get: hbaserpc.Get{Row: []byte("x"), Columns: []hbaserpc.Column{{Family: []byte("nope")}}}}, nil, &got)
	if !hbaserpc.HasClass(err, hbaserpc.NoSuchFamily) || hbaserpc.Passing(err) {
		t.Errorf("%v", err)
	}
}

// notServing asks the wrong server for a region.
func (s *scene) notServing(at locate.Location) {
	other, err := payload.ParseServerName(s.other(at.Server.String()))
	s.must(err)
	wrong := *at.Region
	wrong.Server = other
	at.Region = &wrong
	_, err = s.call(at, "Get", &hbaserpc.GetRequest{Region: hbaserpc.RegionSpecifier{Name: at.Name}, Get: hbaserpc.Get{Row: []byte("x")}}, nil, &hbaserpc.GetResponse{})
	if !hbaserpc.Elsewhere(err) || !hbaserpc.Passing(err) {
		s.t.Errorf("%v", err)
	}
}
