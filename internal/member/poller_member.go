package member

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/memberstatus"
)

// PeerState is what one server knows of a member of its quorum, or of itself. Every view of the members is made from it.
type PeerState struct {
	// Member is etcd's record. A server on an external etcd has only a Name.
	bootstrap.Member
	Self, Leader bool
	// Problem says why the member does not count as present. Since is when it was first found missing.
	Problem string
	Since   time.Time
	// Greeting is nil unless the member is present, and has a peer port.
	Greeting *bootstrap.Handshake
	// Open means that the quorum is switching to a member list, and still reaches this member without TLS.
	Open bool
}

// Label returns the member's name, or its address if it has never started.
func (m PeerState) Label() string {
	if m.Name == "" && len(m.URLs) > 0 {
		return bootstrap.Address(m.URLs[0])
	}
	return m.Name
}

// Unlisted reports whether the others who are present all have a member list, and m is in none of them.
func (m PeerState) Unlisted(all []PeerState) (unlisted bool) {
	for _, other := range all {
		g := other.Greeting
		if g == nil || other.ID == m.ID {
			continue
		}
		if len(g.List) == 0 || slices.ContainsFunc(g.List, m.At) {
			return false
		}
		unlisted = true
	}
	return unlisted
}

// Judge returns the member's condition, given its last report or nil.
func (m PeerState) Judge(r *memberstatus.Report) membership.Condition {
	g := cmp.Or(m.Greeting, &bootstrap.Handshake{})
	return memberstatus.Evaluate(memberstatus.Evidence{Missing: m.Problem != "", Flush: g.Flush, Locked: g.Locked, Report: r})
}
