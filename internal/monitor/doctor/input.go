package doctor

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has what a rule works with: the Input, the evaluation that wraps it with indexes and helpers, and the
// finding that a rule yields. A rule that lacks a fact, or whose znodes are hidden by ACLs, is reported as not
// evaluated.

// Input is all that is known about one cluster, or about the quorum itself, at one moment.
type Input struct {
	Now      time.Time
	Snapshot *hbasemodel.Snapshot
	// If Members is set, the Input describes the quorum itself, and MemberRules apply. Only Now, Silence and Traffic
	// are then used besides it.
	Members *membership.Membership
	// Events are the cluster's events for which UsesEvent is true, and which are no older than EventWindow.
	Events []hbasemodel.Event
	// Parents are the parent znodes of all clusters of the quorum.
	Parents []string
	About   hbasemodel.About
	// DownSinks has the peers that may replicate to another cluster of this quorum which is down, by their IDs.
	DownSinks map[string]Sink

	// Sessions, Watches and Traffic were polled from the quorum at the time PolledAt. Each is nil if it is not known,
	// and Untold then has the reason. The sessions have their roles filled in.
	Sessions       []*hbasemodel.Session
	Watches        *hbasemodel.Watches
	Traffic        *hbasemodel.Traffic
	PolledAt       time.Time
	MissingReasons MissingReasons
	// Silence lists the findings that do not count. See CheckSilence.
	Silence []string
	// Restore returns the steps that take the quorum back to a zxid of its history. It is nil if there is no history.
	Restore func(zxid int64) string
}

// Sink is a cluster of this quorum that has the parent znode of a peer's cluster key, and no region server.
type Sink struct {
	Parent string
	// Here means that the cluster key is known to name this quorum. Reported means that the cluster has a critical
	// finding of its own.
	Here, Reported bool
}

// MissingReasons has the reasons why parts of an Input are missing.
type MissingReasons struct {
	Sessions, Watches, Traffic string
	// Probes is why the Snapshot has no probe results. The default reason is that the checks are turned off.
	Probes string
}

// EventWindow is how far back an Input's events go.
const EventWindow = time.Hour

// UsesEvent reports whether any rule uses events of that kind.
func UsesEvent(kind hbasemodel.EventKind) bool {
	return kind == hbasemodel.ClusterIDChanged || kind == hbasemodel.MetaLost
}

// fact is a bit set of the kinds of data that a rule may need, and that are not always available.
type fact uint16

const (
	sessions fact = 1 << iota
	watches
	traffic
	departures
	probes
	// These are parts of the probes. A rule that lacks one adds it to evaluation.lacked.
	masterAnswer
	procedureList
	regionCounts
	metaRows
	writeProgress
	serverReports
	// readable stands for the znodes that ACLs can hide.
	readable
)

var facts = []fact{sessions, watches, traffic, departures, probes}

// missing returns why a fact is not known, or "" if it is known.
func (c *Input) missing(f fact) string {
	var why string
	known := false
	switch f {
	case sessions:
		known, why = c.Sessions != nil, c.MissingReasons.Sessions
	case watches:
		known, why = c.Watches != nil, c.MissingReasons.Watches
	case traffic:
		known, why = c.Traffic != nil, c.MissingReasons.Traffic
	case probes:
		if c.Members != nil || c.Snapshot.Probes != nil || !c.Snapshot.Cluster.HasHBase() {
			return ""
		}
		return cmp.Or(c.MissingReasons.Probes, "HBase checks are turned off")
	case departures:
		known = c.About.KeepsDepartures
		if c.About.Kind != "" {
			why = "the quorum does not report why servers left"
		}
	}
	if known {
		return ""
	}
	return cmp.Or(why, "the quorum has not been asked yet")
}

// unknown returns all facts that are not known.
func (c *Input) unknown() (all fact) {
	for _, f := range facts {
		if c.missing(f) != "" {
			all |= f
		}
	}
	return all
}

