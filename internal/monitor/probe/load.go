package probe

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"
	"unique"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// This file computes the load of servers, tables and regions from the servers' reports. A server reports its own
// requests per second. For a region it reports only counts, so the rate is the difference between two readings.

// serverLoad is one report of a region server. It is immutable.
type serverLoad struct {
	// end is when the server has made the report, by its own clock. seenAt is when hquorum first saw it.
	end    uint64
	seenAt time.Time
	// regions has the busiest first.
	regions []*regionCounters
}

// regionCounters are the load of a region, and the counts from which its next load is computed.
type regionCounters struct {
	hbasemodel.RegionLoad
	reads, writes uint64
	replica       bool
}

// addLoads fills in the load of all servers, tables and regions.
func (d *digest) addLoads(reports []*pb.ClusterWork_Server, before digest) {
	r := d.result
	r.Servers, r.Tables = map[string]hbasemodel.Load{}, map[string]hbasemodel.Load{}
	r.Regions, d.servers = map[string][]*hbasemodel.RegionLoad{}, map[string]*serverLoad{}
	for _, report := range reports {
		name := serverName(report.Server).String()
		s := nextLoad(name, report.ServerLoad, before.servers[name], r.At)
		total := hbasemodel.Load{Regions: len(s.regions)}
		if !s.isOld(r.At) {
			total.Requests = new(float64(report.ServerLoad.GetNumberOfRequests()))
		}
		regions := make([]*hbasemodel.RegionLoad, len(s.regions))
		for i, region := range s.regions {
			regions[i] = &region.RegionLoad
			total.Bytes += region.Bytes
			r.Tables[region.Table] = withRegion(r.Tables[region.Table], region)
		}
		if len(regions) > 0 && regions[0].Rates.Total() > 0 &&
			(r.Busiest == nil || sourceapi.BusiestFirst(regions[0], r.Busiest) < 0) {
			r.Busiest = regions[0]
		}
		d.servers[name], r.Servers[name], r.Regions[name] = s, total, regions
	}
}

// isOld reports whether the server has stopped reporting, so that its requests are no longer known.
func (s *serverLoad) isOld(now time.Time) bool { return now.Sub(s.seenAt) >= visitInterval }

// nextLoad reads a server's report. before is its previous report, or nil.
func nextLoad(server string, report *pb.ClusterWork_Load, before *serverLoad, now time.Time) *serverLoad {
	s := &serverLoad{end: report.GetReportEndTime(), seenAt: now}
	earlier, seconds := map[string]*regionCounters{}, 0.0
	if before != nil && before.end == s.end {
		if s.seenAt = before.seenAt; !before.isOld(now) {
			return before
		}
	} else if before != nil && before.end < s.end {
		seconds = float64(s.end-before.end) / 1000
		for _, r := range before.regions {
			earlier[r.Encoded] = r
		}
	}
	rate := func(now, then uint64) float64 { return tenths(float64(now-then) / seconds) }
	for _, load := range report.GetRegionLoads() {
		r := readRegion(server, load)
		switch was := earlier[r.Encoded]; {
		case was != nil && was.reads <= r.reads && was.writes <= r.writes: // otherwise it was reopened
			r.Rates = &hbasemodel.Rates{Reads: rate(r.reads, was.reads), Writes: rate(r.writes, was.writes)}
		case report.GetNumberOfRequests() == 0 && !s.isOld(now):
			r.Rates = &hbasemodel.Rates{}
		}
		s.regions = append(s.regions, r)
	}
	slices.SortFunc(s.regions, func(a, b *regionCounters) int {
		return sourceapi.BusiestFirst(&a.RegionLoad, &b.RegionLoad)
	})
	return s
}

// readRegion keeps only the table and the encoded name of a region, because its full name has a row key.
func readRegion(server string, load *pb.ClusterWork_Region) *regionCounters {
	name := load.GetRegionSpecifier().GetValue()
	table, rest, _ := bytes.Cut(name, []byte(","))
	r := &regionCounters{reads: load.GetReadRequestsCount(), writes: load.GetWriteRequestsCount()}
	r.Table, r.Server = unique.Make(string(table)).Value(), server
	r.Encoded, r.replica = (&hbaserpc.RegionSpecifier{Name: name}).EncodedName(), isReplica(name)
	if r.Encoded == "" && r.Table == metaKey.table { // a replica, such as hbase:meta,,1_0001
		r.Encoded, r.replica = string(bytes.TrimPrefix(rest, []byte(","))), true
	}
	r.Bytes = (int64(load.GetStorefileSizeMb()) + int64(load.GetMemStoreSizeMb())) << 20
	return r
}

// withRegion adds a region to the load of its table. A read replica adds only its requests.
func withRegion(table hbasemodel.Load, r *regionCounters) hbasemodel.Load {
	if !r.replica {
		table.Regions, table.Bytes = table.Regions+1, table.Bytes+r.Bytes
	}
	if r.Rates != nil {
		table.Requests = cmp.Or(table.Requests, new(0.0))
		*table.Requests = tenths(*table.Requests + r.Rates.Total())
	}
	return table
}

func tenths(x float64) float64 { return math.Round(x*10) / 10 }

// needsSecondReading reports whether the requests of some region are not known yet.
func (d digest) needsSecondReading() bool {
	for _, s := range d.servers {
		if slices.ContainsFunc(s.regions, func(r *regionCounters) bool { return r.Rates == nil }) {
			return true
		}
	}
	return false
}
