package doctor

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// locks returns the rules about locks and switches that block other work.
func locks(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "L1", Name: "hbck-lock", Severity: Info, outage: cannotCause,
			When: "A tool such as hbck has put the master into maintenance mode, by creating a znode below " +
				"`master-maintenance`.",
			Explanation: "A tool, usually hbck of HBase 1, has asked the master to leave the regions alone. Until it " +
				"ends, the master does not balance, normalize or clean up anything.",
			Advice: "Wait for the tool to end. Its znode disappears with its session. `hquorum sessions --role tool` " +
				"shows where it runs.",
			check: &check{find: maintenanceLocks},
		},
		{
			ID: "L2", Name: "table-lock-held", Severity: Warning, For: t.TableLock, outage: cannotCause,
			When: fillIn("A live server has held a table's lock for %v, or a dead one for %v.",
				t.TableLock, t.DeadWorker),
			Explanation: "A table of an HBase 1 cluster has been locked for a long time, or by a dead server. Until " +
				"the lock is released, nobody can change the table.",
			Advice: "If the owner is alive, look in its log for what it does with the table. If not, the lock " +
				"disappears with the owner's session. `hbase hbck` reports locks that have expired.",
			check: &check{ifRunning: true, find: heldLocks},
		},
		{
			ID: "L3", Name: "balancer-off", Severity: Info, outage: cannotCause,
			When: "The balancer is switched off.",
			Explanation: "Without the balancer, a region server that starts gets no regions, and the others carry " +
				"its load. graceful_stop.sh turns the balancer off, and may leave it so.",
			Advice: "When the maintenance is over, run `balance_switch true` in `hbase shell`.",
			check:  &check{ifRunning: true, find: balancerOff},
		},
	}
}

func maintenanceLocks(x *evaluation) {
	for _, m := range x.Snapshot.Maintenance.Rows {
		x.add(finding{
			subject: m.Origin.Path, since: m.Since, znodes: []string{m.Origin.Path},
			summary: fmt.Sprintf("%s has paused the balancer (session %s%s)", m.Name, m.Session, x.client(m.Session)),
		})
	}
}

func heldLocks(x *evaluation) {
	for _, l := range x.Snapshot.TableLocks.Rows {
		f := finding{subject: l.Origin.Path, aliases: []string{l.Table}, znodes: []string{l.Origin.Path}}
		purpose := ""
		if l.Purpose != "" {
			purpose = " (" + l.Purpose + ")"
		}
		if l.Owner != (payload.ServerName{}) && !x.isLive(l.Owner) {
			f.summary = fmt.Sprintf("%s is locked by %s%s, which is down", l.Table, l.Owner, purpose)
			f.hold = x.t.DeadWorker
		} else {
			f.summary = fmt.Sprintf("%s has been locked by %s%s for %s",
				l.Table, l.Owner, purpose, ongoing(x.Now.Sub(l.Since)))
			f.since = l.Since
		}
		x.add(f)
	}
}

func balancerOff(x *evaluation) {
	for _, s := range x.Snapshot.Switches.Rows {
		// A Reason means that the znode is left over from an earlier version.
		known := s.Keeping.Reported ||
			s.Origin != nil && s.Origin.Err == nil && !s.Origin.Hidden && s.Keeping.Reason == ""
		if s.Name == "balancer" && known && !s.On {
			x.add(finding{subject: s.Name, summary: "The balancer is off"})
		}
	}
}
