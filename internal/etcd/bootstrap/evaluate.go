package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
)

// Retirement says why a member's data must never be served again.
type Retirement struct {
	Reason string `json:"reason"`
	// Removed means that the quorum has removed the member. It comes back only if its address has a seat again.
	Removed bool  `json:"removed,omitempty"`
	Lost    *Loss `json:"lost,omitempty"`
	// Unsure means that raft has refused the data under one leader. A new leader may be able to use it.
	Unsure bool `json:"unsure,omitempty"`
}

// Removal is the Retirement of a member that was removed.
var Removal = Retirement{Reason: "this member was removed from its cluster", Removed: true}

// Standing says whether a member's data belongs to the quorum. The zero value means that it does.
type Standing struct {
	// Wait is the reason why the member's etcd must not run for now.
	Wait string
	// Retire is set if a server that serves has shown that the data does not belong.
	Retire *Retirement
}

// kin returns the other servers that have data of self's quorum, each of them once.
func kin(self *Handshake, others []Reply) (all []Reply) {
	for _, r := range others {
		same := func(g *Handshake) bool { return r.Process != "" && r.Process == g.Process }
		if r.HasData() && r.Quorum == self.Quorum && !same(self) &&
			!slices.ContainsFunc(all, func(known Reply) bool { return same(known.Handshake) }) {
			all = append(all, r)
		}
	}
	return all
}

// Judge returns the standing of a member with data. Only a server that serves can make it retire. If the member serves,
// too, one rule decides for both of them, so that they never both give way.
func Judge(self *Handshake, others []Reply) Standing {
	all := kin(self, others)
	return cmp.Or(judgeRemoval(self, all), judgeSurvival(self, all), judgeTwins(self, all), judgeAddress(self, all),
		judgePast(self, all))
}

func retire(self *Handshake, by Reply, why Retirement) Standing {
	why.Lost = self.Past.lostTo(by.Past, self.Written)
	return Standing{Retire: &why}
}

// witnesses returns the other members that serve.
func witnesses(self *Handshake, kin []Reply) []Reply {
	return filter(kin, func(r Reply) bool { return isServing(r) && r.ID != self.ID })
}

// disputed reports whether another of these servers serves as the same member as r. One of the two will give way, and
// until then neither speaks for the quorum.
func disputed(r Reply, servers []Reply) bool {
	return slices.ContainsFunc(servers, func(other Reply) bool {
		return mayServe(other) && other.ID == r.ID && other.Process != r.Process
	})
}

// judgeRemoval asks whether the member has been removed.
func judgeRemoval(self *Handshake, kin []Reply) Standing {
	for _, r := range kin {
		mutual := slices.Contains(self.Removed, r.ID) // both have run `member survive`
		switch {
		case !slices.Contains(r.Removed, self.ID), mutual && precedes(self, r.Handshake, nil):
		case isServing(r):
			why := Removal
			why.Lost = lostByRemoval(self, r.Handshake)
			if why.Lost != nil {
				why.Reason += " by `member survive`, and may have the only copy of writes that " + r.label() + " lacks"
			}
			return Standing{Retire: &why}
		case !self.Serves && !slices.ContainsFunc(kin, isServing):
			return Standing{Wait: r.label() + " says that this member was removed: start the other members"}
		}
	}
	return Standing{}
}

// lostByRemoval returns the writes of a removed member that its quorum lacks after `member survive`, or nil. That
// command writes to the data, so Generation.Idle does not tell when the loss began.
func lostByRemoval(self, quorum *Handshake) *Loss {
	// A survivor serves for a moment before it begins its first generation.
	ahead := quorum.Past != nil && quorum.Voters() == 1 && self.Voters() > 2 && self.revision() > quorum.revision()
	if !ahead && !self.Past.Forks(quorum.Past) {
		return nil
	}
	shared, _ := quorum.Past.since(self.Past)
	return &Loss{From: shared.Time, To: self.Written}
}

// judgeSurvival undoes `member survive` if the former members serve at the survivor's first start. If it only waited,
// it would take over at their next silence. A survivor that has served has its own generation, and they give way to it.
// While a former member hangs, neither is proved, and the operator must decide.
func judgeSurvival(self *Handshake, kin []Reply) Standing {
	if self.Serves || self.Voters() != 1 {
		return Standing{}
	}
	former := filter(kin, func(r Reply) bool {
		return slices.Contains(self.Removed, r.ID) && len(self.Past.apart(r.Past)) == 0
	})
	if serving := witnesses(self, former); len(serving) > 0 {
		return Standing{Retire: &Retirement{Reason: "this member has run `member survive`, but gave up when it " +
			"found that " + serving[0].label() + " still serves without it"}}
	}
	if hung := filter(former, hangs); len(hung) > 0 {
		return Standing{Wait: fmt.Sprintf("this member has run `member survive`, but %s: stop hquorum on %s, or "+
			"switch the power off there. This member then serves", describe(hung), names(hung))}
	}
	return Standing{}
}

