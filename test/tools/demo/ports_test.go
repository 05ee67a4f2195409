package main

import (
	"io"
	"net"
	"testing"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// freePort returns a port that stands in for a usual one.
func freePort(t *testing.T) int {
	port, err := peer.FreePort()
	peer.Need(t, err)
	return port
}

// Nothing listens at the usual port here, as while Java starts, or while a killed server is down.
func TestUsualPortsBelongToOneDemoUntilItEnds(t *testing.T) {
	lock, usual := freePort(t), freePort(t)
	check := func(who string, claim portClaim, want bool) {
		t.Helper()
		ports, err := claim.orFreePorts(usual)
		peer.Need(t, err)
		if address := claim.addressIfFree(usual); (ports[0] == usual) != want || (address != "") != want {
			t.Errorf("%s got port %d and address %q; want the usual port %d: %t", who, ports[0], address, usual, want)
		}
	}
	first, second := claimUsualPorts(lock), claimUsualPorts(lock)
	check("the first demo", first, true)
	check("the second demo", second, false)
	second.release()
	check("a demo after the second", claimUsualPorts(lock), false)
	first.release()
	last := claimUsualPorts(lock)
	defer last.release()
	check("a demo after the first", last, true)
}

func TestDemosOnOneQuorumHaveTheirOwnZnodes(t *testing.T) {
	quorum, err := net.Listen("tcp", "127.0.0.1:0")
	peer.Need(t, err)
	defer quorum.Close()
	go func() {
		for c, err := quorum.Accept(); err == nil; c, err = quorum.Accept() {
			_, _ = io.CopyN(c, c, 4) // any answer to srvr will do
			c.Close()
		}
	}()
	first := demo{out: io.Discard, quorum: quorum.Addr().String()}
	second := first // begun at the same moment
	peer.Need(t, first.checkQuorum())
	peer.Need(t, second.checkQuorum())
	if first.parent == second.parent {
		t.Errorf("got %s for both demos; want two znodes", first.parent)
	}
}
