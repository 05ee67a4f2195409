package sim

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/testkit/sim/judge"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var (
	flagSeeds      = flag.Int("seeds", 0, "how many seeds each test runs; 0: a few, or 30 to 300 in the suite seeds")
	flagSeed       = flag.Uint64("seed", 0, "run this seed alone, with logs if -v is given")
	flagSteps      = flag.Int("steps", 500, "steps of a run")
	flagJournal    = flag.Bool("journal", false, "with -seed: as TestJournal does")
	flagContention = flag.Bool("contention", false, "with -seed: as TestContention does")
	flagDisks      = flag.Bool("disks", false, "with -seed: as TestDisks does")
	flagSilence    = flag.Bool("silence", false, "with -seed: as TestSilence does")
	flagSlow       = flag.Bool("slow", false, "with -seed and -silence: as TestSlowSilence does")
	flagDistant    = flag.Bool("distant", false, "with -seed: as TestDistant does")
	flagLasting    = flag.Bool("lasting", false, "with -seed: as TestLasting does")
	flagAside      = flag.Bool("aside", false, "with -seed: as TestAside does")
	flagLookUps    = flag.Bool("lookups", false, "with -seed: as TestLookUps does")
	flagProcs      = flag.Int("procs", 1, "processors to use: with more, seeds repeat less often")
)

func TestMain(m *testing.M) {
	flag.Parse()
	runtime.GOMAXPROCS(*flagProcs)
	os.Exit(m.Run())
}

// seedCount returns how many seeds a test runs: few, or many in suite.Seeds, unless -seeds is set.
func seedCount(few, many int) int { return cmp.Or(*flagSeeds, suite.Size(few, many)) }

// run runs one seed in its own synctest bubble.
func run(t *testing.T, o Options) (out *Result) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, o.Seed)
	defer func() {
		if out == nil { // the bubble did not finish
			fmt.Fprintf(os.Stderr, "seed %d failed\n", o.Seed)
		}
	}()
	synctest.Test(t, func(*testing.T) { out = Run(o) })
	return out
}

func TestSimulation(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	o := Options{Steps: *flagSteps, Log: zerolog.Nop()}
	if *flagSeed != 0 {
		o.Seed, o.Journal, o.Contention, o.Disks = *flagSeed, *flagJournal, *flagContention, *flagDisks
		o.Silence, o.Distant, o.Lasting, o.Aside = *flagSilence, *flagDistant, *flagLasting, *flagAside
		o.Slow, o.LookUps = *flagSlow, *flagLookUps
		if testing.Verbose() {
			console := zerolog.ConsoleWriter{Out: os.Stderr, NoColor: true, TimeFormat: "15:04:05.000000"}
			o.Log = zerolog.New(console).With().Timestamp().Logger()
		}
		checkOneSeed(t, o)
		return
	}
	seeds := seedCount(20, 300)
	began, requests, events, forwarded := time.Now(), 0, 0, 0
	for i := range seeds {
		o.Seed = suite.Seed() + uint64(i)
		t.Run(fmt.Sprint(o.Seed), func(t *testing.T) {
			out := checkOneSeed(t, o)
			requests += out.Requests
			events += out.Events
			forwarded += out.Forwarded
		})
	}
	t.Logf("%d seeds in %v: %d requests, %d events, %d writes handed over",
		seeds, time.Since(began).Round(time.Millisecond), requests, events, forwarded)
	if seeds >= 20 && forwarded < requests/20 {
		t.Errorf("only %d writes of %d requests were handed over to another server", forwarded, requests)
	}
}

// TestContention checks that the guarantees hold when servers write concurrently and lose contact with each other.
func TestContention(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	checkSomeSeeds(t, Options{Contention: true})
}

// TestDistant checks that the guarantees hold when records overtake each other, get lost, arrive twice, or outlive
// their writer's term.
func TestDistant(t *testing.T) {
	suite.In(t, suite.Quick, suite.Race, suite.Seeds)
	checkSomeSeeds(t, Options{Distant: true})
}

