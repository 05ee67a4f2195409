package browser

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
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
		p.Reports = &hbasemodel.Reports{At: now, Expires: p.Census.Expires, Servers: map[string]hbasemodel.Load{}}
		for n, r := range seen.RegionServers.Rows {
			if n != 2 {
				p.Census.Servers[r.Name] = 97 + n%7
				p.Census.Counts.Open += p.Census.Servers[r.Name]
				p.Reports.Servers[r.Name] = hbasemodel.Load{Requests: new(float64(900 + 137*(n%11)))}
			}
		}
		if outage {
			addOutage(p, now.Add(-6*time.Minute))
		}
		model.SetProbes(c.Parent, p)
	}
	s.l.Reevaluate()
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
