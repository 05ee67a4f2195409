//go:build linux

package availability

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	flagRounds = flag.Int("rounds", suite.Size(1, 26), "how many rounds TestRobust runs")
	flagFor    = flag.Duration("for", 0, "run rounds for so long instead")
	flagSeed   = flag.Uint64("seed", suite.Seed(), "the first round's seed")
	flagFaults = flag.String("faults", "", "choose from these faults only, separated by commas")
	flagCalm   = flag.Duration("calm", 2*time.Second, "traffic before the first fault of a round")
	flagHold   = flag.Duration("hold", 3*time.Second, "how long a fault lasts at most")
)

func options(t *testing.T, seed uint64) Options {
	o := Options{Setup: etcds, Seed: seed, Calm: *flagCalm, Hold: *flagHold, Log: t.Logf}
	if *flagFaults != "" {
		o.Faults = strings.Split(*flagFaults, ",")
	}
	if seed%2 == 0 && !slices.ContainsFunc(o.Faults, func(name string) bool { return commonFaults[name] == nil }) {
		o.Setup = []setup{members, distant}[seed/2%2]
	}
	return o
}

// round runs one round. If the round fails, its files are kept.
func round(t *testing.T, o Options) *Result {
	t.Helper()
	began, q, out := time.Now(), newSite(t, size), &Result{}
	o.Turns = len(o.Faults) == 0 && o.Seed%8 == 3
	q.proxied, q.noRelay = true, o.Turns
	o.Setup.start(q)
	w := newWorld(q, o.Seed)
	err := w.round(o, out)
	w.close()
	check(t, errors.Join(err, w.failure()))
	w.verdict(out)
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
	t.Logf("seed %d on %s: %s; %v in %v", o.Seed, o.Setup.name, verdict, out.Faults, time.Since(began).Round(ms))
	t.Logf("%d requests, %d events, %d revisions, %d on registers; in the calm %.0f/s, and %d writes forwarded",
		out.Requests, out.Events, out.Revisions, out.Second, out.Rate, out.Forwarded)
	t.Logf("longest gap %v, served again after %v, oldest reply %v, %d MB",
		out.Gap.Round(ms), out.Recovery.Round(ms), out.Stale.Round(ms), out.Memory>>20)
	if len(out.Violations) == 0 {
		return out
	}
	if path, err := out.Keep(q.dir); err != nil {
		t.Error(err)
	} else {
		t.Logf("seed %d: %s: %s; report: %s", o.Seed, out.Violations[0].Property, out.Violations[0].Text, path)
	}
	return out
}

// TestRobust runs rounds of random faults. If more than one round in twenty is invalid, the harness itself is at fault,
// and the test fails.
func TestRobust(t *testing.T) {
	suite.In(t, suite.Robust)
	peer.Release(t, peer.LastRelease)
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
	t.Logf("%d rounds in %v, %d of them invalid: %d requests, %d events; %d region servers, %d crashes, %d noticed "+
		"at once, %d times one was shaken and lived",
		rounds, time.Since(began).Round(time.Second), invalid, sum.Requests, sum.Events, sum.Servers, sum.Crashes,
		sum.Noticed, sum.Shaken)
	if invalid*20 > rounds && invalid > 1 {
		t.Errorf("%d of %d rounds have shown nothing", invalid, rounds)
	}
}
