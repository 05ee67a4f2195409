package bootstrap

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// This file models copied, restored and wiped disks around the real decisions. Machines 0 to 2 are production. Machines
// 3 and 4 are staging, and list only each other. Raft is reduced to what matters here: the longest log of a majority
// leads, and a follower takes its leader's log.

// entry is an entry of a log, with the state that it leaves.
type entry struct {
	id      int // unique
	write   bool
	past    Past
	members []Member
	removed []string
}

type disk struct {
	id      string // "" if it is empty
	log     []entry
	retired *Retirement
}

func (d disk) last() entry { return d.log[len(d.log)-1] }

// within reports whether d's log is a beginning of other's.
func (d disk) within(other disk) bool {
	return len(d.log) <= len(other.log) && (d.log == nil || other.log[len(d.log)-1].id == d.last().id)
}

type host struct {
	disk
	up, runs, begun  bool
	leader           *host // nil unless it serves
	waited           int   // rounds out of turn
	staleLeaderSteps int   // the number of further steps for which it names a leader that is gone
	flush            time.Duration
	hung             *Handshake // its handshake while it hangs; it then takes no step, and no part in raft
	old              bool       // it runs release 1.6.0, which reports its disk, but regards nobody as hung
}

// decisions are those of package bootstrap, or planted bugs.
type decisions struct {
	evaluate func(*Handshake, []Reply) DataState
	turn     func(*Handshake, []Reply) string
	mayTalk  func(a, b *Handshake) bool
	strayed  func(*Handshake, Among) string
}

type site struct {
	decisions
	random    *rand.Rand
	hosts     [5]host
	snapshots []disk
	ids       int
	violation string
	hangs     bool // a fault may be a hang
}

// newSite returns a quorum of three, or a single server whose disk was cloned twice.
func newSite(d decisions, seed uint64, single bool) *site {
	s := &site{decisions: d, random: rand.New(rand.NewPCG(seed, 0)), ids: 10}
	first := entry{members: []Member{{ID: "0", URLs: []string{"http://" + NoAddress}}}}
	if !single {
		first.members = []Member{{ID: "0", URLs: urls[:1]}, {ID: "1", URLs: urls[1:2]}, {ID: "2", URLs: urls[2:3]}}
	}
	for i := range 3 {
		s.hosts[i] = host{disk: disk{id: first.members[i%len(first.members)].ID, log: []entry{first}}, up: true}
	}
	return s
}

func (s *site) handshake(i int) *Handshake {
	h := &s.hosts[i]
	if h.hung != nil {
		return new(*h.hung)
	}
	g := &Handshake{
		Name: addresses[i], URL: urls[i], List: addresses[:3], Process: addresses[i], Runs: h.runs,
		Serves: h.leader != nil || h.staleLeaderSteps > 0, Written: time.Unix(1, 0), Flush: h.flush,
	}
	if i >= 3 {
		g.List = addresses[3:]
	}
	if h.id != "" && h.retired == nil {
		e := h.last()
		g.ID, g.Quorum, g.Members, g.Removed = h.id, "q", e.members, e.removed
		g.Past = &Past{Generations: e.past.Generations, Cut: e.past.Cut, Revision: int64(len(h.log))}
	}
	return g
}

// probe probes the listed servers, and the members that the data remembers.
func (s *site) probe(self *Handshake) (others []Reply) {
	for i, address := range addresses {
		if address != self.Own() && (slices.Contains(self.List, address) || self.memberAt(address) != nil) {
			if others = append(others, Reply{Address: address}); s.hosts[i].up {
				others[len(others)-1].Handshake = s.handshake(i)
			}
		}
	}
	if s.hosts[slices.Index(addresses, self.Own())].old {
		for _, r := range filter(others, hangs) {
			r.Flush, r.Locked = 0, 0
		}
	}
	return others
}

// hang lets a running host wait for its disk or its database until it is stopped.
func (s *site) hang(i int) {
	h, g := &s.hosts[i], s.handshake(i)
	if h.old || s.random.IntN(2) == 0 {
		g.Flush = time.Minute
	} else {
		g.Locked = time.Minute
	}
	s.stop(h)
	h.hung = g
}

