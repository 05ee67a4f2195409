package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// maxProcedureStep is how long a procedure, or the child that it waits for, may take.
const maxProcedureStep = 2 * time.Minute

// procedure returns the master's oldest procedure that matches. It returns nil if none is known.
func (x *examination) procedure(matches func(hbasemodel.MasterProcedure) bool) *hbasemodel.MasterProcedure {
	if all := x.Snapshot.MasterProcedures(); all != nil {
		if i := slices.IndexFunc(all.Rows, matches); i >= 0 {
			return &all.Rows[i]
		}
	}
	return nil
}

func recoversServer(p hbasemodel.MasterProcedure) bool { return p.Table == "" && p.Server.Host != "" }

// procedureOf returns a procedure that works on one of these very regions, or on their dead server, or nil.
func (x *examination) procedureOf(g hbasemodel.RegionGroup) *hbasemodel.MasterProcedure {
	return x.procedure(func(p hbasemodel.MasterProcedure) bool {
		return recoversServer(p) && p.Server == g.Server || slices.Contains(g.Names, p.Region)
	})
}

// procedureNear returns the procedure that is most likely to hold up some regions, or nil.
func (x *examination) procedureNear(g hbasemodel.RegionGroup) *hbasemodel.MasterProcedure {
	if g.Abandoned { // that answer is newer
		return nil
	}
	sameTable := func(p hbasemodel.MasterProcedure) bool { return p.Table == g.Table }
	return cmp.Or(x.procedureOf(g), x.procedure(sameTable), x.procedure(recoversServer))
}

// waitAdvice says how to find what holds up a procedure.
func waitAdvice(p *hbasemodel.MasterProcedure) string {
	last := cmp.Or(p.WaitsFor, p)
	advice := fmt.Sprintf("HBase is still working on this, and continues by itself when the cause is gone. Check "+
		"HDFS: `hdfs dfsadmin -report` shows free space, safe mode and missing DataNodes. Then search the master's "+
		"log for \"pid=%d\"", last.ID)
	switch {
	case last.WAL != "":
		return advice + ", and the region servers' logs for the WAL's name. Leave the WAL in place unless they " +
			"show that it is corrupt: it may have the only copy of its edits."
	case last.Region != "":
		return advice + ", and the region servers' logs for that region. The usual causes are a server that " +
			"hangs, a missing class or codec, and a damaged HFile."
	}
	return advice + "."
}

// whyUnlisted says why a master's procedures are not known.
func whyUnlisted(m *hbasemodel.MasterProbe) string {
	switch {
	case m.Coprocessor != "":
		return "asking for the master's procedures would run its coprocessor " + m.Coprocessor
	case m.ProceduresPaused:
		return "the master's list of procedures is very large or slow, so hquorum asks for it less often"
	}
	return "the master does not list its procedures; with access control, that needs admin rights"
}

func stuckProcedures(x *examination) {
	m := x.readyMaster()
	if m == nil {
		return
	}
	if m.Procedures == nil {
		x.skip("", whyUnlisted(m))
		x.lacked |= procedureList
		return
	}
	for _, p := range m.Procedures.Rows {
		// A lock lasts as long as its owner wants.
		if step := cmp.Or(p.WaitsFor, &p); p.Class != "LockProcedure" && m.At.Sub(step.Since) >= maxProcedureStep {
			f := finding{
				subject: fmt.Sprint("procedure ", p.ID), since: p.Since, advice: waitAdvice(&p),
				about:   []string{p.Table, p.Server.String()},
				summary: fmt.Sprintf("The master has not finished %s", p),
			}
			if step.Region != "" {
				x.blameSettings(&f, step.Table)
			}
			x.add(f)
		}
	}
}

// idleSince reports whether the master was asked well after a time, and had no procedure that may affect a table.
func (x *examination) idleSince(at time.Time, table string) bool {
	const margin = 5 * time.Second // for the clocks of different members
	all, m := x.Snapshot.MasterProcedures(), x.probes.Master
	affects := func(p hbasemodel.MasterProcedure) bool { return p.Table == "" || p.Table == table }
	return all != nil && all.Count == len(all.Rows) && m.Readiness.State == hbasemodel.MasterReady &&
		!at.IsZero() && m.At.Sub(at) > margin && x.procedure(affects) == nil
}
