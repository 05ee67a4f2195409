package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	table, family, column = "t", "cf", "cf:a"
	// waitLimit covers a session timeout plus HBase's own recovery, with HDFS's default timeouts.
	waitLimit = 10 * time.Minute
)

// trial is a cluster that loses servers.
type trial struct {
	cluster *peer.HBase
	client  *peer.Driver
	signal  syscall.Signal
	aid     aid
	delay   time.Duration             // between the start of the load and the signal
	unplug  func(server string) error // if set, it is called just before the signal
}

// result holds the times from the signal until the master detected the loss, until the region was open elsewhere, and
// until the next master responded. put is the longest wait of a put.
type result struct{ detected, open, put, master time.Duration }

// loseRegionServer takes down a table's server during a load of puts. That server does not host hbase:meta.
func (t *trial) loseRegionServer(ctx context.Context) (r result, err error) {
	victim, err := t.createTable(ctx)
	if err != nil {
		return r, err
	}
	if err := errors.Join(t.client.StartLoad(ctx, table, column), t.awaitAcks(ctx, 1000)); err != nil {
		return r, err
	}
	if err := timeouts.Sleep(ctx, t.delay); err != nil {
		return r, err
	}
	err = t.takeDown(ctx, victim, func(ctx context.Context, signaledAt time.Time) error {
		err := until(ctx, "the master to know", func(ctx context.Context) (bool, error) {
			status, err := t.client.Status(ctx)
			return !slices.Contains(status.RegionServers, victim), err
		})
		if r.detected = time.Since(signaledAt); err != nil {
			return err
		}
		err = until(ctx, "the region to open", func(ctx context.Context) (bool, error) {
			region, err := t.client.Locate(ctx, table, "")
			return region.Server != "" && region.Server != victim, err
		})
		r.open = time.Since(signaledAt)
		return err
	})
	if err = errors.Join(err, t.awaitAcks(ctx, 100)); err != nil {
		return r, err
	}
	load, err := t.client.StopLoad(ctx)
	r.put = time.Duration(load.LongestGapMS) * time.Millisecond
	return r, err
}

// createTable creates the table on the server that does not host hbase:meta, and returns that server's name.
func (t *trial) createTable(ctx context.Context) (server string, err error) {
	status, err := t.client.Status(ctx)
	if err != nil {
		return "", err
	}
	meta, err := t.client.Locate(ctx, "hbase:meta", "")
	if err = errors.Join(err, t.client.Create(ctx, table, family)); err != nil {
		return "", err
	}
	server = slices.DeleteFunc(status.RegionServers, func(name string) bool { return name == meta.Server })[0]
	return server, until(ctx, "the region to move", func(ctx context.Context) (bool, error) {
		region, err := t.client.Locate(ctx, table, "")
		if err != nil || region.Server == server {
			return true, err
		}
		return false, t.client.Move(ctx, region.Encoded, server)
	})
}

// loseMaster takes down the active master, and returns how long it took until another one answered.
func (t *trial) loseMaster(ctx context.Context) (took time.Duration, err error) {
	before, err := t.client.Status(ctx)
	if err != nil {
		return 0, err
	}
	err = t.takeDown(ctx, before.Active, func(ctx context.Context, signaledAt time.Time) error {
		defer func() { took = time.Since(signaledAt) }()
		return until(ctx, "another active master", func(ctx context.Context) (bool, error) {
			now, err := t.client.Status(ctx)
			return now.Active != "" && now.Active != before.Active, err
		})
	})
	return took, err
}

// takeDown sends the signal to a server, and calls watch with the time at which it did. The setup's
// aid runs concurrently.
func (t *trial) takeDown(ctx context.Context, name string, watch func(context.Context, time.Time) error) error {
	server, err := t.cluster.ByName(name)
	if err != nil {
		return err
	}
	signaledAt := time.Now()
	if t.unplug != nil {
		if err := t.unplug(name); err != nil {
			return err
		}
	}
	if err := server.Signal(t.signal); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return watch(ctx, signaledAt) })
	if t.aid != nil {
		<-server.Done()
		group.Go(func() error { return t.aid(ctx, t.cluster, server, name) })
	}
	return group.Wait()
}

// awaitAcks waits until the given number of further rows has been acknowledged.
func (t *trial) awaitAcks(ctx context.Context, rows int) error {
	before, err := t.client.Load(ctx)
	if err != nil {
		return err
	}
	return until(ctx, "puts", func(ctx context.Context) (bool, error) {
		load, err := t.client.Load(ctx)
		return load.Acked >= before.Acked+rows, err
	})
}

// until polls reached until it returns true. Each call is limited to a second, because a client
// that has lost its master backs off for longer and longer between its own retries.
func until(ctx context.Context, what string, reached func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, waitLimit)
	defer cancel()
	for {
		asked, done := context.WithTimeout(ctx, time.Second)
		is, err := reached(asked)
		if done(); is && err == nil {
			return nil
		}
		if over := timeouts.Sleep(ctx, 100*time.Millisecond); over != nil {
			return fmt.Errorf("waited in vain for %s: %w", what, errors.Join(over, err))
		}
	}
}
