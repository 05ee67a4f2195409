package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the rules about region servers (R1 to R13). The checks for servers that have left are in departures.go.

// regionServers returns the rules about the registration and the sessions of region servers (RegionServerTracker,
// ServerManager).
func regionServers(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "R1", Name: "two-incarnations", Severity: Warning, outage: canCause,
			When: "Two region servers with the same host and port are listed, and the older one is still connected " +
				"or has outlived its session timeout.",
			Explanation: "A region server restarted before the session of its earlier process had expired, so both " +
				"are listed. The master declares the old one dead when the new one reports " +
				"(ServerManager.checkAndRecordNewServer). Until then the regions of the old one are not recovered.",
			Advice: "Wait for the old session to expire. If both processes run, stop the older one. `hquorum rs` " +
				"shows both with their start times.",
			check: &check{find: twoIncarnations},
		},
		{
			ID: "R2", Name: "rs-znode-deleted-by-other", Severity: Critical, outage: canCause,
			When: fillIn("Another client deleted the znode of a live region server in the last %v, and the server "+
				"is not back.", t.Recent),
			Explanation: "The master considers a region server dead within milliseconds after its znode is gone, and " +
				"starts to recover its regions. If the server is still alive, it learns this at its next report and " +
				"aborts, and all its regions move for nothing.",
			Advice: "Start the region server again. To find out who deleted the znode, run `hquorum events`. To take " +
				"a server out of service, use decommission_regionservers in `hbase shell`, or graceful_stop.sh. " +
				"`hquorum serve --guard` refuses such deletions.",
			check: &check{needs: departures, ifRunning: true, find: serverDeleted},
		},
		{
			ID: "R3", Name: "rs-znode-malformed", Severity: Critical, outage: canCause,
			When: "A znode below `rs` has a name or data that HBase cannot read.",
			Explanation: "The master parses the names of all znodes below `rs` when one of them changes. If one is " +
				"not a server name, the master no longer notices when servers come and go. A starting master also " +
				"fails on data that begins like a protobuf message and is damaged.",
			Advice: "To see its data and owner, run `hquorum znode PATH`. Stop the process that owns it. If the " +
				"znode stays, delete it: `hbase zkcli delete PATH`. Find the tool that wrote it, because region " +
				"servers never do.",
			check: &check{find: serverMalformed},
		},
		{
			ID: "R4", Name: "rs-znode-unseen-by-master", Severity: Warning, For: 5 * time.Second, outage: canCause,
			When: "For 5 s, there has been a znode below `rs` that no region server wrote. It is only a notice if a " +
				"region server wrote it from another host than the one that it names. A server that answers calls " +
				"is not reported.",
			Explanation: "The master knows a region server by its reports over RPC, and only logs a new znode. But a " +
				"new master takes every znode below `rs` for a server, so it would assign regions to this one.",
			Advice: "If the program that wrote the znode is not a region server, let it delete the znode. If it is " +
				"one, let it register with the master first (RegionServerStartup).",
			check: &check{find: serverUnseen},
		},
		{
			ID: "R5", Name: "mass-expiry", Severity: Critical, outage: canCause,
			When: fillIn("%v region servers have lost their sessions within one session timeout. Two are enough if "+
				"they are at least %v of the cluster's region servers.",
				t.MassCount, t.MassShare),
			Explanation: "When many servers are lost together, the cause is usually something that they share: " +
				"a machine, a rack, the network or the quorum. HBase recovers all their regions at once, " +
				"and that load can bring down more servers.",
			Advice: "To see when each server was last heard from, run `hquorum rs --dead`. Look in their logs " +
				"for long pauses, and check their machines and their network." + restartThem,
			check: &check{needs: departures, ifRunning: true, find: massExpiry},
		},
		{
			ID: "R6", Name: "session-near-expiry", Severity: Warning, outage: canCause,
			When: fillIn("A master or region server has sent no heartbeat for %v of its session timeout. An overdue "+
				"heartbeat is a notice before that, or a warning if a region server or the active master is known "+
				"to be paused. It is critical at once if such a server has lost its connection, and its RPC port "+
				"accepts no new ones.",
				t.NearExpiry),
			Explanation: "HBase's client pings the quorum after a third of the session's timeout. A server that " +
				"does not is dead, paused or cut off. HBase replaces it only when its session has ended, and a " +
				"server that still runs then aborts.",
			Advice: "Look at the process (`jstat -gcutil PID 1000`), the machine's swap, and its network. If " +
				"it does not recover, kill the process. " + expireSession + " If such pauses are normal, raise " +
				"zookeeper.session.timeout.",
			check: &check{needs: sessions, urgent: true, find: nearExpiry, groupText: "are silent"},
		},
		{
			ID: "R7", Name: "short-session-timeout", Severity: Info, outage: cannotCause,
			When: fillIn("A server's session timeout is below %v.", t.ShortTimeout),
			Explanation: "HBase asks for a session timeout of 90 s by default, and accepts what the quorum grants. " +
				"ZooKeeper grants 20 ticks at most, which is 40 s by default. With a short timeout, a pause can kill " +
				"a server. It helps only when a machine hangs or loses power: hquorum notices a crashed process " +
				"without the timeout.",
			Advice: "Raise zookeeper.session.timeout in hbase-site.xml, and set the quorum's maxSessionTimeout " +
				"(`hquorum serve --max-session-timeout`) above it. `hquorum sessions` shows the timeout of each " +
				"session.",
			check: &check{needs: sessions, find: shortTimeouts},
		},
		{
			ID: "R8", Name: "no-region-servers", Severity: Critical, For: t.NoServers, outage: canCause,
			When: fillIn("No region server is running, although HBase was not shut down. For the first %v, this is a "+
				"warning, and it is not reported if HBase is starting.",
				t.NoServers),
			Explanation: "The cluster is up, because the znode `running` exists, but it has no region server. " +
				"Clients cannot read or write anything.",
			Advice: findServers,
			check:  &check{find: noServers},
		},
		{
			ID: "R9", Name: "crash-unseen", Severity: Info, outage: cannotCause,
			When: "hquorum would not notice if a server crashed, because it cannot or may not connect to the " +
				"server's RPC port, or cannot rule out that a proxy answers there. With " +
				textfmt.ServeFlags("--unreachable-timeout") + ", it is also reported if hquorum cannot keep a " +
				"connection to that port open.",
			Explanation: "To notice that a server has crashed, hquorum connects to the RPC port that the server's " +
				"znode names. That does not work for this one. So if it crashes, hquorum notices it only " +
				"after the session's timeout, and until then its regions are offline.",
			Advice: "Remove the cause that the message names; hquorum tries again every minute. A firewall must " +
				"admit all hquorum servers to the RPC port and to TCP port 4, where nothing listens. In a service " +
				"mesh, exempt the RPC port and port 4 from the sidecars of that server and of hquorum. Or leave " +
				"it, and wait for the timeout as with ZooKeeper.",
			check: &check{needs: sessions, find: unseenCrashes},
		},
		{
			ID: "R10", Name: "wrong-crash-verdict", Severity: Critical, outage: canCause,
			When: "hquorum has ended a server's session because the server seemed to have crashed, but the same " +
				"process has connected again.",
			Explanation: "hquorum ended the session of a living server, because something between them made it " +
				"look crashed. The server aborts. Until then clients may have read stale rows from it, " +
				"and if its WALs are not on HDFS, puts may be lost. hquorum now waits for the session's " +
				"timeout after every crash in this cluster.",
			Advice: "Start the server again, and find the proxy or firewall that was between it and hquorum. " +
				"hquorum recognizes only a proxy that takes all ports, including port 4. When the mistake " +
				"cannot happen again, run `hquorum crash-detection resume` on a machine of the quorum. If it can, " +
				"also start all hquorum servers with " + textfmt.ServeFlags("--crash-detection=false") + ".",
			check: &check{needs: traffic, find: wrongVerdicts},
		},
		{
			ID: "R11", Name: "machine-unreachable", Severity: Warning, outage: canCause,
			When: "No member of the quorum can reach the machine of a server that still has its session.",
			Explanation: "The machine has lost power or its network. This is not a pause, during which the kernel " +
				"would still answer. HBase replaces the server only when its session has ended.",
			Advice: "Check the machine and its switch. If you know that it is off, run `hquorum expire HOST` on a " +
				"machine of the quorum. With " + textfmt.ServeFlags("--unreachable-timeout") +
				", hquorum does that by itself.",
			check: &check{needs: sessions, urgent: true, find: unreachableMachines, groupText: "are unreachable"},
		},
		{
			ID: "R12", Name: "restart-loop", Severity: Critical, outage: canCause,
			When: "A server has died 3 times in a row, each time within 2 min of its start. It is a warning if a " +
				"server has died 5 times in a row, each time within 10 min of its start, or a notice if that is a " +
				"master that may have been stopped on purpose.",
			Explanation: "A server dies soon after each start, and a supervisor starts it again. It looks well in " +
				"between, but its regions go offline every time.",
			Advice: "Search the server's log for \"ABORTING\", and the kernel's log for the OOM killer. If several " +
				"servers restart, check HDFS, and look for a region that kills each server that opens it.",
			check: &check{ifRunning: true, find: restartLoops, groupText: "restart again and again"},
		},
		{
			ID: "R13", Name: "server-down", Severity: Warning, outage: canCause,
			When: "A region server has crashed, aborted or lost its session. If no other is left, this is critical.",
			Explanation: "A region server has failed, and is neither back nor replaced. Its regions need another " +
				"server. This is reported for 24 hours, unless the server was decommissioned before it left.",
			Advice: "Check the logs of the servers that are down, and start them again. If one is gone for good, run " +
				"`clear_deadservers` in `hbase shell`. If the master has changed since, add " +
				textfmt.SilenceOption("R13=HOST") + " instead.",
			check: &check{ifRunning: true, find: serversDown},
		},
	}
}

