package peerstatus

import (
	"testing"

	"github.com/hquorum/hquorum/api/membership"
)

func TestOnlyServingMembersCount(t *testing.T) {
	kinds := map[rune]membership.Condition{
		'u': {},
		'c': {State: membership.Away, Causes: membership.Suspended | membership.Unready},
		'a': {State: membership.Slow, Causes: membership.Aside | membership.Unready},
		'p': {Causes: membership.NoPort | membership.Unready},
		'f': {Causes: membership.Full | membership.Unready},
		'?': {Causes: membership.MissedRound}, // it cannot be asked
		'd': {State: membership.Down},
	}
	const embedded = 9
	for _, c := range []struct {
		members               string // the first one counts them
		etcd, count, survives int
	}{
		{"uuu", embedded, 3, 1}, {"uuc", embedded, 2, 0}, {"uua", embedded, 2, 0}, {"cdd", embedded, 1, -1},
		{"uuu", 1, 3, 1}, {"uuc", 1, 2, 1}, {"ucc", 1, 1, 0}, {"uap", 1, 1, 0}, {"u??", 1, 3, 1},
		{"fff", embedded, 3, 0}, {"fdd", embedded, 1, -1}, {"fff", 1, 3, 0},
		{"cuc", -1, 1, 0}, {"ccc", -1, 3, -1}, {"c??", -1, 3, -1}, {"ccc", 1, 3, 0},
	} {
		got := &membership.Membership{Survives: c.etcd}
		for _, kind := range c.members {
			var m membership.Member
			m.SetCondition(kinds[kind])
			got.Members = append(got.Members, m)
		}
		serves := c.members[0] == 'u'
		countMembers(got, viewpoint{embedded: c.etcd == embedded, healthy: serves, suspended: !serves})
		if got.Present() != c.count || got.Survives != c.survives {
			t.Errorf("%s on an etcd that survives %d: got %d that survive %d; want %d and %d",
				c.members, c.etcd, got.Present(), got.Survives, c.count, c.survives)
		}
	}
}
