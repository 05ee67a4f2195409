package doctor

import (
	"slices"
	"strings"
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
	return advice
}