func twoIncarnations(x *evaluation) {
	latest := make(map[payload.ServerName]*hbasemodel.RegionServer, len(x.Snapshot.RegionServers.Rows))
	for _, r := range x.Snapshot.RegionServers.Rows {
		if r.Server.Host == "" {
			continue
		}
		place := payload.ServerName{Host: r.Server.Host, Port: r.Server.Port}
		other, older := latest[place], r
		if other == nil || other.Server.StartCode < r.Server.StartCode {
			latest[place], older = r, other
		}
		if other != nil {
			at := r.Server.Address()
			x.add(finding{
				subject: at, aliases: []string{r.Name}, hold: x.expiryDelay(older.Session),
				summary: fmt.Sprintf("%s and %s are both listed at %s", other.Name, r.Name, at),
				znodes:  []string{other.Origin.Path, r.Origin.Path},
			})
		}
	}
}

func serverDeleted(x *evaluation) {
	for _, d := range x.down {
		// If its connection had ended, it had died, and hbase-daemon.sh has cleaned up (ZNodeClearer).
		if d.Cause != hbasemodel.CauseDeleted || d.Connection == hbasemodel.ConnectionEnded ||
			!x.recent(d.Left, x.t.Recent) {
			continue
		}
		x.add(finding{
			subject: d.Name, since: d.Left, znodes: []string{d.Path},
			summary: fmt.Sprintf("The znode of %s was deleted by session %s%s", short(d.Name), d.By, from(d.ByAddress)),
		})
	}
}