// evaluation is an Input with the indexes that several rules share, and the state of the rule that is running.
type evaluation struct {
	*Input
	t        Thresholds
	parent   string
	probes   *hbasemodel.Probes // never nil
	sessions map[hbasemodel.SessionID]*hbasemodel.Session
	servers  map[payload.ServerName]*hbasemodel.RegionServer
	masters  []*hbasemodel.Master // the active one first, if there is one
	// down are the region servers that have failed and are still expected back, the latest first.
	down []*hbasemodel.Leaver
	// byAddress and multiHost are computed on first use.
	byAddress map[string]payload.ServerName
	multiHost *bool
	// found and skipped are the results of the current rule, and lacked has the facts that it needed and did not get.
	// Evaluator.apply resets all three.
	found   []finding
	skipped []NotExamined
	lacked  fact
	// silence has the names for which the current rule is silenced. forSilenced is set during its second run, which
	// looks for exactly those.
	silence     SilencedNames
	forSilenced bool
	// unmatched are the names in silence that have matched nothing so far.
	unmatched SilencedNames
}

// finding is what a rule has found about one subject.
type finding struct {
	// affected is how many things the message counts, if that can change while the finding lasts.
	affected int

	subject string
	// aliases are further servers and tables by which the finding can be silenced. merged means that the finding covers
	// many subjects, and that the rule has already filtered them with evaluation.wants.
	aliases []string
	merged  bool
	// summary is the first sentence, without its period. It may become the headline, so it has few words, and leaves
	// causes and lists to detail. Each sentence of detail begins with a space.
	summary, detail string
	// groupText replaces check.groupText if all findings of the rule have the same one.
	groupText string
	// since is when the condition began. The zero time means when it was first seen.
	since time.Time
	// severity and hold override the rule's Severity and For, unless they are zero.
	severity Severity
	hold     time.Duration
	// early is the severity until the finding has lasted for hold. If it is empty, the finding is pending until then.
	early Severity
	// stale means that the finding is carried over from an earlier evaluation.
	stale bool
	// advice replaces the rule's, unless it is empty.
	advice string
	znodes []string
	// causeCluster is as in Anomaly.
	causeCluster string
}

// paths returns the znodes of a finding, without empty paths. Data that the master has reported has no znode.
func (f *finding) paths() []string {
	return slices.DeleteFunc(slices.Clone(f.znodes), func(path string) bool { return path == "" })
}

func newEvaluation(c *Input, t Thresholds) *evaluation {
	if c.Members != nil {
		return &evaluation{Input: c, t: t}
	}
	x := &evaluation{
		Input: c, t: t, parent: c.Snapshot.Cluster.Parent, probes: cmp.Or(c.Snapshot.Probes, &hbasemodel.Probes{}),
		sessions: make(map[hbasemodel.SessionID]*hbasemodel.Session, len(c.Sessions)),
		servers:  make(map[payload.ServerName]*hbasemodel.RegionServer, len(c.Snapshot.RegionServers.Rows)),
	}
	if a := c.Snapshot.Masters.Active; a != nil {
		x.masters = append(x.masters, a)
	}
	x.masters = append(x.masters, c.Snapshot.Masters.Backups...)
	for _, s := range c.Sessions {
		x.sessions[s.ID] = s
	}
	for _, r := range c.Snapshot.RegionServers.Rows {
		x.servers[r.Server] = r
	}
	stopped := func(l *hbasemodel.Leaver) bool { return !l.Failed() }
	x.down = slices.DeleteFunc(serverstate.Missing(c.Snapshot, c.Now), stopped)
	return x
}

func (x *evaluation) add(f finding) {
	if f.merged || x.wants(append(f.aliases, f.subject)...) {
		x.found = append(x.found, f)
	}
}

