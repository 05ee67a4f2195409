package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the rules about access: a wrong parent znode, mixed ACLs and refused logins (Z1 to Z3, Q21 and Q22).

// access returns the rules about clients and servers that cannot find or may not use the cluster.
func access(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "Z1", Name: "znode-parent-mismatch", Severity: Warning, outage: cannotCause,
			When: fillIn("In the last %v, a client asked for HBase's znodes under a parent that has no cluster.",
				t.Recent),
			Explanation: "A client looks for a cluster under a parent znode that does not exist. Its " +
				"zookeeper.znode.parent differs from the cluster's, such as /hbase-unsecure instead of /hbase. It " +
				"waits until it gives up, and does not say why.",
			Advice: "Set zookeeper.znode.parent in the client's hbase-site.xml to $PARENT, or put the cluster's " +
				"hbase-site.xml on its classpath. If a replication peer names that parent, check its cluster key, " +
				"and whether that cluster runs." + endsAfter(t.Recent),
			check: &check{needs: traffic, exceptJobs: true, find: mismatches},
		},
		{
			ID: "Z2", Name: "access-mixed", Severity: Warning, outage: canCause,
			When: "Some znodes of the cluster are open to everybody, and others are protected.",
			Explanation: "Everybody can write some znodes of the cluster, but not the others. This happens when " +
				"security was turned on or off. Servers fail at znodes that they may not write, and znodes that " +
				"everybody may write are not protected.",
			Advice: "To see who has access, run `hquorum zk getAcl PATH`. If HBase's security is on, its user should " +
				"own the znodes. If it is off, they must be open to everybody: protecting them would lock the " +
				"servers out. See \"Securing ZooKeeper Data\" in HBase's manual, and its tool ZKAclReset.",
			check: &check{find: mixedAccess},
		},
		{
			ID: "Z3", Name: "servers-locked-out", Severity: Warning, outage: canCause,
			When: "hquorum has refused the login of a master or region server, by SASL or TLS.",
			Explanation: "A server that cannot log in loses its session and its znode, even if its process runs " +
				"on. A new process is refused for the same reason, and exits.",
			Advice: textfmt.ServeFlags(loginAdvice),
			check:  &check{needs: traffic, find: refusedServers},
		},
	}
}

func mismatches(x *evaluation) {
	type lost struct {
		count     int
		hbase     bool // some of the paths are read only by clients of HBase
		addresses []string
		paths     []string
	}
	roots := map[string]*lost{}
	for _, m := range x.Traffic.Misses {
		root, name := x.wrongParent(m)
		if root == "" || !x.recent(m.Last, x.t.Recent) {
			continue
		}
		l := roots[root]
		if l == nil {
			l = &lost{}
			roots[root] = l
		}
		l.count += m.Count
		l.hbase = l.hbase || name != "master" // a leader election, such as `hquorum elect`, reads only that
		l.paths = append(l.paths, m.Path)
		if !slices.Contains(l.addresses, m.Address) {
			l.addresses = append(l.addresses, m.Address)
		}
	}
	for _, root := range slices.Sorted(maps.Keys(roots)) {
		l := roots[root]
		if !l.hbase || l.count < x.t.Misses {
			continue
		}
		slices.Sort(l.addresses)
		slices.Sort(l.paths)
		f := finding{
			subject: root, znodes: capPaths(l.paths),
			summary: fmt.Sprintf("%s looked for HBase under %s (%s), but this cluster is under %s",
				listSome(l.addresses), root, textfmt.Times(l.count), x.parent),
		}
		for _, p := range x.Snapshot.Replication.Peers.Rows {
			if strings.HasSuffix(p.ClusterKey, root) { // its region servers are the clients
				f.detail += fmt.Sprintf(" Peer %s names it: %s.", p.ID, p.ClusterKey)
				f.znodes = append(f.znodes, p.Origin.Path)
			}
		}
		x.add(f)
	}
}

