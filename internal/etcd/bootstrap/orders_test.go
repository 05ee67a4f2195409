package bootstrap

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

func actual(n, used int) rules {
	return rules{n: n, used: used, partitions: used < 2, forEmpty: ForEmpty, conflict: Conflict}
}

// TestAllOrders explores every order of starts, crashes, lost disks and partitions of three servers. Servers that
// have each served alone cannot be kept apart if they never meet, so those have no partitions.
func TestAllOrders(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	faults := suite.Size[int8](1, 2)
	for used, name := range []string{"new quorum", "growth", "two used servers"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			worlds, violation := actual(3, used).explore(faults)
			if violation != "" {
				t.Fatal(violation)
			}
			t.Logf("%d states", worlds)
		})
	}
}

// TestRandomOrders adds five servers, more faults, and rounds of greetings between which the others act. When the
// faults end, all servers must become voters of one quorum, unless most of its voters have lost their disks.
func TestRandomOrders(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	healed := 0
	seeds := suite.Size(100, 400)
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := actual(3+2*random.IntN(2), random.IntN(2))
		r.interleaved = true
		w := r.begin(3)
		for step := range 1500 {
			choices := r.next(w, random.IntN(r.n), step < 500 && random.IntN(25) == 0)
			w = choices[random.IntN(len(choices))]
			if violation := r.violation(&w); violation != "" {
				t.Fatalf("seed %d, step %d: %s", seed, step, violation)
			}
		}
		switch q := w.machines[0].quorum; {
		case q != 0 && r.greeting(&w, 0, w.look(0)).Voters() == r.n && w.quorums[q].opened && w.works(q):
			healed++
		case w.lost == 0:
			t.Errorf("seed %d: no disk was lost, and the servers are %+v; want one quorum of all", seed, w.machines[:r.n])
		}
	}
	if healed < seeds/2 {
		t.Errorf("%d of %d runs ended with a whole quorum, want most", healed, seeds)
	}
}

// TestPlantedBugs shows that the model notices the mistakes that the rules are there to prevent.
func TestPlantedBugs(t *testing.T) {
	seeing := func(change func(self *Handshake, r *Reply)) func(*rules) {
		return func(r *rules) {
			r.forEmpty = func(self *Handshake, others []Reply) Step {
				for i := range others {
					change(self, &others[i])
				}
				return ForEmpty(self, others)
			}
		}
	}
	for _, c := range []struct {
		name  string
		used  int
		plant func(*rules)
		want  string
	}{
		{"a silent server counts as empty", 1, seeing(func(self *Handshake, r *Reply) {
			if r.Handshake == nil {
				r.Handshake = &Handshake{URL: r.Address, List: self.List}
			}
		}), "quorum"},
		{"a server without a leader counts as empty", 1, seeing(func(_ *Handshake, r *Reply) {
			if r.Handshake != nil && !r.Serves {
				r.Quorum = ""
			}
		}), "quorum"},
		{"members that lag are ignored", 0, seeing(func(self *Handshake, r *Reply) {
			if r.Handshake != nil && !r.hasMember(self.ID) {
				r.Members = filter(r.Members, func(m Member) bool { return !m.At(self.Own()) })
			}
		}), "votes again"},
		{"an empty server keeps its member ID", 0, func(r *rules) { r.keepsID = true }, "votes again"},
		{"a server with data always starts", 2, func(r *rules) {
			r.conflict = func(*Handshake, []Reply) string { return "" }
		}, "two quorums"},
	} {
		r := actual(3, c.used)
		c.plant(&r)
		if _, got := r.explore(1); !strings.Contains(got, c.want) {
			t.Errorf("%s: the model found %q, want %q", c.name, got, c.want)
		}
	}
}
