package diff

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	flagSeed    = flag.Int64("seed", int64(suite.Seed()), "seed of the first random program")
	flagOps     = flag.Int("ops", suite.Size(4_000, 200_000), "operations of a random run")
	flagWorkers = flag.Int("workers", 4, "random programs at a time")
	flagRecord  = flag.Bool("record", false, "write the golden captures anew, from real ZooKeeper")
	flagSurvey  = flag.Bool("survey", false, "go on after a difference, and list every kind with its seeds, unshrunk")
	flagShow    = flag.Bool("show", false, "print what real ZooKeeper answers in every story")
	flagKnown   = flag.Bool("known", false, "show the known differences too, as failures")
)

// settings are what both servers of a pair are started with.
type settings struct {
	tick time.Duration // tickTime; the shortest session timeout is two ticks
	max  time.Duration // the longest session timeout
	reap time.Duration // how often containers and TTL znodes are checked
	// quotas makes the servers enforce quotas (enforceQuota), and not only count usage.
	quotas bool
}

// calm servers reap no znode while a test runs, and quick ones do so soon. Both have the default tick: with a shorter
// one, a busy machine would end sessions.
var (
	calm  = settings{tick: 2 * time.Second, max: 40 * time.Second, reap: 24 * time.Hour}
	quick = settings{tick: 2 * time.Second, max: time.Minute, reap: 300 * time.Millisecond}
)

// pair is real ZooKeeper and the server under test.
type pair struct{ oracle, test peer.Quorum }

// pairKey identifies a pair by its kind and its settings.
type pairKey struct {
	kind peer.QuorumKind
	with settings
}

var pairs = struct {
	sync.Mutex
	of map[pairKey]pair
}{of: map[pairKey]pair{}}

func TestMain(m *testing.M) {
	flag.Parse()
	code := m.Run()
	err := stopPairsExcept("")
	if err != nil {
		fmt.Fprintln(os.Stderr, "stopping a server:", err)
		code = max(code, 1)
	}
	os.Exit(code)
}

// stopPairsExcept stops the pairs of all other kinds. Even idle, dozens of servers would slow a small machine down.
func stopPairsExcept(kind peer.QuorumKind) error {
	pairs.Lock()
	defer pairs.Unlock()
	var err error
	for s, p := range pairs.of {
		if s.kind != kind {
			err = errors.Join(err, p.oracle.Stop(), p.test.Stop())
			delete(pairs.of, s)
		}
	}
	return err
}

// onEachKind runs a subtest on each kind of quorum: on three members in make test, and on all kinds in CI.
// HQUORUM_TEST_QUORUM replaces the members; with "zookeeper", the servers must always agree.
func onEachKind(t *testing.T, test func(*testing.T, peer.QuorumKind)) {
	on := func(kind peer.QuorumKind, suites ...suite.Name) {
		t.Run(string(kind), func(t *testing.T) {
			suite.In(t, suites...)
			err := stopPairsExcept(kind)
			if err != nil {
				t.Fatal(err)
			}
			test(t, kind)
		})
	}
	on(peer.KindFromEnv(peer.KindCluster), suite.Quick, suite.Sample, suite.LongRace, suite.Compare)
	on(peer.KindHquorum, suite.Sample, suite.Compare)
	on(peer.KindEtcd, suite.Sample, suite.Compare)
}

// servers returns the pair with these settings, and starts it on first use.
func servers(t *testing.T, kind peer.QuorumKind, with settings) pair {
	t.Helper()
	pairs.Lock()
	defer pairs.Unlock()
	p, ok := pairs.of[pairKey{kind, with}]
	if !ok {
		p = pair{oracle: start(t, peer.KindZooKeeper, with), test: start(t, kind, with)}
		pairs.of[pairKey{kind, with}] = p
	}
	return p
}

func start(t *testing.T, kind peer.QuorumKind, with settings) peer.Quorum {
	t.Helper()
	s, err := startKind(t.Context(), kind, with, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatalf("starting %s: %v", kind, err)
	}
	return s
}

func startKind(ctx context.Context, kind peer.QuorumKind, with settings, progress peer.Progress) (peer.Quorum, error) {
	super := digest(SuperUser, SuperPassword)
	if kind == peer.KindZooKeeper {
		return peer.StartZooKeeper(ctx, peer.ZooKeeperOptions{
			TickTime: with.tick, MaxSessionTimeout: with.max, SuperDigest: super, Progress: progress,
			ContainerCheckInterval: with.reap,
			Fsync:                  true, // as hquorum does
			Properties:             map[string]string{"zookeeper.enforceQuota": fmt.Sprint(with.quotas)},
		})
	}
	text := fmt.Sprintf("tickTime=%d\nminSessionTimeout=%d\nmaxSessionTimeout=%d\nmaxClientCnxns=0\n"+
		"extendedTypesEnabled=true\nznode.container.checkIntervalMs=%d\n"+
		"DigestAuthenticationProvider.superDigest=%s\nenforceQuota=%v\n",
		with.tick.Milliseconds(), 2*with.tick.Milliseconds(), with.max.Milliseconds(), with.reap.Milliseconds(),
		super, with.quotas)
	return peer.StartQuorum(ctx, kind, peer.QuorumOptions{ZooCfg: text, Progress: progress})
}
