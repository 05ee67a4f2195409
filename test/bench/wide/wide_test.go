package wide

import (
	"cmp"
	"context"
	"flag"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/test/bench/server"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	sizes   = flag.String("sizes", "1,10", "run at these multiples of the usual size")
	only    = flag.String("only", "", "measure and print each call whose name matches this regular expression")
	skip    = flag.String("skip", "^$", "leave out the calls whose name matches this regular expression")
	program = flag.String("program", "", "run the commands with this hquorum, and not with that of the members")
)

// call is one row of the table.
type call struct {
	name  string
	needs string // the name of a call that must have run, even if it is not measured
	run   func(*testing.B) (usage, error)
}

// usage is the CPU time and the peak memory of one process.
type usage struct {
	cpu    time.Duration
	memory int64
}

// BenchmarkWide prints one table for all sizes. It fails if a call does.
func BenchmarkWide(b *testing.B) {
	included, err := regexp.Compile(*only)
	peer.Need(b, err)
	excluded, err := regexp.Compile(*skip)
	peer.Need(b, err)
	selected := func(c call) bool { return included.MatchString(c.name) && !excluded.MatchString(c.name) }
	results := report{rows: map[string][]cost{}}
	for text := range strings.SplitSeq(*sizes, ",") {
		size, err := strconv.Atoi(text)
		if err != nil || size < 1 {
			b.Fatalf("-sizes has %q; want positive numbers, such as 1,10", text)
		}
		b.Run(text, func(b *testing.B) {
			q := start(b, size)
			calls := q.calls(b)
			needed := map[string]bool{}
			for _, c := range slices.Backward(calls) {
				needed[c.needs] = needed[c.needs] || needed[c.name] || selected(c)
			}
			for _, c := range calls {
				if selected(c) {
					results.add(c.name, q.measure(b, c))
				} else if needed[c.name] {
					_, err := c.run(b)
					peer.Need(b, err)
				}
			}
		})
	}
	results.print(*only == "")
}

// repeatedWithWatches matches the calls that are measured again while a client holds many watches.
var repeatedWithWatches = regexp.MustCompile(
	`watch|wch|^idle|^mntr|^cons|^GET /(metrics|sessions|v1/sessions|doctor|$)`)

func (q *quorum) calls(b *testing.B) []call {
	all := []call{
		{name: "flood of sets on the large tree", run: q.flood},
		{name: "500 sets under a long ACL", run: q.setRestricted},
		{name: "idle for 3 s", run: func(*testing.B) (usage, error) {
			time.Sleep(3 * time.Second)
			return usage{}, nil
		}},
	}
	for _, word := range admin.NewWords(nil, nil).All() {
		all = append(all, call{name: word, run: func(*testing.B) (usage, error) {
			_, err := q.fourLetterWord(word)
			return usage{}, err
		}})
	}
	for _, address := range slices.Concat(q.routes(b), q.pages(b), unlinkedRoutes) {
		all = append(all, call{name: "GET " + address, run: func(*testing.B) (usage, error) {
			_, err := q.get(address)
			return usage{}, err
		}})
	}
	for _, line := range commandLines(b, cli.Command("")) {
		all = append(all, q.command(line))
	}
	for _, s := range scripted {
		c := q.command(s.line)
		c.needs = s.needs
		all = append(all, c)
	}
	all = append(all, q.periodCalls()...)
	const setting = "watches: a client sets them"
	watched := []call{{name: setting, run: q.watch}}
	for _, c := range all {
		if repeatedWithWatches.MatchString(c.name) {
			watched = append(watched, call{"watches: " + c.name, setting, c.run})
		}
	}
	all = append(append(all, watched...), call{"watches: the client closes", setting, q.unwatch})
	for _, line := range destructiveCalls {
		all = append(all, q.command(line))
	}
	return all
}

func (q *quorum) fourLetterWord(word string) (string, error) {
	socket, err := net.Dial("tcp", q.Addr())
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return zkclient.SendFourLetterWord(ctx, socket, word)
}

// measure makes a call while a client writes.
func (q *quorum) measure(b *testing.B, c call) cost {
	before, err := server.UsageOf(q.Pid())
	peer.Need(b, err)
	var longest time.Duration
	var failed error
	stopWriting := repeat(10*time.Millisecond, func() {
		began := time.Now()
		_, err := q.writer.Set(probePath, nil, -1)
		longest, failed = max(longest, time.Since(began)), cmp.Or(failed, err)
	})
	peak, began := trackPeakMemory(q.Pid()), time.Now()
	o, err := c.run(b)
	took := time.Since(began)
	stopWriting()
	memory := peak()
	if err != nil || failed != nil {
		b.Errorf("%s: %v, and the client's writes: %v; want no errors", c.name, err, failed)
	}
	after, err := server.UsageOf(q.Pid())
	peer.Need(b, err)
	return cost{took: took, member: usage{after.CPU - before.CPU, memory}, command: o, wait: longest}
}

// trackPeakMemory samples a process's memory until peak is called, which returns the highest sample.
func trackPeakMemory(pid int) (peak func() int64) {
	var most int64
	stop := repeat(10*time.Millisecond, func() {
		u, _ := server.UsageOf(pid) // the process may have ended
		most = max(most, u.Anonymous)
	})
	return func() int64 {
		stop()
		return most
	}
}

// repeat calls do at least once, and again after each pause until stop is called.
func repeat(pause time.Duration, do func()) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for do(); ctx.Err() == nil; do() {
			time.Sleep(pause)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
