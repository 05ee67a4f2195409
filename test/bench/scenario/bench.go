package scenario

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/test/bench/report"
	"github.com/hquorum/hquorum/test/bench/server"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Bench is how scenarios are run.
type Bench struct {
	// Against is a commit whose hquorum takes ZooKeeper's place; empty: none.
	Against string
	Zones   server.Zones
	Rounds  int
	Time    time.Duration // of each measurement
	Smoke   bool          // fewer shapes and smaller numbers
	Quiet   time.Duration // how long to wait, before each turn, for others to let go of the machine
	Limit   bool          // measure the physical limit as well
	// Servers to run; Ops and Shapes bound what crud does with them. nil is all.
	Servers     []server.Name
	Ops, Shapes *regexp.Regexp
	Profiles    string        // directory for a CPU profile of each of hquorum's points; empty: none
	Say         peer.Progress // progress, for people who wait
	Record      func(report.Point)
}

// Scenario is one thing to do.
type Scenario struct {
	Name string
	Run  func(context.Context, *Bench) error
}

const (
	sessionTimeout = 30 * time.Second
	patience       = time.Minute // for what must come to an end
	warmTime       = 700 * time.Millisecond
)

func (b *Bench) say(format string, args ...any) { b.Say(fmt.Sprintf(format, args...)) }

func (b *Bench) start(ctx context.Context, name server.Name) (*server.Server, error) {
	options := server.Options{Profiled: b.Profiles != "", Against: b.Against, Zones: b.Zones, Progress: b.Say}
	options.AgainstOverEtcds = !slices.Contains(b.quorums(), server.Members)
	return server.Start(ctx, name, options)
}

// settle repeats step until no rate that it notes rises by much any more, or for
// a while. A JVM needs that; the others get the same.
func (b *Bench) settle(s *server.Server, step func(note func(op string, rate float64)) error) error {
	const least, most, small = 4, 12, 0.05
	last := map[string]float64{}
	for n := 1; n <= most; n++ {
		rise, line := 0.0, ""
		err := step(func(op string, rate float64) {
			rise = max(rise, rate/last[op]-1)
			last[op] = rate
			line += fmt.Sprintf("  %s %.0f/s", op, rate)
		})
		if err != nil {
			return err
		}
		b.say("%s warm-up %d: %s", s.Name, n, line)
		if b.Smoke || n >= least && rise < small {
			break
		}
	}
	return nil
}

// record hands a point over and shows it.
func (b *Bench) record(round int, p report.Point) {
	p.Round = round
	result := fmt.Sprintf("%.0f/s", p.Rate)
	if p.Took > 0 {
		result = p.Took.Round(10 * time.Microsecond).String()
	}
	b.say("round %d  %-9s %-8s %-20s %-7s %10s  p50 %v  p99 %v  CPU %v/op, generator %v/op, others %.0f %%",
		round+1, p.Server, p.Scenario, p.Op, p.Shape, result, p.P50.Round(time.Microsecond), p.P99.Round(time.Microsecond),
		p.CPU.Round(10*time.Nanosecond), p.GeneratorCPU.Round(10*time.Nanosecond), 100*p.Others)
	b.Record(p)
}

// peers are the servers of a scenario that needs a real tree.
func (b *Bench) peers() []server.Name { return b.chosen(server.Hquorum, server.ZooKeeper) }

// withLimit are the servers of a scenario that the limit can answer.
func (b *Bench) withLimit() []server.Name {
	if b.Limit {
		return b.chosen(server.Hquorum, server.ZooKeeper, server.Limit)
	}
	return b.peers()
}

func (b *Bench) chosen(names ...server.Name) []server.Name {
	return slices.DeleteFunc(names, func(n server.Name) bool { return b.Servers != nil && !slices.Contains(b.Servers, n) })
}

func matches(pattern *regexp.Regexp, s string) bool { return pattern == nil || pattern.MatchString(s) }
