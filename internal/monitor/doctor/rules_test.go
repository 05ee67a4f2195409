package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// ruleCase is a way to make a rule fire that the scenarios in internal/cli/testdata do not cover.
type ruleCase struct {
	rule  string
	how   string
	cause func(*cluster)
	// wait is how long it takes, beyond Rule.For, until the finding is raised. If it is negative, the finding is raised
	// sooner.
	wait time.Duration
	// severity is the rule's if it is empty.
	severity Severity
	subject  string
	says     []string // parts of the message
	cure     func(*cluster)
}

var ruleCases = slices.Concat(
	masterCases, serverCases, probedCases, metaCases, workCases, replicationCases, otherCases,
)

var metaCases = []ruleCase{
	{
		rule: "T1", how: "its server restarts",
		cause: func(p *cluster) {
			p.leave("rs/"+rs[0].String(), hbasemodel.CauseClosed, 0)
			p.serve(payload.ServerName{Host: rs[0].Host, Port: 16020, StartCode: 2000}, 21, version)
		},
		subject: "/hbase/meta-region-server",
		says:    []string{"A later process runs at that address: 10.0.0.1,16020,2000"},
	},
	{
		rule: "T2", how: "no location",
		cause:   func(p *cluster) { p.vanish("meta-region-server") },
		subject: "/hbase/meta-region-server", says: []string{"no location"},
	},
	{
		rule: "T2", how: "a broken location",
		cause:   func(p *cluster) { p.put("meta-region-server", []byte{}) },
		subject: "/hbase/meta-region-server", says: []string{"HBase finds no server"},
	},
	{
		rule: "T4", how: "disabling for ever",
		cause:   func(p *cluster) { p.write("table/t", payload.Table{State: payload.TableDisabling}) },
		subject: "t", says: []string{"Table t has been DISABLING for "},
		cure: func(p *cluster) { p.write("table/t", payload.Table{State: payload.TableDisabled}) },
	},
}

// task is a znode below splitWAL: a SplitLogTask of state and server.
func task(state payload.SplitState, s payload.ServerName) []byte {
	name := []byte{0x0a, byte(len(s.Host))}
	name = append(append(name, s.Host...), 0x10, byte(s.Port)|0x80, byte(s.Port>>7)|0x80, byte(s.Port>>14), 0x18,
		byte(s.StartCode)|0x80, byte(s.StartCode>>7))
	body := append([]byte("PBUF"), 0x08, byte(state), 0x12, byte(len(name)))
	return payload.Seal("regionserver:16020", append(body, name...))
}

var workCases = []ruleCase{
	{
		rule: "S1", how: "the worker dies", wait: -9*time.Minute - 30*time.Second,
		cause: func(p *cluster) {
			p.put("splitWAL/wal1", task(payload.SplitOwned, rs[2]))
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseExpired, 0)
		},
		subject: "wal1", says: []string{"belongs to " + rs[2].String()},
		cure: func(p *cluster) { p.vanish("splitWAL/wal1") },
	},
	{
		rule: "S1", how: "a task without progress",
		cause:   func(p *cluster) { p.put("splitWAL/wal1", task(payload.SplitUnassigned, active)) },
		subject: "wal1", says: []string{"UNASSIGNED without progress for 10 min", "these znodes are leftovers"},
	},
	{
		rule: "S1", how: "wake-ups that nobody deletes",
		cause: func(p *cluster) {
			for i := range 101 {
				p.own(fmt.Sprintf("splitWAL/RESCAN%010d", i), task(payload.SplitDone, active), activeSession)
			}
		},
		subject: "rescans", says: []string{"101 RESCAN znodes"},
	},
	{
		rule: "S2", how: "a member dies", wait: -4*time.Minute - 30*time.Second,
		cause: func(p *cluster) {
			p.put("flush-table-proc/acquired/t", []byte("PBUF"))
			p.put("flush-table-proc/acquired/t/"+rs[1].String(), []byte{})
			p.leave("rs/"+rs[1].String(), hbasemodel.CauseExpired, 0)
		},
		subject: "flush t", says: []string{"never report", rs[1].String()},
	},
	{
		rule: "L1", how: "hbck",
		cause:   func(p *cluster) { p.addresses[7] = "10.0.0.9:1"; p.own("master-maintenance/hbck-1", nil, 7) },
		subject: "/hbase/master-maintenance/hbck-1", says: []string{"hbck-1", "tool from 10.0.0.9:1"},
		cure: func(p *cluster) { p.vanish("master-maintenance/hbck-1") },
	},
	{
		rule: "L2", how: "held for long",
		cause: func(p *cluster) {
			p.own("table-lock/t/write-master:160000000000001", tableLock(active), activeSession)
		},
		subject: "/hbase/table-lock/t/write-master:160000000000001",
		says:    []string{"t has been locked by " + active.String(), "10 min"},
		cure:    func(p *cluster) { p.vanish("table-lock/t/write-master:160000000000001") },
	},
	{
		rule: "L2", how: "by a server that is not there", wait: -9*time.Minute - 30*time.Second,
		cause: func(p *cluster) {
			p.put("table-lock/t/write-1", tableLock(payload.ServerName{Host: "gone", Port: 16000, StartCode: 1000}))
		},
		subject: "/hbase/table-lock/t/write-1", says: []string{"gone,16000,1000", "is down"},
	},
}