// survive runs `member survive` on a host, and starts it.
func (s *site) survive(i int) {
	h := &s.hosts[i]
	s.stop(h)
	e := h.last()
	s.ids++
	e.id, e.write, e.members, e.removed = s.ids, false, nil, slices.Clone(e.removed)
	for _, m := range h.last().members {
		if m.ID == h.id {
			e.members = append(e.members, m)
		} else {
			e.removed = append(e.removed, m.ID)
		}
	}
	h.log = append(slices.Clip(h.log), e)
}

// works reports whether a host other than h serves, or believes so without hanging.
func (s *site) works(h *host) bool {
	for i := range s.hosts {
		if other := &s.hosts[i]; other != h && (other.leader != nil || other.staleLeaderSteps > 0) {
			return true
		}
	}
	return false
}

// commit appends an entry to a leader's log and to those of its followers.
func (s *site) commit(leader *host, change func(*entry)) {
	e := leader.last()
	s.ids++
	e.id, e.write, e.members = s.ids, false, slices.Clone(e.members)
	change(&e)
	log := append(slices.Clip(leader.log), e)
	for i := range s.hosts {
		if s.hosts[i].leader == leader {
			s.hosts[i].log = log
		}
	}
}

func (s *site) stop(h *host) {
	h.runs, h.begun, h.leader = false, false, nil
	for i := range s.hosts {
		if l := &s.hosts[i]; l.leader == l && s.votes(l, func(j int) bool { return s.hosts[j].leader == l }) {
			continue
		}
		for j := range s.hosts {
			if s.hosts[j].leader == &s.hosts[i] {
				s.hosts[j].leader, s.hosts[j].begun = nil, false
			}
		}
	}
}

// votes reports whether the hosts for which yes is true are a majority of h's members.
func (s *site) votes(h *host, yes func(int) bool) bool {
	agreeing := filter(h.last().members, func(m Member) bool {
		for j := range s.hosts {
			if s.hosts[j].runs && s.hosts[j].id == m.ID && yes(j) {
				return true
			}
		}
		return false
	})
	return 2*len(agreeing) > len(h.last().members)
}

// talk reports whether raft connects two hosts. etcd calls the addresses in its data, and refuses removed members.
func (s *site) talk(i, j int) bool {
	a, b := s.handshake(i), s.handshake(j)
	known := a.hasMember(b.ID) && !slices.Contains(b.Removed, a.ID) && (a.knowsAddressOf(b) || b.knowsAddressOf(a))
	return i == j || s.hosts[i].runs && s.hosts[j].runs && a.ID != b.ID && known && s.mayTalk(a, b)
}

// step lets host i take its next step.
func (s *site) step(i int) {
	h := &s.hosts[i]
	if h.staleLeaderSteps = max(0, h.staleLeaderSteps-1); !h.up || h.staleLeaderSteps > 0 || h.hung != nil {
		return
	}
	self := s.handshake(i)
	switch others := s.probe(self); {
	case h.retired != nil:
		if WhyNotReplaceable(self, others, *h.retired) == "" {
			if h.disk = (disk{}); !h.old && !s.works(h) {
				s.violation = "data is set aside while nobody serves"
			}
		}
	case h.id == "":
		s.join(i, self, others)
	case !h.runs && s.strayed(self, slices.Contains[[]string]) != "":
	case h.runs && !h.begun && self.Voters() == 1 && s.random.IntN(2) == 0: // faster than a round of probes
		s.findLeader(i)
		s.serve(h, self)
	case !s.mayRun(h, self, others):
		s.stop(h)
	case !h.runs:
		h.runs = true
	case h.leader == nil:
		s.findLeader(i)
	default:
		s.serve(h, self)
	}
}

func (s *site) mayRun(h *host, self *Handshake, others []Reply) bool {
	state := s.evaluate(self, others)
	if h.retired = state.Retire; h.retired != nil && h.retired.Lost == nil {
		for j := range 3 {
			if l := &s.hosts[j]; l.leader == l && l.begun && !h.within(l.disk) && !l.within(h.disk) && s.lacks(l, h) {
				s.violation = "a lost write goes unreported"
			}
		}
	}
	if h.retired != nil && !h.old && !s.works(h) {
		s.violation = "a hung member is a witness"
	}
	const maxWaits = 40
	if state == (DataState{}) && s.turn(self, others) != "" && h.waited < maxWaits {
		h.waited++
		return false
	}
	return state == DataState{}
}

