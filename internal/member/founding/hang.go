package founding

import "github.com/hquorum/hquorum/internal/base/patience"

// Hangs reports whether the server's disk or its database has been silent for so long that its clients are gone.
//
// That is a third state, beside serving and not serving. The server still answers greetings, but what it says of its
// quorum may be as old as the hang. So it is no witness against anybody. It may wake up at any moment, so nobody may
// count on its absence either.
func (g *Greeting) Hangs() bool { return max(g.Flush, g.Locked) >= patience.Silence }

// DatabaseLocked reports whether the database has been silent for the length of an election, and for much longer than
// the few flushes of a commit would explain.
func (g *Greeting) DatabaseLocked() bool { return g.Locked >= max(patience.Election, 8*g.Flush) }

// CouldLead reports whether the server is in a state to take over from the leader. That asks for much more than not to
// hang, because a leader that waits for the length of an election loses its followers.
func (g *Greeting) CouldLead() bool { return g.Serves && max(g.Flush, g.Locked) < patience.Election }

// Lags reports whether the server has yet to apply writes that other has.
func (g *Greeting) Lags(other *Greeting) bool {
	return g.Past != nil && g.revision() < other.revision()
}

// hangs reports whether a server has answered, and hangs.
func hangs(r Reply) bool { return r.Greeting != nil && r.Hangs() }

// mayServe reports whether r serves, or did so until it began to hang. A learner does not count: it never times its
// leader out.
func mayServe(r Reply) bool { return r.Serves && r.Votes() }

// isServing reports whether r is evidence that its quorum works.
func isServing(r Reply) bool { return mayServe(r) && !r.Hangs() }

// hangAdvice says what to do about servers that hang, and that the quorum needs.
func hangAdvice(hung []Reply) string {
	return "check the disk of " + names(hung) + ", and restart hquorum there"
}