// unreadable reports whether HBase's master fails on a region server's znode.
func unreadable(r *hbasemodel.RegionServer) bool {
	if errors.Is(r.Origin.Err, payload.ErrServerName) {
		return !znodepaths.IsServerName(r.Name)
	}
	return r.Origin.Err != nil
}

func serverMalformed(x *evaluation) {
	for _, r := range x.Snapshot.RegionServers.Rows {
		if unreadable(r) {
			x.add(finding{
				subject: r.Name, since: r.Origin.Mtime, znodes: []string{r.Origin.Path},
				summary: fmt.Sprintf("HBase cannot read %s: %s",
					r.Origin.Path, strings.TrimPrefix(r.Origin.Problem, "payload: ")),
			})
		}
	}
}

// serverUnseen finds znodes below rs that the master probably does not know. It goes by which program wrote the data,
// and from which host.
func serverUnseen(x *evaluation) {
	x.lacks(sessions, "whether servers run where they say")
	for _, r := range x.Snapshot.RegionServers.Rows {
		if unreadable(r) || r.Origin.Hidden || x.answers(r.Server) {
			continue
		}
		f := finding{subject: r.Name, since: r.Since, znodes: []string{r.Origin.Path}}
		// A master that carries regions writes one too.
		process, _, _ := strings.Cut(r.Origin.Writer, ":")
		if process != "regionserver" && process != "master" || r.Origin.Err != nil {
			if !x.Snapshot.Cluster.HasHBase() { // no master will take it for one of its servers
				continue
			}
			f.summary = fmt.Sprintf("%s was written by %q, not by a region server",
				r.Origin.Path, cmp.Or(r.Origin.Writer, "an unknown program"))
			x.add(f)
			continue
		}
		s := x.sessions[r.Session]
		if fromOtherHost(s, r.Server) {
			f.severity, f.advice = Info, checkAddress()
			f.summary = fmt.Sprintf("%s names %s, but the session that owns it comes from %s",
				r.Origin.Path, r.Server.Host, s.Address)
			x.add(f)
		}
	}
}

