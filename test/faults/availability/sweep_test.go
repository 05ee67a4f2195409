//go:build linux

package availability

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// sweep lists the troubles and their strengths. Strengths without promises are only measured, with -compare.
var sweep = []struct {
	name      string
	cause     trouble
	strengths string
	promises  []promise
}{
	{"slow-disks", on(everyone, slowDisk), "100ms 1s", []promise{drops(0), noElection}},
	{"slow-disks", on(everyone, slowDisk), "400ms", []promise{drops(0), noElection, waitRatio(2)}},
	{"slow-disks", on(everyone, slowDisk), "2s", nil},
	{"slow-leader", on(leader, slowDisk), "400ms 1s", []promise{drops(0)}},
	{"stall", stallAll, "2s 5s 8s", []promise{drops(0)}},
	{"stall", stallAll, "12s 20s", nil},
	{"stall-leader", on(leader, stall), "2s 5s 8s", []promise{drops(3)}},
	{"stall-leader", on(leader, stall), "20s", nil},
	// An idle client with a session of 10 s leaves by itself after 3.3 to 6.7 s of silence.
	{"pause", on(everyone, pause), "4s 8s", []promise{drops(3)}},
	{"pause", on(everyone, pause), "12s", nil},
	{"pause-follower", on(follower, pause), "5s", []promise{drops(1), noElection}},
	{"pause-leader", on(leader, pause), "2s 8s", []promise{drops(1)}},
	{"pause-leader", on(leader, pause), "20s", []promise{drops(3), waitRatio(0.4)}},
	{"kill-leader", on(leader, kill), "5s", []promise{drops(3), waitRatio(0.25)}},
	{"slow-disks-kill-leader", killOnSlowDisks, "100ms", []promise{drops(3)}},
	{"outage", outage(everyone), "4s 8s 15s 30s 60s", []promise{wholeWithin(6 * time.Second)}},
	{"outage-follower", outage(follower), "30s", []promise{drops(3), noElection, wholeWithin(6 * time.Second)}},
	{"full-disks", fullDisks(everyone), "15s 45s", []promise{wholeWithin(10 * time.Second)}},
	{"full-leader", fullDisks(leader), "20s", []promise{drops(3), wholeWithin(10 * time.Second)}},
	{"slow-dns-kill-leader", slowDNS, "1s 4s", []promise{drops(3)}},
	{"no-dns-kill-leader", withoutDNS(on(leader, kill)), "5s", []promise{drops(3)}},
	{"no-dns-outage", withoutDNS(outage(everyone)), "7s", []promise{drops(9), wholeWithin(3 * time.Second)}},
}

// quick are the cases that CI runs.
var quick = []string{"slow-disks/400ms", "stall/5s", "no-dns-kill-leader/5s"}

// promise checks hquorum's outcome. ZooKeeper's is nil without -compare.
type promise func(t *testing.T, got outcome, zooKeeper *outcome)

func atMost[T int | time.Duration](t *testing.T, what string, got, want T) {
	t.Helper()
	if got > want {
		t.Errorf("%s: got %v; want at most %v", what, got, want)
	}
}

func drops(most int) promise {
	return func(t *testing.T, got outcome, _ *outcome) { atMost(t, "disconnects", got.disconnects, most) }
}

func noElection(t *testing.T, got outcome, _ *outcome) { atMost(t, "elections", got.elections, 0) }

func wholeWithin(limit time.Duration) promise {
	return func(t *testing.T, got outcome, _ *outcome) { atMost(t, "time until all serve", got.whole, limit) }
}

// waitRatio bounds the wait of the followers' writers by a multiple of ZooKeeper's.
func waitRatio(most float64) promise {
	return func(t *testing.T, got outcome, zooKeeper *outcome) {
		if zooKeeper != nil {
			atMost(t, "longest write on a follower", got.followers, time.Duration(most*float64(zooKeeper.followers)))
		}
	}
}

// TestTroubles puts a new quorum of three through each case of the sweep.
func TestTroubles(t *testing.T) {
	suite.In(t, suite.Availability, suite.Sample)
	t.Parallel()
	var table []*string
	t.Cleanup(func() {
		fmt.Printf("%-40s%s  load\n", "times are in seconds", columns)
		for _, rows := range table {
			fmt.Print(*rows)
		}
	})
	for _, c := range sweep {
		for text := range strings.FieldsSeq(c.strengths) {
			strength, err := time.ParseDuration(text)
			check(t, err)
			name, rows := c.name+"/"+text, new(string)
			table = append(table, rows)
			if *compare || suite.Size(slices.Contains(quick, name), c.promises != nil) {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					*rows = try(t, name, c.cause, strength, c.promises)
					t.Logf("\n%s", *rows)
				})
			}
		}
	}
}

// try runs one case, with -compare on both sides at the same time, and returns its rows of the table.
func try(t *testing.T, name string, cause trouble, strength time.Duration, promises []promise) string {
	fills := strings.HasPrefix(name, "full-")
	prepare := func(run program) *clients {
		q := newSite(t, 3)
		if fills {
			q.shrinkDisks()
		}
		return q.start(run).connect()
	}
	ours := prepare(embedded)
	var baseline *outcome
	var theirRow string
	var beside sync.WaitGroup
	if *compare {
		theirs := prepare(zooKeeper)
		beside.Go(func() {
			got, err := theirs.suffer(cause, strength)
			baseline, theirRow = &got, row("", "ZooKeeper", got, err)
		})
	}
	got, err := ours.suffer(cause, strength)
	beside.Wait()
	if err != nil {
		t.Error(err)
	}
	for _, keep := range promises {
		keep(t, got, baseline)
	}
	if fills {
		atMost(t, "exits", got.exits, len(ours.servers))
	} else {
		atMost(t, "exits", got.exits, 0)
	}
	return row(name, "hquorum", got, err) + theirRow
}

func row(name, side string, o outcome, err error) string {
	averages, _ := os.ReadFile("/proc/loadavg") // the column may stay empty
	note, _, _ := strings.Cut(string(averages), " ")
	if err != nil {
		note += fmt.Sprintf("  incomplete: %q", err)
	}
	return fmt.Sprintf("%-30s%-10s%v  %s\n", name, side, o, note)
}
