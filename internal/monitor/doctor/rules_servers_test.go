package doctor

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

var masterCases = []ruleCase{
	{
		rule: "M1", how: "another session deletes the znode, and another server keeps the master's",
		wait: 94 * time.Second,
		cause: func(p *cluster) {
			p.others = []hbasemodel.Session{{ID: activeSession, TimeoutMs: 90_000}}
			p.leave("master", hbasemodel.CauseDeleted, 7)
		},
		subject: active.String(), says: []string{"still alive"},
		cure: func(p *cluster) { p.others = nil },
	},
	{
		rule: "M2", how: "it expires, and the backup does not take over",
		cause:   func(p *cluster) { p.leave("master", hbasemodel.CauseExpired, 0) },
		subject: "/hbase/master", says: []string{"active. 1 backup master is waiting", active.Address()},
		cure: func(p *cluster) { p.join("master", backup, backupSession) },
	},
	{
		rule: "M3", how: "its session is not there", wait: 5 * time.Second,
		cause: func(p *cluster) {
			p.changes[activeSession] = func(s *hbasemodel.Session) { s.ID = 9999 }
		},
		subject: "/hbase/master", says: []string{"0x65", "does not list"},
		cure: func(p *cluster) { delete(p.changes, activeSession) },
	},
	{
		rule: "M3", how: "its session is on another host",
		cause:    func(p *cluster) { p.addresses[activeSession] = "10.0.0.77:1" },
		severity: Info, subject: "/hbase/master", says: []string{"comes from 10.0.0.77:1"},
	},
	{
		rule: "M4", how: "null data",
		cause:   func(p *cluster) { p.put("master", nil) },
		subject: "/hbase/master", says: []string{"HBase finds no server"},
		cure: func(p *cluster) { p.join("master", active, activeSession) },
	},
	{
		rule: "M4", how: "a broken protobuf",
		cause:   func(p *cluster) { p.put("master", payload.Seal("x", []byte("PBUF\x0a\xff"))) },
		subject: "/hbase/master", says: []string{"HBase finds no server in /hbase/master: Master field 1"},
	},
	{
		rule: "M4", how: "no frame",
		cause:    func(p *cluster) { p.put("master", payload.Master{Server: active}.AppendBody(nil)) },
		severity: Warning, subject: "/hbase/master", says: []string{"gohbase"},
	},
	{
		rule: "M7", how: "the winner does not delete its own",
		cause:   func(p *cluster) { p.join("backup-masters/"+active.String(), active, activeSession) },
		subject: active.String(), says: []string{"still listed as a backup"},
		cure: func(p *cluster) { p.vanish("backup-masters/" + active.String()) },
	},
	{
		rule: "M8", how: "a Go program is active, and does not answer as a master",
		cause: func(p *cluster) {
			p.put("splitWAL", nil)
			p.vanish("master")
			p.campaign("master")
		},
		subject: job.String(), says: []string{"The active master " + job.Address()},
		cure: answersWell,
	},
}

var job = payload.ServerName{Host: "10.0.0.103", Port: 1, StartCode: 1000}

// campaign creates a znode as package election does.
func (p *cluster) campaign(rel string) {
	p.addresses[103] = job.Host + ":40000"
	p.own(rel, payload.SealSalted("master:1", payload.Master{Server: job}.AppendBody(nil), znodes.CandidateSalt()), 103)
}

func TestGoClusterMayHaveAGoMaster(t *testing.T) {
	p := healthy(t)
	p.vanish("master")
	p.campaign("master")
	p.wait(time.Hour)
	if got := p.examine().Anomalies; len(got) > 0 {
		t.Errorf("got %v; want no problems", got)
	}
}

func TestAJobMayShareAnAddressAndHaveAShortTimeout(t *testing.T) {
	for _, isJob := range []bool{true, false} {
		p := healthy(t)
		if isJob {
			p.vanish("hbaseid")
			p.vanish("running")
		}
		p.vanish("master")
		p.campaign("master")
		p.changes[103] = func(s *hbasemodel.Session) { s.TimeoutMs = 8000 }
		earlier := payload.ServerName{Host: job.Host, Port: job.Port, StartCode: 1}
		data := payload.SealSalted("master:1", payload.Master{Server: earlier}.AppendBody(nil), znodes.CandidateSalt())
		p.own("backup-masters/"+earlier.String(), data, 104)
		p.examine()
		p.wait(time.Hour)
		for _, rule := range []string{"M7", "R7"} {
			if got := of(p.examine().Anomalies, rule); (len(got) == 0) != isJob {
				t.Errorf("in a job: %v, got %v; want %s only in a cluster", isJob, got, rule)
			}
		}
	}
}

