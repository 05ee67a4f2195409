package doctor

import (
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/memberstatus"
)

func TestSlowDiskIsOneFinding(t *testing.T) {
	const slow = "the disk is slow"
	away := memberstatus.Condition{State: memberstatus.Away}
	for _, c := range []struct {
		member memberstatus.Member
		want   []string
	}{
		{memberstatus.Member{DiskProblem: slow}, []string{"Q5"}},
		{memberstatus.Member{DiskProblem: slow, Condition: away}, []string{"Q16", "Q5"}},
		{memberstatus.Member{}, []string{"Q16"}},
	} {
		c.member.Name, c.member.Up, c.member.Unready = "zk1", true, "not serving: etcd is slow"
		c.member.Condition.Causes = memberstatus.Unready | memberstatus.Unexplained
		c.member.Condition.Causes |= memberstatus.BadDisk.If(c.member.DiskProblem != "")
		var got []string
		for _, a := range ExamineMembers(&memberstatus.Membership{Members: []memberstatus.Member{c.member}}, time.Now()) {
			got = append(got, a.Rule)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got the rules %q; want %q", c.member, got, c.want)
		}
	}
}
