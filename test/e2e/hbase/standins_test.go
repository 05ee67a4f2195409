package hbase

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
)

const fakeServers, fakeRegions = 1_000, 100_000

// fakeCluster responds like an HBase 2.6. The first of names is the master, and the others are region servers.
type fakeCluster struct {
	names   []payload.ServerName
	webPort int32
	// closing makes the next scan close the first region, after it has read it.
	closing chan struct{}

	sync.Mutex
	regions []fakehbase.Region
	loads   encoded
	next    int            // row of the only scanner
	counts  map[string]int // of calls and bytes
}

// encoded is a message in its wire form.
type encoded []byte

func (e encoded) Append(dst []byte) []byte { return append(dst, e...) }
func (encoded) Decode([]byte) error        { return nil }

func (e encoded) with(field protowire.Number, value []byte) encoded {
	return protowire.AppendBytes(protowire.AppendTag(e, field, protowire.BytesType), value)
}

func startFakeCluster(b *testing.B) *fakeCluster {
	f := &fakeCluster{closing: make(chan struct{}), counts: map[string]int{}}
	s := hbaserpc.NewServer(hbaserpc.ServerOptions{MaxConnections: 10 * fakeServers, WriteTimeout: time.Hour})
	b.Cleanup(s.Close)
	for _, method := range []string{
		"getProcedureResult", "GetProcedures", "IsBalancerEnabled", "IsNormalizerEnabled", "IsSplitOrMergeEnabled",
		"IsSnapshotCleanupEnabled", "IsMasterInMaintenanceMode", "ListReplicationPeers", "GetTableDescriptors",
	} {
		handleCounted(f, s, hbaserpc.MasterService, method, func(*hbaserpc.Empty) reply { return reply{m: encoded{}} })
	}
	handleCounted(f, s, hbaserpc.MasterService, "GetClusterStatus", f.status)
	handleCounted(f, s, hbaserpc.ClientService, "Scan", f.scan)
	for _, method := range []string{"Mutate", "Get"} {
		handleCounted(f, s, hbaserpc.ClientService, method, func(*hbaserpc.Empty) reply { return reply{m: encoded{}} })
	}
	handleCounted(f, s, hbaserpc.ClientService, "Multi", func(in *hbaserpc.MultiRequest) reply {
		return reply{m: &hbaserpc.MultiResponse{Regions: make([]hbaserpc.RegionActionResult, len(in.Regions))}}
	})
	handleCounted(f, s, hbaserpc.AdminService, "GetSpaceQuotaSnapshots", func(*hbaserpc.Empty) reply {
		return reply{m: encoded{}}
	})
	web := httptest.NewServer(f)
	b.Cleanup(web.Close)
	f.webPort = int32(web.Listener.Addr().(*net.TCPAddr).Port)
	for range 1 + fakeServers {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		go func() { _ = s.Serve(l) }() // until it is closed
		port := uint16(l.Addr().(*net.TCPAddr).Port)
		f.names = append(f.names, payload.ServerName{Host: "localhost", Port: port, StartCode: 1})
	}
	f.assign()
	return f
}

// ServeHTTP shows 9 kB of counters, as /jmx does.
func (f *fakeCluster) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	f.Lock()
	f.counts["web-calls"]++
	f.Unlock()
	fmt.Fprintf(w, `{"beans" : [ {%s"TotalCallTime_num_ops" : 1, "blockedRequestCount" : 0, "exceptions" : 0} ]}`,
		strings.Repeat(`    "ProcessCallTime_99th_percentile" : 12,`, 210))
}

