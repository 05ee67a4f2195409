package probe

import (
	"bytes"
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// regionReport returns a server's report of a region of 3 MiB, whose first row is secret.
func regionReport(table string, n int, reads, writes uint64) *pb.ClusterWork_Region {
	return &pb.ClusterWork_Region{
		RegionSpecifier: &pb.ClusterWork_Name{Value: fmt.Appendf(nil, "%s,secret,1.%032x.", table, n)},
		StorefileSizeMb: new(uint32(2)), MemStoreSizeMb: new(uint32(1)),
		ReadRequestsCount: &reads, WriteRequestsCount: &writes,
	}
}

func serverReport(host string, second, requests uint64, regions ...*pb.ClusterWork_Region) *pb.ClusterWork_Server {
	return &pb.ClusterWork_Server{
		Server: &pb.ServerName{HostName: &host, Port: new(uint32(1)), StartCode: new(uint64(2))},
		ServerLoad: &pb.ClusterWork_Load{
			ReportEndTime: new(second * 1000), NumberOfRequests: &requests, RegionLoads: regions,
		},
	}
}

func nextDigest(before digest, reports ...*pb.ClusterWork_Server) digest {
	d := digest{result: &hbasemodel.Reports{At: time.Now()}}
	d.addLoads(reports, before)
	return d
}

// describeRegions lists a server's regions as table/number:reads+writes, with ? for unknown rates.
func describeRegions(d digest, host string) string {
	var all []string
	for _, r := range d.result.Regions[host+",1,2"] {
		rates := "?"
		if r.Rates != nil {
			rates = fmt.Sprint(r.Rates.Reads, "+", r.Rates.Writes)
		}
		all = append(all, r.Table+"/"+strings.TrimLeft(r.Encoded, "0")+":"+rates)
	}
	return strings.Join(all, " ")
}

func TestRatesAreDifferencesBetweenTwoReports(t *testing.T) {
	first := nextDigest(digest{},
		serverReport("a", 100, 5, regionReport("t", 1, 9000, 0), regionReport("t", 2, 10, 10),
			regionReport("u", 3, 70, 0)),
		serverReport("idle", 100, 0, regionReport("t", 4, 500, 500)))
	if got := describeRegions(first, "a") + " " + describeRegions(first, "idle"); got != "t/1:? t/2:? u/3:? t/4:0+0" ||
		first.result.Busiest != nil || first.result.Tables["u"].Requests != nil {
		t.Errorf("got %q and %+v from one reading; want rates only on the idle server", got, first.result)
	}
	// Region 3 was reopened, and region 5 has arrived with the counts of an earlier stay.
	second := nextDigest(first,
		serverReport("a", 110, 700, regionReport("t", 1, 9004, 0), regionReport("t", 2, 6010, 1010),
			regionReport("u", 3, 5, 0), regionReport("u", 5, 1e9, 0)),
		serverReport("idle", 110, 0, regionReport("t", 4, 500, 500)))
	if got, want := describeRegions(second, "a"), "t/2:600+100 t/1:0.4+0 u/3:? u/5:?"; got != want {
		t.Errorf("got the regions %q; want %q", got, want)
	}
	got, _ := json.Marshal([]any{second.result.Tables, second.result.Busiest.Server, second.result.Servers["a,1,2"]})
	const want = `[{"t":{"regions":3,"bytes":9437184,"requestsPerSecond":700.4},"u":{"regions":2,"bytes":6291456}},` +
		`"a,1,2",{"regions":4,"bytes":12582912,"requestsPerSecond":700}]`
	if string(got) != want {
		t.Errorf("got %s; want %s", got, want)
	}
	if all, _ := json.Marshal(second.result.Regions); bytes.Contains(all, []byte("secret")) {
		t.Errorf("got %s; want no row key", all)
	}
}

func TestRequestsOfAServerThatStopsReportingBecomeUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		last := serverReport("a", 110, 10, regionReport("t", 1, 100, 0))
		d := nextDigest(nextDigest(digest{}, serverReport("a", 100, 10, regionReport("t", 1, 0, 0))), last)
		for _, want := range []string{"t/1:10+0", "t/1:?", "t/1:?"} {
			time.Sleep(visitInterval * 2 / 3)
			d = nextDigest(d, last)
			got := describeRegions(d, "a")
			if got != want || (d.result.Servers["a,1,2"].Requests == nil) != (got == "t/1:?") {
				t.Errorf("got %q and %+v; want %q", got, d.result.Servers, want)
			}
		}
	})
}

// Only the member that runs the checks has the regions. The others get the sums, and the busiest region.
func TestMembersShareTheLoadButNotAllRegions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "2.6.4", 2, 2)
		w.openOrders()
		var hotSince time.Time
		w.load = func() *pb.ClusterWork_Load {
			reads := uint64(0)
			if !hotSince.IsZero() {
				reads = uint64(time.Since(hotSince).Milliseconds())
			}
			return serverReport("rs1", uint64(time.Now().Unix()), 1, regionReport("hot", 7, reads, 0)).ServerLoad
		}
		w.run(0)
		time.Sleep(time.Minute) // so that this member runs the checks
		w.run(1)
		time.Sleep(2 * time.Minute)
		w.set(func() { hotSince = time.Now() })
		time.Sleep(40 * time.Second)
		for member, wantRegions := range []bool{true, false} {
			r := w.snapshot(member).Probes.CurrentReports(time.Now())
			if r == nil || r.Busiest == nil || r.Busiest.Table != "hot" || (r.Regions != nil) != wantRegions {
				t.Errorf("member %d: got %+v; want the hot region, and all regions: %t", member, r, wantRegions)
			}
		}
	})
}

// BenchmarkLoad digests the reports of 1,000 servers with 100,000 regions of 1,000 tables.
func BenchmarkLoad(b *testing.B) {
	reading := func(second uint64) (all []*pb.ClusterWork_Server) {
		for s := range 1000 {
			var regions []*pb.ClusterWork_Region
			for r := range 100 {
				n := s*100 + r
				regions = append(regions, regionReport(fmt.Sprint("table", n%1000), n, second*uint64(n%977), second))
			}
			host := fmt.Sprintf("hbase-rs-%04d.rack%02d.dc1.example.com", s, s%40)
			all = append(all, serverReport(host, second, uint64(s*37), regions...))
		}
		return all
	}
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc) / (1 << 20)
	}
	first, reports := nextDigest(digest{}, reading(100)...), reading(150)
	before := heap()
	var d digest
	for b.Loop() {
		d = nextDigest(first, reports...)
	}
	b.ReportMetric(heap()-before, "MiB-kept")
	b.ReportMetric(float64(len(encode(d.result)))/1024, "KiB-shared")
	runtime.KeepAlive([]any{first, reports, d})
}
