package disks

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	seed  = flag.Uint64("seed", suite.Seed(), "of the random choices")
	flips = flag.Int("flips", suite.Size(8, 1000), "how many times TestFlips damages a file")
)

// roundsPerTemplate is the number of rounds after which a quorum gets more writes, and so different files.
const roundsPerTemplate = 25

// TestFlips damages one file of a stopped server, and starts the quorum. That server must either serve the right data,
// or exit with advice for the operator. The other members must serve the right data.
func TestFlips(t *testing.T) {
	suite.In(t, suite.Flips)
	worlds := []struct {
		name   string
		size   int
		killed bool
	}{{"one stopped", 1, false}, {"one killed", 1, true}, {"three stopped", 3, false}, {"three killed", 3, true}}
	for i, w := range worlds {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(*seed, uint64(i)))
			q := &flipQuorum{t: t, random: random, servers: startQuorum(t, w.size), killed: w.killed, want: tree{}}
			outcomes := map[string]int{}
			for round := range (*flips + len(worlds) - 1 - i) / len(worlds) {
				if round%roundsPerTemplate == 0 {
					q.makeTemplate(round / roundsPerTemplate)
				}
				outcomes[q.round(round)]++
			}
			t.Logf("outcomes: %v", outcomes)
			if t.Failed() {
				t.Logf("to repeat it: TEST_SUITE=flips go -C test test ./faults/disks -flips %d -seed %d",
					*flips, *seed)
			}
		})
	}
}

// flipQuorum is a quorum whose directories are damaged again and again.
type flipQuorum struct {
	t       *testing.T
	random  *rand.Rand
	servers []*peer.Hquorum
	killed  bool // whether the templates come from killed servers
	want    tree // what the templates hold
}

func template(s *peer.Hquorum) string { return s.DataDir() + ".template" }

func copyDir(from, to string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	_, err := run("cp", "-a", from, to)
	return err
}

// reset kills all servers, and restores their data directories from the templates.
func (q *flipQuorum) reset() {
	each(q.t, q.servers, (*peer.Hquorum).Kill)
	each(q.t, q.servers, func(s *peer.Hquorum) error { return copyDir(template(s), s.DataDir()) })
}

// makeTemplate writes to the quorum, stops it, and saves its directories as templates.
func (q *flipQuorum) makeTemplate(generation int) {
	if generation > 0 {
		q.reset()
		each(q.t, q.servers, (*peer.Hquorum).Launch)
		each(q.t, q.servers, func(s *peer.Hquorum) error { return s.Ready(q.t.Context(), waitLimit) })
	}
	conn := peer.Client(q.t, q.servers[0].Addr(), 10*time.Second)
	defer conn.Close()
	if err := q.write(conn, generation); err != nil {
		q.t.Fatal(err)
	}
	end := (*peer.Hquorum).Kill
	if !q.killed {
		end = func(s *peer.Hquorum) error { return s.Terminate(waitLimit) }
	}
	each(q.t, q.servers, end)
	each(q.t, q.servers, func(s *peer.Hquorum) error {
		return errors.Join(backend.CheckData(s.DataDir()), copyDir(s.DataDir(), template(s)))
	})
}

// write changes the tree. The second generation writes enough for pages, and for a compaction in etcd.
func (q *flipQuorum) write(conn *zk.Conn, generation int) error {
	for _, path := range []string{"/t", "/large", "/hbase", "/hbase/rs"} {
		if err := ensure(conn, path, ""); err != nil {
			return err
		}
	}
	if generation == 1 {
		for range 24 {
			if _, err := conn.Set("/large", []byte(strings.Repeat("large", 200_000)), -1); err != nil {
				return err
			}
		}
		time.Sleep(6 * time.Second)
	}
	for i := range 200 {
		if i%50 == 0 { // such a znode makes a single server flush its journal to etcd
			name := fmt.Sprintf("/hbase/rs/%d-%d", generation, i)
			if _, err := conn.Create(name, nil, zk.FlagEphemeral, openACL); err != nil {
				return err
			}
		}
		if err := q.change(conn, fmt.Sprintf("/t/%d", q.random.IntN(100))); err != nil {
			return err
		}
	}
	return nil
}