// judgeTwins asks whether the server is the only one with its ID. A member at its own address may start beside a copy
// that is starting, unless it is the only voter: both would then serve before their next round of greetings.
func judgeTwins(self *Handshake, kin []Reply) Standing {
	for _, twin := range filter(kin, func(r Reply) bool { return r.ID == self.ID }) {
		copied := "this server's data is a copy of that of the member at " + twin.Address
		switch first := precedes(twin.Handshake, self, witnesses(self, kin)); {
		case first && twin.Hangs():
			return Standing{Wait: copied + ", which hangs: stop one of the two"}
		case first && twin.Serves:
			return retire(self, twin, Retirement{Reason: copied})
		case first, twin.Runs && !self.Serves && (!self.Seated() || self.Voters() == 1):
			return Standing{Wait: copied + ", which starts first"}
		}
	}
	return Standing{}
}

// judgeAddress asks whether the member may be at its address.
func judgeAddress(self *Handshake, kin []Reply) Standing {
	const copied = "this server's data is a copy of another member's, and its address belongs to "
	knowing := filter(witnesses(self, kin), func(r Reply) bool { return r.hasMember(self.ID) })
	for _, r := range knowing {
		switch owner := r.memberAt(self.Own()); {
		case self.Serves, r.seats(self):
		case self.Seated() && r.revision() > self.revision():
			return retire(self, r, Retirement{Reason: "this member has moved away, and this is its former data"})
		case !self.Seated() && owner != nil:
			return retire(self, r, Retirement{Reason: copied + owner.Name})
		}
	}
	if owner := self.memberAt(self.Own()); owner != nil && owner.ID != self.ID && len(knowing) == 0 && !self.Serves {
		return Standing{Wait: copied + owner.Name + ": start the other members"}
	}
	return Standing{}
}

// judgePast asks whether the member's past is the quorum's. After `member survive`, the former members are no quorum.
func judgePast(self *Handshake, kin []Reply) Standing {
	forked := filter(witnesses(self, kin), func(r Reply) bool {
		return self.Past.Forks(r.Past) && !disputed(r, kin) &&
			(self.hasMember(r.ID) || !self.Serves && self.Voters() > 1)
	})
	if len(forked) == 0 || self.Serves && 2*len(forked) <= self.Voters() {
		return Standing{}
	}
	return retire(self, forked[0], Retirement{Reason: "the quorum has gone back in time, " +
		"and lacks this member's writes"})
}

// Seated reports whether the server is at the address that its own data has for it.
func (g *Handshake) Seated() bool { return g.seats(g) }

// seats reports whether g knows the server other at that server's own address.
func (g *Handshake) seats(other *Handshake) bool {
	m := g.memberAt(other.Own())
	return m != nil && m.ID == other.ID
}

func (g *Handshake) revision() int64 {
	if g.Past == nil {
		return 0
	}
	return g.Past.Revision
}

// precedes decides between two servers of which only one may go on. Witnesses are other members that serve.
func precedes(a, b *Handshake, witnesses []Reply) bool {
	claims := func(g *Handshake) (rank []int64) {
		known := slices.ContainsFunc(witnesses, func(r Reply) bool { return r.seats(g) })
		for _, holds := range []bool{known, g.Serves && g.HasMajorityOf(g.List), g.Serves, g.Seated()} {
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

// Replaceable returns the reason why a member may not replace itself yet, or "". The others must be a majority that
// serves without it, so that its data is certainly no longer needed.
func Replaceable(self *Handshake, others []Reply, why Retirement) string {
	var serving []Reply
	for _, r := range others {
		same := func(known Reply) bool { return known.ID == r.ID }
		if r.HasData() && isServing(r) && !slices.ContainsFunc(serving, same) {
			serving = append(serving, r)
		}
	}
	healthy := len(quorums(serving)) == 1 && 2*len(serving) > serving[0].Voters()
	switch {
	case why.Removed && (!healthy || serving[0].memberAt(self.Own()) == nil):
		return "its data can no longer be used; to add it again, move its data directory aside, and start it again"
	case !healthy, why.Lost != nil && !serving[0].HasMajorityOf(self.List):
		return fmt.Sprintf("%s will replace itself as soon as the other members are a healthy majority, but %s",
			self.Name, describe(others))
	}
	return ""
}

// Needed reports whether other servers of self's quorum answer, and none of them has a leader. Silence is no evidence,
// and neither is a hang.
func Needed(self *Handshake, others []Reply) bool {
	answering := kin(self, others)
	return len(answering) > 0 && !slices.ContainsFunc(answering, mayServe)
}
