package doctor

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// beforeHBCK2 are the releases of HBase 2 whose masters lack the calls that HBCK2 makes.
var beforeHBCK2 = []string{"2.0.0", "2.0.1", "2.0.2", "2.1.0", "2.1.1"}

// version returns the master's version of HBase, or else a region server's, or "".
func (x *examination) version() string {
	if m := x.probes.Master; m != nil && m.Version != "" {
		return m.Version
	}
	if servers := x.Snapshot.RegionServers.Rows; len(servers) > 0 {
		return servers[0].Version
	}
	return ""
}

func (x *examination) isHBase1() bool { return strings.HasPrefix(x.version(), "1.") }

// hbck2 returns the words that advise a command of HBCK2. The names come from outside.
func (x *examination) hbck2(command string, names ...string) string {
	for _, name := range names {
		if !plainHost(strings.ReplaceAll(name, ",", "")) || strings.HasPrefix(name, "-") {
			name = "NAME"
		}
		command += " " + name
	}
	advice := "run `hbase hbck -j hbase-hbck2.jar " + command + "`"
	if slices.Contains(beforeHBCK2, x.version()) {
		return "upgrade HBase, because " + x.version() + " is too old for HBCK2, and " + advice
	}
	if v := x.version(); !strings.HasPrefix(v, "2.2.") && !strings.HasPrefix(v, "2.6.") {
		return advice + " (tested only with HBase 2.2 and 2.6)"
	}
	return advice
}

// recoverFirst replaces a repair while awaitsRecovery is true.
const recoverFirst = "Repair nothing here until the master has recovered the dead servers, whose WALs may have " +
	"edits for these regions. Then ask the doctor again."

// awaitsRecovery reports whether any region is still recorded on a dead server.
func (x *examination) awaitsRecovery() bool {
	onDead := func(g hbasemodel.RegionGroup) bool { return g.Fault == hbasemodel.RegionOnDeadServer }
	return x.probes.Census != nil && slices.ContainsFunc(x.probes.Census.Unavailable, onDead)
}

// stoppingRules may advise stopping a region server.
var stoppingRules = []string{"R6", "R11", "A1", "A3", "A4", "A5", "C1", "C4", "P1"}

// warnOfClaims keeps a reader who begins at the top from stopping a server whose queue nobody could claim.
func warnOfClaims(all []Anomaly) {
	if !slices.ContainsFunc(all, func(a Anomaly) bool { return a.Rule == "P7" }) {
		return
	}
	for i, a := range all {
		if slices.Contains(stoppingRules, a.Rule) {
			all[i].Advice = "Read P7 before you stop a region server. " + a.Advice
		}
	}
}