// wants reports whether a subject with these names belongs to this run of the rule. A rule with a silence runs twice:
// once for the findings that count, and once for the silenced ones.
func (x *evaluation) wants(names ...string) bool {
	for _, subject := range names {
		x.unmatched = slices.DeleteFunc(x.unmatched, func(name string) bool { return SilenceMatches(name, subject) })
	}
	return slices.ContainsFunc(names, x.silence.Has) == x.forSilenced
}

// markLacking notes that the current rule lacks a fact, if absent is true.
func (x *evaluation) markLacking(f fact, absent bool) {
	if absent {
		x.lacked |= f
	}
}

// lacks reports whether a fact is missing. If so, it also notes that this part of the rule could not be evaluated.
func (x *evaluation) lacks(f fact, part string) bool {
	reason := x.missing(f)
	x.markLacking(f, reason != "")
	x.skip(part, reason)
	return reason != ""
}

// skip notes that a part of the rule could not be evaluated, or the whole rule if part is empty. It does nothing if
// reason is empty.
func (x *evaluation) skip(part, reason string) {
	if reason != "" {
		x.skipped = append(x.skipped, NotExamined{Part: part, Reason: reason})
	}
}

// recent reports whether something happened less than d ago.
func (x *evaluation) recent(at time.Time, d time.Duration) bool { return x.Now.Sub(at) < d }

// path returns the full path of a znode below the cluster's parent.
func (x *evaluation) path(rel string) string { return strings.TrimSuffix(x.parent, "/") + "/" + rel }

// liveSession returns a session, or nil if it has ended or is known to be disconnected. An hquorum server knows the
// connections of only its own clients.
func (x *evaluation) liveSession(id hbasemodel.SessionID) *hbasemodel.Session {
	s := x.sessions[id]
	if s == nil || s.Told() && !s.Connected {
		return nil
	}
	return s
}

// expiryDelay returns how long a session and its znodes can outlive a dead process. It is 0 if the session is known to
// be connected, because its process then runs.
func (x *evaluation) expiryDelay(id hbasemodel.SessionID) time.Duration {
	s := x.sessions[id]
	switch {
	case s == nil:
		return x.t.LongestTimeout
	case s.Connected:
		return 0
	}
	return millis(s.TimeoutMs) + x.t.NoOwner
}

// replaced reports whether a later process runs at the address of each of these servers.
func (x *evaluation) replaced(names []string) bool {
	for _, name := range names {
		if s, err := payload.ParseServerName(name); err != nil || x.latestAt(s).StartCode <= s.StartCode {
			return false
		}
	}
	return len(names) > 0
}

// liveServers returns the live masters and region servers whose names are known.
func (x *evaluation) liveServers() []payload.ServerName {
	all := make([]payload.ServerName, 0, len(x.masters)+len(x.servers))
	for _, m := range x.masters {
		all = append(all, m.Server)
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		all = append(all, r.Server)
	}
	return slices.DeleteFunc(all, func(s payload.ServerName) bool { return s.Host == "" })
}

// latestAt returns the latest live process at the address of a server, or the zero value if there is none.
func (x *evaluation) latestAt(at payload.ServerName) payload.ServerName {
	key := func(s payload.ServerName) string { return strings.ToLower(s.Address()) }
	if x.byAddress == nil {
		x.byAddress = make(map[string]payload.ServerName, len(x.servers))
		for _, s := range x.liveServers() {
			if s.StartCode > x.byAddress[key(s)].StartCode {
				x.byAddress[key(s)] = s
			}
		}
	}
	return x.byAddress[key(at)]
}

// hbaseRuns reports whether HBase has been neither shut down nor deleted.
func (x *evaluation) hbaseRuns() bool {
	c := x.Snapshot.Cluster
	return c.Up || !c.HasHBase() && !c.Deleted()
}

// belongsToJob reports whether no HBase has used the parent znode. It then belongs to a job, or to a consumer that
// poses as a replication peer. Only a consumer has an id without being an HBase.
func (x *evaluation) belongsToJob() bool {
	c := x.Snapshot.Cluster
	return !c.HasHBase() && !c.Deleted() && (!c.Java || c.IDOrigin != nil)
}

