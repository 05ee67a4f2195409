package election

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/faults/election/contest"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// enoughSeeds is how many contests it takes for every kind of event to occur often.
const enoughSeeds = 40

var (
	flagSeeds   = flag.Int("seeds", suite.Size(4, enoughSeeds), "how many contests TestMemory has")
	flagFirst   = flag.Uint64("first", suite.Seed(), "the seed of the first of them")
	flagSeed    = flag.Uint64("seed", 0, "have this contest alone, with logs if -v is given")
	flagJournal = flag.Bool("journal", false, "with -seed: as TestJournal does")
	flagBefore  = flag.Duration("before", 2*time.Second, "how much to tell of what came before a violation")
	flagReal    = flag.Duration("real", 8*time.Minute, "how long the contests of TestCluster last at most")
	flagTerms   = flag.Int("terms", 100, "terms of a contest")
)

// memoryOptions are those of a contest in fake time.
func memoryOptions(seed uint64) contest.Options {
	return contest.Options{
		Seed: seed, Queuers: 3 + int(seed%3), Javalikes: int(seed % 4), Hosts: 1 + int(seed%3),
		Terms: *flagTerms, For: 30 * time.Minute,
		Timeout: 2 * time.Second, Office: 4 * time.Second, Pause: time.Second, Latency: time.Millisecond,
		TTL: 6 * time.Second, Slack: 200 * time.Millisecond, Log: zerolog.Nop(),
	}
}

// memory has one contest in a bubble of its own.
func memory(t *testing.T, o contest.Options) (out contest.Result) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, o.Seed)
	synctest.Test(t, func(t *testing.T) {
		ground := contest.NewMemory(o.Seed)
		defer ground.Close()
		var err error
		if out, err = contest.Run(o, ground); err != nil {
			t.Fatal(err)
		}
	})
	return out
}

// TestMemory: thousands of terms over the store in memory.
func TestMemory(t *testing.T) {
	suite.In(t, suite.Seeds, suite.Sample)
	before := runtime.GOMAXPROCS(1) // seeds repeat better so
	defer runtime.GOMAXPROCS(before)
	if *flagSeed != 0 {
		o := memoryOptions(*flagSeed)
		if *flagJournal {
			o = withJournal(o)
		}
		if testing.Verbose() {
			o.Log = zerolog.New(zerolog.ConsoleWriter{Out: os.Stderr, NoColor: true, TimeFormat: "15:04:05.000"}).With().Timestamp().Logger()
		}
		report(t, o.Seed, memory(t, o))
		return
	}
	seeds := *flagSeeds
	total, began := judge.Figures{}, time.Now()
	for i := range seeds {
		seed := *flagFirst + uint64(i)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			out := memory(t, memoryOptions(seed))
			report(t, seed, out)
			total.Add(out.Figures)
		})
	}
	t.Logf("%d contests in %v:\n%s", seeds, time.Since(began).Round(time.Millisecond), figures(total))
	if seeds >= enoughSeeds {
		valid(t, total, 2000)
		if late := total["requests that came too late"]; late > total["terms"]/200 {
			t.Errorf("%d requests came too late, in %d terms", late, total["terms"])
		}
		for _, name := range []string{"ended by a successor at the same address", "lost in doubt"} {
			if total[name] < 20 {
				t.Errorf("not valid: %d %s", total[name], name)
			}
		}
	}
}

// withJournal has the contest over one server, which answers writes before etcd has them.
func withJournal(o contest.Options) contest.Options {
	o.Hosts, o.Journal = 1, true
	return o
}

// TestJournal: hundreds of terms while etcd is behind.
func TestJournal(t *testing.T) {
	suite.In(t, suite.Seeds, suite.Sample)
	before := runtime.GOMAXPROCS(1)
	defer runtime.GOMAXPROCS(before)
	seeds := max(*flagSeeds/4, 1)
	total := judge.Figures{}
	for i := range seeds {
		seed := *flagFirst + uint64(i)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			out := memory(t, withJournal(memoryOptions(seed)))
			report(t, seed, out)
			total.Add(out.Figures)
		})
	}
	t.Logf("%d contests:\n%s", seeds, figures(total))
	for name, least := range map[string]int{
		"terms of those who queue": 30, "terms of those who do not": 10, "shims killed": 3, "writes landed": 500, "writes refused": 200,
	} {
		if total[name] < least*seeds {
			t.Errorf("not valid: %d %s, at least %d are needed", total[name], name, least*seeds)
		}
	}
}

func report(t *testing.T, seed uint64, out contest.Result) {
	t.Helper()
	for i, v := range out.Violations {
		if i == 10 {
			t.Errorf("and %d more", len(out.Violations)-i)
			break
		}
		t.Errorf("%s at %v, revision %d: %s", v.Property, v.At, v.Rev, v.Text)
	}
	for i, v := range out.Violations {
		if i < 2 {
			t.Logf("around %v:\n%s", v.At, judge.Story(out.History, v.At-*flagBefore, v.At+200*time.Millisecond))
		}
	}
	if len(out.Violations) > 0 {
		t.Errorf("repeat with: go -C test test ./faults/election -run 'TestMemory$' -seed %d -journal=%t -v", seed,
			out.History.Unobserved)
	}
}

func figures(f judge.Figures) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(f)) {
		fmt.Fprintf(&b, "%7d %s\n", f[name], name)
	}
	return b.String()
}

// valid fails if too little has happened for the contests to show anything.
func valid(t *testing.T, f judge.Figures, terms int) {
	t.Helper()
	least := map[string]int{"terms": terms, "terms of those who queue": terms / 4, "terms of those who do not": terms / 20, "terms of strangers": terms / 100,
		"writes landed": 2 * terms, "writes refused": 2 * terms, "elections told": terms * 9 / 10}
	for _, name := range []string{
		"ended by a coup", "ended by a kill", "ended by a close", "ended by a pause", "ended by resigning", "ended by a third party",
	} {
		least[name] = terms / 200
	}
	for _, name := range []string{"compactions", "new leaders", "shims killed", "shims parted from the store", "connections cut", "pauses"} {
		least[name] = terms / 200
	}
	for name, n := range least {
		if f[name] < n {
			t.Errorf("not valid: %d %s, at least %d are needed", f[name], name, n)
		}
	}
}
