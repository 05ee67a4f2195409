package bootstrap

import (
	"slices"
	"strings"
)

// IsPlain reports whether a peer URL is one without TLS.
func IsPlain(url string) bool { return strings.HasPrefix(strings.ToLower(url), "http://") }

// Plain reports whether the others reach m without TLS.
func (m Member) Plain() bool { return slices.ContainsFunc(m.URLs, IsPlain) }

// TakesPlain reports whether the server's peer port accepts connections without TLS. That depends on
// the server's own URL in the quorum, which only ever changes from http to https. No other member can open the port.
func (g *Greeting) TakesPlain() bool {
	return len(g.Members) > 1 && slices.ContainsFunc(g.Members,
		func(m Member) bool { return m.ID == g.ID && m.Plain() })
}

// KeyNeeded reports whether a member has just answered that cannot forward its writes with a member's certificate. An
// answer without TLS counts only while this server's own port is open anyway, since anybody could have sent it.
func KeyNeeded(self *Greeting, others []Reply) bool {
	return slices.ContainsFunc(others, func(r Reply) bool {
		m := self.memberAt(r.Address)
		return m != nil && r.NotIn(self.Quorum) == "" && !r.Certified && (!m.Plain() || self.TakesPlain())
	})
}
