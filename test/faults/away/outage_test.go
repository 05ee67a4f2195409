package away

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestAllServersGone kills all servers and keeps them down for longer than any session timeout.
// When they are back, clients must keep their sessions, as they do after a ZooKeeper election.
func TestAllServersGone(t *testing.T) {
	suite.In(t, suite.Faults)
	shims, _ := three(t)
	back, late := open(t, shims[0].Addr(), 6*time.Second), open(t, shims[0].Addr(), 6*time.Second)
	back.create("/back", 1)
	late.create("/late", 1)
	for _, h := range shims {
		check(t, h.Kill())
	}
	time.Sleep(15 * time.Second)
	together(t, len(shims), func(i int) error { return shims[i].Restart() })
	c, err := connect(t, shims[1].Addr(), back.again())
	check(t, err)
	if c.session.SessionID != back.session.SessionID {
		t.Errorf("session %x has become %x", back.session.SessionID, c.session.SessionID)
	}
	began := time.Now()
	c.pings()
	observer := open(t, shims[1].Addr(), long)
	observer.awaitDeletion("/late")
	if took := time.Since(began); took < 3*time.Second || !observer.exists("/back") {
		t.Errorf("given up after %v; who came back has its znode: %v", took, observer.exists("/back"))
	}
}
