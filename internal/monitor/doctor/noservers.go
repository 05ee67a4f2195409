package doctor

import (
	"cmp"
	"fmt"

	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// The advice depends on whether a region server has ever joined. One that cannot reach the master leaves no znode.
const (
	searchServerLogs = "search their logs for \"reportForDuty failed\", which means that they cannot reach the master."
	restartServers   = "Start the region servers: `hbase-daemon.sh start regionserver`. If they run, " +
		searchServerLogs
	findServers = "If region servers run, " + searchServerLogs + " Then run `ss -ltnp` on its machine to see where " +
		"it listens, make sure that no machine has its own name on the line for 127.0.1.1 in /etc/hosts, and check " +
		"the firewalls. Without those words, compare their hbase.zookeeper.quorum and zookeeper.znode.parent with " +
		"the master's. If none runs, start them: `hbase-daemon.sh start regionserver`."
)

func noServers(x *examination) {
	c := x.Snapshot.Cluster
	if !c.Up || len(x.Snapshot.RegionServers.Rows) > 0 {
		return
	}
	f := finding{subject: x.path("rs"), early: Warning, znodes: []string{x.path("rs"), x.path("running")}}
	f.summary, f.advice = "HBase was not shut down, but no region server is running", restartServers
	switch last, meta := x.lastServer(), serverstate.Meta(x.Snapshot); {
	case last != nil && last.Left.After(c.UpSince):
		f.since, f.detail = last.Left, departed(last)
	case meta == nil || meta.Origin.Mtime.Before(c.UpSince):
		f.since, f.summary, f.advice = c.UpSince, "HBase has been started, but no region server has joined", ""
	}
	if m := x.strayServer(cmp.Or(f.since, x.Now)); m != nil {
		f.detail += fmt.Sprintf(" A client at %s has looked for %s, as a region server with that parent would.",
			m.Address, m.Path)
		f.advice = "If a region server runs at " + m.Address + ", set zookeeper.znode.parent to $PARENT in its " +
			"hbase-site.xml, and restart it. Otherwise: " + cmp.Or(f.advice, findServers)
	}
	x.add(f)
}
