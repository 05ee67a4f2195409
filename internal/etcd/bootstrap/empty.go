package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file decides what a server without data does: wait, bootstrap a new quorum, ask for admission, or join.

// Action is what an empty server does next.
type Action int

// The actions.
const (
	Wait      Action = iota // probe the others again later
	Bootstrap               // bootstrap a new quorum
	Ask                     // ask Step.From for admission
	Join                    // join as the member that Step.From knows at this server's address
)

// Step is the decision of an empty server.
type Step struct {
	Action Action
	From   Reply
	// Reason explains to the operator why the server waits, and what to do.
	Reason string
	// StableFor is how long the decision must stay the same before the server acts on it.
	StableFor time.Duration
	// emptyIDs lists the IDs of the empty servers on which a decision to bootstrap is based. If they are the same in
	// two rounds of probes, all these servers were empty at the same moment.
	emptyIDs string
}

// Equal reports whether two rounds of probes have led to the same decision.
func (s Step) Equal(other Step) bool {
	return s.Action == other.Action && s.From.Address == other.From.Address && s.emptyIDs == other.emptyIDs
}

const (
	// listenTimeout is how long a server that lists only itself waits for calls from former peers, which call ten times
	// a second.
	listenTimeout = 1500 * time.Millisecond
	// callTimeout replaces listenTimeout for a server that lists others.
	callTimeout = 400 * time.Millisecond
)

// ForEmpty returns the next step for a server without data. others has a reply for each other server in its list, and
// for each server that has called it as a member.
func ForEmpty(self *Handshake, others []Reply) Step {
	holders := filter(others, Reply.HasData)
	if formed := filter(holders, func(r Reply) bool { return r.Token == "" }); len(formed) > 0 {
		return joinExisting(self, formed)
	}
	if self.Former {
		return wait("this server was a member, and none of the others has the quorum's data: %s. Start them, or "+
			"restore a snapshot (hquorum snapshot restore)", describe(others))
	}
	if former := filter(others, func(r Reply) bool { return r.Handshake != nil && r.Former }); len(former) > 0 {
		return wait("%s had data, which no server has now: restore a snapshot there (hquorum snapshot restore), "+
			"or move its data directory aside to found a new quorum", names(former))
	}
	if callers := filter(others,
		func(r Reply) bool { return !slices.Contains(self.List, r.Address) }); len(callers) > 0 {
		return wait("%s contacted this server as a member, so it founds no quorum of its own: "+
			"list that quorum's members in --members, or mount its data directory", names(callers))
	}
	if called := filter(others, func(r Reply) bool { return r.Handshake != nil && r.Called }); len(called) > 0 {
		return wait("%s belongs to a quorum that still calls it, so these servers found none of their own: "+
			"list that quorum's members, or stop them", names(called))
	}
	return bootstrapWithAll(self, others)
}

func wait(format string, args ...any) Step { return Step{Reason: fmt.Sprintf(format, args...)} }

// bootstrapWithAll lets the server with the lowest address bootstrap the quorum alone, once all listed servers are
// known to be empty. The others then join it.
func bootstrapWithAll(self *Handshake, others []Reply) Step {
	if missing := filter(others, func(r Reply) bool { return !r.isEmptyPeerOf(self) }); len(missing) > 0 {
		return wait("all %d members must meet to found the quorum, but %s", len(self.List), obstacles(self, missing))
	}
	var ids []string
	for _, r := range others {
		if r.Address < self.Own() {
			return wait("%s is founding the quorum; if it does not, its log says why", r.label())
		}
		ids = append(ids, r.ID)
	}
	stableFor := callTimeout
	if len(others) == 0 {
		stableFor = listenTimeout
	}
	return Step{Action: Bootstrap, StableFor: stableFor, emptyIDs: strings.Join(ids, ",")}
}

func (r Reply) isEmptyPeerOf(self *Handshake) bool {
	return r.Handshake != nil && r.Quorum == "" && r.sameList(self) && r.Own() == r.Address
}

// joinExisting decides how to join an existing quorum.
func joinExisting(self *Handshake, holders []Reply) Step {
	serving, claiming := filter(holders, isServing), filter(holders, mayServe)
	if len(serving) == 0 {
		if len(quorumIDs(holders)) > 1 {
			return wait("%s", describeSplit(holders))
		}
		if hung := filter(holders, hangs); len(hung) > 0 {
			return wait("no member can admit this server, because %s; %s", describe(holders), hangAdvice(hung))
		}
		return wait("the quorum of %s has no leader, so it cannot admit this server: start its other members. If "+
			"their data is lost, run `hquorum member survive` on %s", names(holders), holders[0].label())
	}
	if len(quorumIDs(claiming)) > 1 {
		return wait("%s", describeSplit(claiming))
	}
	if clones := filter(claiming, func(r Reply) bool { return hasServingClone(r, claiming) }); len(clones) > 0 {
		return wait("%s serve copies of the same member's data, and only one can stay; if this persists, let them "+
			"reach each other", names(clones))
	}
	holders = filter(holders, func(r Reply) bool { return r.Quorum == serving[0].Quorum })
	if !slices.ContainsFunc(serving, func(r Reply) bool { return r.hasMember(self.ID) }) {
		return seekAdmission(self, serving)
	}
	// etcd may take this server's member ID from any of the members. With its predecessor's ID, this server could vote
	// twice.
	lagging := filter(holders, func(r Reply) bool { return r.memberAt(self.Own()) != nil && !r.hasMember(self.ID) })
	if len(lagging) > 0 {
		return wait("%s has not learned yet that this server was admitted; if this persists, stop it", names(lagging))
	}
	from := filter(serving, func(r Reply) bool { return r.hasMember(self.ID) })[0]
	return Step{Action: Join, From: from}
}

func (g *Handshake) hasMember(id string) bool {
	return slices.ContainsFunc(g.Members, func(m Member) bool { return m.ID == id })
}

func seekAdmission(self *Handshake, serving []Reply) Step {
	listing := slices.IndexFunc(serving, func(r Reply) bool { return slices.Contains(r.List, self.Own()) })
	return Step{Action: Ask, From: serving[max(listing, 0)]}
}
