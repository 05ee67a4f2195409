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
func (g *Handshake) TakesPlain() bool {
	return len(g.Members) > 1 && slices.ContainsFunc(g.Members,
		func(m Member) bool { return m.ID == g.ID && m.Plain() })
}
