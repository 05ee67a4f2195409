package bootstrap

import (
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/memberstatus"
)

// Condition returns what the greeting alone says of the server.
func (g *Handshake) Condition() membership.Condition {
	return memberstatus.Evaluate(memberstatus.Evidence{Flush: g.Flush, Locked: g.Locked})
}

// Hangs reports whether the server is fitness.Hung, and so no witness against anybody. It may wake up at any moment, so
// nobody may count on its absence either.
func (g *Handshake) Hangs() bool { return g.Condition().State == membership.Hung }

// Lags reports whether the server has yet to apply writes that other has.
func (g *Handshake) Lags(other *Handshake) bool {
	return g.Past != nil && g.revision() < other.revision()
}

// hangs reports whether a server has answered, and hangs.
func hangs(r Reply) bool { return r.Handshake != nil && r.Hangs() }

// mayServe reports whether r serves, or did so until it began to hang. A learner does not count: it never times its
// leader out.
func mayServe(r Reply) bool { return r.Serves && r.Votes() }

// isServing reports whether r is evidence that its quorum works.
func isServing(r Reply) bool { return mayServe(r) && !r.Hangs() }

// hangAdvice says what to do about servers that hang, and that the quorum needs.
func hangAdvice(hung []Reply) string {
	return "check the disk of " + names(hung) + ", and restart hquorum there"
}
