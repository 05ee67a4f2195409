package member

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// greeted is a quorum of a, b and c, as a sees it. A clone of b answers at c's address, which is in no list.
type greeted struct{ caller string }

func (q greeted) CalledBy(url string) bool { return url == q.caller }

func (greeted) Leader() string            { return "a" }
func (greeted) DiskDelays() time.Duration { return 0 }
func (greeted) Resign()                   {}

func (greeted) Greeting() *bootstrap.Handshake {
	g := &bootstrap.Handshake{ID: "a", Quorum: "q", List: []string{"a:1", "b:1"}}
	for _, id := range []string{"a", "b", "c"} {
		g.Members = append(g.Members, bootstrap.Member{ID: id, Name: id, URLs: []string{"https://" + id + ":1"}})
	}
	return g
}

func (greeted) GreetOthers(_ context.Context, self *bootstrap.Handshake) []bootstrap.Reply {
	b := *self
	b.ID, b.Runs = "b", true
	return []bootstrap.Reply{{Address: "b:1", Handshake: &b}, {Address: "c:1", Handshake: &b}}
}

func TestCloneAndLists(t *testing.T) {
	p := &Poller{Quorum: greeted{}}
	p.Greet(t.Context())
	all := p.Members()
	for _, m := range all {
		if want := m.Name == "c"; (m.Problem != "") != want || m.Unlisted(all) != want {
			t.Errorf("%s: got the problem %q and unlisted %t; want both only for c", m.Name, m.Problem, m.Unlisted(all))
		}
	}
}

func TestUnreached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := &greeted{}
		p := &Poller{Quorum: q}
		p.Greet(t.Context())
		early, late := p.Unreached(), p.Unreached()
		if early() == nil {
			t.Error("the member is ready before b has called; want it to wait")
		}
		for _, q.caller = range []string{"https://b:1", ""} {
			if err := early(); err != nil {
				t.Errorf("got %v after b has called; want the member to be ready for good, although c is down", err)
			}
		}
		time.Sleep(reachTimeout + 1)
		if err := late(); err != nil {
			t.Errorf("got %v after %v; want the member to stop waiting", err, reachTimeout)
		}
	})
}
