package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// Nobody may act on the word of a hung member, nor on its absence.
func TestOthersWaitForHungMembers(t *testing.T) {
	hung := func(i int) *Handshake {
		return server(i, "q", 0, 1, 2).with(serves).with(func(g *Handshake) { g.Flush = time.Minute })
	}
	self, both := server(0, "q", 0, 1, 2), replies(hung(1), hung(2))
	survivor := server(0, "q", 0).with(func(g *Handshake) { g.Removed = addresses[1:3] })
	copied := server(0, "q", 0, 1, 2).with(func(g *Handshake) { g.ID = addresses[1] })
	for name, c := range map[string]struct{ got, want string }{
		"a survivor":      {Judge(survivor, both).Wait, "stop hquorum on b and c"},
		"a copy":          {Judge(copied, both).Wait, "the member at b:1, which hangs"},
		"retired data":    {Replaceable(self, both, Retirement{}), "but b hangs, and c hangs"},
		"an empty server": {ForEmpty(server(0, ""), both).Reason, "check the disk of b and c"},
		"a third member":  {whyLeaderless(self, both), "but b hangs, and c hangs; check the disk"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%s says %q; want it to wait, and to say %q", name, c.got, c.want)
		}
	}
	if Needed(self, both) {
		t.Error("data that raft has refused is needed beside hung members; want it to stay retired")
	}
}
