package browser

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// probe stores fake probe results for all clusters. The third region server has no regions.
func (s *Stage) probe(outage bool) {
	model, now := s.l.Model(), time.Now()
	for _, c := range model.Clusters() {
		seen, err := model.Snapshot(c.Parent)
		if err != nil || seen.Masters.Active == nil {
			continue
		}
		p := &hbasemodel.Probes{
			Census: &hbasemodel.Census{At: now, Expires: now.Add(time.Hour), Servers: map[string]int{}},
			Master: &hbasemodel.MasterProbe{
				Server: seen.Masters.Active.Server, Epoch: seen.Masters.Active.Epoch, At: now,
				Readiness:  hbasemodel.Readiness{State: hbasemodel.MasterReady},
				Procedures: &hbasemodel.MasterProcedures{},
			},
		}
		p.Reports = &hbasemodel.Reports{
			At: now, Expires: p.Census.Expires,
			Servers: map[string]hbasemodel.Load{}, Tables: map[string]hbasemodel.Load{},
			Regions: map[string][]*hbasemodel.RegionLoad{}, Peers: map[string]hbasemodel.PeerLag{},
		}
		for _, peer := range seen.Replication.Peers.Rows {
			p.Reports.Peers[peer.ID] = hbasemodel.PeerLag{LagMs: new(int64(300))}
			if outage {
				behind := seen.RegionServers.Rows[0].Name
				p.Reports.Peers[peer.ID] = hbasemodel.PeerLag{LagMs: new(int64(540_000)), Server: behind, Stalled: true}
			}
		}
		for n, r := range seen.RegionServers.Rows {
			if n != 2 {
				p.Census.Servers[r.Name] = 97 + n%7
				p.Census.Counts.Open += p.Census.Servers[r.Name]
				addLoad(p.Reports, r.Name, p.Census.Servers[r.Name], n, seen.Tables.Rows)
			}
		}
		if outage {
			addOutage(p, now.Add(-6*time.Minute))
		}
		model.Writer().SetProbes(c.Parent, p)
	}
	s.l.Reevaluate()
}

// addLoad adds the regions of the n-th server. The first region of the second server is hot.
func addLoad(r *hbasemodel.Reports, server string, regions, n int, tables []*hbasemodel.Table) {
	add := func(load hbasemodel.Load, region *hbasemodel.RegionLoad) hbasemodel.Load {
		return hbasemodel.Load{
			Regions: load.Regions + 1, Bytes: load.Bytes + region.Bytes,
			Requests: new(*cmp.Or(load.Requests, new(0.0)) + region.Rates.Total()),
		}
	}
	for i := range regions {
		region := &hbasemodel.RegionLoad{
			Table: "orders", Encoded: fmt.Sprintf("%.16x", sha256.Sum256(fmt.Append(nil, server, i))), Server: server,
			Bytes: int64(300+i*37%2000) << 20, Rates: &hbasemodel.Rates{Reads: float64((n*7%11 + 2) * 60 / (i + 2))},
		}
		if len(tables) > 0 && tables[(i+1)%len(tables)].State == payload.TableEnabled {
			region.Table = tables[(i+1)%len(tables)].Name
		}
		if n == 1 && i == 0 {
			region.Rates.Writes = 5200
		}
		r.Regions[server] = append(r.Regions[server], region)
		r.Servers[server], r.Tables[region.Table] = add(r.Servers[server], region), add(r.Tables[region.Table], region)
	}
}

// addOutage adds the regions of a dead server whose WAL cannot be split, and a server on which writes hang.
func addOutage(p *hbasemodel.Probes, since time.Time) {
	dead := sourcetest.Server(9)
	p.Census.Counts.Offline = 27
	p.Census.Unavailable = []hbasemodel.RegionGroup{{
		Table: "table00002", Fault: hbasemodel.RegionOnDeadServer, Count: 27, Server: dead, Since: since,
		Names: []string{"0123456789abcdef0123456789abcdef"},
	}}
	p.Hung = []hbasemodel.HungWrites{{Server: sourcetest.Server(4), Since: since, Seen: p.Census.At}}
	p.Master.Procedures = &hbasemodel.MasterProcedures{Count: 1, Rows: []hbasemodel.MasterProcedure{{
		ID: 41, Class: "ServerCrashProcedure", State: "WAITING", Since: since, Server: dead,
		WaitsFor: &hbasemodel.MasterProcedure{ID: 42, Class: "SplitWALProcedure", State: "RUNNABLE", WAL: "rs0009.17"},
	}}}
}