func shortTimeouts(x *evaluation) {
	if active := x.Snapshot.Masters.Active; active != nil && x.isJob(active) { // it wants a quick failover
		return
	}
	byTimeout := map[int64][]string{}
	for _, s := range x.Sessions {
		if s.Cluster != x.parent || len(s.Servers) == 0 || s.TimeoutMs <= 0 ||
			s.TimeoutMs >= x.t.ShortTimeout.Milliseconds() {
			continue
		}
		if s.Role == hbasemodel.RoleMaster || s.Role == hbasemodel.RoleBackupMaster ||
			s.Role == hbasemodel.RoleRegionServer {
			byTimeout[s.TimeoutMs] = append(byTimeout[s.TimeoutMs], s.Servers...)
		}
	}
	for _, timeout := range slices.Sorted(maps.Keys(byTimeout)) {
		who := short(byTimeout[timeout][0]) + " has"
		if n := len(byTimeout[timeout]); n > 1 { // all of a cluster most often: names would only be long
			who = fmt.Sprintf("%d servers have", n)
		}
		x.add(finding{
			subject: "timeout of " + textfmt.Duration(millis(timeout)),
			summary: fmt.Sprintf("%s a session timeout of only %s", who, textfmt.Duration(millis(timeout))),
		})
	}
}

func unseenCrashes(x *evaluation) {
	for _, s := range x.Sessions {
		if s.Cluster != x.parent || len(s.Servers) == 0 {
			continue
		}
		f := finding{subject: s.Servers[0]}
		switch {
		case s.Paused, !s.MachineLost.IsZero(), !s.Connected && (s.Told() || !s.SilentSince.IsZero()):
			// That explains why its port does not answer.
			continue
		case s.Unseen != "":
			f.summary = fmt.Sprintf("A crash of %s would not be noticed: %s", short(s.Servers[0]), s.Unseen)
		case len(s.Unreachable) > 0:
			ports := strings.Join(s.Unreachable, " and ")
			f.summary = fmt.Sprintf("hquorum cannot connect to %s at %s", short(s.Servers[0]), ports)
		default:
			continue
		}
		x.add(f)
	}
}

func wrongVerdicts(x *evaluation) {
	for _, m := range x.Traffic.Mistakes {
		if m.Cluster == x.parent {
			x.add(finding{
				subject: m.Session.String(), since: m.Returned,
				summary: m.Server + " was taken for crashed by mistake and came back",
				detail:  " Crash detection is paused.", aliases: []string{m.Server, hostOf(m.Server)},
			})
		}
	}
}

// titles go before the address of a server at the start of a sentence.
var titles = map[hbasemodel.Role]string{
	hbasemodel.RoleMaster: "The active master ", hbasemodel.RoleBackupMaster: "Backup master ",
}

// expireSession is advice for a silent server. The command refuses while any server on that host is heard from.
const expireSession = "To have it replaced at once, run `hquorum expire HOST` on a machine of the quorum. That ends " +
	"the sessions of all servers on the host, and works only if all are silent."

func nearExpiry(x *evaluation) {
	anyHeartbeat := false
	for _, s := range x.Sessions {
		anyHeartbeat = anyHeartbeat || !s.Heard.IsZero()
		last := cmp.Or(s.Heard, s.SilentSince)
		if s.Cluster != x.parent || last.IsZero() || s.Role == hbasemodel.RoleTool || s.Role == hbasemodel.RoleClient {
			continue
		}
		silent, timeout := x.PolledAt.Sub(last), millis(s.TimeoutMs)
		near := float64(silent) > x.t.NearExpiry*float64(timeout)
		dead := serverstate.SeemsDead(x.Snapshot, s)
		if timeout == 0 || !near && !dead && s.SilentSince.IsZero() {
			continue
		}
		if !s.MachineLost.IsZero() || !s.Connected && x.replaced(s.Servers) {
			continue
		}
		f := finding{subject: s.ID.String(), since: last, znodes: capPaths(s.Ephemerals)}
		if clientsWait := s.Paused && s.Role != hbasemodel.RoleBackupMaster; !near && !clientsWait {
			f.severity = Info
		}
		who := "A " + string(s.Role)
		if len(s.Servers) > 0 {
			f.subject, who = s.Servers[0], titles[s.Role]+short(s.Servers[0])
		}
		f.summary, f.detail = who+" is silent", " It"
		if s.Paused {
			f.summary, f.detail = who+" is paused", " Its machine answers, but the process"
		}
		f.detail += fmt.Sprintf(" has been silent for %s, and its session timeout is %s.",
			ongoing(silent), textfmt.Duration(timeout))
		if s.Told() && !s.Connected {
			f.detail += " It has no connection."
		}
		if dead {
			presumeDead(&f, s)
		}
		if meta := serverstate.Meta(x.Snapshot); meta != nil && slices.Contains(s.Servers, meta.Server.String()) {
			f.detail += " It carries hbase:meta."
		}
		f.detail += " The time counts from its last heartbeat, after which it may have worked for up to " +
			ongoing(timeout/3) + "."
		if x.belongsToJob() {
			f.advice = "Check the job's process, its machine and its network. " + expireSession
		}
		x.add(f)
	}
	// A running member also knows which sessions are silent at the other members.
	if !anyHeartbeat && len(x.Sessions) > 0 && x.Traffic == nil {
		x.skip("", "the quorum does not report when it last heard from its clients")
	}
}

