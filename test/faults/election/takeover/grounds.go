package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/test/bench/server"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// start starts all servers; stop ends them, also after an error.
func start(ctx context.Context) (grounds []*ground, stop func() error, err error) {
	var stops []func() error
	stop = func() error {
		var errs []error
		for i := len(stops) - 1; i >= 0; i-- {
			errs = append(errs, stops[i]())
		}
		return errors.Join(errs...)
	}
	say := func(line string) { fmt.Fprintln(os.Stderr, line) }

	zookeeper, err := server.Start(ctx, server.ZooKeeper, server.Options{Progress: say})
	if err != nil {
		return nil, stop, err
	}
	stops = append(stops, zookeeper.Stop)
	hquorum, err := server.Start(ctx, server.Hquorum, server.Options{Progress: say})
	if err != nil {
		return nil, stop, err
	}
	stops = append(stops, hquorum.Stop)
	store, err := peer.StartEtcd(ctx, peer.EtcdOptions{Args: []string{"--log-level", "error"}, Progress: say})
	if err != nil {
		return nil, stop, err
	}
	stops = append(stops, store.Stop)
	over, err := peer.StartHquorum(ctx, peer.HquorumOptions{EtcdEndpoints: []string{store.Endpoint()}, Args: []string{"--log-level", "warn"}, Progress: say})
	if err != nil {
		return nil, stop, err
	}
	stops = append(stops, over.Stop)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{store.Endpoint()}, Logger: zap.NewNop()})
	if err != nil {
		return nil, stop, err
	}
	stops = append(stops, client.Close)
	inside, db, end, err := embedded(ctx)
	if err != nil {
		return nil, stop, err
	}
	stops = append(stops, end)

	at := func(addr string) quorum.Options { return quorum.Options{Servers: []string{addr}, Timeout: timeout} }
	const java, ours = "as HBase's master", "package election"
	return []*ground{
		{kind: java, name: "ZooKeeper " + peer.ZooKeeperVersion, next: func(n int) candidate { return newMaster(zookeeper.Addr, n) }},
		{kind: java, name: "hquorum", next: func(n int) candidate { return newMaster(hquorum.Addr, n) }},
		{kind: ours, name: "hquorum over an etcd process", next: func(n int) candidate { return newQueuer(at(over.Addr()), client, n) }},
		{kind: ours, name: "hquorum in the process", next: func(n int) candidate {
			return newQueuer(quorum.Options{Dial: inside.Dial, Timeout: timeout}, db, n)
		}},
		{kind: ours + ", no etcd", name: "ZooKeeper " + peer.ZooKeeperVersion, next: func(n int) candidate { return newQueuer(at(zookeeper.Addr), nil, n) }},
	}, stop, nil
}

// embedded is an hquorum in this process.
func embedded(ctx context.Context) (*zkserver.Server, *clientv3.Client, func() error, error) {
	dir, err := os.MkdirTemp("", "hquorum-takeover-")
	if err != nil {
		return nil, nil, nil, err
	}
	b, err := backend.Embedded(ctx, backend.EmbeddedConfig{Dir: dir, Log: zerolog.Nop()})
	if err != nil {
		return nil, nil, nil, err
	}
	st, err := etcd.New(b.Conn, etcd.Options{Prefix: "/hquorum/", ID: "takeover"})
	if err != nil {
		return nil, nil, nil, errors.Join(err, b.Close())
	}
	s, err := zkserver.New(ctx, zkserver.Config{Log: zerolog.Nop()}, st)
	if err != nil {
		return nil, nil, nil, errors.Join(err, st.Close(), b.Close())
	}
	return s, b.Client, func() error { return errors.Join(s.Close(), st.Close(), b.Close(), os.RemoveAll(dir)) }, nil
}
