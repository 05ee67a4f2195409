package bootstrap

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"time"
)

// This file divides a quorum's history into generations, so that members can detect that their data has diverged. Raft
// cannot detect that: it assumes that no disk is ever copied or rolled back.

// keptGenerations is how many generations a quorum remembers.
const keptGenerations = 100

// Generation is a period of a quorum's history. Every start of a member and every new leader begins one. So copies of
// the same data that run separately get different generations before a client writes to them.
type Generation struct {
	ID    string    `json:"id"`    // random
	Begin int64     `json:"begin"` // its first revision
	Time  time.Time `json:"time"`
	// Idle is when the member that began this generation had last written its data before it started.
	Idle time.Time `json:"idle,omitzero"`
}

// Past identifies the history that has led to a member's data. A Past is never changed after it has been decoded, so
// goroutines may share it.
type Past struct {
	Generations []Generation `json:"generations,omitempty"` // the oldest first; at most keptGenerations
	// Cut means that earlier generations have been forgotten.
	Cut bool `json:"cut,omitempty"`
	// Revision is etcd's revision of the data.
	Revision int64 `json:"revision"`
}

// DecodePast returns the past of data at a revision. value is the result of the last Next, or nil, and was stored at
// the revision written. The result is nil if value is damaged.
func DecodePast(value []byte, written, revision int64) *Past {
	p := &Past{}
	if value != nil {
		intact := len(value) > crc32.Size && binary.BigEndian.Uint32(value) == crc32.ChecksumIEEE(value[crc32.Size:])
		if !intact || json.Unmarshal(value[crc32.Size:], p) != nil || len(p.Generations) == 0 {
			return nil
		}
		p.Generations[len(p.Generations)-1].Begin = written
	}
	p.Revision = revision
	return p
}

// Next returns the value to store in order to append generation g to p. p may be nil. g begins at the revision that
// stores the value.
func (p *Past) Next(g Generation) []byte {
	next := Past{Generations: []Generation{g}, Cut: true}
	if p != nil {
		forgotten := max(0, len(p.Generations)+1-keptGenerations)
		next = Past{Generations: slices.Concat(p.Generations[forgotten:], next.Generations), Cut: p.Cut ||
			forgotten > 0}
	}
	text, _ := json.Marshal(next) // it has only plain fields
	return append(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(text)), text...)
}

// since returns the latest generation that p shares with other, and p's generations after it.
func (p *Past) since(other *Past) (shared Generation, later []Generation) {
	for i, g := range slices.Backward(p.Generations) {
		if slices.ContainsFunc(other.Generations, func(o Generation) bool { return o.ID == g.ID }) {
			return g, p.Generations[i+1:]
		}
	}
	return Generation{}, p.Generations
}

// missingFrom returns the generations that p has begun, and that other has never had. Either may be nil.
func (p *Past) missingFrom(other *Past) []Generation {
	if p == nil || other == nil {
		return nil
	}
	_, later := p.since(other)
	if len(later) > 0 && other.Cut && len(other.Generations) > 0 && other.Generations[0].Begin > later[0].Begin {
		return nil // other may have forgotten them
	}
	return later
}

// branchesFrom reports whether p has begun a generation that other lacks, although other has reached its revision.
func (p *Past) branchesFrom(other *Past) bool {
	later := p.missingFrom(other)
	return len(later) > 0 && other.Revision >= later[0].Begin
}

// Forks reports whether two pasts are known to contradict each other. Raft must never bring such data together. It
// returns false if one has led to the other, if one is too old to compare, or if one is nil.
func (p *Past) Forks(other *Past) bool {
	return p.branchesFrom(other) || other.branchesFrom(p)
}

// lostTo returns the writes of p that a quorum's past lacks, or nil. written is when p's data was last written.
func (p *Past) lostTo(quorum *Past, written time.Time) *Loss {
	if !p.Forks(quorum) {
		return nil
	}
	shared, later := quorum.since(p)
	lost := &Loss{From: shared.Time, To: written}
	if len(later) > 0 && later[0].Idle.After(lost.From) && later[0].Idle.Before(written) {
		lost.From = later[0].Idle
	}
	return lost
}

// StartOrder returns the reason why a member's etcd should not run yet, or "". Raft elects any member whose log is as
// long as that of a majority. If their disks were rolled back, that loses writes which another member still has. So
// while there is no leader, only the majority with the newest data runs. The caller must not wait forever, since that
// majority may fail.
func StartOrder(self *Handshake, others []Reply) string {
	voters := filter(sameQuorum(self, others), func(r Reply) bool {
		return r.Past != nil && r.Votes() && r.ID != self.ID
	})
	if self.Past == nil || self.Serves {
		return ""
	}
	majority := self.Voters()/2 + 1
	older := filter(voters, func(r Reply) bool { return r.Runs && r.revision() < self.revision() })
	if !self.Runs && len(older) >= majority {
		return fmt.Sprintf("%s have older data than this member, and may be electing a leader", names(older))
	}
	// One member's handshake is not enough, because a member still names its leader for a while after the others have
	// gone.
	if len(servingVoters(self, sameQuorum(self, others))) >= majority {
		return ""
	}
	voters = append(voters, Reply{Address: self.Own(), Handshake: self})
	slices.SortFunc(voters, func(a, b Reply) int {
		return cmp.Or(cmp.Compare(b.revision(), a.revision()), cmp.Compare(a.Own(), b.Own()))
	})
	for i, newest := range voters {
		compatible := filter(voters[i:], func(r Reply) bool { return !r.Past.Forks(newest.Past) })
		if len(compatible) < majority {
			continue
		}
		chosen := slices.ContainsFunc(compatible[:majority], func(r Reply) bool { return r.Handshake == self })
		lagging := filter(compatible, func(r Reply) bool {
			return (r.Runs || r.Handshake == self) && r.revision() < newest.revision()
		})
		switch {
		case newest.revision() == self.revision() && !self.Past.Forks(newest.Past):
			return ""
		case !chosen:
			return fmt.Sprintf("%s have the data that the quorum goes on with, and elect a leader first",
				names(compatible[:majority]))
		case len(lagging) >= majority: // the one that was not chosen has started earlier, and will stop
			return fmt.Sprintf("%s must not elect a leader without %s, which has newer data", names(lagging),
				newest.label())
		}
		return ""
	}
	return ""
}

// MayExchangeRaft reports whether raft may pass messages between two running members.
func MayExchangeRaft(a, b *Handshake) bool {
	// A leader may lack what the other one has applied, and may not have begun its generation yet.
	ahead := func(a, b *Handshake) bool { return !a.Serves && b.Serves && a.revision() > b.revision() }
	switch {
	case a.Past == nil || b.Past == nil:
		return true
	case a.Replays || b.Replays:
		return false
	}
	return !a.Past.Forks(b.Past) && !ahead(a, b) && !ahead(b, a)
}
