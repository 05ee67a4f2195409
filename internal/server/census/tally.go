package census

import (
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/membership"
)

// viewpoint describes the server that counts the members.
type viewpoint struct {
	embedded  bool // each member has an etcd of its own
	standby   bool // a ZooKeeper serves the tree
	healthy   bool // it answers its clients
	suspended bool // it has disconnected them
}

// tally decides which members count, and how many more may fail. All screens show its answer. In m, Up only means that
// a member answers, and Survives is the figure of an external etcd alone.
func tally(m membership.Membership, from viewpoint) membership.Membership {
	counts := func(member membership.Member) bool {
		votes := from.embedded // even without a client port
		return member.Up && member.Problem == "" && (votes || member.PortProblem == "")
	}
	serves := func(member membership.Member) bool { return counts(member) && member.Version != "" } // and has reported
	ready := func(member membership.Member) bool { return serves(member) && member.Unready == "" }

	majority := survives(&m, from.embedded) >= 0
	etcdWorks := majority
	if !from.embedded { // this server may be the one that is cut off
		majority = majority || slices.ContainsFunc(m.Members, ready)
		etcdWorks = slices.ContainsFunc(m.Members, serves)
	}
	m.Members = slices.Clone(m.Members)
	switch {
	case from.standby, len(m.Members) == 1:
	case etcdWorks:
		for i, member := range m.Members {
			m.Members[i].Up = counts(member)
		}
	default: // no member is to blame, and it is more useful to know who answers
		m.Survives = min(m.Survives, 0)
	}
	m.Survives = survives(&m, from.embedded)
	if slices.ContainsFunc(m.Members, func(m membership.Member) bool { return m.Up && m.Full }) {
		m.Survives = min(m.Survives, 0) // it fails already
	}
	// A server that serves has a majority, whatever the polls say. If enough members are there, another one that serves
	// proves it, too, and a server that only waits for them has no evidence to the contrary.
	if from.healthy || majority && (m.Present() > 0 || !from.suspended) {
		m.Survives = max(m.Survives, 0)
	}
	return m
}

// survives returns how many more failures the quorum can survive, or -1. With an external etcd one server is enough,
// and m.Survives must hold the number for etcd alone.
func survives(m *membership.Membership, embedded bool) int {
	if !embedded {
		return min(m.Survives, m.Present()-1)
	}
	voters, up := 0, 0
	for _, member := range m.Members {
		if member.Role == membership.MemberLearner {
			continue
		}
		if voters++; member.Up {
			up++
		}
	}
	if voters == 0 { // etcd has not been asked yet
		return 0
	}
	return max(up-voters/2-1, -1)
}
