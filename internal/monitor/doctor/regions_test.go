package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func TestRepairFitsTheMaster(t *testing.T) {
	idle := &hbasemodel.MasterProcedures{}
	busy := &hbasemodel.MasterProcedures{Count: 1, Rows: []hbasemodel.MasterProcedure{recovery}}
	for _, c := range []struct {
		version, table string
		procedures     *hbasemodel.MasterProcedures
		want           string
	}{
		{"2.6.4", "k", idle, "so run `hbase hbck -j hbase-hbck2.jar setTableState k ENABLED`."},
		{"2.6.4", "k;reboot", idle, "setTableState NAME ENABLED"},
		{"2.6.4", "k", busy, "repair nothing yet"},
		{"2.6.4", "k", nil, "repair nothing yet"},
		{"2.1.0", "k", idle, "too old for HBCK2"},
		{"1.7.2", "k", nil, "hbck -details"},
		{"3.0.0", "k", idle, "ENABLED` (tested only with"},
	} {
		p := healthy(t)
		p.write("table/"+c.table, payload.Table{State: payload.TableDisabling})
		p.wait(time.Hour)
		p.answer(func(p *hbasemodel.Probes) { p.Master.Version, p.Master.Procedures = c.version, c.procedures })
		if got := of(p.examine().Anomalies, "T4"); len(got) != 1 || !strings.Contains(got[0].Advice, c.want) {
			t.Errorf("%s with %v: got %+v, want the advice %q", c.version, c.procedures, got, c.want)
		}
	}
}

// Time alone does not make offline regions critical: HBase may have opened them since they were counted.
func TestOfflineRegionsWaitForEvidence(t *testing.T) {
	p := healthy(t)
	closed := hbasemodel.RegionGroups{{Table: "t", Fault: hbasemodel.RegionClosed, Count: 1, Since: p.now}}
	p.answer(func(found *hbasemodel.Probes) { found.Census = &hbasemodel.Census{At: p.now, Unavailable: closed} })
	p.wait(time.Minute)
	if got := p.examine().Anomalies; len(got) != 1 || !got[0].Early || got[0].Severity != Warning {
		t.Errorf("got %+v; want only an early warning", got)
	}
}

func TestRecoveryComesBeforeOtherRepairs(t *testing.T) {
	p := healthy(t)
	groups := hbasemodel.RegionGroups{
		{Table: "t", Fault: hbasemodel.RegionClosed, Count: 1, Names: []string{"a1"}, Abandoned: true, Since: p.now},
		{Table: "u", Fault: hbasemodel.RegionOnDeadServer, Count: 1, Abandoned: true, Since: p.now},
	}
	for i, want := range []string{"assigns a1`", recoverFirst} {
		p.answer(func(found *hbasemodel.Probes) {
			found.Master.Procedures = &hbasemodel.MasterProcedures{}
			found.Census = &hbasemodel.Census{At: p.now, Unavailable: groups[:i+1]}
		})
		if got := of(p.examine().Anomalies, "A5"); len(got) != 1 || !strings.Contains(got[0].Advice, want) {
			t.Errorf("with %d dead servers: got %+v, want the advice %q", i, got, want)
		}
	}
}

func TestLongQueueWarnsOfStoppingAServer(t *testing.T) {
	p := healthy(t)
	p.peer()
	p.about.MaxBuffer = 10_000
	p.changes[2] = func(s *hbasemodel.Session) { s.Heard = p.now.Add(-80 * time.Second) }
	for _, wals := range []int{1, 50} {
		p.queue(rs[1], "1", wals)
		got := of(p.examine().Anomalies, "R6")
		if want := wals > 1; len(got) != 1 || strings.HasPrefix(got[0].Advice, "Read P7") != want {
			t.Errorf("with %d WALs: got %+v; want a warning first: %t", wals, got, want)
		}
	}
}

var recovery = hbasemodel.MasterProcedure{ID: 7, Class: "ServerCrashProcedure", Server: rs[3], Since: start}
