package doctor

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// answer sets the cluster's probes. The master is ready, unless change says otherwise.
func (p *cluster) answer(change func(*hbasemodel.Probes)) {
	probes := &hbasemodel.Probes{Master: &hbasemodel.MasterProbe{
		Server: active, Epoch: p.nodes["/hbase/master"].Stat.Czxid, At: p.now,
		Readiness: hbasemodel.Readiness{State: hbasemodel.MasterReady},
	}}
	change(probes)
	p.m.SetProbes("/hbase", probes)
}

func answers(change func(*hbasemodel.Probes)) func(*cluster) {
	return func(p *cluster) { p.answer(change) }
}

func fails(s payload.ServerName, kind hbasemodel.FailureKind) func(*cluster) {
	return answers(func(p *hbasemodel.Probes) {
		p.Failures = []hbasemodel.ProbeFailure{{Server: s, Kind: kind, Detail: "how"}}
	})
}

var answersWell = answers(func(*hbasemodel.Probes) {})

// restarts lets a new server leave n times, and come back.
func restarts(n int64, life time.Duration, cause hbasemodel.Cause) func(*cluster) {
	return func(p *cluster) {
		for i := range n + 1 {
			s := payload.ServerName{Host: "10.0.0.9", Port: 1, StartCode: 1 + i}
			if p.serve(s, 70+i, version); i < n {
				p.wait(life)
				p.leave("rs/"+s.String(), cause, 0)
			}
		}
	}
}

var probedAilments = []ailment{
	{
		rule: "R12", how: "slow", cause: restarts(5, 6*time.Minute, hbasemodel.CauseExpired), severity: Warning,
		subject: "10.0.0.9:1", says: []string{"5 times"}, cure: func(p *cluster) { p.wait(10 * time.Minute) },
	},
	{
		rule: "A1", how: "hbase:meta does not open",
		cause: answers(func(p *hbasemodel.Probes) {
			p.Master.Readiness.State = hbasemodel.MasterInitializing
			p.Master.Transitions = []hbasemodel.ProbedRegion{{Table: "hbase:meta", Encoded: "1588230740", State: "OPENING"}}
		}),
		subject: active.String(), says: []string{"waits for hbase:meta (region 1588230740), which is OPENING"},
		cure: func(p *cluster) { p.vanish("master"); p.join("master", backup, backupSession) },
	},
	{
		rule: "A2", how: "a system table",
		cause: answers(func(p *hbasemodel.Probes) {
			p.Master.Transitions = []hbasemodel.ProbedRegion{
				{Table: "hbase:acl", Encoded: "a", State: "OPENING", Since: start},
				{Table: "t", Encoded: "b", State: "OPENING", Since: p.Master.At.Add(-time.Second)},
			}
		}),
		severity: Critical, subject: "regions in transition",
		says: []string{"1 region has", "a of hbase:acl (OPENING)."},
		cure: answersWell,
	},
	{
		rule: "C1", how: "a region server", cause: fails(rs[1], hbasemodel.FailureSilent),
		subject: rs[1].String(), says: []string{"Region server 10.0.0.2:16020 holds its session, but how."},
		cure: func(p *cluster) { p.vanish("rs/" + rs[1].String()) },
	},
	{
		rule: "C1", how: "a backup master", cause: fails(backup, hbasemodel.FailureSilent),
		severity: Warning, subject: backup.String(), says: []string{"Backup master"}, cure: answersWell,
	},
}
