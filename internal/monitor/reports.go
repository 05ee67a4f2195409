package monitor

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file answers from the region servers' reports to their master: whether replication keeps up, and how busy the
// regions are.

// Peers returns the status of a cluster's replication peers. A visitor sees all figures, as with other counts, but not
// the ID of a protected peer. The only error is hbasemodel.ErrNoCluster.
func (l *Monitor) Peers(parent string) ([]hbasemodel.PeerStatus, error) {
	visible, err := l.model.Replication(parent)
	if err != nil {
		return nil, err
	}
	whole, err := l.base.model.Snapshot(parent)
	if err != nil {
		return nil, err
	}
	all := whole.PeerStatuses(l.Now())
	for i, p := range all {
		if !slices.ContainsFunc(visible.Peers.Rows, func(row *hbasemodel.Peer) bool { return row.ID == p.ID }) {
			all[i].ID = fmt.Sprintf("(hidden %d)", i+1)
		}
	}
	return all, nil
}

// RegionLoads returns the regions that f selects. If they are not known, the view's Keeping says why. The only error is
// hbasemodel.ErrNoCluster.
func (l *Monitor) RegionLoads(
	ctx context.Context, parent string, f sourceapi.RegionFilter,
) (*hbasemodel.View[hbasemodel.RegionLoad], error) {
	s, err := l.model.Snapshot(parent)
	if err != nil {
		return nil, err
	}
	v := &hbasemodel.View[hbasemodel.RegionLoad]{Observed: s.RegionServers.Observed}
	why := "the master has not reported the regions of " + cmp.Or(f.Table, strings.Join(f.Servers, ", "))
	switch reports := s.Probes.CurrentReports(l.Now()); {
	case l.visitor && l.model.Secrecy(parent).Answers:
		v.Keeping.Hidden, why = true, "the regions are "+textfmt.HiddenFromVisitors+"; "+textfmt.VisitorAdvice()
	case l.IsPast():
		why = "the history does not record the load of regions"
	case s.Probes == nil && !l.hasProber():
		why = "the load of regions is not known, because HBase checks are turned off"
	case reports == nil:
	case reports.Regions != nil:
		v.Rows = f.Select(reports)
	case l.o.PeerStatus != nil:
		v.Rows = l.o.PeerStatus.RegionLoads(ctx, parent, f)
		reported := func(server string) bool { _, is := reports.Servers[server]; return is }
		if f.Table != "" || slices.ContainsFunc(f.Servers, reported) {
			why = "only the member that runs the checks knows the regions, and it has not answered: ask another member"
		}
	}
	if v.Keeping.Availability = hbasemodel.Kept; v.Rows == nil {
		v.Keeping.Availability, v.Keeping.Reason = hbasemodel.NotKept, why
	}
	return v, nil
}

// downSinks returns, by stalled peer, the clusters of this quorum that are down and that its cluster key may name.
func (l *Monitor) downSinks(x *doctor.Input) (all map[string]doctor.Sink) {
	reports := x.Snapshot.Probes.CurrentReports(x.Now)
	for _, peer := range x.Snapshot.Replication.Peers.Rows {
		if reports == nil || !reports.Peers[peer.ID].Stalled {
			continue
		}
		hosts, parent := splitClusterKey(peer.ClusterKey)
		sink, err := l.model.Cluster(parent)
		if err != nil || parent == x.Snapshot.Cluster.Parent || sink.Counts.RegionServers > 0 || len(sink.Hidden) > 0 {
			continue
		}
		if all == nil {
			all = map[string]doctor.Sink{}
		}
		found := l.evaluations.latest(parent)
		all[peer.ID] = doctor.Sink{
			Parent: parent, Here: l.namesQuorum(hosts, x.About),
			Reported: found != nil && doctor.Count(found.Rows).Critical > 0,
		}
	}
	return all
}

// splitClusterKey returns the servers and the parent znode in a key such as zk1,zk2:2181:/hbase or
// hbase+zk://zk1:2181,zk2:2181/hbase.
func splitClusterKey(key string) (servers []string, parent string) {
	list, parent, _ := strings.Cut(strings.TrimPrefix(key, "hbase+zk://"), "/")
	servers = strings.Split(strings.TrimSuffix(list, ":"), ",")
	parent, _, _ = strings.Cut(parent, "?")
	return servers, "/" + parent
}

// namesQuorum reports whether one of these host:port is known to be a server of this quorum.
func (l *Monitor) namesQuorum(servers []string, about hbasemodel.About) bool {
	own := slices.Clone(about.Servers)
	if l.o.PeerStatus != nil {
		for _, m := range l.o.PeerStatus.Membership().Members {
			if _, port, err := net.SplitHostPort(m.ClientAddress); err == nil {
				own = append(own, m.ClientAddress, net.JoinHostPort(m.Name, port))
			}
		}
	}
	return slices.ContainsFunc(servers, func(server string) bool {
		return slices.ContainsFunc(own, func(ours string) bool { return sameServer(server, ours) })
	})
}

// sameServer compares two host:port. A name without a domain matches that name in any domain. All names of loopback and
// of the wildcard address match each other.
func sameServer(a, b string) bool {
	split := func(address string) (name, domain, port string) {
		host, port, _ := net.SplitHostPort(strings.ToLower(address)) // both are empty on failure
		switch ip, err := netip.ParseAddr(host); {
		case host == "" || ip.IsLoopback() || ip.IsUnspecified():
			host = "localhost"
		case err != nil:
			host, domain, _ = strings.Cut(host, ".")
		}
		return host, domain, port
	}
	nameA, domainA, portA := split(a)
	nameB, domainB, portB := split(b)
	return nameA == nameB && portA == portB && (domainA == domainB || domainA == "" || domainB == "")
}
