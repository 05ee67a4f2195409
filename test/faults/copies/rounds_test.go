package copies

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	seed   = flag.Uint64("seed", suite.Seed(), "the first round's seed")
	rounds = flag.Uint64("rounds", suite.Size[uint64](2, 200), "how many rounds to run")
)

// TestRandomCopiesAndRestoresLeaveOneTree copies, restores, wipes and restarts members in a random order, while a
// client writes through each member.
func TestRandomCopiesAndRestoresLeaveOneTree(t *testing.T) {
	suite.In(t, suite.Copies)
	t.Parallel()
	for s := *seed; s < *seed+*rounds; s++ {
		t.Run(fmt.Sprint("seed ", s), func(t *testing.T) {
			t.Parallel()
			r := &round{quorum: start(t), random: rand.New(rand.NewPCG(s, 0)), acked: map[*peer.Hquorum][]string{}}
			r.run()
		})
	}
}

type round struct {
	quorum
	random *rand.Rand

	mu    sync.Mutex
	acked map[*peer.Hquorum][]string // the znodes that each member has acknowledged
	reads []read
}

// read is a tree that a member served at some moment between began and ended.
type read struct {
	began, ended time.Time
	names        []string // sorted
}

// missing returns the names that a sorted tree lacks.
func missing(names, tree []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, found := slices.BinarySearch(tree, name)
		return found
	})
}

func (r *round) run() {
	done := make(chan struct{})
	var writers sync.WaitGroup
	for _, m := range r.members {
		writers.Go(func() { r.write(m, m.Addr(), done) })
	}
	stop := sync.OnceFunc(func() { close(done); writers.Wait() })
	defer stop()

	old := map[*peer.Hquorum]string{}
	for _, m := range r.shuffled() {
		r.each(kill, m)
		old[m] = r.snapshot(m)
		r.each(launch, m)
		r.ready(m)
	}
	r.awaitAll()
	time.Sleep(time.Duration(r.random.IntN(300)) * time.Millisecond)

	// The first member keeps its disk. At least one other has data of its own, so a majority can come back.
	order := r.shuffled()
	kept, second, third := order[0], order[1], order[2]
	down := order[r.random.IntN(3):]
	r.each(kill, down...)
	rolledBack := len(down) > 1 && r.random.IntN(3) > 0
	if rolledBack {
		r.restore(second, old[second])
	}
	fault := r.random.IntN(4)
	switch fault {
	case 0:
		r.each(wipe, third)
	case 1:
		r.restore(third, old[order[r.random.IntN(2)]])
	default:
		r.restore(third, old[third])
	}
	r.Logf("%d members are down; the second is rolled back: %t; fault of the third: %d", len(down), rolledBack, fault)
	if len(down) == 3 && fault > 1 && rolledBack && r.random.IntN(3) > 0 { // the newest data returns too late
		r.each(launch, second, third)
		r.ready(second, third)
		down = down[:1]
	}
	for _, i := range r.random.Perm(len(down)) {
		r.each(launch, down[i])
		time.Sleep(time.Duration(r.random.IntN(2)*r.random.IntN(4000)) * time.Millisecond)
	}
	poll.Until(r, time.Minute, "all members to serve and vote", r.allServe)
	stop()
	r.checkTrees(kept)
}

func (r *round) shuffled() (order []*peer.Hquorum) {
	for _, i := range r.random.Perm(len(r.members)) {
		order = append(order, r.members[i])
	}
	return order
}

// allServe reports whether all members serve. It fails the test if a member has exited.
func (r *round) allServe() bool {
	for _, m := range r.members {
		if !m.Alive() {
			r.Fatalf("%s has ended; want it to stay up", m.Option("--name"))
		}
	}
	return !slices.ContainsFunc(r.members, func(m *peer.Hquorum) bool { return !m.Serves() })
}

type nopLogger struct{}

func (nopLogger) Printf(string, ...any) {}

// write creates znodes through one member, each in a new session, and reads them, until done is closed.
func (r *round) write(m *peer.Hquorum, address string, done <-chan struct{}) {
	for n := 0; ; n++ {
		select {
		case <-done:
			return
		case <-time.After(30 * time.Millisecond):
		}
		c, _, err := zk.Connect([]string{address}, 4*time.Second, zk.WithLogger(nopLogger{}))
		if err != nil {
			continue
		}
		name := fmt.Sprint(address, "-", n)
		limit := time.AfterFunc(time.Second, c.Close)
		if _, err = c.Create("/"+name, nil, 0, zk.WorldACL(zk.PermAll)); err == nil {
			r.mu.Lock()
			r.acked[m] = append(r.acked[m], name)
			r.mu.Unlock()
		}
		began := time.Now()
		if names, _, err := c.Children("/"); err == nil {
			got := read{began, time.Now(), slices.Sorted(slices.Values(names))}
			r.mu.Lock()
			r.reads = append(r.reads, got)
			r.mu.Unlock()
		}
		limit.Stop()
		c.Close()
	}
}

// checkTrees checks that all members have the same tree. The tree must contain every write that kept has acknowledged,
// unless kept reports a loss. Writes that were only on the disks of the other two may vanish without a trace.
func (r *round) checkTrees(kept *peer.Hquorum) {
	r.awaitAll()
	var trees [][]string
	poll.Until(r, time.Minute, "all members to have the same tree", func() bool {
		trees = nil
		for _, m := range r.members {
			c := peer.Client(r, m.Addr(), 10*time.Second)
			names, _, err := c.Children("/")
			if c.Close(); err != nil {
				return false
			}
			trees = append(trees, slices.Sorted(slices.Values(names)))
		}
		return slices.Equal(trees[0], trees[1]) && slices.Equal(trees[0], trees[2])
	})
	r.checkReads(trees[0])
	lost := missing(r.acked[kept], trees[0])
	reported := kept.Said(rollbackMessage)
	r.Logf("%d znodes, %d lost; reported: %t", len(trees[0]), len(lost), reported)
	if len(lost) > 0 && !reported {
		r.Errorf("%q are lost; want %s to say: %s", lost, kept.Option("--name"), rollbackMessage)
	}
}

// checkReads checks that no member served lost writes after the quorum had continued without them.
func (r *round) checkReads(final []string) {
	for _, old := range r.reads {
		lost := missing(old.names, final)
		if len(lost) == 0 {
			continue
		}
		for _, other := range r.reads {
			if other.ended.Before(old.began) && len(missing(lost, other.names)) > 0 &&
				len(missing(other.names, old.names)) > 0 {
				r.Fatalf("a tree with %q was served at %v, and one that contradicts it at %v; want one tree at a time",
					lost, old.began, other.ended)
			}
		}
	}
}
