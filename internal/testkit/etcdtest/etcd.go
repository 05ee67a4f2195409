// Package etcdtest runs an etcd inside the test process, for code that connects to an external one. It is etcd's
// real server, and serves gRPC on a loopback port. Tests that need etcd's flags, signals or restarts belong in
// test/, whose harness starts etcd processes.
package etcdtest

import (
	"net"
	"testing"

	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// Etcd is a running etcd with one member.
type Etcd struct {
	listener net.Listener
	front    *grpc.Server
}

// Start starts an etcd that serves until the test ends. It skips the test under -short.
func Start(t *testing.T, options ...grpc.ServerOption) *Etcd {
	t.Helper()
	if testing.Short() {
		t.Skip("starts an etcd")
	}
	cfg := embed.NewConfig()
	cfg.Dir, cfg.UnsafeNoFsync = t.TempDir(), true
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls, cfg.ListenPeerUrls = nil, nil, nil
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(zap.NewNop())
	etcd, err := embed.StartEtcd(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(etcd.Close)
	<-etcd.Server.ReadyNotify()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	e := &Etcd{listener: listener, front: v3rpc.Server(etcd.Server, nil, nil, options...)}
	go func() { _ = e.front.Serve(listener) }() // Kill ends it
	t.Cleanup(e.Kill)
	return e
}

// Endpoint returns the client address, as host:port.
func (e *Etcd) Endpoint() string { return e.listener.Addr().String() }

// Kill does to the clients what kill -9 would: it closes the port and all connections without notice.
func (e *Etcd) Kill() { e.front.Stop() }