// justStarted reports whether the cluster came up a short while ago, and may not be ready yet.
func (x *evaluation) justStarted() bool {
	since := x.Snapshot.Cluster.UpSince
	if a := x.Snapshot.Masters.Active; a != nil && x.Snapshot.Cluster.Up && since.IsZero() { // ACLs hide the time
		since = a.Since
	}
	return x.recent(since, x.t.Starting)
}

// isLive reports whether a process is registered as the active master, a backup master or a region server.
func (x *evaluation) isLive(s payload.ServerName) bool {
	return x.servers[s] != nil ||
		slices.ContainsFunc(x.masters, func(m *hbasemodel.Master) bool { return m.Server == s })
}

// fromOtherHost reports whether a session's client is on another host than the server that it claims to be. It is false
// if that is uncertain: a name may resolve to any address, and a host may have an IPv4 address, an IPv6 address and
// loopback addresses.
func fromOtherHost(s *hbasemodel.Session, server payload.ServerName) bool {
	if s == nil || s.Address == "" {
		return false
	}
	client, err1 := netip.ParseAddr(hostOf(s.Address))
	host, err2 := netip.ParseAddr(server.Host)
	if err1 != nil || err2 != nil {
		return false
	}
	client, host = client.Unmap().WithZone(""), host.Unmap().WithZone("")
	switch {
	case client == host, client.IsLoopback() && host.IsLoopback():
		return false
	case !host.IsLoopback() && (client.IsLoopback() || client.Is4() != host.Is4()):
		return false
	}
	return true
}

// hostOf returns the host of host:port.
func hostOf(address string) string {
	if i := strings.LastIndexByte(address, ':'); i >= 0 && (strings.Count(address, ":") == 1 || address[0] == '[') {
		address = address[:i]
	}
	return strings.Trim(address, "[]")
}

// maxBuffer returns jute.maxbuffer in bytes. The clients are assumed to have the quorum's setting.
func (x *evaluation) maxBuffer() int64 { return int64(cmp.Or(x.About.MaxBuffer, x.t.Buffer)) }

// skipHidden skips a rule if ACLs hide znodes that it reads, so that the rule cannot mistake them for missing or empty
// ones.
func (x *evaluation) skipHidden(rule string) {
	if x.Members != nil || len(x.Snapshot.Cluster.Hidden) == 0 {
		return
	}
	if x.readsHidden(rule) {
		x.markLacking(readable, true)
		x.skip("", serverstate.DescribeUnread(x.Snapshot.Cluster))
	}
}

func (x *evaluation) readsHidden(rule string) bool {
	s := x.Snapshot
	servers, queues := s.RegionServers.Keeping.Hidden, s.Replication.Queues.Keeping.Hidden
	switch rule {
	case "M7", "M9":
		return s.Cluster.Counts.BackupMastersUnknown
	case "R1", "R3", "R4", "R8", "R13", "A3", "A4", "A5":
		return servers
	case "T1", "T2", "T3":
		return servers || s.Meta.Keeping.Hidden
	case "T4":
		return s.Tables.Keeping.Hidden
	case "D1":
		return servers || s.Draining.Keeping.Hidden
	case "S1":
		return servers || s.SplitTasks.Keeping.Hidden
	case "S2":
		return servers || s.Procedures.Keeping.Hidden
	case "P1", "P4", "P5", "P7":
		return servers || queues
	case "P2", "P3":
		return queues || s.Replication.Peers.Keeping.Hidden
	case "P6", "P8":
		return s.Replication.Peers.Keeping.Hidden
	case "L1":
		return s.Maintenance.Keeping.Hidden
	case "L2":
		return servers || s.TableLocks.Keeping.Hidden
	case "L3":
		return slices.Contains(s.Cluster.Hidden, "balancer")
	}
	return false
}
