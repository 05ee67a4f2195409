package bootstrap

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/memberstatus"
)

// This file defines the handshake in which a server describes itself to the others, and what can be concluded from it.

const (
	// DefaultName is the name of a member that was given none.
	DefaultName = "hquorum"
	// NoAddress is the address under which a server without a peer port records itself.
	NoAddress = "127.0.0.1:2380"
)

// Handshake is a server's description of itself. It is sent to the other servers as JSON.
type Handshake struct {
	Name string `json:"name"`
	URL  string `json:"url"`  // of its peer port, as spelled in its member list
	Etcd string `json:"etcd"` // etcd's version
	// ID is etcd's member ID. An empty server picks a new one at each attempt to start.
	ID string `json:"id"`
	// Process is random. It distinguishes two servers with the same data from one server under two addresses.
	Process string `json:"process,omitempty"`
	// List holds the server's configured member addresses, sorted.
	List []string `json:"list,omitempty"`
	// Certified is always true. Without it, release 1.8.0 would accept the key in the store at its peer port.
	Certified bool `json:"certified,omitempty"`
	// Former means that the server has lost or set aside its data, which may still exist elsewhere.
	Former bool `json:"former,omitempty"`
	// Called means that the server is empty, and that a quorum outside its member list still calls it as one of its
	// members.
	Called bool `json:"called,omitempty"`
	// Replaced is why this process has set its data aside, or is waiting to: "its data is damaged: …".
	Replaced string `json:"replaced,omitempty"`
	// Lost is set if the data that it has set aside had writes that the quorum lacks.
	Lost *Loss `json:"lost,omitempty"`

	// Quorum is the identity of the quorum whose data the server has. It is empty for an empty server.
	Quorum  string   `json:"quorum,omitempty"`
	Members []Member `json:"members,omitempty"`
	// Removed has the IDs of members that the quorum has removed.
	Removed []string `json:"removed,omitempty"`
	// Past is nil for an empty server. Written is when the data was last written, as far as the server knows.
	Past    *Past     `json:"past,omitempty"`
	Written time.Time `json:"-"`
	// Runs means that the server's etcd is running, or about to. Replays means that Past does not cover its WAL yet.
	Runs    bool `json:"runs,omitempty"`
	Replays bool `json:"replays,omitempty"`
	// Token is set until the quorum has elected its first leader. Until then, its data is not worth keeping.
	Token string `json:"token,omitempty"`
	// Serves means that the server's etcd is running and names a leader. A server that Hangs may name that leader
	// forever.
	Serves bool `json:"serves,omitempty"`
	// Leader is that leader's ID.
	Leader string `json:"leader,omitempty"`
	// Flush is the longest recent flush of the server's disk. It is 0 if that is unknown, or if the disk fails.
	Flush time.Duration `json:"flush,omitempty"`
	// Locked is how long a read of its database has been waiting.
	Locked time.Duration `json:"locked,omitempty"`
}

