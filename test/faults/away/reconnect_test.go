package away

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestSessionsSurviveAnOutageOfAllServers kills all servers and keeps them down for longer than any session timeout.
// When they are back, clients must keep their sessions, as they do after a ZooKeeper election.
func TestSessionsSurviveAnOutageOfAllServers(t *testing.T) {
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

// TestManyClientsReconnectAtOnce kills a server with thousands of clients, which all reconnect at once. Each must
// keep its session and its znode.
func TestManyClientsReconnectAtOnce(t *testing.T) {
	suite.In(t, suite.Alone)
	const many = 8000
	shim := startShim(t, []string{startEtcd(t, peer.EtcdOptions{}).Endpoint()}, "--max-client-cnxns", "0")
	clients := make([]*client, many)
	together(t, many, func(i int) error {
		c, err := connect(t, shim.Addr(), wire.ConnectRequest{Timeout: 20_000})
		if err != nil {
			return err
		}
		clients[i] = c
		f, err := c.ask(wire.Op{Code: wire.Create, Path: fmt.Sprint("/c", i), ACL: anyone, Flags: 1})
		if err != nil || f.Err != wire.OK {
			return fmt.Errorf("create: %v, %w", f.Err, err)
		}
		return nil
	})
	check(t, shim.Kill())
	check(t, shim.Restart())
	began := time.Now()
	together(t, many, func(i int) error {
		c, err := connect(t, shim.Addr(), clients[i].again())
		for errors.Is(err, errRefused) { // a busy machine sent the request too late; clients retry
			c, err = connect(t, shim.Addr(), clients[i].again())
		}
		if err != nil || c.session.SessionID != clients[i].session.SessionID {
			return fmt.Errorf("client %d after %v: %w", i, time.Since(began), err)
		}
		clients[i] = c
		return nil
	})
	t.Logf("%d clients are back after %v", many, time.Since(began).Round(time.Millisecond))
	for i := range many {
		if !clients[0].exists(fmt.Sprint("/c", i)) {
			t.Fatalf("the znode of client %d is gone", i)
		}
	}
}
