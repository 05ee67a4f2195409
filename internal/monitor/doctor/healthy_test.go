package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// recorded is a cluster with the znodes of a real HBase.
func recorded(t *testing.T, version string) *cluster {
	t.Helper()
	znodes, err := sourcetest.Recording("../../../hbasemodel/payload/testdata/" + version + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	p := newCluster(t)
	for _, z := range znodes {
		if z.Path != "/hbase" && !strings.HasPrefix(z.Path, "/hbase/") {
			continue
		}
		if z.Stat.EphemeralOwner != 0 {
			p.addresses[z.Stat.EphemeralOwner] = "127.0.0.1:40000"
		}
		p.wait(time.Second)
		p.own(strings.TrimPrefix(strings.TrimPrefix(z.Path, "/hbase"), "/"), z.Data, z.Stat.EphemeralOwner)
	}
	if len(p.nodes) < 20 {
		t.Fatalf("%d znodes", len(p.nodes))
	}
	p.m.Ready(p.zxid, p.now)
	return p
}

// No rule fires on a healthy cluster of any version, however much time passes.
func TestHealthyClustersHaveNoFindings(t *testing.T) {
	for _, version := range []string{"1.7.2", "2.2.3", "2.4.18", "2.6.4", "3.0.0-alpha-4"} {
		for _, untold := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s untold %v", version, untold), func(t *testing.T) {
				p := recorded(t, version)
				p.untold = untold
				for _, later := range []time.Duration{0, time.Second, time.Minute, 24 * time.Hour} {
					p.wait(later)
					report := p.examine()
					for _, a := range append(report.Anomalies, report.Pending...) {
						if a.Rule == "P6" && len(p.look().Snapshot.Replication.Peers.Rows) > 0 {
							continue // a notice for every cluster that has peers
						}
						if a.Rule == "P8" && a.Subject == "peer peer2" {
							continue // it was recorded in the state DISABLED
						}
						if a.Rule == "L3" && version < "2.6" {
							continue // these were recorded with the balancer off
						}
						t.Errorf("after %s: %s %s: %s", later, a.Rule, a.Subject, a.Message)
					}
					var skipped []string
					for _, n := range report.NotExamined {
						skipped = append(skipped, n.Rule)
						if n.Reason == "" {
							t.Errorf("%s is not examined without a reason", n.Rule)
						}
					}
					var want []string
					if untold {
						want = []string{"M1", "M3", "M5", "R2", "R4", "R5", "R6", "R7", "R9", "R10", "R11",
							"B2", "B3", "B4", "Z1", "Z3"}
					}
					if skipped = slices.Compact(skipped); !slices.Equal(skipped, want) {
						t.Errorf("not examined %v, want %v", skipped, want)
					}
				}
			})
		}
	}
}

