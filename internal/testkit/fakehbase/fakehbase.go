// Package fakehbase has the RPC servers of package hbasetest, without a quorum. They answer the calls of the packages
// locate, catalog and probe.
//
// Use it only for what hbasetest hides: damaged rows, counts of calls, or znodes that the test writes itself.
package fakehbase

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

// Test is the part of testing.TB that this package needs, so that other types can stand in for it.
type Test interface {
	Helper()
	Cleanup(func())
	Error(...any)
	Fatal(...any)
}

// HBase is a cluster's servers. Its regions and tables may be changed between calls.
type HBase struct {
	// Meta is the region server of hbase:meta, and Master is the active master.
	Meta, Master payload.ServerName

	mu             sync.Mutex
	metaAt         payload.ServerName
	regions        []Region
	tables         []hbaserpc.TableSchema
	states         map[payload.TableName]payload.TableState
	scans          int
	masterCalls    int
	beforeScan     func(*hbaserpc.ScanRequest) error
	pageRows       int
	closedScanners int
}

// New returns an HBase without servers and tables.
func New() *HBase { return &HBase{states: map[payload.TableName]payload.TableState{}} }

// Start starts Meta and Master, which end with the test.
func Start(t Test) *HBase {
	t.Helper()
	h := New()
	h.Meta, h.Master = h.RegionServer(t), serve(t, h.MasterServer)
	return h
}

// RegionServer starts another server that answers for hbase:meta.
func (h *HBase) RegionServer(t Test) payload.ServerName {
	t.Helper()
	return serve(t, h.RegionServerAt)
}

func serve(t Test, newServer func(payload.ServerName) *hbaserpc.Server) payload.ServerName {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	name := payload.ServerName{Host: "127.0.0.1", Port: uint16(l.Addr().(*net.TCPAddr).Port), StartCode: defaultTime}
	server := newServer(name)
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(l) }()
	t.Cleanup(func() {
		server.Close()
		if err := <-ended; !errors.Is(err, hbaserpc.ErrClosed) {
			t.Error(err)
		}
	})
	return name
}

// Set replaces all regions and tables. Tables are enabled by default.
func (h *HBase) Set(regions []Region, tables []hbaserpc.TableSchema) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.regions, h.tables = regions, tables
	slices.SortStableFunc(h.regions, func(a, b Region) int {
		return cmp.Or(strings.Compare(a.Table.String(), b.Table.String()), strings.Compare(a.Start, b.Start))
	})
}

// SetState sets the state that the master reports for a table.
func (h *HBase) SetState(table payload.TableName, state payload.TableState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.states[table] = state
}

// Asked returns the number of scans of hbase:meta, and of calls to the master about tables.
func (h *HBase) Asked() (scans, questions int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.scans, h.masterCalls
}

func (h *HBase) names(
	context.Context, *hbaserpc.Call, *hbaserpc.GetTableNamesRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.masterCalls++
	out := &hbaserpc.GetTableNamesResponse{}
	for _, s := range h.tables {
		out.Tables = append(out.Tables, s.Table)
	}
	return out, nil, nil
}

func (h *HBase) describe(
	_ context.Context, _ *hbaserpc.Call, in *hbaserpc.GetTableDescriptorsRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.masterCalls++
	out := &hbaserpc.GetTableDescriptorsResponse{}
	for _, s := range h.tables {
		if len(in.Tables) == 0 || slices.Contains(in.Tables, s.Table) {
			out.Schemas = append(out.Schemas, s)
		}
	}
	return out, nil, nil
}

func (h *HBase) state(
	_ context.Context, _ *hbaserpc.Call, in *hbaserpc.TableRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.masterCalls++
	return &hbaserpc.GetTableStateResponse{State: h.states[in.Table]}, nil, nil
}

// Listener simulates a hung server, which accepts connections until the test ends but never responds. If refused is
// true, it simulates a dead server, whose port refuses connections.
func Listener(t Test, refused bool) payload.ServerName {
	t.Helper()
	port, err := porttest.Free() // the kernel might give a port that it chose itself to the next listener
	if err != nil {
		t.Fatal(err)
	}
	name := payload.ServerName{Host: "127.0.0.1", Port: uint16(port), StartCode: 1772359200000}
	if refused {
		return name
	}
	l, err := net.Listen("tcp", name.Address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // this also ends the connections in the backlog
	return name
}
