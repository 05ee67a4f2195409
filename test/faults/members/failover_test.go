package members

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var kills = flag.Int("kills", suite.Size(1, 3), "how often TestLeaderCrashes kills the leader of three")

const earlyElectionMessage = "has crashed, so this member has started an election"

// TestLeaderCrashes kills one leader after the other. In a quorum of three, each killed leader restarts. In a quorum of
// five, it kills as many as the quorum can lose. No write and no session may be lost.
func TestLeaderCrashes(t *testing.T) {
	suite.In(t, suite.Faults, suite.Race)
	t.Run("3 members", func(t *testing.T) {
		members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
		var loads []*acked.Load
		for range *kills {
			leader, survivors := leaderOf(t, members)
			load := startCounters(t, survivors...)
			time.Sleep(time.Second)
			outage := time.After(6 * time.Second) // longer than the shortest session
			killLeader(t, leader, survivors)
			<-outage
			t.Logf("no write for %v", load.Pause())
			load.Stop()
			if got := load.Unanswered.Load(); got > 0 {
				t.Errorf("got %d writes without an answer; want the survivors to keep their clients", got)
			}
			check(t, leader.Restart())
			loads = append(loads, load)
			for _, l := range loads {
				l.Check(leader.Addr())
			}
		}
	})
	t.Run("5 members", func(t *testing.T) {
		suite.In(t, suite.Faults)
		leader, survivors := leaderOf(t, peer.Serve(t, 5, peer.HquorumOptions{Admin: true}))
		counter := startCounters(t, survivors...)
		for range 2 {
			at := killLeader(t, leader, survivors)
			t.Logf("no write for %v", counter.Pause())
			leader = survivors[at]
			survivors = slices.Delete(survivors, at, at+1)
		}
		counter.Check(leader.Addr())
	})
}

// killLeader returns the index of the survivor that takes over. The election must not wait for raft's timeout.
func killLeader(t *testing.T, leader *peer.Hquorum, survivors []*peer.Hquorum) (at int) {
	t.Helper()
	check(t, leader.Kill())
	line := "the leader " + leader.Option("--name") + " " + earlyElectionMessage
	poll.Until(t, time.Minute, "a survivor to say: "+line, func() bool {
		return slices.ContainsFunc(survivors, func(m *peer.Hquorum) bool { return m.Said(line) })
	})
	poll.Until(t, time.Minute, "a survivor to lead", func() bool {
		at = slices.IndexFunc(survivors, leads(t))
		return at >= 0
	})
	return at
}

// leads returns a function that reports whether a member leads, by both its list and its metrics.
func leads(t *testing.T) func(*peer.Hquorum) bool {
	return func(h *peer.Hquorum) bool {
		c, err := h.Members(t.Context())
		check(t, err)
		answer, err := http.Get("http://" + h.AdminAddr() + "/metrics")
		check(t, err)
		metrics, err := io.ReadAll(answer.Body)
		check(t, err, answer.Body.Close())
		for _, m := range c.Members {
			if m.Self {
				return m.Leader && strings.Contains(string(metrics), "\netcd_server_is_leader 1\n")
			}
		}
		return false
	}
}

// TestCutOffFollowerCausesNoElection puts a firewall between a follower and the leader, and then between it and all
// other members. The leader must not change.
func TestCutOffFollowerCausesNoElection(t *testing.T) {
	suite.In(t, suite.Faults)
	needNamespace(t)
	members := peer.Serve(t, 3, peer.HquorumOptions{})
	leader, followers := leaderOf(t, members)
	cut := followers[0]
	const group = "4238" // lets the firewall recognise the follower's connections
	wrapper := filepath.Join(t.TempDir(), "hquorum")
	script := fmt.Sprintf("#!/bin/sh\nexec setpriv --regid %s --keep-groups %q \"$@\"\n", group, cut.Binary())
	check(t, os.WriteFile(wrapper, []byte(script), 0o700))
	cut.Replace(wrapper)
	check(t, cut.Restart())

	before, err := leader.Members(t.Context())
	check(t, err)
	port := map[string]string{}
	for _, m := range before.Members {
		port[m.Name] = m.PeerURLs[0][strings.LastIndex(m.PeerURLs[0], ":")+1:]
	}
	own, leaders := port[cut.Option("--name")], port[leader.Option("--name")]
	others := port[followers[1].Option("--name")]
	counter := startCounters(t, leader)
	defer counter.Check(leader.Addr())
	for _, rules := range [][]string{
		{"meta skgid " + group + " tcp dport " + leaders + " reject with tcp reset"},
		{"meta skgid " + group + " tcp dport {" + leaders + "," + others + "} reject", "tcp dport " + own + " reject"},
		{"meta skgid " + group + " tcp dport {" + leaders + "," + others + "} drop", "tcp dport " + own + " drop"},
	} {
		nft(t, "add table inet cut; add chain inet cut out { type filter hook output priority 0; }; "+
			"add rule inet cut out "+strings.Join(rules, "; add rule inet cut out "))
		time.Sleep(6 * time.Second) // until the follower has lost its idle connection, and raft's timeout has passed
		nft(t, "delete table inet cut")
		counter.Await(0)
		leaderOf(t, members)
		after, err := leader.Members(t.Context())
		if err != nil || after.Term != before.Term || cut.Said(earlyElectionMessage) {
			t.Fatalf("after %q: term %d, %v, election started: %v; want term %d",
				rules, after.Term, err, cut.Said(earlyElectionMessage), before.Term)
		}
	}
}

func nft(t *testing.T, commands string) {
	t.Helper()
	if output, err := exec.Command("nft", commands).CombinedOutput(); err != nil {
		t.Fatalf("nft %s: %v: %s", commands, err, output)
	}
}