func tableLock(s payload.ServerName) []byte {
	name := append([]byte{0x0a, byte(len(s.Host))}, s.Host...)
	name = append(name, 0x10, byte(s.Port)|0x80, byte(s.Port>>7), 0x18, byte(s.StartCode)|0x80, byte(s.StartCode>>7))
	body := append([]byte("PBUF"), 0x12, byte(len(name)))
	return payload.Seal("master:16000", append(body, name...))
}

// queue makes a replication queue with the given number of WALs.
func (p *cluster) queue(owner payload.ServerName, name string, wals int) {
	for i := range wals {
		p.write(fmt.Sprintf("replication/rs/%s/%s/%s.%d", owner, name, owner.Escaped(), 1000+i),
			znodes.Position{Position: 10})
	}
}

var replicationCases = []ruleCase{
	{
		rule: "P3", how: "nothing is shipped", wait: 30 * time.Minute,
		cause:   func(p *cluster) { p.peer(); p.queue(rs[1], "1", 2) },
		subject: "peer 1", says: []string{"Nothing is being shipped to peer 1", "over 30 min ago"},
		cure: func(p *cluster) {
			p.write("replication/rs/"+rs[1].String()+"/1/"+rs[1].Escaped()+".1000", znodes.Position{Position: 20})
		},
	},
}

var otherCases = []ruleCase{
	{
		rule: "B1", how: "6,000 long names",
		cause: func(p *cluster) {
			for i := range 6000 {
				p.put(fmt.Sprintf("region-in-transition/%0100d", i), []byte{})
			}
		},
		subject: "/hbase/region-in-transition", says: []string{"6000 children", "KiB"},
	},
	{
		rule: "B2", how: "a session that owns too much",
		cause: func(p *cluster) {
			s := hbasemodel.Session{ID: 7}
			for i := range 6000 {
				s.Ephemerals = append(s.Ephemerals, fmt.Sprintf("/x/%0100d", i))
			}
			p.others = []hbasemodel.Session{s}
		},
		subject: "session 0x7", says: []string{"6000 ephemeral znodes"},
	},
	{
		rule: "B3", how: "a session with too many watches",
		cause: func(p *cluster) {
			p.watches = &hbasemodel.Watches{
				Total: 10_001, BySession: []hbasemodel.SessionCount{{Session: 1, Count: 10_001}},
			}
		},
		subject: "session 0x1", says: []string{"(region-server from 10.0.0.1:40000)", "10001 watches"},
		cure: func(p *cluster) { p.watches = &hbasemodel.Watches{} },
	},
	{
		rule: "B3", how: "too many watches in all",
		cause:   func(p *cluster) { p.watches = &hbasemodel.Watches{Total: 600_000} },
		subject: "watches", says: []string{"600000"},
	},
	{
		rule: "B3", how: "connections near the limit",
		cause: func(p *cluster) {
			for i := range 49 {
				p.others = append(p.others, hbasemodel.Session{
					ID: hbasemodel.SessionID(1000 + i), Address: fmt.Sprintf("10.0.0.9:%d", i), Connected: true,
					Shim: "e9540e2593c78592", Member: "a",
				})
			}
		},
		subject: "connections from 10.0.0.9 to a", says: []string{"49 connections", "allows 60"},
	},
	{
		rule: "Z1", how: "another parent",
		cause: func(p *cluster) {
			p.traffic.Misses = []hbasemodel.Miss{
				{Path: "/hbase-unsecure/hbaseid", Address: "10.0.0.9", Count: 2, Last: p.now},
				{Path: "/hbase-unsecure/meta-region-server", Address: "10.0.0.8", Count: 1, Last: p.now},
			}
		},
		subject: "/hbase-unsecure", says: []string{"10.0.0.8, 10.0.0.9", "3 times", "under /hbase."},
		cure: func(p *cluster) { p.wait(10 * time.Minute) },
	},
	{
		rule: "Z1", how: "a peer without a cluster",
		cause: func(p *cluster) {
			p.put("replication/peers/1", []byte("zk:2181:/standby"))
			p.traffic.Misses = []hbasemodel.Miss{{Path: "/standby/hbaseid", Address: "10.0.0.9", Count: 2, Last: p.now}}
		},
		subject: "/standby", says: []string{"Peer 1 names it: zk:2181:/standby."},
		cure: func(p *cluster) { p.traffic.Misses = nil },
	},
}

