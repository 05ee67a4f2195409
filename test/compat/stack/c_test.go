package stack

import (
	_ "embed"
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed testdata/member.c
var member []byte

// TestCClientsElectALeader checks that programs built on ZooKeeper's C client elect a leader.
func TestCClientsElectALeader(t *testing.T) {
	suite.In(t, suite.Stack, suite.Sample)
	s := newScenario(t, "")
	program, err := peer.CompileC(t.Context(), "member.c", member, s.progress)
	if err != nil {
		t.Fatal(err)
	}
	members := map[string]*peer.Process{}
	for i, name := range []string{"first", "second"} {
		if members[name], err = peer.Command(s.Dir, name, nil, program, s.quorum.Addr(), name); err != nil {
			t.Fatal(err)
		}
		peer.EndWith(t, members[name].Kill)
		s.await(name+" takes part", func() string {
			if names, _, err := s.client.Children("/election"); err != nil || len(names) != i+1 {
				return fmt.Sprintf("%v, %v", names, err)
			}
			return ""
		})
	}
	leads := func(what, name string) {
		t.Helper()
		before := s.data("/election")
		s.await(what, func() string {
			now := s.data("/election")
			if now == before || !strings.HasPrefix(now, name+" ") {
				return fmt.Sprintf("%q after %q", now, before)
			}
			return ""
		})
	}
	leads("the first one leads", "first")
	s.restart()
	leads("it still does after a restart of the quorum", "first")
	for name, m := range members {
		if !m.Alive() {
			t.Errorf("%s: %s", name, m.Death())
		}
	}
	if err := members["first"].Kill(); err != nil {
		t.Fatal(err)
	}
	leads("the other one leads", "second")
}
