package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// ailment is a way to fall ill.
type ailment struct {
	rule  string
	how   string
	cause func(*cluster)
	// wait is how long it takes until it counts, beyond Rule.For; where it is
	// negative it counts sooner.
	wait time.Duration
	// severity is the rule's if it is empty.
	severity Severity
	subject  string
	says     []string // parts of the message
	cure     func(*cluster)
}

var ailments = slices.Concat(
	masterAilments, serverAilments, probedAilments, metaAilments, workAilments, replicationAilments, otherAilments,
)

var metaAilments = []ailment{
	{
		rule: "T1", how: "its server dies",
		cause:   func(p *cluster) { p.leave("rs/"+rs[0].String(), hbasemodel.CauseExpired, 0) },
		subject: "/hbase/meta-region-server", says: []string{"hbase:meta is OPEN on " + rs[0].String()},
		cure: func(p *cluster) {
			p.write("meta-region-server", payload.MetaRegionServer{Server: rs[1], State: payload.RegionOpen})
		},
	},
	{
		rule: "T1", how: "its server restarts",
		cause: func(p *cluster) {
			p.leave("rs/"+rs[0].String(), hbasemodel.CauseClosed, 0)
			p.serve(payload.ServerName{Host: rs[0].Host, Port: 16020, StartCode: 2000}, 21, version)
		},
		subject: "/hbase/meta-region-server", says: []string{"A later process runs at that address: 10.0.0.1,16020,2000"},
	},
	{
		rule: "T2", how: "opening for ever",
		cause: func(p *cluster) {
			p.write("meta-region-server", payload.MetaRegionServer{Server: rs[1], State: payload.RegionOpening})
		},
		subject: "/hbase/meta-region-server", says: []string{"OPENING on " + rs[1].Address()},
		cure: func(p *cluster) {
			p.write("meta-region-server", payload.MetaRegionServer{Server: rs[1], State: payload.RegionOpen})
		},
	},
	{
		rule: "T2", how: "no location",
		cause:   func(p *cluster) { p.vanish("meta-region-server") },
		subject: "/hbase/meta-region-server", says: []string{"no location"},
	},
	{
		rule: "T2", how: "a broken location",
		cause:   func(p *cluster) { p.put("meta-region-server", []byte{}) },
		subject: "/hbase/meta-region-server", says: []string{"HBase cannot read"},
	},
	{
		rule: "T3", how: "replica 1 is missing",
		cause: func(p *cluster) {
			p.write("meta-region-server-2", payload.MetaRegionServer{Server: rs[1], State: payload.RegionOpen})
		},
		subject: "/hbase/meta-region-server-1", says: []string{"Replica 1", "replica 2 has"},
		cure: func(p *cluster) {
			p.write("meta-region-server-1", payload.MetaRegionServer{Server: rs[2], State: payload.RegionOpen})
		},
	},
	{
		rule: "T4", how: "disabling for ever",
		cause:   func(p *cluster) { p.write("table/t", payload.Table{State: payload.TableDisabling}) },
		subject: "t", says: []string{"Table t has been DISABLING for "},
		cure: func(p *cluster) { p.write("table/t", payload.Table{State: payload.TableDisabled}) },
	},
	{
		rule: "T5", how: "another cluster",
		cause:   func(p *cluster) { p.write("hbaseid", payload.ClusterID{ID: "b"}) },
		subject: "/hbase/hbaseid", says: []string{"was a and is now b"},
		cure: func(p *cluster) { p.wait(time.Hour) },
	},
	{
		rule: "D1", how: "a mark for a server that restarted",
		cause: func(p *cluster) {
			p.put("draining/"+rs[2].String(), []byte{})
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseClosed, 0)
			p.serve(payload.ServerName{Host: rs[2].Host, Port: 16020, StartCode: 2000}, 21, version)
		},
		subject: rs[2].String(), says: []string{"10.0.0.3,16020,2000, is not marked"},
		cure: func(p *cluster) { p.vanish("draining/" + rs[2].String()) },
	},
}

// task is a znode below splitWAL: a SplitLogTask of state and server.
func task(state payload.SplitState, s payload.ServerName) []byte {
	name := []byte{0x0a, byte(len(s.Host))}
	name = append(append(name, s.Host...), 0x10, byte(s.Port)|0x80, byte(s.Port>>7)|0x80, byte(s.Port>>14), 0x18, byte(s.StartCode)|0x80, byte(s.StartCode>>7))
	body := append([]byte("PBUF"), 0x08, byte(state), 0x12, byte(len(name)))
	return payload.Seal("regionserver:16020", append(body, name...))
}