// Each rule fires when its condition has lasted long enough, and not before. The finding is raised once, and cleared
// when the cause is gone.
func TestEachRuleIsRaisedOnceAndCleared(t *testing.T) {
	rules := map[string]Rule{}
	for _, r := range Rules() {
		rules[r.ID] = r
	}
	for _, a := range ruleCases {
		t.Run(a.rule+" "+a.how, func(t *testing.T) {
			p := healthy(t)
			if report := p.examine(); len(report.Anomalies)+len(report.Pending) > 0 {
				t.Fatalf("a healthy cluster has %v, pending %v", texts(report.Anomalies), texts(report.Pending))
			}
			a.cause(p)
			rule := rules[a.rule]
			wait := rule.For + a.wait
			if wait > 0 {
				if early := of(p.examine().Anomalies, a.rule); len(early) > 0 && !early[0].Early {
					t.Errorf("it is told at once: %s", early[0].Message)
				}
				p.wait(wait)
			}
			report := p.examine()
			found := of(report.Anomalies, a.rule)
			if len(found) != 1 {
				t.Fatalf("found %v, pending %v", texts(report.Anomalies), texts(report.Pending))
			}
			got := found[0]
			if got.Subject != a.subject || got.Cluster != "/hbase" || got.Name != rule.Name || got.Since.After(p.now) {
				t.Errorf("found %+v", got)
			}
			if want := a.severity; want == "" && got.Severity != rule.Severity || want != "" && got.Severity != want {
				t.Errorf("severity %s", got.Severity)
			}
			for _, part := range a.says {
				if !strings.Contains(got.Message, part) {
					t.Errorf("%q does not say %q", got.Message, part)
				}
			}
			if strings.Contains(got.Advice, "$PARENT") {
				t.Errorf("advice %q", got.Advice)
			}
			if raised := of(report.Raised, a.rule); len(raised) != 1 {
				t.Errorf("raised %v", texts(report.Raised))
			}
			if again := p.examine(); len(again.Raised)+len(again.Cleared) > 0 {
				t.Errorf("again raised %v, cleared %v", texts(again.Raised), texts(again.Cleared))
			}
			if a.cure == nil {
				return
			}
			a.cure(p)
			report = p.examine()
			if left := of(report.Anomalies, a.rule); len(left) > 0 {
				t.Errorf("it lasts: %s", left[0].Message)
			}
			if cleared := of(report.Cleared, a.rule); len(cleared) != 1 || cleared[0].Subject != a.subject {
				t.Errorf("cleared %v", texts(report.Cleared))
			}
		})
	}
}

// answer sets the cluster's probes. The master is ready, unless change says otherwise.
func (p *cluster) answer(change func(*hbasemodel.Probes)) {
	probes := &hbasemodel.Probes{Master: &hbasemodel.MasterProbe{
		Server: active, Epoch: p.nodes["/hbase/master"].Stat.Czxid, At: p.now,
		Readiness: hbasemodel.Readiness{State: hbasemodel.MasterReady},
	}}
	change(probes)
	p.m.Writer().SetProbes("/hbase", probes)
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

var probedCases = []ruleCase{
	{
		rule: "R12", how: "slow", cause: restarts(5, 6*time.Minute, hbasemodel.CauseExpired), severity: Warning,
		subject: "10.0.0.9:1", says: []string{"5 times"}, cure: func(p *cluster) { p.wait(10 * time.Minute) },
	},
	{
		rule: "A1", how: "hbase:meta does not open",
		cause: answers(func(p *hbasemodel.Probes) {
			p.Master.Readiness.State = hbasemodel.MasterInitializing
			p.Master.Transitions = []hbasemodel.ProbedRegion{
				{Table: "hbase:meta", Encoded: "1588230740", State: "OPENING"},
			}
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
		says: []string{"1 region is stuck", "a of hbase:acl (OPENING)."},
		cure: answersWell,
	},
	{
		rule: "C1", how: "a region server", cause: fails(rs[1], hbasemodel.FailureSilent),
		subject: rs[1].String(),
		says:    []string{"Region server 10.0.0.2:16020 does not answer. It holds its session, but how."},
		cure:    func(p *cluster) { p.vanish("rs/" + rs[1].String()) },
	},
	{
		rule: "C1", how: "a backup master", cause: fails(backup, hbasemodel.FailureSilent),
		severity: Warning, subject: backup.String(), says: []string{"Backup master"}, cure: answersWell,
	},
}
