package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
)

// This file decides whether a member's data still belongs to its quorum. It may not, if the member was removed, if its
// disk was cloned or rolled back, or if `member survive` was run.

// Retirement records why a member's data must never be served again.
type Retirement struct {
	Reason string `json:"reason"`
	// Removed means that the quorum has removed the member. The server rejoins only if the quorum has a member at its
	// address again.
	Removed bool  `json:"removed,omitempty"`
	Lost    *Loss `json:"lost,omitempty"`
	// Unsure means that raft has refused the data under one leader. A new leader may be able to use it.
	Unsure bool `json:"unsure,omitempty"`
}

// Removal is the Retirement of a member that was removed.
var Removal = Retirement{Reason: "this member was removed from its cluster", Removed: true}

// DataState is the decision on whether a member's data belongs to the quorum. The zero value means that it does.
type DataState struct {
	// Wait is the reason why the member's etcd must not run for now.
	Wait string
	// Retire is set if a server that serves has shown that the data does not belong.
	Retire *Retirement
}

// sameQuorum returns the other servers that have data of self's quorum, each of them once.
func sameQuorum(self *Handshake, others []Reply) (all []Reply) {
	for _, r := range others {
		same := func(g *Handshake) bool { return r.Process != "" && r.Process == g.Process }
		if r.HasData() && r.Quorum == self.Quorum && !same(self) &&
			!slices.ContainsFunc(all, func(known Reply) bool { return same(known.Handshake) }) {
			all = append(all, r)
		}
	}
	return all
}

// Evaluate decides whether a member's data belongs to the quorum. Only a server that serves can make the member retire
// its data. If the member serves too, one rule decides for both of them, so that they never both yield.
func Evaluate(self *Handshake, others []Reply) DataState {
	all := sameQuorum(self, others)
	return cmp.Or(evaluateRemoval(self, all), evaluateSurvivor(self, all), evaluateClones(self, all),
		evaluateAddress(self, all),
		evaluatePast(self, all))
}

func retire(self *Handshake, by Reply, why Retirement) DataState {
	why.Lost = self.Past.lostTo(by.Past, self.Written)
	return DataState{Retire: &why}
}

// servingVoters returns the other voters that serve, and do not hang.
func servingVoters(self *Handshake, members []Reply) []Reply {
	return filter(members, func(r Reply) bool { return isServing(r) && r.ID != self.ID })
}

// hasServingClone reports whether another of these servers serves with the same member ID as r. One of the two will
// yield, and until then neither represents the quorum.
func hasServingClone(r Reply, servers []Reply) bool {
	return slices.ContainsFunc(servers, func(other Reply) bool {
		return mayServe(other) && other.ID == r.ID && other.Process != r.Process
	})
}

// evaluateRemoval checks whether the member has been removed.
func evaluateRemoval(self *Handshake, members []Reply) DataState {
	for _, r := range members {
		mutual := slices.Contains(self.Removed, r.ID) // both have run `member survive`
		switch {
		case !slices.Contains(r.Removed, self.ID), mutual && precedes(self, r.Handshake, nil):
		case isServing(r):
			why := Removal
			why.Lost = lostByRemoval(self, r.Handshake)
			if why.Lost != nil {
				why.Reason += " by `member survive`, and may have the only copy of writes that " + r.label() + " lacks"
			}
			return DataState{Retire: &why}
		case !self.Serves && !slices.ContainsFunc(members, isServing):
			return DataState{Wait: r.label() + " says that this member was removed: start the other members"}
		}
	}
	return DataState{}
}

// lostByRemoval returns the writes of a removed member that its quorum lacks after `member survive`, or nil. That
// command writes to the data, so Generation.Idle does not show when the loss began.
func lostByRemoval(self, quorum *Handshake) *Loss {
	// A survivor serves for a moment before it begins its first generation.
	ahead := quorum.Past != nil && quorum.Voters() == 1 && self.Voters() > 2 && self.revision() > quorum.revision()
	if !ahead && !self.Past.Forks(quorum.Past) {
		return nil
	}
	shared, _ := quorum.Past.since(self.Past)
	return &Loss{From: shared.Time, To: self.Written}
}

// evaluateSurvivor undoes `member survive` if the former members still serve at the survivor's first start. If the
// survivor only waited, it would take over the next time that they are silent. A survivor that has served has its own
// generation, and the former members yield to it. While a former member hangs, neither case is proved, and the operator
// must decide.
func evaluateSurvivor(self *Handshake, members []Reply) DataState {
	if self.Serves || self.Voters() != 1 {
		return DataState{}
	}
	former := filter(members, func(r Reply) bool {
		return slices.Contains(self.Removed, r.ID) && len(self.Past.missingFrom(r.Past)) == 0
	})
	if serving := servingVoters(self, former); len(serving) > 0 {
		return DataState{Retire: &Retirement{Reason: "this member has run `member survive`, but gave up when it " +
			"found that " + serving[0].label() + " still serves without it"}}
	}
	if hung := filter(former, hangs); len(hung) > 0 {
		return DataState{Wait: fmt.Sprintf("this member has run `member survive`, but %s: stop hquorum on %s, or "+
			"switch the power off there. This member then serves", describe(hung), names(hung))}
	}
	return DataState{}
}