// presumeDead rewords the finding about a silent server whose port accepts no connection.
func presumeDead(f *finding, s *hbasemodel.Session) {
	f.severity = Critical
	if s.Role == hbasemodel.RoleBackupMaster { // no client needs it
		f.severity = Warning
	}
	f.summary, f.groupText = titles[s.Role]+short(f.subject)+" has probably died", "have probably died"
	f.detail = fmt.Sprintf(" Its connection has ended, and its port accepts no new ones. Its session expires after "+
		"%s of silence.", textfmt.Duration(millis(s.TimeoutMs)))
	f.advice = "Check whether the process runs (`jps`). If not, look at the end of its log, and in `dmesg` for the " +
		"OOM killer, and start it again. If it does, check its network. " + expireSession
}

func unreachableMachines(x *evaluation) {
	for _, s := range x.Sessions {
		if s.Cluster != x.parent || len(s.Servers) == 0 || s.MachineLost.IsZero() {
			continue
		}
		f := finding{subject: s.Servers[0], since: s.MachineLost, znodes: capPaths(s.Ephemerals)}
		f.summary = "The machine of " + short(f.subject) + " does not answer"
		f.detail = " No member has reached it for " + ongoing(max(x.PolledAt.Sub(s.MachineLost), 0)) + "."
		if s.Spared != "" {
			f.detail += fmt.Sprintf(" hquorum waits for the session timeout of %s, because %s.",
				textfmt.Duration(millis(s.TimeoutMs)), s.Spared)
		}
		if host, _, named := strings.Cut(f.subject, ","); named && plainHost(host) {
			f.detail += " If the machine is off, run `hquorum expire " + host + "`."
		}
		x.add(f)
	}
}

// plainHost reports whether a host's name can go into a command for a shell. Any client can choose it.
func plainHost(host string) bool {
	return strings.TrimLeft(strings.ToLower(host), "abcdefghijklmnopqrstuvwxyz0123456789.-_:") == ""
}

// The advice depends on whether a region server has ever joined. One that cannot reach the master, or that the master
// rejects, leaves no znode.
const (
	searchServerLogs = "search their logs for \"reportForDuty failed\", which means that they cannot reach the master."
	startServers     = "`hbase-daemon.sh start regionserver`. If they exit, search their logs for \"ABORTING\". " +
		"ClockOutOfSyncException there means that their clock is more than 30 s off the master's."
	restartServers = "Start the region servers: " + startServers + " If they run, " + searchServerLogs
	findServers    = "If no region server runs, start them: " + startServers + " If they run, " + searchServerLogs +
		" Then run `ss -ltnp` on its machine to see where it listens, make sure that no machine has its own name on " +
		"the line for 127.0.1.1 in /etc/hosts, and check the firewalls. Without those words, compare their " +
		"hbase.zookeeper.quorum and zookeeper.znode.parent with the master's."
)

func noServers(x *evaluation) {
	c := x.Snapshot.Cluster
	if !c.Up || len(x.Snapshot.RegionServers.Rows) > 0 {
		return
	}
	f := finding{subject: x.path("rs"), early: Warning, znodes: []string{x.path("rs"), x.path("running")}}
	f.summary, f.detail, f.advice = "No region server is running", notShutDown, restartServers
	switch last, meta := x.lastServer(), serverstate.Meta(x.Snapshot); {
	case last != nil && last.Left.After(c.UpSince):
		f.since, f.detail = last.Left, f.detail+departed(last)
	case meta == nil || meta.Origin.Mtime.Before(c.UpSince):
		f.summary, f.detail = "No region server has joined", " HBase has been started."
		f.since, f.advice = c.UpSince, ""
	}
	if m := x.misdirectedClient(cmp.Or(f.since, x.Now)); m != nil {
		f.detail += fmt.Sprintf(" A client at %s has looked for %s, as a region server with that parent would.",
			m.Address, m.Path)
		f.advice = "If a region server runs at " + m.Address + ", set zookeeper.znode.parent to $PARENT in its " +
			"hbase-site.xml, and restart it. Otherwise: " + cmp.Or(f.advice, findServers)
	}
	x.add(f)
}
