package members

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const hastened = "has crashed, so this member has started an election"

// TestLeaderCrashes kills as many leaders as the quorum can lose. The survivors must not wait for raft's timeout.
func TestLeaderCrashes(t *testing.T) {
	suite.In(t, suite.Faults)
	for _, n := range []int{3, 5} {
		t.Run(fmt.Sprint(n, " members"), func(t *testing.T) {
			members := start(t, n, peer.HquorumOptions{})
			leader, survivors := leaderOf(t, members)
			counter := count(t, survivors...)
			for range n / 2 {
				check(t, leader.Kill())
				line := "the leader " + leader.Option("--name") + " " + hastened
				await(t, "a survivor says: "+line, func() bool {
					return slices.ContainsFunc(survivors, func(m *peer.Hquorum) bool { return m.Said(line) })
				})
				t.Logf("no write for %v", max(counter.Pause(), counter.Pause()))
				var at int
				await(t, "a survivor leads", func() bool { at = slices.IndexFunc(survivors, leads(t)); return at >= 0 })
				leader = survivors[at]
				survivors = slices.Delete(survivors, at, at+1)
			}
		})
	}
}

func leads(t *testing.T) func(*peer.Hquorum) bool {
	return func(h *peer.Hquorum) bool {
		c, err := h.Members(t.Context())
		check(t, err)
		for _, m := range c.Members {
			if m.Self {
				return m.Leader
			}
		}
		return false
	}
}

// TestCutOffFollower puts a firewall between a follower and the leader, and then between it and all
// other members. The leader must not change.
func TestCutOffFollower(t *testing.T) {
	suite.In(t, suite.Faults)
	needNamespace(t)
	members := start(t, 3, peer.HquorumOptions{})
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
	own, leaders, others := port[cut.Option("--name")], port[leader.Option("--name")], port[followers[1].Option("--name")]
	counter := count(t, leader)
	for _, rules := range [][]string{
		{"meta skgid " + group + " tcp dport " + leaders + " reject with tcp reset"},
		{"meta skgid " + group + " tcp dport {" + leaders + "," + others + "} reject", "tcp dport " + own + " reject"},
		{"meta skgid " + group + " tcp dport {" + leaders + "," + others + "} drop", "tcp dport " + own + " drop"},
	} {
		nft(t, "add table inet cut; add chain inet cut out { type filter hook output priority 0; }; add rule inet cut out "+
			strings.Join(rules, "; add rule inet cut out "))
		time.Sleep(6 * time.Second) // until the follower has lost its idle connection, and raft's timeout has passed
		nft(t, "delete table inet cut")
		counter.Pause()
		leaderOf(t, members)
		after, err := leader.Members(t.Context())
		if err != nil || after.Term != before.Term || cut.Said(hastened) {
			t.Fatalf("after %q: term %d, %v, election started: %v; want term %d", rules, after.Term, err, cut.Said(hastened), before.Term)
		}
	}
}

func nft(t *testing.T, commands string) {
	t.Helper()
	if said, err := exec.Command("nft", commands).CombinedOutput(); err != nil {
		t.Fatalf("nft %s: %v: %s", commands, err, said)
	}
}