// wrongParent splits the path of a znode that a client did not find. root is empty unless it is a parent without a
// cluster.
func (x *evaluation) wrongParent(m hbasemodel.Miss) (root, name string) {
	at := strings.LastIndexByte(m.Path, '/')
	root, name = m.Path[:max(at, 0)], m.Path[at+1:]
	if slices.Contains(x.Parents, root) || root == x.parent {
		return "", name
	}
	return root, name
}

// misdirectedClient returns a client that has looked for a master under a wrong parent since about the given time, or
// nil. The quorum sees nothing else of a region server that has the wrong parent.
func (x *evaluation) misdirectedClient(since time.Time) *hbasemodel.Miss {
	if x.Traffic == nil {
		return nil
	}
	for _, m := range x.Traffic.Misses {
		if root, name := x.wrongParent(m); root != "" && name == "master" && since.Sub(m.Last) < x.t.Recent {
			return &m
		}
	}
	return nil
}

func mixedAccess(x *evaluation) {
	if x.Snapshot.Cluster.Deleted() {
		return
	}
	x.skip("the ACLs of hidden znodes", serverstate.DescribeUnread(x.Snapshot.Cluster))
	switch x.Snapshot.Cluster.Access {
	case hbasemodel.AccessMixed:
		var paths []string
		for _, o := range x.Snapshot.Cluster.AccessOrigins {
			paths = append(paths, o.Path)
		}
		x.add(finding{
			subject: x.parent, znodes: paths,
			summary: fmt.Sprintf("Most znodes of the cluster have other ACLs than these: %s", listSome(paths)),
		})
	case hbasemodel.AccessOpen, hbasemodel.AccessSecured:
	default:
		x.skip("", "the quorum does not report the ACLs of znodes")
	}
}

const loginAdvice = "Remove the cause that the message names before you start any server of HBase. hquorum reads " +
	"repaired keytabs and certificates by itself, and --kerberos-auth-to-local admits other realms. Then restart " +
	"the refused programs."

// loginRules are the rules about logins that concern the quorum itself.
var loginRules = []Rule{
	{
		ID: "Q21", Name: "logins-refused", Severity: Warning, outage: canCause,
		When: fillIn("hquorum has refused a client's login by SASL or TLS in the last %v, and servers-locked-out "+
			"(Z3) does not report it. A client without credentials counts only if it had a session, or keeps trying.",
			rejectionAge),
		Explanation: "A refused client cannot use the quorum, and Java's client does not repeat a login by SASL.",
		Advice:      loginAdvice + endsAfter(rejectionAge),
		check:       &check{find: refusedClients},
	},
	{
		ID: "Q22", Name: "doctor-credentials", Severity: Warning, outage: cannotCause,
		When:        "A member cannot read its keytab or certificates for HBase, or the KDC refuses its key.",
		Explanation: "The member serves its clients, but cannot check HBase's servers and regions.",
		Advice: "Repair the file that the message names. hquorum reads a keytab again by itself. After any other " +
			"repair, restart the member.",
		check: ofQuorum(eachMember(func(m membership.Member, _ time.Time) string { return m.CredentialsProblem })),
	},
}

// refusedClients reports all recent refusals as one finding.
func refusedClients(x *evaluation) {
	if all := x.refusedLogins(); len(all) > 0 {
		x.add(loginFinding(all, all, ""))
	}
}

// refusedLogins returns the recent refusals that are worth reporting.
func (x *evaluation) refusedLogins() []hbasemodel.RefusedLogin {
	if x.Traffic == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(x.Traffic.Logins), func(r hbasemodel.RefusedLogin) bool {
		return !x.recent(r.Last, rejectionAge) || serverstate.MayBeScanner(r) || !x.wants(r.Address)
	})
}

