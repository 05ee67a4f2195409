package bootstrap

import (
	"fmt"
	"strings"
)

// This file words the state of other servers for messages to the operator.

func names(replies []Reply) string {
	all := make([]string, len(replies))
	for i, r := range replies {
		all[i] = r.label()
	}
	return strings.Join(all, " and ")
}

// describe returns a phrase with the state of each server.
func describe(replies []Reply) string {
	if len(replies) == 0 {
		return "no other server is listed"
	}
	all := make([]string, len(replies))
	for i, r := range replies {
		all[i] = r.label() + " " + r.state()
	}
	return strings.Join(all, ", and ")
}

func (r Reply) state() string {
	switch {
	case r.Handshake == nil:
		return r.Failure
	case r.Hangs():
		return "hangs"
	case r.Serves:
		return "serves"
	case r.Quorum != "" && r.Token == "":
		return "has no leader"
	}
	return "has no data"
}

// obstacles returns a phrase that explains why self cannot bootstrap a quorum with each of these servers.
func obstacles(self *Handshake, replies []Reply) string {
	all := make([]string, len(replies))
	for i, r := range replies {
		all[i] = r.label() + " " + r.obstacle(self)
	}
	return strings.Join(all, ", and ")
}

func (r Reply) obstacle(self *Handshake) string {
	switch {
	case r.Handshake == nil:
		return r.Failure
	case !r.sameList(self):
		return fmt.Sprintf("lists %s in --members, and this server lists %s (use the same list on all)",
			strings.Join(r.List, ","), strings.Join(self.List, ","))
	case r.Own() != r.Address:
		return fmt.Sprintf("answers at %s, but identifies itself as %s (check the list, and its --name)",
			r.Address, r.Own())
	}
	return "is founding another quorum"
}

// NotIn returns the reason why the server does not count as a present member of the quorum, or "".
func (r Reply) NotIn(quorum string) string {
	switch {
	case r.Handshake == nil:
		return r.Failure
	case r.Quorum == "":
		return "has no data"
	case r.Quorum != quorum:
		return "belongs to another quorum"
	}
	return ""
}
