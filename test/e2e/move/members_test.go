package move

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestOldObserverDoesNotDelayTheMove moves a ZooKeeper 3.4 ensemble that has an observer. The move must not wait for
// the observer, which has no vote and keeps looking for a leader.
func TestOldObserverDoesNotDelayTheMove(t *testing.T) {
	suite.In(t, suite.Move)
	ports := [2]int{}
	for i := range ports {
		var err error
		if ports[i], err = peer.FreePort(); err != nil {
			t.Fatal(err)
		}
	}
	line := fmt.Sprintf("127.0.0.1:%d:%d:observer", ports[0], ports[1])
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Version: peer.OldZooKeeper, Config: map[string]string{"server.4": line}})
	config := map[string]string{"server.4": line, "peerType": "observer", "initLimit": "10", "syncLimit": "5"}
	for _, s := range z.Voters().Servers {
		_, election, err := net.SplitHostPort(s.Election)
		if err != nil {
			t.Fatal(err)
		}
		config["server."+s.ID] = s.Quorum + ":" + election
	}
	observer, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{Version: peer.OldZooKeeper, ID: 4, Config: config})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, observer)
	voters := z.servers
	z.servers = slices.Concat(voters, []*peer.ZooKeeper{observer})
	withCounters(t, z, func([]*counter) {
		m := join(t, z)
		if err := m.Move(t.Context(), voters, func(line string) {
			t.Log(line)
			if strings.Contains(line, "server.4") {
				t.Error("the observer is to be stopped")
			}
		}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // let the clients continue
	})
}

// TestReconfigIsFollowedBeforeTheMove removes a server from the ensemble while hquorum follows it and clients write.
// That server keeps running for a while, and the others form a majority without it.
func TestReconfigIsFollowedBeforeTheMove(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsembleWith(t, peer.ZooKeeperOptions{
		Config: map[string]string{"reconfigEnabled": "true"}, Properties: map[string]string{"zookeeper.skipACL": "yes"},
	})
	withCounters(t, z, func([]*counter) {
		m := join(t, z)
		out, others := followerElsewhere(t, z)
		var id string
		for i, s := range z.Voters().Servers {
			if z.servers[i] == out {
				id = s.ID
			}
		}
		if _, err := peer.Client(t, others[0].Addr(), timeout*time.Millisecond).IncrementalReconfig(nil, []string{id}, -1); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, time.Minute, "hquorum to follow the new ensemble", func() bool { return readyToMove(t, m) })
		if err := out.Kill(); err != nil { // as an operator would
			t.Fatal(err)
		}
		asked := false
		if err := m.Move(t.Context(), others, func(line string) {
			t.Log(line)
			if strings.Contains(line, "stop the ZooKeepers") {
				asked = true
				if strings.Contains(line, "server."+id) {
					t.Errorf("server.%s has no vote any more", id)
				}
			}
		}); err != nil {
			t.Fatal(err)
		}
		if !asked {
			t.Error("it did not say whom to stop")
		}
		time.Sleep(time.Second) // let the clients continue
	})
}