var workAilments = []ailment{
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
		rule: "S2", how: "a member does not report",
		cause: func(p *cluster) {
			p.put("online-snapshot/acquired/s1", payload.Seal("master:16000", []byte("PBUF\x0a\x02s1\x12\x01t")))
			for _, s := range rs[:2] {
				p.put("online-snapshot/acquired/s1/"+s.String(), []byte{})
			}
			p.put("online-snapshot/reached/s1/"+rs[0].String(), []byte{})
		},
		subject: "snapshot s1", says: []string{"1 of its 2 servers: " + rs[1].String()},
		cure: func(p *cluster) { p.put("online-snapshot/reached/s1/"+rs[1].String(), []byte{}) },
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
		subject: "/hbase/table-lock/t/write-master:160000000000001", says: []string{"t has been locked by " + active.String(), "10 min"},
		cure: func(p *cluster) { p.vanish("table-lock/t/write-master:160000000000001") },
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

// queue makes a replication queue of so many WALs.
func (p *cluster) queue(owner payload.ServerName, name string, wals int) {
	for i := range wals {
		p.write(fmt.Sprintf("replication/rs/%s/%s/%s.%d", owner, name, owner.Escaped(), 1000+i), payload.Position{Position: 10})
	}
}

var replicationAilments = []ailment{
	{
		rule: "P1", how: "nobody claims a dead server's queues",
		cause: func(p *cluster) {
			p.queue(rs[2], "1", 2)
			p.leave("rs/"+rs[2].String(), hbasemodel.CauseExpired, 0)
		},
		subject: rs[2].String(), says: []string{"1 queue with 2 WALs"},
		cure: func(p *cluster) {
			for _, wal := range []string{"/10.0.0.3%2C16020%2C1000.1000", "/10.0.0.3%2C16020%2C1000.1001", ""} {
				p.vanish("replication/rs/" + rs[2].String() + "/1" + wal)
			}
		},
	},
	{
		rule: "P2", how: "a peer is removed and its queues stay",
		cause:   func(p *cluster) { p.queue(rs[1], "9", 3); p.queue(rs[2], "9", 3) },
		subject: "peer 9", says: []string{"2 queues with 6 WALs wait for peer 9, which does not exist."},
		cure: func(p *cluster) { p.put("replication/peers/9", []byte("zk:2181:/hbase")) },
	},
	{
		rule: "P3", how: "a disabled peer",
		cause: func(p *cluster) {
			p.peer()
			p.write("replication/peers/1/peer-state", payload.ReplicationState{State: payload.PeerDisabled})
			p.queue(rs[1], "1", 6)
		},
		subject: "peer 1", says: []string{"disabled and has 1 queue with 6 WALs"},
		cure: func(p *cluster) {
			p.write("replication/peers/1/peer-state", payload.ReplicationState{State: payload.PeerEnabled})
		},
	},
	{
		rule: "P3", how: "nothing is shipped", wait: 30 * time.Minute,
		cause:   func(p *cluster) { p.peer(); p.queue(rs[1], "1", 2) },
		subject: "peer 1", says: []string{"Nothing was shipped to peer 1 for 30 min"},
		cure: func(p *cluster) {
			p.write("replication/rs/"+rs[1].String()+"/1/"+rs[1].Escaped()+".1000", payload.Position{Position: 20})
		},
	},
	{
		rule: "P4", how: "four died with it",
		cause: func(p *cluster) {
			name := "1"
			for i := range 4 {
				name += fmt.Sprintf("-10.0.0.%d,16020,1", 60+i)
			}
			p.queue(rs[1], name, 1)
		},
		subject: "/hbase/replication/rs/" + rs[1].String() + "/1-10.0.0.60,16020,1-10.0.0.61,16020,1-10.0.0.62,16020,1-10.0.0.63,16020,1",
		says:    []string{"4 servers"},
		cure: func(p *cluster) {
			queue := "replication/rs/" + rs[1].String() + "/1-10.0.0.60,16020,1-10.0.0.61,16020,1-10.0.0.62,16020,1-10.0.0.63,16020,1"
			p.vanish(queue + "/" + rs[1].Escaped() + ".1000")
			p.vanish(queue)
		},
	},
	{
		rule: "P5", how: "an upgrade to 3.x",
		cause: func(p *cluster) {
			p.queue(rs[1], "1", 1)
			for i, s := range rs {
				p.vanish("rs/" + s.String())
				p.serve(s, int64(i+1), "3.0.0")
			}
		},
		subject: "/hbase/replication/rs", says: []string{"1 queue with 1 WAL"},
		cure: func(p *cluster) {
			p.vanish("replication/rs/" + rs[1].String() + "/1/" + rs[1].Escaped() + ".1000")
			p.vanish("replication/rs/" + rs[1].String() + "/1")
		},
	},
	{
		rule: "P6", how: "a peer",
		cause:   func(p *cluster) { p.peer() },
		subject: "/hbase/replication/peers", says: []string{"1 replication peer", "20 s"},
		cure: func(p *cluster) { p.vanish("replication/peers/1/peer-state"); p.vanish("replication/peers/1") },
	},
}

var otherAilments = []ailment{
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
		rule: "B1", how: "9,000 long names",
		cause: func(p *cluster) {
			for i := range 9000 {
				p.put(fmt.Sprintf("region-in-transition/%0100d", i), []byte{})
			}
		},
		severity: Critical, subject: "/hbase/region-in-transition", says: []string{"9000 children"},
	},
	{
		rule: "B2", how: "300 KB of data",
		cause:   func(p *cluster) { p.put("rsgroup/g", make([]byte, 300<<10)) },
		subject: "/hbase/rsgroup/g", says: []string{"300 KiB"},
		cure: func(p *cluster) { p.vanish("rsgroup/g") },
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
			p.watches = &hbasemodel.Watches{Total: 10_001, BySession: []hbasemodel.SessionCount{{Session: 1, Count: 10_001}}}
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
		rule: "B3", how: "a session for each look-up",
		cause: func(p *cluster) {
			p.traffic.Openings = []hbasemodel.AddressCount{{Address: "10.0.0.9", Count: 61}}
		},
		subject: "openings from 10.0.0.9", says: []string{"61 sessions"},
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
		rule: "Z1", how: "the first try",
		cause: func(p *cluster) {
			p.traffic.Misses = []hbasemodel.Miss{{Path: "/x/hbaseid", Address: "10.0.0.9", Count: 1, Last: p.now}}
		},
		subject: "/x", says: []string{"10.0.0.9 looked for HBase under /x (once)"},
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
	{
		rule: "Z2", how: "half secured",
		cause: func(p *cluster) {
			z := p.nodes["/hbase/hbaseid"]
			z.ACL = []hbasemodel.ACLEntry{{Scheme: "sasl", ID: "hbase", Perms: "cdrwa"}, {Scheme: "world", ID: "anyone", Perms: "r"}}
			p.zxid++
			p.m.Put(z)
		},
		subject: "/hbase", says: []string{"/hbase/hbaseid"},
		cure: func(p *cluster) { p.zxid++; p.m.Put(p.nodes["/hbase/hbaseid"]) },
	},
}

// Every rule finds what it is for, when it has lasted, and not before; it says so
// once, and takes it back.
func TestAilments(t *testing.T) {
	rules := map[string]Rule{}
	for _, r := range Rules() {
		rules[r.ID] = r
	}
	for _, a := range ailments {
		t.Run(a.rule+" "+a.how, func(t *testing.T) {
			p := healthy(t)
			if report := p.examine(); len(report.Anomalies)+len(report.Pending) > 0 {
				t.Fatalf("a healthy cluster has %v, pending %v", texts(report.Anomalies), texts(report.Pending))
			}
			a.cause(p)
			rule := rules[a.rule]
			wait := rule.For + a.wait
			if wait > 0 {
				if early := of(p.examine().Anomalies, a.rule); len(early) > 0 {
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

// No rule without an ailment.
func TestEveryRuleIsCaused(t *testing.T) {
	caused := map[string]bool{}
	for _, a := range ailments {
		caused[a.rule] = true
	}
	for _, r := range Rules() {
		if !caused[r.ID] {
			t.Errorf("nothing causes %s %s", r.ID, r.Name)
		}
		delete(caused, r.ID)
	}
	for id := range caused {
		t.Errorf("there is no rule %s", id)
	}
}
