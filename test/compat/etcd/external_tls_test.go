package etcd_test

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/etcd/external"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// gate stands with TLS in front of an etcd, and can change its certificates.
type gate struct {
	listener net.Listener
	config   atomic.Pointer[tls.Config]
	all      sync.WaitGroup

	mu    sync.Mutex
	conns map[net.Conn]struct{}
}

func openGate(t *testing.T, target string) *gate {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := &gate{listener: l, conns: map[net.Conn]struct{}{}}
	g.all.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			g.all.Go(func() { g.pass(nc, target) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		g.drop()
		g.all.Wait()
	})
	return g
}

func (g *gate) pass(nc net.Conn, target string) {
	defer nc.Close()
	g.mu.Lock()
	g.conns[nc] = struct{}{}
	g.mu.Unlock()
	splice(context.Background(), tls.Server(nc, g.config.Load()), target)
}

// turn lets the gate show what the authority issues, and take its clients alone,
// from the next connection on, which is soon.
func (g *gate) turn(t *testing.T, ca *certstest.Authority) {
	t.Helper()
	g.config.Store(&tls.Config{
		Certificates: []tls.Certificate{ca.Issue(t, certstest.Spec{Name: "etcd"}).TLS()},
		ClientCAs:    ca.Pool(), ClientAuth: tls.RequireAndVerifyClientCert, NextProtos: []string{"h2"},
	})
	g.drop()
}

func (g *gate) drop() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for nc := range g.conns {
		nc.Close()
	}
	clear(g.conns)
}

// TestRenewedCertificates: all certificates change, ours and etcd's, and no restart
// is needed.
func TestRenewedCertificates(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	first, second := certstest.NewAuthority(t, "first"), certstest.NewAuthority(t, "second")
	g := openGate(t, startEtcdProcess(t).Endpoint())
	g.turn(t, first)
	dir := t.TempDir()
	files := external.TLS{CA: first.Write(t, dir, "ca.pem")}
	write := func(ca *certstest.Authority) {
		own := ca.Issue(t, certstest.Spec{Name: "shim"})
		files.Cert, files.Key = certstest.Write(t, dir, "cert.pem", own.CertPEM()), certstest.Write(t, dir, "key.pem",
			own.KeyPEM(t))
	}
	write(first)
	b, err := backend.External(t.Context(), backend.ExternalConfig{
		Endpoints: []string{"https://" + g.listener.Addr().String()}, TLS: files, DialTimeout: 5 * time.Second,
		Log: zerolog.Nop(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	works := func(what string) {
		t.Helper()
		for ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second); ; {
			defer cancel()
			err := put(ctx, b, "k", "v")
			if err == nil {
				return
			}
			if ctx.Err() != nil {
				t.Fatalf("%s: %v", what, err)
			}
		}
	}
	works("at first")
	certstest.Write(t, dir, "ca.pem", []byte("broken"))
	g.drop()
	works("with a broken file of authorities")
	certstest.Write(t, dir, "cert.pem", []byte("broken"))
	g.drop()
	works("with a broken certificate")
	write(second)
	second.Write(t, dir, "ca.pem")
	g.turn(t, second)
	works("with another authority")
}
