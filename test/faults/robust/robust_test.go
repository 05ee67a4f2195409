package robust

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	flagRounds = flag.Int("rounds", suite.Size(2, 13), "how many rounds TestRobust runs")
	flagFor    = flag.Duration("for", 0, "run rounds for so long instead")
	flagSeed   = flag.Uint64("seed", suite.Seed(), "the first round's seed")
	flagFaults = flag.String("faults", "", "choose from these faults only, separated by commas")
	flagCalm   = flag.Duration("calm", 2*time.Second, "traffic before the first fault of a round")
	flagHold   = flag.Duration("hold", 3*time.Second, "how long a fault lasts at most")
	flagKeep   = flag.String("keep", "", "directory for reports and logs of rounds that fail; empty: a temporary one")
)

func TestMain(m *testing.M) {
	lab.EnterDisk()
	m.Run()
}

func options(t *testing.T, seed uint64) Options {
	o := Options{Seed: seed, Calm: *flagCalm, Hold: *flagHold, Log: t.Logf}
	if *flagFaults != "" {
		o.Faults = strings.Split(*flagFaults, ",")
	}
	return o
}

// round runs one round; what it leaves is kept if it fails.
func round(t *testing.T, o Options) *Result {
	t.Helper()
	dir, err := os.MkdirTemp(*flagKeep, fmt.Sprintf("hquorum-robust-%d-", o.Seed))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	began := time.Now()
	out, err := Run(ctx, o, dir)
	if err != nil {
		t.Fatalf("seed %d: %v (%s)", o.Seed, err, dir)
	}
	verdict := "good"
	if out.Compacted {
		verdict = "good, compacted all the time"
	}
	if out.Turns {
		verdict += ", taking turns"
	}
	if out.Invalid != "" {
		verdict = "invalid: " + out.Invalid
	}
	if n := len(out.Violations); n > 0 {
		verdict = fmt.Sprintf("%d violations", n)
	}
	t.Logf("seed %d: %s; %v bit %v; %d requests, %d writes handed over in the calm, %d events, %d revisions, %d judged twice; %d region servers, %d crashes, %d noticed at once, %d times one was shaken and lived; %.0f/s in the calm; longest gap %v, served again after %v, oldest reply %v, %d MB; %v in all",
		o.Seed, verdict, out.Faults, out.Bites, out.Requests, out.Forwarded, out.Events, out.Revisions, out.Second, out.Servers, out.Crashes, out.Noticed, out.Shaken, out.Rate,
		out.Gap.Round(time.Millisecond), out.Recovery.Round(time.Millisecond), out.Stale.Round(time.Millisecond), out.Memory>>20, time.Since(began).Round(time.Millisecond))
	if len(out.Violations) == 0 {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
		return out
	}
	if path, err := out.Keep(dir); err != nil {
		t.Error(err)
	} else {
		t.Logf("seed %d: %s: %s; report: %s", o.Seed, out.Violations[0].Property, out.Violations[0].Text, path)
	}
	return out
}

// TestRobust runs rounds. More than one invalid of twenty is a failure of the harness.
func TestRobust(t *testing.T) {
	suite.In(t, suite.Robust, suite.Sample)
	if _, err := peer.ReleasedHquorum(t.Context(), earlier, func(line string) { t.Log(line) }); err != nil {
		t.Fatal(err)
	}
	rounds, invalid, began, sum := 0, 0, time.Now(), Result{}
	for ; *flagFor > 0 && time.Since(began) < *flagFor || *flagFor == 0 && rounds < *flagRounds; rounds++ {
		seed := *flagSeed + uint64(rounds)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			out := round(t, options(t, seed))
			sum.Requests += out.Requests
			sum.Events += out.Events
			sum.Crashes += out.Crashes
			sum.Noticed += out.Noticed
			sum.Servers += out.Servers
			sum.Shaken += out.Shaken
			if len(out.Violations) > 0 {
				t.Errorf("seed %d: %d violations", seed, len(out.Violations))
			} else if out.Invalid != "" {
				invalid++
			}
		})
	}
	t.Logf("%d rounds in %v, %d of them invalid: %d requests, %d events; %d region servers, %d crashes, %d noticed at once, %d times one was shaken and lived",
		rounds, time.Since(began).Round(time.Second), invalid, sum.Requests, sum.Events, sum.Servers, sum.Crashes, sum.Noticed, sum.Shaken)
	if invalid*20 > rounds && invalid > 1 {
		t.Errorf("%d of %d rounds have shown nothing", invalid, rounds)
	}
}
