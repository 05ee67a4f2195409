package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/examples/zetta/region"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/etcdtest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

func TestHelp(t *testing.T) {
	for _, args := range [][]string{{"serve"}, {"master"}, {"regionserver"}} {
		var out bytes.Buffer
		c := command()
		c.SetOut(&out)
		c.SetArgs(append(args, "--help"))
		if err := c.Execute(); err != nil || !strings.Contains(out.String(), "Examples:") || !strings.Contains(out.String(), "--data") {
			t.Errorf("%s: %v\n%s", args, err, &out)
		}
	}
	c := command()
	c.SetOut(new(bytes.Buffer))
	c.SetErr(new(bytes.Buffer))
	c.SetArgs([]string{"master"})
	if err := c.Execute(); err == nil || !strings.Contains(err.Error(), "etcd") {
		t.Errorf("a master without an etcd: %v", err)
	}
}

// TestDefaults: what the help calls a default is one, also where commands share an option.
func TestDefaults(t *testing.T) {
	for _, c := range command().Commands() {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Value.String() != f.DefValue {
				t.Errorf("%s --%s is %q, and its help says %q", c.Name(), f.Name, f.Value, f.DefValue)
			}
		})
	}
}

// TestServe is a cluster that comes up, stops when it is told to, and comes up again.
func TestServe(t *testing.T) {
	if testing.Short() {
		t.Skip("starts an etcd in this process")
	}
	data := filepath.Join(t.TempDir(), "zetta")
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		ended := make(chan error, 1)
		go func() {
			c := command()
			c.SetArgs([]string{"serve", "--listen", "127.0.0.1:0", "--host", "127.0.0.1", "--data", data})
			ended <- c.ExecuteContext(ctx)
		}()
		cells := filepath.Join(data, "tables", "hbase:meta", "1588230740", "cells.db")
		err := poll.For(ctx, time.Minute, "hbase:meta to be opened", func(context.Context) error {
			if len(ended) > 0 {
				t.Fatalf("serve ended with %v; want it to run", <-ended)
			}
			_, err := os.Stat(cells)
			return err
		})
		if err != nil {
			t.Error(err)
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := os.RemoveAll(filepath.Join(data, "tables")); err != nil { // as after a loss of all data: it comes up all the same
			t.Error(err)
		}
	}
}

// TestLostRegionServer: in a cluster of one process another region server follows one
// that has lost its place, and the cluster goes on.
func TestLostRegionServer(t *testing.T) {
	if testing.Short() {
		t.Skip("starts an etcd in this process")
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	o := &options{host: "127.0.0.1", data: t.TempDir(), prefix: "/hquorum/", parent: "/hbase", timeout: 5 * time.Second, masters: 1, servers: 2}
	err := o.within(ctx, hquorum.Options{Dir: filepath.Join(o.data, "etcd")}, func(ctx context.Context, q *hquorum.Quorum) error {
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		ended := make(chan error, 1)
		go func() { ended <- o.cluster(ctx, q) }()
		session, err := q.Session(ctx)
		if err != nil {
			return err
		}
		events := q.Watch(liveness.WatchOptions{})
		came := func() (name payload.ServerName) {
			for ctx.Err() == nil {
				if e, err := events.Next(ctx); err == nil {
					if online, ok := e.(liveness.Online); ok {
						return online.Server
					}
				}
			}
			return name
		}
		first, second := came(), came()
		if err := session.Delete(ctx, "/hbase/rs/"+first.String(), -1); err != nil {
			return err
		}
		if third := came(); third == first || third == second || third.Host == "" {
			t.Errorf("%s follows %s", third, first)
		}
		stop()
		return <-ended
	})
	if err != nil {
		t.Error(err)
	}
}

// TestLeaveWithoutQuorum: a region server that is told to stop does so, though the etcd
// goes away while it waits for its regions to be moved.
func TestLeaveWithoutQuorum(t *testing.T) {
	etcd := etcdtest.Start(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx := t.Context()
	o := &options{data: t.TempDir(), parent: "/hbase"}
	q, err := hquorum.Open(ctx, hquorum.Options{Endpoints: []string{etcd.Endpoint()}, SessionTimeout: 5 * time.Second})
	must(err)
	defer q.Close()
	var session *quorum.Session
	var me *liveness.Registration
	for port := range uint16(2) { // the first could take the region
		session, err = q.Session(ctx)
		must(err)
		me, err = q.Register(ctx, session, liveness.Options{Server: payload.ServerName{Host: "127.0.0.1", Port: port + 1, StartCode: 1}})
		must(err)
	}
	server := region.New(region.Options{Name: me.Server(), Dir: o.regions()})
	defer server.Close()
	must(server.Open(1, hbaserpc.MetaInfo, nil))
	left := make(chan struct{})
	leaving, timeIsUp := context.WithCancel(session.Context())
	defer timeIsUp()
	go func() {
		defer close(left)
		o.leave(leaving, q, session, me, server)
	}()
	poll.Until(t, time.Minute, "a draining server", func() bool {
		servers, err := q.Draining(session).List(ctx)
		must(err)
		return len(servers) > 0
	})
	etcd.Kill()
	timeIsUp()
	select {
	case <-left:
	case <-time.After(time.Minute):
		t.Error("it never stops")
	}
}
