package crash

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestCrashIsDetectedWhenItsMemberDiesToo kills a region server together with the member that keeps its session.
func TestCrashIsDetectedWhenItsMemberDiesToo(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	onBothStores(t, func(t *testing.T, o peer.HquorumOptions) { killWithMember(t, peer.Serve(t, 3, o)) })
}

// onBothStores runs a test with the options of members, and with those of servers on an external etcd.
func onBothStores(t *testing.T, test func(*testing.T, peer.HquorumOptions)) {
	t.Run("embedded etcd", func(t *testing.T) {
		t.Parallel()
		test(t, peer.HquorumOptions{Admin: true})
	})
	t.Run("external etcd", func(t *testing.T) {
		t.Parallel()
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		if err != nil {
			t.Fatal(err)
		}
		peer.Own(t, etcd)
		test(t, peer.HquorumOptions{Admin: true, EtcdEndpoints: []string{etcd.Endpoint()}})
	})
}

// killWithMember kills the first member and one of its two region servers. Only that one may lose its session.
func killWithMember(t *testing.T, members []*peer.Hquorum) {
	s := &site{T: t, members: members, client: connect(t, members[1].Addr())}
	s.create("/hbase", "/hbase/rs", "/hbase/hbaseid")
	start := func(member *peer.Hquorum) *regionServer {
		address := peer.FreeAddress(t)
		p, found := launchRegionServer(t, localMachine, member.Addr(), address, address, "keeps")
		s.starting = append(s.starting, found)
		return p
	}
	dies, lives := start(members[0]), start(members[0])
	start(members[1]) // shows the others that they have a network
	s.awaitProbes()

	if err := errors.Join(members[0].Kill(), dies.Process.Kill()); err != nil {
		t.Fatal(err)
	}
	killed := time.Now()
	poll.Until(t, waitLimit, "the end of "+dies.name, func() bool { return !s.listed(dies) })
	t.Logf("its znode was gone after %v", time.Since(killed).Round(time.Millisecond))
	var why string
	poll.Until(t, waitLimit, "the cause", func() bool { why = s.departureCause(1, dies); return why != "" })
	if t.Log(why); !strings.HasPrefix(why, "crashed") {
		t.Errorf("got the cause %q, want a crash", why)
	}
	if !s.listed(lives) {
		t.Errorf("got no znode of %s, want it to outlive its member", lives.name)
	}
}