// change creates, changes or deletes a znode.
func (q *flipQuorum) change(conn *zk.Conn, path string) (err error) {
	data := strings.Repeat(fmt.Sprint(q.random.Uint32()), 1+q.random.IntN(1+q.random.IntN(300)))
	_, exists := q.want[path]
	switch q.want[path] = data; {
	case !exists:
		return ensure(conn, path, data)
	case q.random.IntN(4) == 0:
		delete(q.want, path)
		return conn.Delete(path, -1)
	}
	_, err = conn.Set(path, []byte(data), -1)
	return err
}

// round damages one server, and returns the outcome.
func (q *flipQuorum) round(number int) (outcome string) {
	q.reset()
	victim := pick(q.random, q.servers)
	d, err := chooseDamage(q.random, victim.DataDir())
	if err == nil {
		err = d.apply(victim.DataDir())
	}
	if err != nil {
		q.t.Fatal(err)
	}
	each(q.t, q.servers, (*peer.Hquorum).Launch)
	refused, err := q.checkServers(victim)
	if refused && err == nil { // systemd would restart it
		each(q.t, []*peer.Hquorum{victim}, (*peer.Hquorum).Launch)
		refused, err = q.checkServers(victim)
	}
	if !refused && err == nil && d.kind == "history" {
		err = runHistory(q.t.Context(), victim) // it may leave out what it cannot read
	}
	switch {
	case err != nil:
		kept := fmt.Sprintf("%s.round%d", victim.DataDir(), number)
		q.t.Errorf("round %d, %v: %v\nthe directory before the damage: %s (%v)\nthe server's log ends with\n%s",
			number, d, err, kept, copyDir(template(victim), kept), victim.LogTail(8))
		return "FAILED"
	case refused:
		return d.kind + " refused"
	}
	return d.kind + " right"
}

// checkServers checks all servers before and after a write. Only the victim may refuse to serve.
func (q *flipQuorum) checkServers(victim *peer.Hquorum) (refused bool, err error) {
	for _, write := range []bool{false, true, false} {
		for _, s := range q.servers {
			if write {
				err = withClient(q.t.Context(), s, func(conn *zk.Conn) error {
					_, err := conn.Set("/hbase", []byte(s.Addr()), -1)
					return err
				})
			} else {
				err = q.checkTree(s)
			}
			if errors.Is(err, errExited) && s == victim {
				refused, err = true, checkRefusal(s)
			}
			if err != nil {
				return refused, fmt.Errorf("%s (the damaged one: %v): %w", s.Name, s == victim, err)
			}
		}
	}
	return refused, nil
}

func (q *flipQuorum) checkTree(s *peer.Hquorum) error {
	got, err := readTree(q.t.Context(), s)
	if err != nil || maps.Equal(got, q.want) {
		return err
	}
	return errors.Join(fmt.Errorf("wrong data: %d znodes, want %d", len(got), len(q.want)), got.lacks(q.want))
}

// advice matches an error message that names a way to recover.
var advice = regexp.MustCompile(`snapshot restore|member remove|--restored`)

// checkRefusal checks that a server has exited with code 1 and advice, and without a panic.
func checkRefusal(s *peer.Hquorum) error {
	var exit *exec.ExitError
	if err := s.Wait(waitLimit); !errors.As(err, &exit) || exit.ExitCode() != 1 || s.Said("goroutine ") {
		return fmt.Errorf("it ends with %w; want exit code 1, without a panic", err)
	}
	if last := s.LogTail(1); !advice.MatchString(last) {
		return fmt.Errorf("it ends with %q; want a message that says what to do", last)
	}
	return nil
}
