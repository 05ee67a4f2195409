package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the rules about servers that hold their znodes, but that clients cannot reach, or on which writes hang
// (C1 to C5).

// reachability returns the rules that check whether clients get an answer from the servers that the znodes name.
func reachability(Thresholds) []Rule {
	return []Rule{
		{
			ID: "C1", Name: "server-not-answering", Severity: Critical, outage: canCause,
			When: "A master or region server still has its session, but does not answer hquorum's calls. For a " +
				"backup master, and for a region server without regions, this is a warning.",
			Explanation: "The server keeps its session, so HBase counts it as live and does not move its regions. " +
				"But requests to it time out or are rejected.",
			Advice: "Take a thread dump (`jstack PID`), and look in the server's log. The usual causes are a long " +
				"garbage collection pause, and handlers that all wait for HDFS. If it does not recover, kill the " +
				"process, so that another server takes over.",
			check: &check{
				needs: probes, ifRunning: true, keepAdvice: true, find: silentServers, groupText: "do not answer",
			},
		},
		{
			ID: "C2", Name: "port-unreachable", Severity: Warning, outage: canCause,
			When: "A server's RPC port refuses hquorum's connection, or does not respond.",
			Explanation: "Clients connect to the host and port under which a server has registered. hquorum cannot " +
				"connect there, so clients probably cannot either.",
			Advice: "Check that the process runs and where it listens (`ss -ltnp`), and check the firewalls. If it " +
				"listens on 127.0.1.1, give its machine's name the real address in /etc/hosts there. To " +
				"listen on all addresses, set hbase.regionserver.ipc.address and hbase.master.ipc.address to 0.0.0.0.",
			check: &check{needs: probes, ifRunning: true, find: closedPorts, groupText: "accept no connection"},
		},
		{
			ID: "C3", Name: "name-unresolved", Severity: Warning, outage: cannotCause,
			When: "A server's host name does not resolve on hquorum's machine.",
			Explanation: "Clients look up the host name under which a server has registered. If it does not resolve " +
				"for them either, they fail with UnknownHostException, or retry until they time out.",
			Advice: "Add the name to DNS, or to /etc/hosts on all clients. To register under another name, set " +
				setHostname,
			check: &check{needs: probes, ifRunning: true, find: unresolvedNames, groupText: "have unknown names"},
		},
		{
			ID: "C4", Name: "registered-as-localhost", Severity: Warning, outage: canCause,
			When: "A server has registered under a loopback name, and the cluster spans several machines. Or the " +
				"master listens only on loopback, and other machines use the quorum.",
			Explanation: "A server registers under its machine's name, and listens at the address of that name. If " +
				"either stands for loopback, clients and servers on other machines get \"connection refused\".",
			Advice: "In /etc/hosts on each machine of HBase, move the machine's name from the lines for 127.0.0.1 " +
				"and 127.0.1.1 to one with its real address, and restart its servers. Or set " + setHostname,
			check: &check{ifRunning: true, find: localhosts},
		},
		{
			ID: "C5", Name: "writes-hang", Severity: Critical, outage: canCause,
			When: fillIn("Writes hang on a region server, or fail after a hang. For the first %v, this is a "+
				"warning.", maxWriteStall),
			Explanation: "A region server has begun writes, and does not finish them. A write waits until HDFS has " +
				"stored it in the WAL. Each one holds a handler, so reads will soon hang as well. When the WAL " +
				"has timed out, writes fail at once until the server has a new one, or aborts.",
			Advice: "Take a thread dump of the server (`jstack PID`). If its handlers wait for the WAL, check HDFS: " +
				"`hdfs dfsadmin -report`. Otherwise look for a coprocessor or a row lock that holds them.",
			check: &check{needs: probes, ifRunning: true, keepAdvice: true, find: hungWrites},
		},
	}
}

const setHostname = "hbase.unsafe.regionserver.hostname (before 2.4: hbase.regionserver.hostname) or " +
	"hbase.master.hostname."

// checkAddress is the advice for a server that connects from another address than it has registered.
func checkAddress() string {
	return "Behind NAT or a NodePort, this is normal: add that network to " +
		textfmt.FlagOrField("--crash-detection-networks", "lookout.Options.Networks") +
		", so that hquorum can call the server. If the address is wrong, set " + setHostname
}