func (s *site) lacks(leader, h *host) bool {
	return slices.ContainsFunc(h.log, func(e entry) bool {
		return e.write && !slices.ContainsFunc(leader.log, func(theirs entry) bool { return theirs.id == e.id })
	})
}

func (s *site) findLeader(i int) {
	h := &s.hosts[i]
	for j := range s.hosts {
		if l := &s.hosts[j]; l.leader == l && s.talk(j, i) {
			s.follow(i, j)
			return
		}
	}
	grants := func(j int) bool { return s.hosts[j].leader == nil && s.talk(i, j) && len(s.hosts[j].log) <= len(h.log) }
	if s.votes(h, grants) {
		voters := filter([]int{0, 1, 2, 3, 4}, grants)
		for _, j := range voters {
			s.follow(j, i)
		}
	}
}

func (s *site) follow(i, leader int) {
	h, l := &s.hosts[i], &s.hosts[leader]
	switch {
	case (i < 3) != (leader < 3):
		s.violation = "staging and production talk raft"
	case !h.within(l.disk):
		s.violation = "raft merges two pasts"
	}
	h.log, h.leader, h.waited = l.log, l, 0
}

func (s *site) serve(h *host, self *Handshake) {
	switch l := h.leader; {
	case !h.begun:
		h.begun = true
		s.commit(l, func(e *entry) {
			e.past = *DecodePast(self.Past.Next(Generation{ID: fmt.Sprint(e.id)}), int64(len(l.log)+1), 0)
		})
	case !self.AtRecordedAddress() && self.memberAt(self.Own()) == nil:
		s.commit(l, func(e *entry) {
			e.members[slices.IndexFunc(e.members,
				func(m Member) bool { return m.ID == h.id })].URLs = []string{self.URL}
		})
	default:
		s.commit(l, func(e *entry) { e.write = true })
		for j := range 3 {
			if other := &s.hosts[j]; other.begun && other.leader != l && self.List[0] == addresses[0] {
				s.violation = "two trees are served"
			}
		}
	}
}

func (s *site) join(i int, self *Handshake, others []Reply) {
	for _, r := range filter(others, func(r Reply) bool { return r.Handshake != nil && r.Serves }) {
		sponsor := &s.hosts[slices.Index(addresses, r.Address)]
		former, refusal := Admit(r.Handshake, self, s.probe(r.Handshake), slices.Contains[[]string])
		if former != nil && former.ID == sponsor.id {
			s.violation = "a member removes itself"
		}
		if refusal != "" || !sponsor.begun || former != nil && former.ID == sponsor.leader.id {
			continue
		}
		l, h := sponsor.leader, &s.hosts[i]
		h.id, h.runs, h.leader = fmt.Sprint(s.ids), true, l
		s.commit(l, func(e *entry) {
			if former != nil {
				e.members = filter(e.members, func(m Member) bool { return m.ID != former.ID })
				e.removed = append(slices.Clip(e.removed), former.ID)
			}
			e.members = append(e.members, Member{ID: h.id, URLs: []string{self.URL}})
		})
		return
	}
}

// fault takes a snapshot of a disk, or stops or starts a host, or replaces the disk of a stopped one.
func (s *site) fault() {
	i := s.random.IntN(len(s.hosts))
	switch h, kind := &s.hosts[i], s.random.IntN(8); {
	case kind == 0 && i < 3 && h.id != "":
		s.snapshots = append(s.snapshots, h.disk)
	case s.hangs && h.runs && kind <= 3:
		s.hang(i)
	case h.up:
		h.up, h.waited, h.hung = false, 0, nil
		s.stop(h)
	case kind == 1:
		h.disk = disk{}
	case kind <= 4 && len(s.snapshots) > 0:
		h.disk = s.snapshots[s.random.IntN(len(s.snapshots))]
	default:
		h.up = true
	}
}

// run takes steps in a random order. One in faultEvery is a fault, unless that is 0.
func (s *site) run(steps, faultEvery int) {
	for ; steps > 0 && s.violation == ""; steps-- {
		if faultEvery > 0 && s.random.IntN(faultEvery) == 0 {
			s.fault()
		} else {
			s.step(s.random.IntN(len(s.hosts)))
		}
	}
}
