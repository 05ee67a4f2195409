// Command shots takes the pictures of the dashboard that the README shows:
//
//	go -C test run ./e2e/browser/shots --out ../docs/img
//
// Without --url it starts an hquorum and an HBase 2.6.4 to show, with a little life
// behind them: tables, and a region server and an active master that were killed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/test/e2e/browser"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func main() {
	url := flag.String("url", "", "a dashboard, http://host:port/; empty: one is started")
	out := flag.String("out", "docs/img", "directory of the pictures")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	err := shoot(ctx, *url, *out)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "shots:", err)
		os.Exit(1)
	}
}

func say(line string) { fmt.Println(line) }

func shoot(ctx context.Context, url, out string) (err error) {
	out, err = filepath.Abs(out)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	if url == "" {
		var end func() error
		url, end, err = start(ctx)
		defer func() { err = errors.Join(err, end()) }()
		if err != nil {
			return err
		}
	}
	return browser.Script{Name: "shots.mjs", Env: []string{"PAGE=" + url, "OUT=" + out}, Line: say, Progress: say}.Run(ctx)
}

// start starts what is to be shown; end ends it, also where start failed.
func start(ctx context.Context) (url string, end func() error, err error) {
	var ends []func() error
	end = func() error {
		var errs []error
		for _, e := range slices.Backward(ends) {
			errs = append(errs, e())
		}
		return errors.Join(errs...)
	}
	quorum, err := peer.StartHquorum(ctx, peer.HquorumOptions{Admin: true, Progress: say})
	if err != nil {
		return "", end, err
	}
	ends = append(ends, quorum.Stop)
	cluster, err := peer.StartHBase(ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: quorum.Addr(), Masters: 2, RegionServers: 3, Progress: say,
		SessionTimeout: 90 * time.Second, // HBase's default
	})
	if err != nil {
		return "", end, err
	}
	ends = append(ends, cluster.KillAll)
	return "http://" + quorum.AdminAddr() + "/", end, live(ctx, cluster)
}

// live gives a cluster something to tell.
func live(ctx context.Context, cluster *peer.HBase) error {
	client, err := cluster.Driver(ctx)
	if err != nil {
		return err
	}
	for _, table := range []string{"orders", "customers", "events", "archive"} {
		say("table " + table)
		if err := client.Create(ctx, table, "cf"); err != nil {
			return err
		}
	}
	if err := client.Disable(ctx, "archive"); err != nil {
		return err
	}
	if err := client.Fill(ctx, "orders", "cf:total", 100); err != nil {
		return err
	}
	status, err := client.Status(ctx)
	if err != nil {
		return err
	}
	for _, name := range []string{status.RegionServers[0], status.Active} {
		if err := cluster.AwaitRecovery(ctx, 2*time.Minute); err != nil {
			return err
		}
		say("kill -9 of " + name)
		server, err := cluster.ByName(name)
		if err != nil {
			return err
		}
		if err := server.Kill(); err != nil {
			return err
		}
		if err := cluster.AwaitStatus(ctx, 2*time.Minute, "life without "+name, func(now peer.Status) bool {
			return now.Active != "" && now.Active != name && !slices.Contains(now.RegionServers, name)
		}); err != nil {
			return err
		}
	}
	if _, err := cluster.Start(peer.Master); err != nil { // the region server stays down
		return err
	}
	return cluster.AwaitStatus(ctx, 2*time.Minute, "a backup master", func(now peer.Status) bool {
		return len(now.Backups) == 1
	})
}
