package doctor

import (
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

func TestSlowDiskIsOneFinding(t *testing.T) {
	const slow = "the disk is slow"
	away := membership.Condition{State: membership.Away}
	for _, c := range []struct {
		member membership.Member
		want   []string
	}{
		{membership.Member{DiskProblem: slow}, []string{"Q5"}},
		{membership.Member{DiskProblem: slow, Condition: away}, []string{"Q16", "Q5"}},
		{membership.Member{}, []string{"Q16"}},
	} {
		c.member.Name, c.member.Up, c.member.Unready = "zk1", true, "not serving: etcd is slow"
		c.member.Condition.Causes = membership.Unready | membership.Unexplained
		c.member.Condition.Causes |= membership.BadDisk.If(c.member.DiskProblem != "")
		var got []string
		for _, a := range EvaluateMembers(&membership.Membership{Members: []membership.Member{c.member}}, time.Now()) {
			got = append(got, a.Rule)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got the rules %q; want %q", c.member, got, c.want)
		}
	}
}