// These situations resemble faults, but are normal.
func TestHarmlessLookalikesRaiseNoFinding(t *testing.T) {
	for _, c := range []struct {
		rule, how string
		cause     func(*cluster)
	}{
		{"M1", "a master restarts at the same address", func(p *cluster) {
			p.others = []hbasemodel.Session{{ID: activeSession, Connected: true}}
			p.leave("master", hbasemodel.CauseDeleted, 103)
			p.join("master", payload.ServerName{Host: active.Host, Port: active.Port, StartCode: 2000}, 103)
		}},
		{"M1", "its process is dead", func(p *cluster) {
			p.others = []hbasemodel.Session{{ID: activeSession, Heard: p.now}}
			p.leave("master", hbasemodel.CauseDeleted, 7)
		}},
		{"M1", "its session ended meanwhile", func(p *cluster) { p.leave("master", hbasemodel.CauseDeleted, 7) }},
		{"M1", "its process was dead, and another server keeps its session", func(p *cluster) {
			p.others = []hbasemodel.Session{{ID: activeSession, TimeoutMs: 90_000}}
			p.leave("master", hbasemodel.CauseDeleted, 7)
			p.join("master", backup, backupSession)
			p.wait(89 * time.Second)
			p.examine()
			if found := of(p.examine().Anomalies, "M1"); len(found) > 0 {
				p.t.Errorf("found while its session may end: %s", found[0].Message)
			}
			p.others = nil // the session has expired
		}},
		{"M2", "the whole cluster is down", func(p *cluster) {
			p.vanish("running")
			p.leave("master", hbasemodel.CauseClosed, 0)
		}},
		{"M3", "a master on the quorum's machine", func(p *cluster) { p.addresses[activeSession] = "127.0.0.1:1" }},
		{"M3", "a master that also has an address of IPv6", func(p *cluster) {
			p.addresses[activeSession] = "[2001:db8::1]:1"
		}},
		{"R4", "a region server that is named by its address of IPv6", func(p *cluster) {
			p.serve(payload.ServerName{Host: "2001:db8::50", Port: 1, StartCode: 1}, 50, version)
			p.addresses[50] = "10.0.0.50:1"
		}},
		{"M5", "a client comes back", func(p *cluster) {
			p.traffic.Refused = []hbasemodel.Refusal{{Session: 7, Address: "10.0.0.101:2", Count: 1, Last: p.now}}
		}},
		{"M6", "two elections", func(p *cluster) {
			for i := range int64(2) {
				p.leave("master", hbasemodel.CauseExpired, 0)
				p.join("master", active, 200+i)
			}
		}},
		{"M6", "masters are restarted one after the other", func(p *cluster) {
			for i := range int64(4) {
				p.leave("master", hbasemodel.CauseWithdrawn, 0)
				p.join("master", payload.ServerName{Host: active.Host, Port: active.Port, StartCode: 2000 + i}, 200+i)
			}
		}},
		{"R2", "its process was dead, and a script cleans up", func(p *cluster) {
			p.connection = hbasemodel.ConnectionEnded
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseDeleted, 7)
		}},
		{"R2", "it was no server's", func(p *cluster) {
			p.own("rs/whatever", []byte("x"), 0)
			p.leave("rs/whatever", hbasemodel.CauseDeleted, 7)
		}},
		{"R1", "it is restarted after kill -9, and the old session expires", restarted},
		{"R6", "it is restarted after kill -9, and the old session expires", restarted},
		{"M7", "a backup is restarted after kill -9, and the old session expires", func(p *cluster) {
			p.changes[backupSession] = func(s *hbasemodel.Session) {
				s.Heard, s.Connected = start.Add(time.Hour), false
			}
			p.join("backup-masters/10.0.0.102,16000,2000",
				payload.ServerName{Host: backup.Host, Port: 16000, StartCode: 2000}, 202)
			p.expire("backup-masters/" + backup.String())
		}},
		{"R2", "it withdraws", func(p *cluster) { p.leave("rs/"+rs[2].String(), hbasemodel.CauseWithdrawn, 0) }},
		{"R5", "one of four expires", func(p *cluster) { p.leave("rs/"+rs[2].String(), hbasemodel.CauseExpired, 0) }},
		{"R5", "one crashes three times", func(p *cluster) {
			s := rs[2]
			for i := range int64(3) {
				if i > 0 {
					s.StartCode += 1000
					p.serve(s, 60+i, version)
				}
				p.leave("rs/"+s.String(), hbasemodel.CauseExpired, 0)
				p.wait(5 * time.Second)
			}
		}},
		{"R5", "three stop", func(p *cluster) {
			for _, s := range rs[1:] {
				p.leave("rs/"+s.String(), hbasemodel.CauseClosed, 0)
			}
		}},
		{"R5", "three expire one after the other", func(p *cluster) {
			for _, s := range rs[1:] {
				p.leave("rs/"+s.String(), hbasemodel.CauseExpired, 0)
				p.wait(2 * time.Minute)
			}
		}},
		{"R6", "a client is silent", func(p *cluster) {
			p.others = []hbasemodel.Session{{ID: 7, TimeoutMs: 10_000, Heard: p.now.Add(-9 * time.Second)}}
		}},
		{"R7", "a client's timeout is short", func(p *cluster) {
			p.others = []hbasemodel.Session{{ID: 7, TimeoutMs: 10_000}}
		}},
		{"S2", "it was aborted", func(p *cluster) {
			p.put("flush-table-proc/acquired/t", []byte("PBUF"))
			p.put("flush-table-proc/acquired/t/"+rs[1].String(), []byte{})
			p.put("flush-table-proc/abort/t", []byte("PBUF"))
		}},
		{"P3", "the WAL that is written", func(p *cluster) { p.queue(rs[1], "1", 1) }},
		{"B3", "connections from many hosts", func(p *cluster) {
			for i := range 49 {
				p.others = append(p.others, hbasemodel.Session{
					ID: hbasemodel.SessionID(1000 + i), Address: fmt.Sprintf("10.0.9.%d:1", i), Connected: true,
				})
			}
		}},
		{"Z1", "a leader is elected below another znode", func(p *cluster) {
			p.traffic.Misses = []hbasemodel.Miss{{Path: "/app/master", Address: "10.0.0.9", Count: 9, Last: p.now}}
		}},
		{"Z1", "of a cluster that is there", func(p *cluster) {
			p.traffic.Misses = []hbasemodel.Miss{
				{Path: "/hbase/meta-region-server", Address: "10.0.0.9", Count: 9, Last: p.now},
				{Path: "/master", Address: "10.0.0.9", Count: 9, Last: p.now},
			}
		}},
	} {
		t.Run(c.rule+" "+c.how, func(t *testing.T) {
			p := healthy(t)
			c.cause(p)
			for range 3 {
				for _, a := range of(p.examine().Anomalies, c.rule) {
					t.Errorf("found %s: %s", a.Subject, a.Message)
				}
				p.wait(7 * time.Minute)
			}
		})
	}
}