// refusedServers is like refusedClients, but fires only if servers of this cluster are among the refused clients.
func refusedServers(x *evaluation) {
	down := slices.Concat(x.down, serverstate.MissingMasters(x.Snapshot, x.Now))
	var names []string
	var theirs []hbasemodel.RefusedLogin
	for _, r := range x.Traffic.Logins {
		if victims := x.lockedOutServers(r, down); len(victims) > 0 && x.wants(append(victims, r.Address)...) {
			names, theirs = append(names, victims...), append(theirs, r)
		}
	}
	if len(theirs) == 0 {
		return
	}
	slices.Sort(names)
	others := slices.DeleteFunc(x.refusedLogins(), func(r hbasemodel.RefusedLogin) bool {
		return slices.Contains(theirs, r)
	})
	x.add(loginFinding(append(others, theirs...), theirs, ", and so locked out "+listSome(slices.Compact(names))))
}

// lockedOutServers returns the servers that are down because of a refusal, and the one whose session it is about to
// end.
func (x *evaluation) lockedOutServers(r hbasemodel.RefusedLogin, down []*hbasemodel.Leaver) (names []string) {
	for _, l := range down {
		if lockedOut(l, r) {
			names = append(names, short(l.Name))
		}
	}
	s := x.sessions[r.Session]
	if s != nil && !s.Connected && x.serverOf(s.ID) != "" && x.recent(r.Last, x.expiryDelay(s.ID)) {
		names = append(names, short(x.serverOf(s.ID)))
	}
	return names
}

// loginFinding counts all refusals, and quotes the reason for the latest one in worst.
func loginFinding(all, worst []hbasemodel.RefusedLogin, outcome string) finding {
	f := finding{subject: "logins", merged: true, since: all[0].First}
	var hosts []string
	for _, r := range all {
		f.affected, hosts = f.affected+r.Count, append(hosts, r.Address)
		if r.First.Before(f.since) {
			f.since = r.First
		}
	}
	slices.Sort(hosts)
	last := slices.MaxFunc(worst, func(a, b hbasemodel.RefusedLogin) int { return a.Last.Compare(b.Last) })
	f.summary = fmt.Sprintf("hquorum refused %s from %s%s",
		count(f.affected, "login", "logins"), listSome(slices.Compact(hosts)), outcome)
	f.detail = " The last reason: " + last.Why + "."
	return f
}

// lockedOut reports whether a refusal has cost a server its session. TLS refuses a client before it names its session,
// so it also counts if a server without a connection timed out while its machine was refused again and again.
func lockedOut(l *hbasemodel.Leaver, r hbasemodel.RefusedLogin) bool {
	// A session gets its full timeout again when another member takes it over.
	if l.Left.Sub(r.Last) > 2*millis(l.TimeoutMs) {
		return false
	}
	if r.Session != 0 {
		return r.Session == l.Session
	}
	expired := l.Cause == hbasemodel.CauseExpired || l.Cause == hbasemodel.CauseShimDied
	return expired && !l.Crashed && l.Connection != hbasemodel.ConnectionOpen &&
		cmp.Or(hostOf(l.Address), l.Server.Host) == r.Address && r.Count > 1 && r.First.Before(l.Left)
}

// loginsExplainLoss reports whether the server whose loss has caused a finding, the latest one, was locked out.
func loginsExplainLoss(x *evaluation, _, effect Anomaly) bool {
	down := x.down
	if effect.Rule == "M2" || effect.Rule == "M9" {
		down = serverstate.MissingMasters(x.Snapshot, x.Now)
	}
	return len(down) > 0 &&
		slices.ContainsFunc(x.Traffic.Logins, func(r hbasemodel.RefusedLogin) bool { return lockedOut(down[0], r) })
}

// loginsExplainSilence reports whether a finding names a server whose session was refused.
func loginsExplainSilence(x *evaluation, _, effect Anomaly) bool {
	return slices.ContainsFunc(x.Traffic.Logins, func(r hbasemodel.RefusedLogin) bool {
		return len(x.lockedOutServers(r, nil)) > 0 && hasSubject(effect, x.serverOf(r.Session))
	})
}
