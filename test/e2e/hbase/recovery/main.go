// Recovery measures how long a real HBase on a real HDFS takes to recover when a region server and
// the active master are killed, with HBase's default session timeout. It compares hquorum with plain
// ZooKeeper, and with ZooKeeper plus each of its two usual aids: a clean-up script and a restart.
// It then measures a region server's machine that vanishes with its DataNode, which needs root.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// bench holds the settings that all runs share.
type bench struct {
	timeout time.Duration
	signal  syscall.Signal // the signal that the servers receive
	setups  []setup
	rounds  int
	only    *regexp.Regexp
	hdfs    string // a key of tunings
	dir     string
}

func main() {
	b := bench{signal: syscall.SIGKILL, setups: setups}
	pflag.IntVar(&b.rounds, "rounds", 3, "how often each is measured, in turns")
	hang := pflag.Bool("hang", false, "have the servers hang (SIGSTOP) instead, where nothing cleans up or restarts")
	only := pflag.String("only", "", "measure only the rows that match this regular expression, such as vanishes")
	pflag.StringVar(&b.hdfs, "hdfs", "short", "HDFS's timeouts when a machine vanishes: default, advised or short")
	pflag.DurationVar(&b.timeout, "timeout", 90*time.Second, "HBase's session timeout (zookeeper.session.timeout)")
	if pflag.Parse(); *hang {
		b.signal, b.setups = syscall.SIGSTOP, setups[:2]
	}
	var err error
	b.only, err = regexp.Compile(*only)
	if _, known := tunings[b.hdfs]; err != nil || !known {
		pflag.Usage()
		os.Exit(2)
	}
	if err := b.run(); err != nil {
		fmt.Fprintf(os.Stderr, "%v\nthe logs are in %s\n", err, b.dir)
		os.Exit(1)
	}
}

func progress(line string) { fmt.Fprintln(os.Stderr, line) }

func (b *bench) run() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if b.dir, err = os.MkdirTemp("", "hquorum-recovery-"); err != nil {
		return err
	}
	if err := b.avoidDNS(ctx); err != nil {
		return err
	}
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "\tthe master knows\tregions are open\tlongest put\tthe next master answers\tload average")
	if err = b.compare(ctx, out, b.signal.String(), b.setups, b.measure); err == nil && b.signal == syscall.SIGKILL {
		fault := "with " + b.hdfs + " HDFS timeouts, the machine vanishes"
		err = b.compare(ctx, out, fault, vanishingSetups, b.measureVanishing)
	}
	if err = errors.Join(err, out.Flush()); err != nil {
		return err
	}
	return os.RemoveAll(b.dir)
}

// compare measures one fault on all setups in turns, and writes a row for each measurement.
func (b *bench) compare(
	ctx context.Context, out *tabwriter.Writer, fault string, all []setup,
	measure func(context.Context, setup, string) (result, error),
) error {
	for round := range b.rounds {
		for i, s := range all {
			row := fault + ": " + s.name
			if !b.only.MatchString(row) {
				continue
			}
			r, err := measure(ctx, s, fmt.Sprintf("hbase-%d-%d", round, i))
			if err != nil {
				return fmt.Errorf("%s: %w", row, err)
			}
			for _, took := range []time.Duration{r.detected, r.open, r.put, r.master} {
				if row += "\t"; took > 0 {
					row += fmt.Sprintf("%.1f s", took.Seconds())
				}
			}
			averages, _ := os.ReadFile("/proc/loadavg") // only Linux has it
			load, _, _ := strings.Cut(string(averages), " ")
			fmt.Fprintln(out, row+"\t"+load)
			progress(row + "\t" + load)
		}
	}
	return nil
}

// measure starts a cluster in the folder name, and takes down a region server and the active master.
func (b *bench) measure(ctx context.Context, s setup, name string) (r result, err error) {
	hdfs, err := peer.StartHDFS(ctx, filepath.Join(b.dir, name+"-hdfs"), progress)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, hdfs.Kill()) }()
	address, stopQuorum, err := s.quorum(ctx, "127.0.0.1")
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, stopQuorum()) }()
	t := trial{signal: b.signal, aid: s.aid}
	t.cluster, err = peer.StartHBase(ctx, peer.HBaseOptions{
		Version:        peer.HBase26,
		Quorum:         address,
		Masters:        2,
		RegionServers:  2,
		SessionTimeout: b.timeout,
		Dir:            filepath.Join(b.dir, name),
		Properties:     hdfs.HBaseProperties(name),
		Progress:       progress,
	})
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, t.cluster.KillAll()) }()
	if t.client, err = t.cluster.Driver(ctx); err != nil {
		return r, err
	}
	if r, err = t.loseRegionServer(ctx); err != nil {
		return r, err
	}
	r.master, err = t.loseMaster(ctx)
	return r, err
}
