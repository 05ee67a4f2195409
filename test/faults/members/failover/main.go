// Failover measures how long a quorum accepts no writes when its leader is killed, is stopped, or hangs. It measures
// hquorum and ZooKeeper in turn. The client writes all the time, knows only the followers, and reconnects at once.
package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// fault is what happens to the leader.
type fault struct {
	name   string
	signal syscall.Signal
}

var faults = []fault{{"killed", syscall.SIGKILL}, {"stopped", syscall.SIGTERM}, {"hangs", syscall.SIGSTOP}}

// server is one server of a quorum.
type server interface {
	Addr() string
	Signal(syscall.Signal) error
	Done() <-chan struct{}
	Restart() error
	Stop() error
}

// quorum is an hquorum cluster or a ZooKeeper ensemble, with its measurements.
type quorum struct {
	servers []server
	leader  func() (server, error)
	gaps    map[fault][]time.Duration
}

func main() {
	rounds := pflag.Int("rounds", 10, "how often each fault is measured")
	size := pflag.Int("servers", 3, "how many servers each quorum has")
	only := pflag.String("only", "", "one fault: killed, stopped or hangs")
	against := pflag.String("against", "", "a commit from 1.1.0 on, whose hquorum takes the place of ZooKeeper")
	pflag.Parse()
	faults = slices.DeleteFunc(faults, func(f fault) bool { return *only != "" && f.name != *only })
	if *rounds < 1 || *size < 3 || len(faults) == 0 {
		pflag.Usage()
		os.Exit(2)
	}
	if err := run(*rounds, *size, *against); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(rounds, size int, against string) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ours, theirs := &quorum{gaps: map[fault][]time.Duration{}}, &quorum{gaps: map[fault][]time.Duration{}}
	defer func() {
		for _, s := range slices.Concat(ours.servers, theirs.servers) {
			err = errors.Join(err, s.Stop())
		}
	}()
	baseline := cmp.Or(against, "ZooKeeper")
	if err := errors.Join(ours.startHquorums(ctx, size, ""), theirs.startBaseline(ctx, size, against)); err != nil {
		return err
	}
	for round := range rounds {
		for _, f := range faults {
			if err := errors.Join(ours.measure(f), theirs.measure(f), ctx.Err()); err != nil {
				return fmt.Errorf("the leader %s: %w", f.name, err)
			}
			fmt.Fprintf(os.Stderr, "round %d of %d, %s: hquorum %.3f s, %s %.3f s\n", round+1, rounds, f.name,
				ours.gaps[f][round].Seconds(), baseline, theirs.gaps[f][round].Seconds())
		}
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "the leader\thquorum: median\tworst\t%s: median\tworst\tratio of the medians\n", baseline)
	for _, f := range faults {
		ourMedian, ourWorst := summarize(ours.gaps[f])
		theirMedian, theirWorst := summarize(theirs.gaps[f])
		fmt.Fprintf(table, "%s\t%.3f s\t%.3f s\t%.3f s\t%.3f s\t%.2f\n", f.name,
			ourMedian, ourWorst, theirMedian, theirWorst, ourMedian/theirMedian)
	}
	return table.Flush()
}

func summarize(gaps []time.Duration) (median, worst float64) {
	slices.Sort(gaps)
	n := len(gaps)
	return (gaps[(n-1)/2] + gaps[n/2]).Seconds() / 2, gaps[n-1].Seconds()
}

// startBaseline starts the hquorum of a commit, or ZooKeeper if commit is empty.
func (q *quorum) startBaseline(ctx context.Context, size int, commit string) error {
	if commit == "" {
		return q.startZooKeepers(ctx, size)
	}
	binary, err := peer.ReleasedHquorum(ctx, commit, func(line string) { fmt.Fprintln(os.Stderr, line) })
	if err != nil {
		return err
	}
	return q.startHquorums(ctx, size, binary)
}

func (q *quorum) startHquorums(ctx context.Context, size int, binary string) error {
	options := peer.HquorumOptions{Binary: binary, Secret: []byte(rand.Text() + rand.Text())}
	members, err := peer.StartHquorumCluster(ctx, size, options)
	for _, m := range members {
		q.servers = append(q.servers, m)
	}
	q.leader = func() (server, error) {
		leader, _, err := peer.Leader(ctx, members)
		return leader, err
	}
	return err
}

func (q *quorum) startZooKeepers(ctx context.Context, size int) error {
	servers, err := peer.StartZooKeeperEnsemble(ctx, size, peer.ZooKeeperOptions{Config: map[string]string{"tickTime": "2000"}})
	for _, z := range servers {
		q.servers = append(q.servers, z)
	}
	q.leader = func() (server, error) {
		for _, z := range servers {
			output, err := peer.FourLetters(z.Addr(), "srvr")
			if err == nil && strings.Contains(output, "Mode: leader") {
				return z, nil
			}
		}
		return nil, errors.New("no ZooKeeper leads")
	}
	return err
}

// settleTime is how long the client writes before a fault, and after it.
const settleTime = 2 * time.Second

func (q *quorum) measure(f fault) error {
	leader, err := q.leader()
	if err != nil {
		return err
	}
	var followers []string
	for _, s := range q.servers {
		if s != leader {
			followers = append(followers, s.Addr())
		}
	}
	p, err := former.NewProbe(followers...)
	if err != nil {
		return err
	}
	defer func() { p.Close() }()
	if _, err := p.Gap(func() error { time.Sleep(settleTime); return nil }); err != nil {
		return err
	}
	gap, err := p.Gap(func() error {
		err := leader.Signal(f.signal)
		if time.Sleep(settleTime); err == nil && f.signal != syscall.SIGSTOP {
			<-leader.Done()
		}
		return err
	})
	q.gaps[f] = append(q.gaps[f], gap)
	return errors.Join(err, leader.Restart())
}
