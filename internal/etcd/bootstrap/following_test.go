package bootstrap

import (
	"testing"
	"time"
)

func TestWhatTheOthersSayOfTheLeaderAndTheirDisks(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	members := []Member{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "learner", Learner: true}}
	says := func(id, leader string, flush time.Duration) Reply {
		return Reply{Handshake: &Handshake{ID: id, Quorum: "q", Members: members, Leader: leader, Flush: flush}}
	}
	foreign, locked := says("b", "a", s), says("b", "b", ms)
	foreign.Quorum, locked.Locked = "other", 3*s
	for name, c := range map[string]struct {
		all       []Reply // the first is a itself
		unopposed bool
		flush     time.Duration
	}{
		"all are slow":          {[]Reply{says("a", "a", s), says("b", "a", 2*s), says("c", "a", 3*s)}, true, 2 * s},
		"one is silent":         {[]Reply{says("a", "a", s), {}, says("c", "a", 3*s)}, true, 3 * s},
		"a follower hangs":      {[]Reply{says("a", "a", s), says("b", "a", s), says("c", "a", 20*s)}, true, s},
		"the leader is slow":    {[]Reply{says("a", "b", ms), says("b", "b", 2*s), says("c", "b", ms)}, false, 2 * s},
		"it alone is slow":      {[]Reply{says("a", "b", 2*s), says("b", "b", ms), says("c", "b", ms)}, false, 2 * s},
		"an election":           {[]Reply{says("a", "", s), says("b", "", s), says("c", "", s)}, false, s},
		"cut off":               {[]Reply{says("a", "a", s), {}, {}}, false, 0},
		"cut from the leader":   {[]Reply{says("a", "", s), {}, says("c", "b", s)}, false, 0},
		"deposed":               {[]Reply{says("a", "a", s), says("b", "b", s), says("c", "b", s)}, false, 0},
		"the others vote":       {[]Reply{says("a", "a", s), says("b", "", s), says("c", "", s)}, false, 0},
		"only a learner agrees": {[]Reply{says("a", "a", s), says("learner", "a", s)}, false, 0},
		"it has greeted itself": {[]Reply{says("a", "a", s), says("a", "a", s)}, false, 0},
		"another quorum agrees": {[]Reply{says("a", "a", s), foreign}, false, 0},
		"the leader is locked":  {[]Reply{says("a", "b", s), locked, says("c", "b", s)}, false, 0},
	} {
		self, others := c.all[0].Handshake, c.all[1:]
		if got, flush := self.Unopposed(others), self.QuorumFlush(others); got != c.unopposed || flush != c.flush {
			t.Errorf("%s: Unopposed() = %t, and QuorumFlush() = %v; want %t and %v",
				name, got, flush, c.unopposed, c.flush)
		}
	}
}