// answers reports whether a server answers hquorum's calls as the active master, or for its regions.
func (x *evaluation) answers(s payload.ServerName) bool {
	p := x.probes
	called := p.Master != nil && p.Master.Server == s || p.Census != nil && p.Census.Servers[s.String()] > 0
	return called && !slices.ContainsFunc(p.Failures, func(f hbasemodel.ProbeFailure) bool { return f.Server == s })
}

// failures returns the probe failures of one kind whose servers are still live.
func (x *evaluation) failures(kind hbasemodel.FailureKind) (live []hbasemodel.ProbeFailure) {
	for _, f := range x.probes.Failures {
		if f.Kind == kind && x.isLive(f.Server) && x.latestAt(f.Server) == f.Server {
			live = append(live, f)
		}
	}
	return live
}

// title returns the role and address of a live server for the start of a sentence, and the path of its znode.
func (x *evaluation) title(s payload.ServerName) (title, znode string) {
	for _, m := range x.masters {
		if m.Server == s && m == x.Snapshot.Masters.Active {
			return "The active master " + s.Address(), m.Origin.Path
		} else if m.Server == s {
			return "Backup master " + s.Address(), m.Origin.Path
		}
	}
	return "Region server " + s.Address(), x.servers[s].Origin.Path
}

// failureFinding returns the finding for a failure. state follows the server's title, and lead goes before the
// failure's detail.
func (x *evaluation) failureFinding(f hbasemodel.ProbeFailure, state, lead string) finding {
	title, znode := x.title(f.Server)
	return finding{
		subject: f.Server.String(), since: f.Since, znodes: []string{znode},
		summary: title + " " + state, detail: " " + lead + " " + f.Detail + ".",
	}
}

func silentServers(x *evaluation) {
	silent, meta := x.failures(hbasemodel.FailureSilent), serverstate.Meta(x.Snapshot)
	advice := x.adviceIfSeveralHang()
	for _, f := range silent {
		found := x.failureFinding(f, "does not answer", "It holds its session, but")
		found.advice = advice
		switch r, active := x.servers[f.Server], x.Snapshot.Masters.Active; {
		case meta != nil && meta.Server == f.Server:
			found.znodes = append(found.znodes, meta.Origin.Path)
			found.detail += " It carries hbase:meta."
		case r == nil && (active == nil || active.Server != f.Server):
			found.severity = Warning // no client needs a backup master
		case r != nil && x.hasNoRegions(f.Server):
			found.severity = Warning
			found.detail += " It has no regions."
		}
		x.add(found)
	}
	x.skip("some servers", x.whyNotCalled())
}

// hasNoRegions reports whether a current count has found all regions open on other servers. One that opens or closes
// may be on this server.
func (x *evaluation) hasNoRegions(s payload.ServerName) bool {
	census := x.probes.CurrentCensus(x.Now)
	return census != nil && len(census.Servers) > 0 && census.Servers[s.String()] == 0 &&
		census.Counts.InTransition+census.Counts.Offline == 0
}

// whyNotCalled explains why some servers are not probed. It returns "" if all are.
func (x *evaluation) whyNotCalled() string {
	skipped := x.failures(hbasemodel.FailureSkipped)
	switch len(skipped) {
	case 0:
		return ""
	case 1:
		return skipped[0].Server.Address() + " is not called: " + skipped[0].Detail
	}
	return fmt.Sprintf("%d servers are not called, such as %s: %s", len(skipped), skipped[0].Server.Address(),
		skipped[0].Detail)
}

func closedPorts(x *evaluation) {
	for _, f := range x.failures(hbasemodel.FailureUnreachable) {
		if !isLoopback(f.Server.Host) || !x.spansMachines() { // otherwise C4 reports the cause
			x.add(x.failureFinding(f, "accepts no connection", "The reason:"))
		}
	}
}

func unresolvedNames(x *evaluation) {
	for _, f := range x.failures(hbasemodel.FailureUnresolved) {
		x.add(x.failureFinding(f, "has an unknown name", "It does not resolve on hquorum's machine:"))
	}
}

func localhosts(x *evaluation) {
	if !x.Snapshot.Cluster.HasHBase() {
		return
	}
	if client := x.excludedClient(); client != "" {
		m := x.probes.Master
		title, znode := x.title(m.Server)
		x.add(finding{
			subject: m.Server.String(), znodes: []string{znode},
			summary: title + " listens only on loopback, so other machines cannot reach it",
			detail:  fmt.Sprintf(" Its port is closed at %s, and %s uses the quorum.", listSome(m.RefusesAt), client),
		})
	}
	for _, s := range x.liveServers() {
		if isLoopback(s.Host) && x.spansMachines() {
			title, znode := x.title(s)
			x.add(finding{
				subject: s.String(), znodes: []string{znode},
				summary: fmt.Sprintf("%s has registered as %s, so other machines cannot reach it", title, s.Host),
			})
		}
	}
}