// restarted kills a region server, and starts its successor at once.
func restarted(p *cluster) {
	p.changes[3] = func(s *hbasemodel.Session) { s.Heard, s.Connected = start.Add(time.Hour), false }
	p.serve(payload.ServerName{Host: rs[2].Host, Port: rs[2].Port, StartCode: 2000}, 203, version)
	p.expire("rs/" + rs[2].String())
}

// expire evaluates a cluster until a session of 90 s has expired, and then removes its znode.
func (p *cluster) expire(rel string) {
	p.t.Helper()
	for range 9 {
		if found := texts(p.examine().Anomalies); len(found) > 0 {
			p.t.Errorf("%s after death: %v", p.now.Sub(start.Add(time.Hour)), found)
		}
		p.wait(10 * time.Second)
	}
	p.leave(rel, hbasemodel.CauseExpired, 0)
}

// An orderly shutdown leaves things as they are, and the next start takes its time.
func TestShutdownAndRestartRaiseNoFalseAlarm(t *testing.T) {
	p := healthy(t)
	p.peer()
	p.queue(rs[1], "1", 2)
	p.put("draining/"+rs[2].String(), []byte{})
	quiet := func(when string) {
		t.Helper()
		report := p.examine()
		for _, a := range append(report.Anomalies, report.Pending...) {
			if a.Rule != "P6" && (a.Rule != "T7" || a.Severity != Info) {
				t.Errorf("%s: %s %s: %s", when, a.Rule, a.Subject, a.Message)
			}
		}
	}
	p.vanish("running")
	for _, s := range rs {
		p.leave("rs/"+s.String(), hbasemodel.CauseClosed, 0)
	}
	p.leave("backup-masters/"+backup.String(), hbasemodel.CauseClosed, 0)
	p.leave("master", hbasemodel.CauseClosed, 0)
	for range 3 {
		quiet("shut down")
		p.wait(time.Hour)
	}
	p.vanish("draining/" + rs[2].String())
	p.join("master", payload.ServerName{Host: active.Host, Port: active.Port, StartCode: 2000}, 301)
	p.write("running", payload.NewClusterUp(p.now))
	next := payload.ServerName{Host: rs[0].Host, Port: rs[0].Port, StartCode: 2000}
	p.serve(next, 302, version)
	p.wait(4 * time.Minute)
	report := p.examine()
	if found := append(of(report.Anomalies, "T1"), of(report.Anomalies, "T2")...); len(found) > 0 {
		t.Errorf("while it starts: %v", texts(found))
	}
	p.wait(2 * time.Minute)
	p.examine()
	p.wait(time.Minute)
	if found := of(p.examine().Anomalies, "T1"); len(found) != 1 {
		t.Errorf("hbase:meta never opens, and T1 found %v", texts(found))
	}
}

// Masters and region servers written in Go are healthy without the znodes that HBase's masters create.
func TestClusterOfGoProgramsIsHealthy(t *testing.T) {
	p := newCluster(t)
	p.put("", nil)
	p.put("backup-masters", []byte{})
	p.addresses[1], p.addresses[2] = active.Host+":1", rs[0].Host+":1"
	p.own("master", payload.Encode("hquorum", payload.Master{Server: active}), 1)
	p.own("rs/"+rs[0].String(), payload.Encode("hquorum", payload.RegionServerInfo{}), 2)
	p.m.Ready(p.zxid, p.now)
	silent := func(when string) {
		t.Helper()
		for range 2 {
			report := p.examine()
			for _, a := range append(report.Anomalies, report.Pending...) {
				t.Errorf("%s: %s %s: %s", when, a.Rule, a.Subject, a.Message)
			}
			p.wait(time.Hour)
		}
	}
	silent("at work")
	p.leave("master", hbasemodel.CauseClosed, 0)
	silent("without a leader")
	p.leave("rs/"+rs[0].String(), hbasemodel.CauseClosed, 0)
	silent("without anybody")
}

// On a secure ZooKeeper, a client without a login sees the names of most znodes and nothing else.
func TestHiddenZnodesAreNoProblem(t *testing.T) {
	p := healthy(t)
	p.untold = true
	for path := range p.nodes {
		p.m.Put(hbasemodel.Znode{Path: path, Hidden: true})
	}
	p.examine()
	p.wait(time.Hour)
	for _, a := range p.examine().Anomalies {
		t.Errorf("got %s %s, want no problem", a.Rule, a.Message)
	}
}
