// Command rates measures look-ups of regions beside HBase's own Java client, both at the
// same real HBase on hquorum, in turn: from their caches, and from hbase:meta; and
// how long each goes on to name a server that has died.
//
//	go -C test run ./e2e/locate/rates -rounds 7
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const table, family = "t", "cf"

var name = payload.TableName{Namespace: "default", Qualifier: table}

func main() {
	rounds := flag.Int("rounds", 7, "how often each has its turn")
	hits := flag.Int("hits", 1_000_000, "look-ups of a turn that are answered from the cache")
	misses := flag.Int("misses", 2_000, "look-ups of a turn that ask hbase:meta")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *rounds, *hits, *misses); err != nil {
		fmt.Fprintln(os.Stderr, "rates:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, rounds, hits, misses int) (err error) {
	say := func(line string) { fmt.Fprintln(os.Stderr, line) }
	quorum, err := peer.StartHquorum(ctx, peer.HquorumOptions{Progress: say})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, quorum.Stop()) }()
	dir, err := os.MkdirTemp("", "hquorum-rates-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	version := peer.HBase26
	if named := os.Getenv("HBASE"); named != "" {
		version = peer.HBaseVersion(named)
	}
	cluster, err := peer.StartHBase(ctx, peer.HBaseOptions{Version: version, Quorum: quorum.Addr(), RegionServers: 2, Dir: dir, Progress: say})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.KillAll()) }()
	java, err := cluster.Driver(ctx)
	if err != nil {
		return err
	}
	source, err := zksource.New(zksource.Options{Servers: []string{quorum.Addr()}, Roots: []string{"/hbase"}})
	if err != nil {
		return err
	}
	ours, err := locate.New(locate.Options{Source: source, TTL: time.Hour}) // the Java client keeps what it knows for ever
	if err != nil {
		return err
	}
	defer ours.Close()
	for _, step := range []func() error{
		func() error { return java.Create(ctx, table, family) },
		func() error { return java.Fill(ctx, table, family+":a", 100) },
		func() error { return java.Split(ctx, table, "row00050") },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	keys := make([][]byte, 1000)
	for i := range keys {
		keys[i] = fmt.Appendf(nil, "row%05d", i)
	}
	kept, fresh := comparison{what: "from the cache"}, comparison{what: "from hbase:meta"}
	for round := range rounds {
		for _, c := range []struct {
			to    *comparison
			count int
			ours  func(context.Context, payload.TableName, []byte) (locate.Location, error)
			java  func(context.Context, string, int) (int, error)
		}{{&kept, hits, ours.Locate, java.LocateRate}, {&fresh, misses, ours.Fresh, java.LocateAnewRate}} {
			begun := time.Now()
			for i := range c.count {
				if _, err := c.ours(ctx, name, keys[i%len(keys)]); err != nil {
					return err
				}
			}
			c.to.ours = append(c.to.ours, float64(c.count)/time.Since(begun).Seconds())
			theirs, err := c.java(ctx, table, c.count)
			if err != nil {
				return err
			}
			c.to.java = append(c.to.java, float64(theirs))
		}
		say(fmt.Sprintf("round %d of %d", round+1, rounds))
	}
	fmt.Printf("| look-ups a second, HBase %s | hquorum | Java | ratio (spread) | hquorum µs | Java µs |\n", version)
	fmt.Printf("|---|--:|--:|--:|--:|--:|\n%s%s", &kept, &fresh)
	return death(ctx, quorum.Addr(), cluster, java, ours)
}

// comparison is the rates of both, by rounds.
type comparison struct {
	what       string
	ours, java []float64
}

func (c *comparison) String() string {
	ratios := make([]float64, len(c.ours))
	for i := range ratios {
		ratios[i] = c.ours[i] / c.java[i]
	}
	ours, java := median(c.ours), median(c.java)
	return fmt.Sprintf("| %s | %.0f | %.0f | **%.1f** (%.1f – %.1f) | %.2f | %.2f |\n",
		c.what, ours, java, median(ratios), slices.Min(ratios), slices.Max(ratios), 1e6/ours, 1e6/java)
}

func median(all []float64) float64 {
	sorted := slices.Sorted(slices.Values(all))
	return sorted[len(sorted)/2]
}

// death kills the server of a region, and sees how long each still names it.
func death(ctx context.Context, quorum string, cluster *peer.HBase, java *peer.Driver, ours *locate.Locator) error {
	row := "row00000"
	meta, err := ours.Locate(ctx, locate.MetaTable, nil)
	if err != nil {
		return err
	}
	at, err := ours.Fresh(ctx, name, []byte(row))
	if err != nil {
		return err
	}
	if at.Server == meta.Server { // the death of that server is another story
		status, err := java.Status(ctx)
		if err != nil {
			return err
		}
		other := status.RegionServers[slices.IndexFunc(status.RegionServers, func(s string) bool { return s != meta.Server.String() })]
		if err := java.Move(ctx, at.Encoded, other); err != nil {
			return err
		}
	}
	for ; at.Server == meta.Server || at.Err() != nil; time.Sleep(50 * time.Millisecond) {
		if at, err = ours.Fresh(ctx, name, []byte(row)); err != nil && !errors.Is(err, locate.ErrNoRegion) {
			return err
		}
	}
	if _, err := java.Get(ctx, table, row, family+":a"); err != nil { // it knows the region now
		return err
	}
	process, err := cluster.ByName(at.Server.String())
	if err != nil {
		return err
	}
	dead := at.Server
	watcher, _, err := zk.Connect([]string{quorum}, 30*time.Second, zk.WithLogInfo(false), zk.WithEventCallback(func(zk.Event) {}))
	if err != nil {
		return err
	}
	defer watcher.Close()
	_, _, gone, err := watcher.ExistsW("/hbase/rs/" + dead.String())
	if err != nil {
		return err
	}
	if err := process.Kill(); err != nil {
		return err
	}
	killed := time.Now()
	since := func() time.Duration { return time.Since(killed).Round(time.Millisecond) }
	var left, told, served time.Duration
	for served == 0 || left == 0 {
		select {
		case <-gone:
			left, gone = since(), nil
		default:
		}
		now, err := ours.Locate(ctx, name, []byte(row))
		switch {
		case ctx.Err() != nil || since() > 2*time.Minute:
			return errors.Join(fmt.Errorf("not served again: %+v", now), err)
		case told == 0 && (err != nil || now.Server != dead || now.Err() != nil):
			told = since()
		case err == nil && now.Server != dead && now.Err() == nil:
			served = since()
		}
		time.Sleep(time.Millisecond)
	}
	kept, err := java.LocateKept(ctx, table, row)
	if err != nil {
		return err
	}
	still := kept.Server == dead.String()
	begun := time.Now()
	if _, err := java.Get(ctx, table, row, family+":a"); err != nil {
		return err
	}
	fmt.Printf("\nA region server dies (kill -9, session timeout 10 s): after %v a watch of a ZooKeeper client tells that its znode is gone, after %v hquorum's Locator names it no more, "+
		"after %v it names the new one. "+
		"Java's RegionLocator then still names the dead one: %v; its next get takes %v.\n", left, told, served, still, time.Since(begun).Round(time.Millisecond))
	return nil
}