// TestLookUps checks that the guarantees hold for sessions that are young when their server dies, stalls or is cut off.
func TestLookUps(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	kinds := []Options{{}, {Silence: true}, {Journal: true}, {Contention: true}, {Distant: true}}
	for i := range seedCount(5, 150) {
		o := kinds[i%len(kinds)]
		o.Seed, o.Steps, o.LookUps, o.Log = suite.Seed()+uint64(i), *flagSteps, true, zerolog.Nop()
		t.Run(fmt.Sprint(o.Seed), func(t *testing.T) { checkOneSeed(t, o) })
	}
}

// TestLasting checks that silent sessions end, and that living ones stay, under faults that never heal.
func TestLasting(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	for i := range uint64(seedCount(6, 90)) {
		o := Options{Seed: suite.Seed() + i, Steps: 20, Lasting: true, Log: zerolog.Nop()}
		t.Run(fmt.Sprint(o.Seed), func(t *testing.T) { checkOneSeed(t, o) })
	}
}

// TestAside checks that the guarantees hold when servers step aside among other faults. If one keeps doing so, silent
// sessions must end, and living ones must stay, even that of a client that knows no other server.
func TestAside(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	for i := range uint64(seedCount(3, 60)) {
		o := Options{Seed: suite.Seed() + i, Steps: 300, Aside: true, Log: zerolog.Nop()}
		t.Run(fmt.Sprint("passing/", o.Seed), func(t *testing.T) { checkOneSeed(t, o) })
		o.Steps, o.Lasting = 20, true
		t.Run(fmt.Sprint("lasting/", o.Seed), func(t *testing.T) { checkOneSeed(t, o) })
	}
}

// TestDisks checks that the guarantees hold when disks hang or flip bits, both for several servers
// and for one with a journal.
func TestDisks(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	t.Run("several", func(t *testing.T) { checkSomeSeeds(t, Options{Disks: true}) })
	t.Run("journal", func(t *testing.T) { checkSomeSeeds(t, Options{Disks: true, Journal: true}) })
}

// TestSilence checks that the guarantees hold for the connections that a server keeps while the store is silent.
func TestSilence(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	wantHeld(t, Options{Silence: true}, 2*time.Second)
}

// TestSlowSilence checks the same for servers that wait longer than five ticks, because their disks are slow.
func TestSlowSilence(t *testing.T) {
	suite.In(t, suite.Seeds)
	wantHeld(t, Options{Silence: true, Slow: true}, 10*time.Second)
}

// wantHeld judges some seeds, and fails unless a request was answered after more than least.
func wantHeld(t *testing.T, o Options, least time.Duration) {
	held := 0
	for _, out := range checkSomeSeeds(t, o) {
		for _, c := range out.History.Conns {
			sent := map[int32]time.Duration{}
			for _, e := range c.Log {
				switch at, asked := sent[e.Frame.Xid]; {
				case e.Kind == judge.Sent && e.Xid > 0:
					sent[e.Xid] = e.At
				case e.Kind == judge.Got && asked && e.At-at > least:
					held++
				}
			}
		}
	}
	if held == 0 {
		t.Errorf("no request was answered after more than %v; want some connections to be held that long", least)
	}
}

// TestJournal checks that the guarantees hold for a server that answers writes before the store has them.
func TestJournal(t *testing.T) {
	suite.In(t, suite.Quick, suite.Race, suite.Seeds)
	requests, journaled := 0, 0
	for _, out := range checkSomeSeeds(t, Options{Journal: true}) {
		requests += out.Requests
		for _, c := range out.History.Changes {
			if c.Journal {
				journaled++
			}
		}
	}
	if journaled < requests/20 {
		t.Errorf("only %d records were in the journal, of %d requests", journaled, requests)
	}
}

// checkSomeSeeds runs and judges fewer seeds than TestSimulation does.
func checkSomeSeeds(t *testing.T, o Options) (all []*Result) {
	t.Helper()
	seeds := seedCount(10, 100)
	if o.Disks {
		seeds = seedCount(10, 30)
	}
	for i := range seeds {
		o.Seed, o.Steps, o.Log = suite.Seed()+uint64(i), *flagSteps, zerolog.Nop()
		t.Run(fmt.Sprint(o.Seed), func(t *testing.T) { all = append(all, checkOneSeed(t, o)) })
	}
	return all
}

func checkOneSeed(t *testing.T, o Options) *Result {
	t.Helper()
	out := run(t, o)
	if len(out.Violations) > 0 {
		t.Error(out.Report(o))
	}
	return out
}