// Loss describes writes that were acknowledged, and that the quorum no longer has because it went back in time.
type Loss struct {
	// The writes were made after From, and before To.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// Member is a member of a quorum.
type Member struct {
	ID      string   `json:"id"`
	Name    string   `json:"name,omitempty"`
	URLs    []string `json:"urls"`
	Learner bool     `json:"learner,omitempty"`
}

// Reply is the result of probing an address. Its Handshake is nil if the probe has failed.
type Reply struct {
	Address string
	*Handshake
	// Failure is why there is no Handshake. It completes a sentence that begins with the server's name: "does not
	// answer".
	Failure string
	// Refused means that the address has refused the connection. Absent means either that, or that its host name does
	// not exist.
	Absent, Refused bool
	// Closed means that the server has closed the connection without an answer.
	Closed bool
	// Took is how long the Handshake took to arrive.
	Took time.Duration
}

// Address returns host:port of a peer URL, in the form in which addresses are compared.
func Address(url string) string {
	if _, rest, ok := strings.Cut(url, "://"); ok {
		url = rest
	}
	return strings.ToLower(url)
}

// Own returns the address that the server regards as its own.
func (g *Handshake) Own() string { return Address(g.URL) }

// At reports whether address is one of m's peer addresses.
func (m Member) At(address string) bool {
	return slices.ContainsFunc(m.URLs, func(url string) bool { return Address(url) == address })
}

// memberAt returns the member that g knows at an address, or nil.
func (g *Handshake) memberAt(address string) *Member {
	if i := slices.IndexFunc(g.Members, func(m Member) bool { return m.At(address) }); i >= 0 {
		return &g.Members[i]
	}
	return nil
}

// Voters returns the number of voting members.
func (g *Handshake) Voters() int {
	return len(filter(g.Members, func(m Member) bool { return !m.Learner }))
}

// Votes reports whether the server is one of its quorum's voters.
func (g *Handshake) Votes() bool {
	return slices.ContainsFunc(g.Members, func(m Member) bool { return m.ID == g.ID && !m.Learner })
}

// HasMajorityOf reports whether g's quorum has more voters than half of list. At most one quorum among those servers
// can have that many.
func (g *Handshake) HasMajorityOf(list []string) bool { return 2*g.Voters() > len(list) }

func (g *Handshake) sameList(other *Handshake) bool {
	return slices.Equal(g.List, other.List)
}

// label returns the server's name for messages, or its address if the name is unknown.
func (r Reply) label() string {
	if r.Handshake == nil {
		return r.Address
	}
	return cmp.Or(r.Name, r.Address)
}

// HasData reports whether the server has answered, and belongs to a quorum.
func (r Reply) HasData() bool { return r.Handshake != nil && r.Quorum != "" }

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

// Condition returns the server's condition, as far as the handshake alone shows it.
func (g *Handshake) Condition() membership.Condition {
	return memberstatus.Evaluate(memberstatus.Evidence{Flush: g.Flush, Locked: g.Locked})
}

// Hangs reports whether the server is membership.Hung. Its handshake is then no evidence against another server. It may
// wake up at any moment, so nobody may count on its absence either.
func (g *Handshake) Hangs() bool { return g.Condition().State == membership.Hung }

// Lags reports whether the server has yet to apply writes that other has.
func (g *Handshake) Lags(other *Handshake) bool {
	return g.Past != nil && g.revision() < other.revision()
}

// hangs reports whether a server has answered, and hangs.
func hangs(r Reply) bool { return r.Handshake != nil && r.Hangs() }

// mayServe reports whether r serves, or did so until it began to hang. A learner does not count: it has no election
// timeout, so it names its last leader forever.
func mayServe(r Reply) bool { return r.Serves && r.Votes() }

// isServing reports whether r is evidence that its quorum works.
func isServing(r Reply) bool { return mayServe(r) && !r.Hangs() }

// hangAdvice returns the advice for hung servers that the quorum needs.
func hangAdvice(hung []Reply) string {
	return "check the disk of " + names(hung) + ", and restart hquorum there"
}

// IsPlain reports whether a peer URL is one without TLS.
func IsPlain(url string) bool { return strings.HasPrefix(strings.ToLower(url), "http://") }

// Plain reports whether the others reach m without TLS.
func (m Member) Plain() bool { return slices.ContainsFunc(m.URLs, IsPlain) }

// AcceptsPlain reports whether the server's peer port accepts connections without TLS. That depends on
// the server's own URL in the quorum, which only ever changes from http to https. No other member can open the port.
func (g *Handshake) AcceptsPlain() bool {
	return len(g.Members) > 1 && slices.ContainsFunc(g.Members,
		func(m Member) bool { return m.ID == g.ID && m.Plain() })
}

// agreeingVoters returns the handshakes of the voters that name the same leader as g, or that name none if g names
// none. The result includes g if it votes. It is nil unless these voters are a majority.
func (g *Handshake) agreeingVoters(others []Reply) (voters []*Handshake) {
	all := append([]Reply{{Handshake: g}}, others...)
	for _, m := range g.Members {
		i := slices.IndexFunc(all, func(r Reply) bool {
			return r.HasData() && r.Quorum == g.Quorum && r.ID == m.ID && r.Leader == g.Leader
		})
		if i >= 0 && !m.Learner {
			voters = append(voters, all[i].Handshake)
		}
	}
	if 2*len(voters) <= g.Voters() {
		return nil
	}
	return voters
}

// LeaderConfirmed reports whether a majority names g as its leader. No other member had then been elected when they
// were probed, because etcd forgets its leader before it sends a vote.
func (g *Handshake) LeaderConfirmed(others []Reply) bool {
	return g.Leader == g.ID && g.agreeingVoters(others) != nil
}

// QuorumFlush returns the longest Flush among the disks that g's writes need: its own, the leader's, and those of the
// fastest majority. It returns 0 if slow disks would not explain a wait, because g is cut off or a database that it
// needs is locked.
func (g *Handshake) QuorumFlush(others []Reply) time.Duration {
	var flushes []time.Duration
	var needed time.Duration
	for _, voter := range g.agreeingVoters(others) {
		flushes = append(flushes, voter.Flush)
		if voter == g || voter.ID == g.Leader {
			if voter.Condition().Has(membership.DatabaseLocked) {
				return 0
			}
			needed = max(needed, voter.Flush)
		}
	}
	if flushes == nil {
		return 0
	}
	slices.Sort(flushes)
	return max(needed, flushes[g.Voters()/2])
}
