package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
)

// Turn returns the reason why a member's etcd should not run yet, or "". Raft elects any member whose log is as long as
// that of a majority. If their disks were rolled back, that loses writes which another member still has. So while
// there is no leader, only the newest majority runs. The caller must not wait for ever, since that majority may fail.
func Turn(self *Handshake, others []Reply) string {
	voters := filter(kin(self, others), func(r Reply) bool { return r.Past != nil && r.Votes() && r.ID != self.ID })
	if self.Past == nil || self.Serves {
		return ""
	}
	majority := self.Voters()/2 + 1
	older := filter(voters, func(r Reply) bool { return r.Runs && r.revision() < self.revision() })
	if !self.Runs && len(older) >= majority {
		return fmt.Sprintf("%s have older data than this member, and may be electing a leader", names(older))
	}
	// One member's word is not enough: it believes in its leader for a while after the others have gone.
	if len(witnesses(self, kin(self, others))) >= majority {
		return ""
	}
	voters = append(voters, Reply{Address: self.Own(), Handshake: self})
	slices.SortFunc(voters, func(a, b Reply) int {
		return cmp.Or(cmp.Compare(b.revision(), a.revision()), cmp.Compare(a.Own(), b.Own()))
	})
	for i, newest := range voters {
		line := filter(voters[i:], func(r Reply) bool { return !r.Past.Forks(newest.Past) })
		if len(line) < majority {
			continue
		}
		chosen := slices.ContainsFunc(line[:majority], func(r Reply) bool { return r.Handshake == self })
		lagging := filter(line, func(r Reply) bool {
			return (r.Runs || r.Handshake == self) && r.revision() < newest.revision()
		})
		switch {
		case newest.revision() == self.revision() && !self.Past.Forks(newest.Past):
			return ""
		case !chosen:
			return fmt.Sprintf("%s have the data that the quorum goes on with, and elect a leader first",
				names(line[:majority]))
		case len(lagging) >= majority: // the one that was not chosen has started earlier, and will stop
			return fmt.Sprintf("%s must not elect a leader without %s, which has newer data", names(lagging),
				newest.label())
		}
		return ""
	}
	return ""
}

// MayTalk reports whether raft may pass messages between two running members.
func MayTalk(a, b *Handshake) bool {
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
