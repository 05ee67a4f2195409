package peerstatus

import (
	"slices"

	"github.com/hquorum/hquorum/api/membership"
)

// viewpoint describes the server that counts the members.
type viewpoint struct {
	embedded  bool // each member has an etcd of its own
	standby   bool // a ZooKeeper serves the tree
	healthy   bool // it answers its clients
	suspended bool // it has disconnected them
}

// countMembers decides which members count as up, and how many more may fail. Every command and page shows its result.
// Before the call, Up only means that a member responds, and Survives applies only to an external etcd.
func countMembers(m *membership.Membership, from viewpoint) {
	counts := func(o membership.Member) bool { // with an etcd of its own, it votes even without a client port
		return o.Condition.State == membership.Serving && (from.embedded || !o.Condition.Has(membership.NoPort))
	}
	serves := func(o membership.Member) bool { return counts(o) && !o.Condition.Has(membership.MissedRound) }
	ready := func(o membership.Member) bool { return serves(o) && !o.Condition.Has(membership.Unready) }
	full := func(o membership.Member) bool { return o.Up && o.Condition.Has(membership.Full) }

	majority := survives(m, from.embedded) >= 0
	etcdWorks := majority
	if !from.embedded { // this server may be the one that is cut off
		majority = majority || slices.ContainsFunc(m.Members, ready)
		etcdWorks = slices.ContainsFunc(m.Members, serves)
	}
	switch {
	case from.standby, len(m.Members) == 1:
	case etcdWorks:
		for i, member := range m.Members {
			m.Members[i].Up = counts(member)
		}
	default: // no member is at fault, so it is more useful to show which ones respond
		m.Survives = min(m.Survives, 0)
	}
	m.Survives = survives(m, from.embedded)
	if slices.ContainsFunc(m.Members, full) {
		m.Survives = min(m.Survives, 0) // writes already fail
	}
	// A server that serves has a majority, whatever the polls show. If enough members are there, another one that
	// serves proves it, too, and a server that only waits for them has no evidence to the contrary.
	if from.healthy || majority && (m.Present() > 0 || !from.suspended) {
		m.Survives = max(m.Survives, 0)
	}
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
