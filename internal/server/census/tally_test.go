package census

import (
	"testing"

	"github.com/hquorum/hquorum/internal/hbase/membership"
)

func TestTally(t *testing.T) {
	kinds := map[rune]membership.Member{
		'u': {Up: true, Version: "1"},
		'c': {Up: true, Version: "1", Problem: "is cut off", Unready: "no"},
		'a': {Up: true, Version: "1", Problem: "is slow", Unready: "no", Aside: true},
		'p': {Up: true, Version: "1", PortProblem: "the port is taken", Unready: "no"},
		'f': {Up: true, Version: "1", Unready: "no", Full: true},
		'?': {Up: true}, // it cannot be asked
		'd': {Problem: "does not answer"},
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
		m := membership.Membership{Survives: c.etcd}
		for _, kind := range c.members {
			m.Members = append(m.Members, kinds[kind])
		}
		serves := c.members[0] == 'u'
		got := tally(m, viewpoint{embedded: c.etcd == embedded, healthy: serves, suspended: !serves})
		if got.Present() != c.count || got.Survives != c.survives {
			t.Errorf("%s on an etcd that survives %d: got %d that survive %d; want %d and %d",
				c.members, c.etcd, got.Present(), got.Survives, c.count, c.survives)
		}
	}
}
