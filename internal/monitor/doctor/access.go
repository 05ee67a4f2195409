package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// access are the rules about who may and who wants to reach the cluster.
func access(t Thresholds) []Rule {
	return []Rule{
		{
			ID: "Z1", Name: "znode-parent-mismatch", Severity: Warning, outage: cannotCause,
			When: figures("In the last %v, a client asked for HBase's znodes under a parent that has no cluster.",
				t.Recent),
			Explanation: "A client looks for a cluster under a parent znode that does not exist. Its " +
				"zookeeper.znode.parent differs from the cluster's, such as /hbase-unsecure instead of /hbase. It " +
				"waits until it gives up, and does not say why.",
			Advice: "Set zookeeper.znode.parent in the client's hbase-site.xml to $PARENT, or put the cluster's " +
				"hbase-site.xml on its classpath. If a replication peer names that parent, check its cluster key, " +
				"and whether that cluster runs." + endsAfter(t.Recent),
			look: &look{needs: attempts, check: mismatches},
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
			look: &look{check: mixedAccess},
		},
		{
			ID: "Z3", Name: "servers-locked-out", Severity: Warning, outage: canCause,
			When: "hquorum has refused the login of a master or region server, by SASL or TLS.",
			Explanation: "A server that cannot log in loses its session and its znode, even if its process runs " +
				"on. A new process is refused for the same reason, and exits.",
			Advice: textfmt.ServeFlags(loginAdvice),
			look:   &look{needs: attempts, check: refusedServers},
		},
	}
}

func mismatches(x *examination) {
	type lost struct {
		count     int
		hbase     bool // some of it is asked for by clients of HBase only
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
		l.hbase = l.hbase || name != "master" // whoever elects a leader, as `hquorum elect` does, looks for that alone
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
			subject: root, znodes: few(l.paths),
			summary: fmt.Sprintf("%s looked for HBase under %s (%s), but this cluster is under %s",
				some(l.addresses), root, textfmt.Times(l.count), x.parent),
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

// wrongParent splits the path that a client has missed. root is empty unless it is a parent without a cluster.
func (x *examination) wrongParent(m hbasemodel.Miss) (root, name string) {
	at := strings.LastIndexByte(m.Path, '/')
	root, name = m.Path[:max(at, 0)], m.Path[at+1:]
	if slices.Contains(x.Parents, root) || root == x.parent {
		return "", name
	}
	return root, name
}

// strayServer returns a client that has looked for a master under a wrong parent, from about a time on, or nil. That is
// all that the quorum sees of a region server with that parent.
func (x *examination) strayServer(since time.Time) *hbasemodel.Miss {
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

func mixedAccess(x *examination) {
	if x.Snapshot.Cluster.Deleted() {
		return
	}
	x.skip("the ACLs of hidden znodes", serverstate.Unread(x.Snapshot.Cluster))
	switch x.Snapshot.Cluster.Access {
	case hbasemodel.AccessMixed:
		var paths []string
		for _, o := range x.Snapshot.Cluster.AccessOrigins {
			paths = append(paths, o.Path)
		}
		x.add(finding{
			subject: x.parent, znodes: paths,
			summary: fmt.Sprintf("Most znodes of the cluster have other ACLs than these: %s", some(paths)),
		})
	case hbasemodel.AccessOpen, hbasemodel.AccessSecured:
	default:
		x.skip("", "the quorum does not report the ACLs of znodes")
	}
}
