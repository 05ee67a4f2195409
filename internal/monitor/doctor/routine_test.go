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

// expect fails unless the findings of these rules are as wanted, such as "M6 warning, M9 info". It returns them.
func (p *cluster) expect(what, want string, rules ...string) (found []Anomaly) {
	p.t.Helper()
	var got []string
	for _, a := range p.examine().Anomalies {
		if slices.Contains(rules, a.Rule) {
			found, got = append(found, a), append(got, a.Rule+" "+string(a.Severity))
		}
	}
	if strings.Join(got, ", ") != want {
		p.t.Fatalf("%s: got %q; want %q", what, got, want)
	}
	return found
}

// replaceMaster ends the session of the active master, and elects a process that has run for some time.
func (p *cluster) replaceMaster(crashed bool, age time.Duration) {
	p.crashed = crashed
	p.leave("master", hbasemodel.CauseExpired, 0)
	p.join("master", payload.ServerName{Host: active.Host, Port: 16000, StartCode: p.now.Add(-age).UnixMilli()}, p.zxid)
}

// After SIGTERM, a master may exit without closing its session, which looks like a crash.
func TestRestartsOfMastersAreNoWarning(t *testing.T) {
	for _, c := range []struct {
		what      string
		crashed   bool
		times     int
		age, term time.Duration
		want      string
	}{
		{"backups take over, and are stopped", true, 4, time.Hour, time.Minute, ""},
		{"backups take over, and time out", false, 4, time.Hour, time.Minute, "M6 warning"},
		{"it is stopped every 6 min", true, 6, 0, 6 * time.Minute, "R12 info"},
		{"it times out every 6 min", false, 6, 0, 6 * time.Minute, "R12 warning"},
		{"it dies a minute after each start", true, 4, 0, time.Minute, "R12 critical"},
	} {
		p := healthy(t)
		for range c.times {
			p.wait(c.term)
			p.replaceMaster(c.crashed, c.age)
		}
		p.expect(c.what, c.want, "M6", "R12")
	}
}

// hbase-daemon.sh deletes the znode of a master that has exited, and a ZooKeeper tells no cause.
func TestOtherStopsOfMastersAreNoFlapping(t *testing.T) {
	for _, c := range []struct {
		cause      hbasemodel.Cause
		connection hbasemodel.Connection
		want       string
	}{
		{hbasemodel.CauseDeleted, hbasemodel.ConnectionEnded, ""},
		{hbasemodel.CauseUnknown, "", ""},
		{hbasemodel.CauseDeleted, "", "M6 warning"},
	} {
		p := healthy(t)
		p.connection = c.connection
		for i := range int64(4) {
			p.wait(time.Minute)
			p.leave("master", c.cause, 7)
			p.join("master", payload.ServerName{Host: active.Host, Port: 16000, StartCode: 2000 + i}, 200+i)
		}
		p.expect(fmt.Sprint(c.cause, " ", c.connection), c.want, "M6")
	}
}

func TestMasterThatMayBeRestartingIsANoticeAtFirst(t *testing.T) {
	for crashed, want := range map[bool]string{true: "M9 info", false: "M9 warning"} {
		p := healthy(t)
		p.crashed = crashed
		p.leave("backup-masters/"+backup.String(), hbasemodel.CauseExpired, 0)
		p.examine()
		p.wait(9 * time.Minute)
		p.expect("after 9 min", want, "M9")
		p.wait(time.Minute)
		p.expect("after 10 min", "M9 warning", "M9")
	}
}

func TestBatchJobIsAWarningOnlyAtTheLimit(t *testing.T) {
	p := healthy(t)
	p.traffic.Openings = []hbasemodel.AddressCount{{Address: "10.0.0.9", Count: 200}}
	p.expect("200 short sessions", "B3 info", "B3")
	p.traffic.Openings = nil
	for i := range 60 {
		if i == 59 {
			p.expect("59 of 60 connections", "B3 info", "B3")
		}
		p.others = append(p.others, hbasemodel.Session{
			ID: hbasemodel.SessionID(1000 + i), Address: fmt.Sprint("10.0.0.9:", i), Connected: true,
		})
	}
	p.expect("60 of 60 connections", "B3 warning", "B3")
}

func TestJobIsNotJudgedAsHBase(t *testing.T) {
	const ofHBase = "M1 critical, M5 warning, M6 warning, Z1 warning"
	for want, p := range map[string]*cluster{"": newCluster(t), ofHBase: healthy(t)} {
		if want == "" {
			p.put("backup-masters", nil)
			p.join("master", active, activeSession)
			p.m.Ready(p.zxid, p.now)
		}
		for range 3 {
			p.wait(time.Second)
			p.replaceMaster(false, time.Hour)
		}
		p.wait(time.Second)
		deposed := hbasemodel.SessionID(p.nodes["/hbase/master"].Stat.EphemeralOwner)
		p.leave("master", hbasemodel.CauseDeleted, 7)
		p.others = []hbasemodel.Session{{ID: deposed, Connected: true}}
		p.traffic.Refused = []hbasemodel.Refusal{{Session: activeSession, Address: "10.0.0.101:2", Last: p.now}}
		p.traffic.Misses = []hbasemodel.Miss{{Path: "/other/hbaseid", Address: "10.0.0.9", Count: 2, Last: p.now}}
		p.examine()
		p.wait(time.Second)
		p.expect("elections that go wrong", want, "M1", "M5", "M6", "Z1")
	}
}

func TestDeletedLocationOfMetaIsAWarningAtOnce(t *testing.T) {
	p := healthy(t)
	p.vanish("running")
	p.vanish("master")
	p.vanish("meta-region-server")
	p.wait(time.Second)
	p.join("master", active, activeSession)
	p.write("running", payload.NewClusterUp(p.now))
	p.wait(10 * time.Second)
	p.expect("HBase is starting", "", "T2")
	p.write("meta-region-server", payload.MetaRegionServer{Server: rs[0], State: payload.RegionOpen})
	p.vanish("meta-region-server")
	if got := p.expect("deleted", "T2 warning", "T2")[0].Advice; got != rewriteMeta {
		t.Errorf("got the advice %q; want %q", got, rewriteMeta)
	}
	p.wait(time.Minute)
	p.expect("a minute later", "T2 critical", "T2")
}

// The member that makes the calls may hang, so that its last reading stays.
func TestMetaIsNotOfflineAfterItHasOpened(t *testing.T) {
	for _, fault := range []hbasemodel.RegionFault{hbasemodel.RegionInTransition, hbasemodel.RegionNotServed} {
		p := healthy(t)
		if fault == hbasemodel.RegionInTransition {
			p.write("meta-region-server", payload.MetaRegionServer{Server: rs[0], State: payload.RegionOpening})
		}
		p.answer(func(a *hbasemodel.Probes) {
			a.Unread, a.Census = "hbase:meta is not open", &hbasemodel.Census{At: p.now}
			a.Census.Unavailable = hbasemodel.RegionGroups{
				{Table: metaTable, Fault: fault, Count: 1, Server: rs[0], Since: start},
			}
		})
		p.expect(string(fault), "A5 critical", "A5")
		p.write("meta-region-server", payload.MetaRegionServer{Server: rs[1], State: payload.RegionOpen})
		p.expect(string(fault)+", then open elsewhere", "", "A5")
	}
}