// assign gives each server one region of each table, with a name and 24 counters in its load.
func (f *fakeCluster) assign() {
	f.Lock()
	defer f.Unlock()
	loads, keys := make([]encoded, fakeServers), make([]string, fakeServers+1)
	for i := 1; i < fakeServers; i++ {
		keys[i] = fmt.Sprintf("user%012d", i)
	}
	for i := range fakeRegions {
		n := i % fakeServers
		f.regions = append(f.regions, fakehbase.Region{
			Table: payload.TableName{Namespace: "default", Qualifier: fmt.Sprintf("t%03d", i/fakeServers)},
			ID:    1772359200000 + int64(i), Start: keys[n], End: keys[n+1], Server: f.names[1+n], State: "OPEN",
		})
		load := encoded{}.with(1, encoded{}.with(2, f.regions[i].Cells()[0].Row))
		for field := range protowire.Number(24) {
			load = protowire.AppendVarint(protowire.AppendTag(load, 2+field, protowire.VarintType), 100_000)
		}
		loads[n] = loads[n].with(5, load)
	}
	loads[0] = loads[0].with(5, encoded{}.with(1, encoded{}.with(2, hbaserpc.MetaRegion.Name)))
	for i, load := range loads {
		load = protowire.AppendVarint(append(load, 7<<3), uint64(time.Now().Add(time.Hour).UnixMilli())) // always new
		name := encoded{}.with(1, []byte("localhost"))
		name = append(protowire.AppendVarint(append(name, 2<<3), uint64(f.names[1+i].Port)), 3<<3, 1)
		f.loads = f.loads.with(2, encoded{}.with(1, name).with(2, load))
	}
	f.loads = encoded{}.with(1, f.loads)
}

type reply struct {
	m     hbaserpc.Message
	cells []hbaserpc.Cell
}

// handleCounted registers a handler for a method that counts the calls and the bytes of the responses.
func handleCounted[T any, In interface {
	*T
	hbaserpc.Message
}](f *fakeCluster, s *hbaserpc.Server, service hbaserpc.Service, method string, answer func(In) reply) {
	hbaserpc.Handle(s, service, method,
		func(_ context.Context, _ *hbaserpc.Call, in In) (hbaserpc.Message, []hbaserpc.Cell, error) {
			f.Lock()
			defer f.Unlock()
			r, who := answer(in), "servers"
			if service == hbaserpc.MasterService {
				who = "master"
			} else if r.cells != nil {
				who = "meta"
			}
			f.counts[who+"-calls"]++
			f.counts[who+"-bytes"] += len(r.m.Append(nil))
			for _, c := range r.cells {
				const framing = 24 // of a KeyValue
				f.counts[who+"-bytes"] += framing + len(c.Row) + len(c.Family) + len(c.Qualifier) + len(c.Value)
			}
			return r.m, r.cells, nil
		})
}

func (f *fakeCluster) takeCounts() (counts map[string]int) {
	f.Lock()
	defer f.Unlock()
	counts, f.counts = f.counts, map[string]int{}
	return counts
}

func (f *fakeCluster) status(in *hbaserpc.GetClusterStatusRequest) reply {
	if slices.Equal(in.Options, []hbaserpc.StatusOption{hbaserpc.StatusTasks}) {
		return reply{m: f.loads}
	}
	status := hbaserpc.ClusterStatus{Version: "2.6.4", Servers: f.names[1:]}
	return reply{m: &hbaserpc.GetClusterStatusResponse{Status: status}}
}

func (f *fakeCluster) scan(in *hbaserpc.ScanRequest) reply {
	if in.Scan != nil && (len(in.Scan.Columns) == 0 || string(in.Scan.Columns[0].Family) != "info") {
		return reply{m: encoded{}}
	} else if in.Scan != nil {
		f.next = 0
	}
	end := min(f.next+int(*in.NumberOfRows), fakeRegions)
	out := &hbaserpc.ScanResponse{ScannerID: new(uint64(1)), MoreResults: new(end < fakeRegions)}
	r := reply{m: out}
	for ; f.next < end; f.next++ {
		const columns = 4 // of the family info
		out.CellsPerResult = append(out.CellsPerResult, columns)
		r.cells = append(r.cells, f.regions[f.next].Cells()[:columns]...)
	}
	select {
	case <-f.closing:
		f.regions[0].State = "CLOSED"
	default:
	}
	return r
}