// evaluateClones checks whether the server is the only one with its ID. A member at its own address may start beside a
// copy that is starting, unless it is the only voter: both would then serve before their next round of probes.
func evaluateClones(self *Handshake, members []Reply) DataState {
	for _, clone := range filter(members, func(r Reply) bool { return r.ID == self.ID }) {
		copied := "this server's data is a copy of that of the member at " + clone.Address
		switch first := precedes(clone.Handshake, self, servingVoters(self, members)); {
		case first && clone.Hangs():
			return DataState{Wait: copied + ", which hangs: stop one of the two"}
		case first && clone.Serves:
			return retire(self, clone, Retirement{Reason: copied})
		case first, clone.Runs && !self.Serves && (!self.AtRecordedAddress() || self.Voters() == 1):
			return DataState{Wait: copied + ", which starts first"}
		}
	}
	return DataState{}
}

// evaluateAddress checks whether the member may run at its current address.
func evaluateAddress(self *Handshake, members []Reply) DataState {
	const copied = "this server's data is a copy of another member's, and its address belongs to "
	knowing := filter(servingVoters(self, members), func(r Reply) bool { return r.hasMember(self.ID) })
	for _, r := range knowing {
		switch owner := r.memberAt(self.Own()); {
		case self.Serves, r.knowsAddressOf(self):
		case self.AtRecordedAddress() && r.revision() > self.revision():
			return retire(self, r, Retirement{Reason: "this member has moved away, and this is its former data"})
		case !self.AtRecordedAddress() && owner != nil:
			return retire(self, r, Retirement{Reason: copied + owner.Name})
		}
	}
	if owner := self.memberAt(self.Own()); owner != nil && owner.ID != self.ID && len(knowing) == 0 && !self.Serves {
		return DataState{Wait: copied + owner.Name + ": start the other members"}
	}
	return DataState{}
}

// evaluatePast checks whether the member's past is the quorum's. After `member survive`, the former members do not
// count as the quorum.
func evaluatePast(self *Handshake, members []Reply) DataState {
	forked := filter(servingVoters(self, members), func(r Reply) bool {
		return self.Past.Forks(r.Past) && !hasServingClone(r, members) &&
			(self.hasMember(r.ID) || !self.Serves && self.Voters() > 1)
	})
	if len(forked) == 0 || self.Serves && 2*len(forked) <= self.Voters() {
		return DataState{}
	}
	return retire(self, forked[0], Retirement{Reason: "the quorum has gone back in time, " +
		"and lacks this member's writes"})
}

// AtRecordedAddress reports whether the server is at the address that its own data has for it.
func (g *Handshake) AtRecordedAddress() bool { return g.knowsAddressOf(g) }

// knowsAddressOf reports whether g's membership has the server other at the address that other regards as its own.
func (g *Handshake) knowsAddressOf(other *Handshake) bool {
	m := g.memberAt(other.Own())
	return m != nil && m.ID == other.ID
}

func (g *Handshake) revision() int64 {
	if g.Past == nil {
		return 0
	}
	return g.Past.Revision
}

// precedes decides between two servers of which only one may keep running, and reports whether that is a. voters are
// the other members that serve.
func precedes(a, b *Handshake, voters []Reply) bool {
	claims := func(g *Handshake) (rank []int64) {
		known := slices.ContainsFunc(voters, func(r Reply) bool { return r.knowsAddressOf(g) })
		for _, holds := range []bool{known, g.Serves && g.HasMajorityOf(g.List), g.Serves, g.AtRecordedAddress()} {
			if rank = append(rank, 0); holds {
				rank[len(rank)-1] = 1
			}
		}
		if g.Serves { // its revision keeps changing, so the two might both see themselves ahead
			return rank
		}
		return append(rank, g.revision())
	}
	return cmp.Or(slices.Compare(claims(a), claims(b)), cmp.Compare(b.Own(), a.Own())) > 0
}

// WhyNotReplaceable returns the reason why a member may not replace itself yet, or "". The others must be a majority
// that serves without it, so that its data is certainly no longer needed.
func WhyNotReplaceable(self *Handshake, others []Reply, why Retirement) string {
	var serving []Reply
	for _, r := range others {
		same := func(known Reply) bool { return known.ID == r.ID }
		if r.HasData() && isServing(r) && !slices.ContainsFunc(serving, same) {
			serving = append(serving, r)
		}
	}
	healthy := len(quorumIDs(serving)) == 1 && 2*len(serving) > serving[0].Voters()
	switch {
	case why.Removed && (!healthy || serving[0].memberAt(self.Own()) == nil):
		return "its data can no longer be used; to add it again, move its data directory aside, and start it again"
	case !healthy, why.Lost != nil && !serving[0].HasMajorityOf(self.List):
		return fmt.Sprintf("%s will replace itself as soon as the other members are a healthy majority, but %s",
			self.Name, describe(others))
	}
	return ""
}

// DataNeeded reports whether other servers of self's quorum answer, and none of them has a leader. The quorum may then
// need self's data, even if raft has refused it. A server that is silent or hangs is no evidence of that.
func DataNeeded(self *Handshake, others []Reply) bool {
	answering := sameQuorum(self, others)
	return len(answering) > 0 && !slices.ContainsFunc(answering, mayServe)
}
