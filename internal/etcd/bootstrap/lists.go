package bootstrap

import (
	"fmt"
	"slices"
	"strings"
)

// This file compares member lists with a quorum's membership: before a server with data starts, and before an empty
// server is admitted.

// Among reports whether a list contains an address, in any spelling.
type Among func(list []string, address string) bool

func (among Among) has(list []string, m Member) bool {
	return slices.ContainsFunc(m.URLs, func(url string) bool { return among(list, Address(url)) })
}

// ListMismatch returns the reason why a server with data must not call any member, or "". Its data belongs to a member
// at another address, and its list leaves most of that quorum out: it may be a clone that is meant to run separately.
func ListMismatch(self *Handshake, among Among) string {
	if self.AtRecordedAddress() {
		return ""
	}
	unlisted := filter(self.Members, func(m Member) bool {
		return m.ID != self.ID && !m.Learner &&
			!among.has(self.List, m)
	})
	if 2*(self.Voters()-len(unlisted)) > self.Voters() || len(unlisted) == 0 {
		return ""
	}
	var addresses []string
	for _, m := range unlisted {
		addresses = append(addresses, Address(m.URLs[0]))
	}
	slices.Sort(addresses)
	return fmt.Sprintf("the addresses in --members have changed: this server's data belongs to a quorum with %s, "+
		"which it does not list, and so does not call. Change one address at a time. To make a quorum of its own from "+
		"this data, stop all servers of the new list, run `hquorum member survive` on the one with the newest data, "+
		"and move the data directories of the others aside", strings.Join(addresses, " and "))
}

// Admit decides whether the member self adds an empty server. others are the replies of its quorum's members. The
// result is the member whose place the server takes, if any, or else the reason for a refusal.
//
// A member admits the servers that it lists. It also admits a server whose list differs from its own in one address, if
// nobody responds at the old address. So a lost machine can be replaced before the others restart with the new list. A
// single member admits the servers that list it, because Kubernetes restarts it only after they are ready.
func Admit(self, empty *Handshake, others []Reply, among Among) (former *Member, refusal string) {
	if former = self.memberAt(empty.Own()); former != nil {
		if former.ID == self.ID { // it would remove itself
			return nil, fmt.Sprintf("it has moved from %s, and has yet to publish its new address", empty.Own())
		}
		return former, ""
	}
	answers := func(address string) bool {
		return among([]string{self.Own()}, address) ||
			slices.ContainsFunc(others, func(r Reply) bool {
				return r.Handshake != nil &&
					among([]string{r.Address}, address)
			})
	}
	dropped := filter(self.List, func(address string) bool { return !among(empty.List, address) })
	exchanged := len(empty.List) == len(self.List) && len(dropped) == 1 && !answers(dropped[0])
	grows := len(self.List) == 1 && len(dropped) == 0
	if !among(self.List, empty.Own()) && !exchanged && !grows {
		return nil, fmt.Sprintf("it does not list %s: add that to --members there, and restart it. To replace a "+
			"member, stop that one first", empty.Own())
	}
	for i, m := range self.Members {
		if !among.has(empty.List, m) && !answers(Address(m.URLs[0])) && len(self.Members) >= len(empty.List) {
			return &self.Members[i], ""
		}
	}
	if slices.ContainsFunc(self.Members, func(m Member) bool { return m.Name == empty.Name }) {
		return nil, fmt.Sprintf("it has a member named %s at another address: stop that one, and leave it out of the "+
			"list, or give this server another name", empty.Name)
	}
	return nil, ""
}
