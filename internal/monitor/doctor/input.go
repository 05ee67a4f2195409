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

// Input is all that is known of one cluster, or of the quorum itself, at one moment.
type Input struct {
	Now      time.Time
	Snapshot *hbasemodel.Snapshot
	// Members makes this a case of the quorum itself, to which MemberRules apply. It then uses only Now, Silence and
	// Traffic.
	Members *membership.Membership
	// Events are the cluster's, those that Remembers says yes to, of the last
	// Memory.
	Events []hbasemodel.Event
	// Parents are those of all clusters of the quorum.
	Parents []string
	About   hbasemodel.About

	// Sessions, Watches and Traffic are what the quorum said at Asked, nil where it
	// did not; Untold says why. Of the sessions the roles are filled in.
	Sessions []*hbasemodel.Session
	Watches  *hbasemodel.Watches
	Traffic  *hbasemodel.Traffic
	Asked    time.Time
	Untold   Untold
	// Silence lists the findings that do not count. See CheckSilence.
	Silence []string
	// Restore returns the steps that take the quorum back to a zxid of its history. It is nil if there is no history.
	Restore func(zxid int64) string
}

// Untold says why something is not known.
type Untold struct {
	Sessions, Watches, Traffic string
	// Probes says why the Snapshot has none. The default is that the checks are turned off.
	Probes string
}

// Memory is how far back a Input's events go.
const Memory = time.Hour

// Remembers says whether rules look at events of that kind.
func Remembers(kind hbasemodel.EventKind) bool { return kind == hbasemodel.ClusterIDChanged }

// fact is something that not every quorum tells, or several of them.
type fact uint16

const (
	sessions fact = 1 << iota
	watches
	attempts
	departures
	probes
	// These are parts of the probes. A rule that misses one calls without.
	masterAnswer
	procedureList
	census
	metaRows
	writeProgress
	// readable stands for the znodes that ACLs can hide.
	readable
)

var facts = []fact{sessions, watches, attempts, departures, probes}

