package admin

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestThreeAsMonitoringSeesThem compares what three members and three ZooKeepers report while their followers are
// killed one by one. At the end, the last hquorum is restarted, and waits for the others.
func TestThreeAsMonitoringSeesThem(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	t.Parallel()
	oracles, err := peer.StartZooKeeperEnsemble(t.Context(), 3, peer.ZooKeeperOptions{Admin: true})
	if err != nil {
		t.Fatal(err)
	}
	members, err := peer.StartHquorumCluster(t.Context(), 3,
		peer.HquorumOptions{Admin: true, Args: []string{"--4lw-whitelist", "*"}})
	var theirs, ours []monitoredServer
	for _, z := range oracles {
		peer.Own(t, z)
		theirs = append(theirs, z)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		peer.Own(t, m)
		ours = append(ours, m)
	}
	oracle, last := loseFollowers(t, theirs), loseFollowers(t, ours).(*peer.Hquorum)
	if err := last.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := last.Launch(); err != nil {
		t.Fatal(err)
	}
	for _, s := range []monitoredServer{oracle, last} {
		eventually(t, func() (bool, any, any) {
			const want = "not currently serving"
			got, _ := peer.FourLetters(s.Addr(), "srvr") // it may not listen yet
			return strings.Contains(got, want), got, want
		})
	}
	if _, got := get(t, "http://"+last.AdminAddr()+"/readyz"); !strings.HasPrefix(got, "starting") {
		t.Fatalf("/readyz = %q; want a member that is starting", got)
	}
	// ruok is left out: ZooKeeper responds with imok even without a majority, and hquorum does not.
	for word := range strings.FieldsSeq("conf cons crst dirs dump isro mntr srst srvr stat wchc wchp wchs") {
		if got, want := say(t, last.Addr(), word), say(t, oracle.Addr(), word); got != want {
			t.Errorf("%s = %q; want %q", word, got, want)
		}
	}
	if got := say(t, last.Addr(), "envi"); !strings.Contains(got, "zookeeper.version=") {
		t.Errorf("envi = %q; want the version", got)
	}
	for command := range strings.FieldsSeq("srvr stat cons conf isro leader ruok wchs") {
		_, got := get(t, "http://"+last.AdminAddr()+"/commands/"+command)
		if _, want := get(t, "http://"+oracle.AdminAddr()+"/commands/"+command); got != want {
			t.Errorf("/commands/%s = %q; want %q", command, got, want)
		}
	}
}

// monitoredServer is a ZooKeeper or an hquorum.
type monitoredServer interface {
	Addr() string
	AdminAddr() string
	Kill() error
}

// loseFollowers kills both followers, checks the leader's figures on the way, and returns the leader.
func loseFollowers(t *testing.T, three []monitoredServer) (leader monitoredServer) {
	t.Helper()
	var followers []monitoredServer
	eventually(t, func() (bool, any, any) {
		followers = nil
		for _, s := range three {
			if monitorFields(t, s)["server_state"] == "leader" {
				leader = s
			} else {
				followers = append(followers, s)
			}
		}
		return len(followers) == 2, len(followers), "2 followers"
	})
	for lost, follower := range followers {
		want := map[string]float64{
			"quorum_size": 3, "synced_followers": float64(2 - lost), "synced_observers": 0,
			"synced_non_voting_followers": 0,
		}
		for field, value := range want {
			eventually(t, func() (bool, any, any) {
				got := monitorFields(t, leader)[field]
				return got == value, got, want
			})
		}
		fields := monitorFields(t, leader)
		for field, least := range map[string]float64{"looking_count": 1, "snap_count": 0, "cnt_fsynctime": 0} {
			if got, ok := fields[field].(float64); !ok || got < least {
				t.Errorf("%T: %s = %v; want at least %v", leader, field, fields[field], least)
			}
		}
		if err := follower.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	return leader
}

// monitorFields returns the fields of /commands/monitor.
func monitorFields(t *testing.T, s monitoredServer) (fields map[string]any) {
	t.Helper()
	_, text := get(t, "http://"+s.AdminAddr()+"/commands/monitor")
	if err := json.Unmarshal([]byte(text), &fields); err != nil {
		t.Fatalf("/commands/monitor = %q: %v; want JSON", text, err)
	}
	return fields
}

// eventually waits until check is satisfied.
func eventually(t *testing.T, check func() (ok bool, got, want any)) {
	t.Helper()
	poll.UntilNil(t, time.Minute, "the right answer", func() error {
		ok, got, want := check()
		if ok {
			return nil
		}
		return fmt.Errorf("got %v; want %v", got, want)
	})
}
