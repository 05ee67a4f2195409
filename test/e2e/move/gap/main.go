// Gap measures how long a client finds no quorum when hquorum replaces a ZooKeeper ensemble, and
// when the ensemble's leader is killed, for several numbers of znodes. It also measures how long
// ZooKeeper's Java clients, which pause before they reconnect, wait for hquorum.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

func main() {
	sizes := pflag.IntSlice("znodes", []int{100, 100_000, 1_000_000}, "how many znodes of 100 bytes the ensemble has")
	rounds := pflag.Int("rounds", 3, "how often each is measured")
	servers := pflag.Int("servers", 1, "how many hquorums there are, each at the address of a ZooKeeper, of which there are three")
	pflag.Parse()
	if err := run(*sizes, *rounds, *servers); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(sizes []int, rounds, hquorums int) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "znodes\tcopied in\tleader killed\tmoved\tJava clients\tmoved back")
	for _, n := range sizes {
		for range rounds {
			r, err := measure(ctx, n, hquorums)
			if err != nil {
				return err
			}
			fmt.Fprintf(table, "%d\t%.1f s\t%.2f s\t%.2f s\t%.2f to %.2f s\t%.2f s\n", n, r.copied.Seconds(), r.election.Seconds(), r.moved.Seconds(),
				r.clients[len(r.clients)/10].Seconds(), r.clients[len(r.clients)*9/10].Seconds(), r.back.Seconds())
			fmt.Fprintf(os.Stderr, "%d znodes: moved in %.2f s; Java clients waited for %.2f to %.2f s\n",
				n, r.moved.Seconds(), r.clients[0].Seconds(), r.clients[len(r.clients)-1].Seconds())
		}
	}
	return table.Flush()
}

// result holds the time that it took to copy the tree, and the times for which a client got no answer.
type result struct {
	copied, election, moved, back time.Duration
	clients                       []time.Duration // how long the Java clients waited during the move, sorted
}

func measure(ctx context.Context, znodes, hquorums int) (r result, err error) {
	heap := 256 + znodes/500
	servers, err := peer.StartZooKeeperEnsemble(ctx, 3, peer.ZooKeeperOptions{HeapMB: heap, Config: map[string]string{"snapCount": "1000000"}})
	defer func() {
		for _, s := range servers {
			err = errors.Join(err, s.Stop())
		}
	}()
	if err != nil {
		return r, err
	}
	var addresses []string
	for _, s := range servers {
		addresses = append(addresses, s.Addr())
	}
	p, err := former.NewProbe(addresses...)
	if err != nil {
		return r, err
	}
	defer func() { p.Close() }()
	if err := fill(p, znodes); err != nil {
		return r, err
	}
	if r.election, err = p.Gap(func() error { return killLeader(ctx, servers) }); err != nil {
		return r, fmt.Errorf("while a leader was killed: %w", err)
	}
	var all []*peer.Hquorum
	began := time.Now()
	if _, err := p.Gap(func() (err error) { // so that the session does not end meanwhile
		all, err = peer.StartHquorumCluster(ctx, hquorums, peer.HquorumOptions{Join: addresses})
		return err
	}); err != nil {
		return r, err
	}
	defer func() {
		for _, h := range all {
			err = errors.Join(err, h.Stop())
		}
	}()
	r.copied = time.Since(began)
	quiet := func(string) {}
	var java *clients
	if _, err := p.Gap(func() (err error) {
		if java, err = startClients(ctx, 50, addresses); err == nil {
			_, err = java.longestWaits() // discards the wait for the first connection
		}
		return err
	}); err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, java.close()) }()
	if r.moved, err = p.Gap(func() error { return all[0].Move(ctx, servers, quiet) }); err != nil {
		return r, fmt.Errorf("while it moved: %w", err)
	}
	if r.clients, err = java.longestWaits(); err != nil {
		return r, err
	}
	if r.back, err = p.Gap(func() error { return all[0].Leave(ctx, servers, quiet, all[1:]...) }); err != nil {
		return r, fmt.Errorf("while it moved back: %w", err)
	}
	return r, nil
}

// killLeader kills the ensemble's leader, and restarts it after the others have had time to elect a new one.
func killLeader(ctx context.Context, servers []*peer.ZooKeeper) error {
	for _, s := range servers {
		response, err := peer.FourLetters(s.Addr(), "srvr")
		if err != nil {
			return err
		}
		if !strings.Contains(response, "Mode: leader") {
			continue
		}
		if err := s.Kill(); err != nil {
			return err
		}
		select {
		case <-time.After(10 * time.Second):
		case <-ctx.Done():
		}
		return s.Restart()
	}
	return errors.New("nobody leads")
}

// fill creates the znodes.
func fill(p *former.Probe, znodes int) error {
	acl := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	const below, batch = 1000, 1000
	var top []wire.Op
	for i := 0; i < znodes; i += below {
		top = append(top, wire.Op{Code: wire.Create, Path: "/" + strconv.Itoa(i/below), ACL: acl})
	}
	for _, op := range top {
		if _, err := p.Do(op); err != nil {
			return err
		}
	}
	data := make([]byte, 100)
	for i := 0; i < znodes; i += batch {
		var ops []wire.Op
		for j := i; j < min(i+batch, znodes); j++ {
			ops = append(ops, wire.Op{Code: wire.Create, Path: fmt.Sprintf("/%d/%d", j/below, j), Data: data, ACL: acl})
		}
		if _, err := p.Do(wire.Op{Code: wire.Multi, Ops: ops}); err != nil {
			return err
		}
	}
	return nil
}