var serverCases = []ruleCase{
	{
		rule: "R2", how: "another session deletes the znode",
		cause: func(p *cluster) {
			p.addresses[7] = "10.0.0.9:1"
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseDeleted, 7)
		},
		subject: rs[2].String(), says: []string{"session 0x7 from 10.0.0.9:1"},
		cure: func(p *cluster) { p.wait(10 * time.Minute) },
	},
	{
		rule: "R2", how: "somebody on its own host deletes the znode of one that lives",
		cause: func(p *cluster) {
			p.addresses[7] = rs[2].Host + ":50000"
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseDeleted, 7)
		},
		subject: rs[2].String(), says: []string{"session 0x7 from " + rs[2].Host},
		cure: func(p *cluster) { p.again(rs[2], 61) },
	},
	{
		rule: "R3", how: "a broken protobuf",
		cause:   func(p *cluster) { p.put("rs/"+rs[1].String(), []byte("PBUF\x0a")) },
		subject: rs[1].String(), says: []string{"RegionServerInfo field 1"},
	},
	{
		rule: "R4", how: "a Go program writes it",
		cause: func(p *cluster) {
			s := payload.ServerName{Host: "10.0.0.50", Port: 1, StartCode: 1}
			p.addresses[50] = "10.0.0.50:1"
			p.own("rs/"+s.String(), payload.Encode("zetta:1", payload.RegionServerInfo{}), 50)
		},
		subject: "10.0.0.50,1,1", says: []string{`"zetta:1"`},
		cure: func(p *cluster) { p.vanish("rs/10.0.0.50,1,1") },
	},
	{
		rule: "R4", how: "its session is on another host",
		cause: func(p *cluster) {
			p.serve(payload.ServerName{Host: "10.0.0.50", Port: 1, StartCode: 1}, 50, version)
			p.addresses[50] = "10.0.0.51:1"
		},
		severity: Info, subject: "10.0.0.50,1,1", says: []string{"10.0.0.51:1"},
	},
	{
		rule: "R5", how: "three expire together",
		cause: func(p *cluster) {
			for _, s := range rs[1:] {
				p.leave("rs/"+s.String(), hbasemodel.CauseExpired, 0)
				p.wait(2 * time.Second)
			}
		},
		subject: "/hbase/rs", says: []string{"3 region servers lost their sessions. Within 4 s", "kept their sessions"},
		cure: func(p *cluster) { p.wait(10 * time.Minute) },
	},
	{
		rule: "R5", how: "three die together",
		cause: func(p *cluster) {
			p.connection = hbasemodel.ConnectionEnded
			for _, s := range rs[1:] {
				p.leave("rs/"+s.String(), hbasemodel.CauseExpired, 0)
			}
		},
		subject: "/hbase/rs", says: []string{"3 region servers crashed"},
		cure: func(p *cluster) { p.wait(10 * time.Minute) },
	},
	{
		rule: "R5", how: "half of four expire together",
		cause: func(p *cluster) {
			p.leave("rs/"+rs[1].String(), hbasemodel.CauseExpired, 0)
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseShimDied, 0)
		},
		subject: "/hbase/rs", says: []string{"2 region servers lost their sessions"},
		cure: func(p *cluster) { p.again(rs[1], 61); p.again(rs[2], 62) },
	},
	{
		rule: "R6", how: "silence",
		cause: func(p *cluster) {
			p.changes[2] = func(s *hbasemodel.Session) { s.Heard, s.Connected = p.now.Add(-70*time.Second), false }
		},
		subject: rs[1].String(), says: []string{
			"silent for 70 s, and its session timeout is 90 s", "It has no connection",
		},
		cure: func(p *cluster) { delete(p.changes, 2) },
	},
	{
		rule: "R9", how: "a known cause",
		cause: func(p *cluster) {
			p.changes[2] = func(s *hbasemodel.Session) { s.Unseen = "its name does not resolve" }
		},
		subject: rs[1].String(), says: []string{"would not be noticed: its name does not resolve."},
		cure: func(p *cluster) { delete(p.changes, 2) },
	},
	{
		rule: "R6", how: "paused at another member",
		cause: func(p *cluster) {
			since := p.now.Add(-70 * time.Second)
			p.changes[2] = func(s *hbasemodel.Session) {
				s.Connected, s.Heard, s.SilentSince, s.Paused = false, time.Time{}, since, true
			}
		},
		subject: rs[1].String(),
		says:    []string{"is paused. Its machine answers, but the process has been silent for 70 s"},
		cure:    func(p *cluster) { delete(p.changes, 2) },
	},
	{
		rule: "R11", how: "a machine vanishes",
		cause: func(p *cluster) {
			since := p.now.Add(-70 * time.Second)
			p.changes[2] = func(s *hbasemodel.Session) {
				s.Heard, s.SilentSince, s.MachineLost, s.Unseen, s.Spared = since, since, since, "no route", "of this"
			}
		},
		subject: rs[1].String(),
		says: []string{
			"does not answer. No member has reached it for 70 s", "timeout of 90 s, because of this.",
			"run `hquorum expire " + rs[1].Host + "`.",
		},
		cure: func(p *cluster) { delete(p.changes, 2) },
	},
	{
		rule: "R10", how: "a server comes back",
		cause: func(p *cluster) {
			p.traffic.Mistakes = []hbasemodel.Mistake{
				{Cluster: "/hbase", Server: "b.example:16020", Session: 0x77, Returned: p.now},
				{Cluster: "/other", Server: "c.example:16020", Session: 0x78, Returned: p.now},
			}
		},
		subject: "0x77", says: []string{"b.example:16020 was taken for crashed by mistake", "paused"},
		cure: func(p *cluster) { p.traffic.Mistakes = nil },
	},
}

func TestRestartLoopEndsAsDocumented(t *testing.T) {
	for life, end := range map[time.Duration]time.Duration{
		10 * time.Second:  30 * time.Second,
		30 * time.Second:  time.Minute,
		110 * time.Second: 3 * time.Minute,
	} {
		for age, want := range map[time.Duration]int{end - time.Second: 1, end + time.Second: 0} {
			p := healthy(t)
			restarts(3, life, hbasemodel.CauseExpired)(p)
			p.wait(age)
			got := of(p.examine().Anomalies, "R12")
			if len(got) != want {
				t.Errorf("lives of %v, then one of %v: got %q, want %d findings", life, age, texts(got), want)
			}
		}
	}
}
