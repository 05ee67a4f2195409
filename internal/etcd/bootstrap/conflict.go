package bootstrap

import (
	"fmt"
	"slices"
	"strings"
)

// This file handles servers that have the data of different quorums, and explains why a member has no leader.

// otherQuorums returns the replies of servers that have the data of another quorum.
func otherQuorums(self *Handshake, others []Reply) []Reply {
	return filter(others, func(r Reply) bool { return r.HasData() && r.Token == "" && r.Quorum != self.Quorum })
}

func listed(self *Handshake, others []Reply) []Reply {
	return filter(others, func(r Reply) bool { return slices.Contains(self.List, r.Address) })
}

// Conflict returns the reason why a server with data must not start, or "". If its quorum's voters are a majority of
// the list, it waits only for a smaller quorum that serves, which will Yield within a second.
func Conflict(self *Handshake, others []Reply) string {
	if self.HasMajorityOf(self.List) {
		others = filter(others, func(r Reply) bool {
			return r.Handshake != nil && r.Serves && r.sameList(self) && !r.HasMajorityOf(self.List)
		})
	}
	return Foreign(self, listed(self, others))
}

// Yield returns the reason why a running server must stop, or "". The server may have started while it could not
// reach the servers of another quorum. The quorum with a majority of the list stays. If neither has one and both
// serve, the one whose server comes first in the list stays.
func Yield(self *Handshake, others []Reply) string {
	if self.HasMajorityOf(self.List) {
		return ""
	}
	return Conflict(self, filter(others, func(r Reply) bool {
		return r.Handshake != nil && (r.HasMajorityOf(self.List) || r.Serves && r.Address < self.Own())
	}))
}

// Foreign returns a message about the servers that have the data of another quorum, or "" if there are none.
func Foreign(self *Handshake, others []Reply) string {
	if found := otherQuorums(self, others); len(found) > 0 {
		return describeSplit(append(found, Reply{Address: self.Own(), Handshake: self}))
	}
	return ""
}

// WhyLeaderless returns the reason why a member with data has no leader, and whether too many members are missing.
func WhyLeaderless(self *Handshake, others []Reply) (reason string, noMajority bool) {
	if foreign := Foreign(self, others); foreign != "" {
		return foreign, false
	}
	moved := filter(others, func(r Reply) bool {
		return r.HasData() && r.Quorum == self.Quorum && self.hasMember(r.ID) && self.memberAt(r.Address) == nil
	})
	if len(moved) > 0 {
		return fmt.Sprintf("the addresses in --members have changed, and the data directory knows %s at the old ones. "+
			"Change one address at a time. If the old ones are gone, stop all members, run `hquorum member "+
			"survive` on the one that stopped last, and move the data directories of the others aside",
			names(moved)), false
	}
	forked := filter(sameQuorum(self, others), func(r Reply) bool { return self.Past.Forks(r.Past) })
	if len(forked) > 0 {
		return fmt.Sprintf("the quorum needs %d members with the same past, but the data of %s contradicts this "+
			"member's, because a disk was rolled back; start the other members, or stop all of them and run `hquorum "+
			"member survive` on the one whose data you want", self.Voters()/2+1, names(forked)), true
	}
	if self.Serves && self.Votes() {
		return "the quorum has a leader, and this member is catching up; if that takes long, check the disks", false
	}
	missing := filter(others, func(r Reply) bool {
		m := self.memberAt(r.Address)
		return m != nil && m.ID != self.ID && !m.Learner && (r.NotIn(self.Quorum) != "" || r.Hangs())
	})
	if len(missing) == 0 || 2*len(missing) < self.Voters() {
		return "the members are electing a leader", false
	}
	advice := "start the other members"
	if hung := filter(missing, hangs); len(hung) > 0 {
		advice = hangAdvice(hung)
	} else if slices.ContainsFunc(missing, func(r Reply) bool { return r.Handshake != nil }) {
		advice = "if most members have lost their data, stop this one and run `hquorum member survive`"
	}
	return fmt.Sprintf("the quorum needs %d of its %d members, but %s; %s",
		self.Voters()/2+1, self.Voters(), describe(missing), advice), true
}

// quorumIDs returns the distinct quorum identities of holders, in order of appearance.
func quorumIDs(holders []Reply) (all []string) {
	for _, r := range holders {
		if !slices.Contains(all, r.Quorum) {
			all = append(all, r.Quorum)
		}
	}
	return all
}

// describeSplit returns the message for servers that have the data of different quorums.
func describeSplit(holders []Reply) string {
	slices.SortFunc(holders, func(a, b Reply) int { return strings.Compare(a.Address, b.Address) })
	var groups []string
	for _, quorum := range quorumIDs(holders) {
		groups = append(groups, names(filter(holders, func(r Reply) bool { return r.Quorum == quorum })))
	}
	return fmt.Sprintf("the servers have the data of %d separate quorums (%s): keep the one that HBase uses, and on "+
		"the other servers stop hquorum, move the data directory away, and start it again",
		len(groups), strings.Join(groups, "; "))
}