// excludedClient returns the address of another machine with a session, if the active master listens only on loopback.
func (x *evaluation) excludedClient() string {
	m, active := x.probes.Master, x.Snapshot.Masters.Active
	if m == nil || len(m.RefusesAt) == 0 || active == nil || active.Epoch != m.Epoch {
		return ""
	}
	for _, s := range x.Sessions { // a region server that waits has no role yet, but it has watches
		if host := hostOf(s.Address); s.Watches > 0 && overNetwork(s) && !slices.Contains(m.RefusesAt, host) {
			return host
		}
	}
	return ""
}

// overNetwork reports whether a session comes neither from loopback nor from the quorum's own process.
func overNetwork(s *hbasemodel.Session) bool {
	ip, err := netip.ParseAddr(hostOf(s.Address))
	return err == nil && !ip.Unmap().IsLoopback()
}

// spansMachines reports whether the cluster is meant for more than one machine, because a server has another name or
// connects over the network.
func (x *evaluation) spansMachines() bool {
	if x.multiHost == nil {
		spans := slices.ContainsFunc(x.liveServers(), func(s payload.ServerName) bool { return !isLoopback(s.Host) }) ||
			slices.ContainsFunc(x.Sessions, func(s *hbasemodel.Session) bool {
				return s.Cluster == x.parent && len(s.Servers) > 0 && overNetwork(s)
			})
		x.multiHost = &spans
	}
	return *x.multiHost
}

func isLoopback(host string) bool {
	if name, _, _ := strings.Cut(host, "."); name == "localhost" || name == "ip6-localhost" {
		return true
	}
	if !strings.HasPrefix(host, "127.") && !strings.Contains(host, ":") { // a failure to parse would allocate
		return false
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}

// maxWriteStall is how long writes may hang before that is critical.
const maxWriteStall = 20 * time.Second

const checkHDFS = "Check HDFS first, because all servers write their WALs there. `hdfs dfsadmin -report` shows when " +
	"each DataNode last reported. Do not restart region servers while HDFS hangs: their recovery needs it, too."

func hungWrites(x *evaluation) {
	x.skip("", x.probes.HungUnknown)
	f := finding{subject: "writes", merged: true, severity: Warning, since: x.Now}
	var servers []string
	for _, h := range x.probes.Hung {
		if x.servers[h.Server] == nil || !x.wants(h.Server.String()) {
			continue
		}
		if servers = append(servers, h.Server.Address()); h.Since.Before(f.since) {
			f.since = h.Since
		}
		if h.Seen.Sub(h.Since) >= maxWriteStall {
			f.severity = Critical
		}
	}
	switch f.affected = len(servers); len(servers) {
	case 0:
		x.markLacking(writeProgress, x.probes.HungUnknown != "" && len(x.servers) > 0)
		return
	case 1:
		f.summary, f.advice = "Writes hang on "+servers[0], x.adviceIfSeveralHang()
	default:
		f.summary = fmt.Sprintf("Writes hang on %d region servers", len(servers))
		f.detail = " That points to HDFS. They are " + listSome(servers) + "."
		f.advice = checkHDFS
	}
	x.add(f)
}

// adviceIfSeveralHang returns "" unless more than one server may hang. When HDFS hangs, one server may have run out of
// handlers, while another one still answers reads, and a third has given up on its WAL and gets no new writes.
func (x *evaluation) adviceIfSeveralHang() string {
	hanging := map[string]bool{}
	for _, f := range x.failures(hbasemodel.FailureSilent) {
		hanging[f.Server.String()] = true
	}
	for _, h := range x.probes.Hung {
		if x.servers[h.Server] != nil {
			hanging[h.Server.String()] = true
		}
	}
	othersUnknown := len(x.probes.Hung) > 0 && x.probes.HungUnknown != ""
	if len(hanging) < 2 && !othersUnknown {
		return ""
	}
	return "Several servers seem to hang at once. " + checkHDFS + " If HDFS is well, take thread dumps."
}