// missing gives why a fact is not known, empty if it is.
func (c *Input) missing(f fact) string {
	var why string
	known := false
	switch f {
	case sessions:
		known, why = c.Sessions != nil, c.Untold.Sessions
	case watches:
		known, why = c.Watches != nil, c.Untold.Watches
	case attempts:
		known, why = c.Traffic != nil, c.Untold.Traffic
	case probes:
		if c.Members != nil || c.Snapshot.Probes != nil || !c.Snapshot.Cluster.HasHBase() {
			return ""
		}
		return cmp.Or(c.Untold.Probes, "HBase checks are turned off")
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

// unknown gives all facts that are not known.
func (c *Input) unknown() (all fact) {
	for _, f := range facts {
		if c.missing(f) != "" {
			all |= f
		}
	}
	return all
}

// examination is a Input with what several rules look up in it.
type examination struct {
	*Input
	t        Thresholds
	parent   string
	probes   *hbasemodel.Probes // never nil
	sessions map[hbasemodel.SessionID]*hbasemodel.Session
	servers  map[payload.ServerName]*hbasemodel.RegionServer
	masters  []*hbasemodel.Master // the active one first, if there is one
	// down are the region servers that have failed and are still missed, the latest first.
	down []*hbasemodel.Leaver
	// byAddress and spans are filled when they are first needed.
	byAddress map[string]payload.ServerName
	spans     *bool
	// found and skipped are what the rule at work has said, lacked is what it has asked
	// for in vain.
	found   []finding
	skipped []NotExamined
	lacked  fact
	// silence is that of the rule at work. muted means that it now looks for what is silenced.
	silence SilencedNames
	muted   bool
	// unmatched are the names of silence that have matched nothing so far.
	unmatched SilencedNames
}

// finding is what a rule says of one subject.
type finding struct {
	// extent is how many things the message counts, if that can change while the problem lasts.
	extent int

	subject string
	// about are further servers and tables for which the finding can be silenced. merged means that it covers many, of
	// which the rule has left out those that the examination does not want.
	about  []string
	merged bool
	// summary is the first sentence, without its period. Each sentence of detail begins with a space.
	summary, detail string
	// together replaces the rule's, if all its findings have the same.
	together string
	// since is when it began, the zero time for when it is first seen.
	since time.Time
	// severity and hold are the rule's if they are zero.
	severity Severity
	hold     time.Duration
	// early is its severity until it has held. Without one it is pending until then.
	early Severity
	// stale means that it is carried over from an earlier examination.
	stale bool
	// advice replaces the rule's, unless it is empty.
	advice string
	znodes []string
}

// paths returns the znodes of a finding. What the master has reported has none.
func (f *finding) paths() []string {
	return slices.DeleteFunc(slices.Clone(f.znodes), func(path string) bool { return path == "" })
}

func newExamination(c *Input, t Thresholds) *examination {
	if c.Members != nil {
		return &examination{Input: c, t: t}
	}
	x := &examination{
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

func (x *examination) add(f finding) {
	if f.merged || x.wants(append(f.about, f.subject)...) {
		x.found = append(x.found, f)
	}
}

// wants reports whether something with these names belongs to this run of the rule. A rule with a silence runs twice:
// for what counts, and for what is silenced.
func (x *examination) wants(names ...string) bool {
	for _, subject := range names {
		x.unmatched = slices.DeleteFunc(x.unmatched, func(name string) bool { return SilenceMatches(name, subject) })
	}
	return slices.ContainsFunc(names, x.silence.Has) == x.muted
}

// without notes that the rule at work has to do without a fact, if that is absent.
func (x *examination) without(f fact, absent bool) {
	if absent {
		x.lacked |= f
	}
}

// lacks says whether a fact is not known, and that this part of the rule could not be
// examined then.
func (x *examination) lacks(f fact, part string) bool {
	reason := x.missing(f)
	x.without(f, reason != "")
	x.skip(part, reason)
	return reason != ""
}

// skip says that a part of the rule could not be examined, all of it if part is
// empty.
func (x *examination) skip(part, reason string) {
	if reason != "" {
		x.skipped = append(x.skipped, NotExamined{Part: part, Reason: reason})
	}
}

// recent says whether something happened less than d ago.
func (x *examination) recent(at time.Time, d time.Duration) bool { return x.Now.Sub(at) < d }

// path gives the path of a znode of the cluster.
func (x *examination) path(rel string) string { return strings.TrimSuffix(x.parent, "/") + "/" + rel }

// living gives a session that is there and whose connection is not known to be
// gone. A shim knows the connections of its own clients only.
func (x *examination) living(id hbasemodel.SessionID) *hbasemodel.Session {
	s := x.sessions[id]
	if s == nil || s.Told() && !s.Connected {
		return nil
	}
	return s
}

// lingers gives how long a process may be dead before its session ends, and its znodes with it. It
// is 0 for one that is known to be connected, and so to run.
func (x *examination) lingers(id hbasemodel.SessionID) time.Duration {
	s := x.sessions[id]
	switch {
	case s == nil:
		return x.t.LongestTimeout
	case s.Connected:
		return 0
	}
	return millis(s.TimeoutMs) + x.t.NoOwner
}

// replaced says that a later process runs at the address of each of these servers.
func (x *examination) replaced(names []string) bool {
	for _, name := range names {
		if s, err := payload.ParseServerName(name); err != nil || x.latest(s).StartCode <= s.StartCode {
			return false
		}
	}
	return len(names) > 0
}

// listed returns the live masters and region servers whose names are known.
func (x *examination) listed() []payload.ServerName {
	all := make([]payload.ServerName, 0, len(x.masters)+len(x.servers))
	for _, m := range x.masters {
		all = append(all, m.Server)
	}
	for _, r := range x.Snapshot.RegionServers.Rows {
		all = append(all, r.Server)
	}
	return slices.DeleteFunc(all, func(s payload.ServerName) bool { return s.Host == "" })
}

// latest returns the latest live process at the address of a server, the zero value if there is none.
func (x *examination) latest(at payload.ServerName) payload.ServerName {
	key := func(s payload.ServerName) string { return strings.ToLower(s.Address()) }
	if x.byAddress == nil {
		x.byAddress = make(map[string]payload.ServerName, len(x.servers))
		for _, s := range x.listed() {
			if s.StartCode > x.byAddress[key(s)].StartCode {
				x.byAddress[key(s)] = s
			}
		}
	}
	return x.byAddress[key(at)]
}

// runs says that HBase has been neither shut down nor deleted.
func (x *examination) runs() bool {
	c := x.Snapshot.Cluster
	return c.Up || !c.HasHBase() && !c.Deleted()
}

// starts says that the cluster came up a short while ago, and may not be ready yet.
func (x *examination) starts() bool {
	since := x.Snapshot.Cluster.UpSince
	if a := x.Snapshot.Masters.Active; a != nil && x.Snapshot.Cluster.Up && since.IsZero() { // ACLs hide the time
		since = a.Since
	}
	return x.recent(since, x.t.Starting)
}

// lives says whether a process of that name is in office, waits for it or serves.
func (x *examination) lives(s payload.ServerName) bool {
	return x.servers[s] != nil || slices.ContainsFunc(x.masters, func(m *hbasemodel.Master) bool { return m.Server == s })
}

// elsewhere says that a session's client is on another host than the server that
// it claims to be. It is false where that stays open: a name may stand for any
// address, and a host may have one of IPv4, one of IPv6, and those of loopback.
func elsewhere(s *hbasemodel.Session, server payload.ServerName) bool {
	if s == nil {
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

// hostOf gives the host of host:port.
func hostOf(address string) string {
	if i := strings.LastIndexByte(address, ':'); i >= 0 && (strings.Count(address, ":") == 1 || address[0] == '[') {
		address = address[:i]
	}
	return strings.Trim(address, "[]")
}

// buffer is jute.maxbuffer in bytes. The clients are assumed to have the quorum's setting.
func (x *examination) buffer() int64 { return int64(cmp.Or(x.About.MaxBuffer, x.t.Buffer)) }

// skipHidden skips a rule if ACLs hide znodes that it reads, so that it cannot take them for missing or empty.
func (x *examination) skipHidden(rule string) {
	if x.Members != nil || len(x.Snapshot.Cluster.Hidden) == 0 {
		return
	}
	if x.readsHidden(rule) {
		x.without(readable, true)
		x.skip("", serverstate.Unread(x.Snapshot.Cluster))
	}
}

func (x *examination) readsHidden(rule string) bool {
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
	case "P6":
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
