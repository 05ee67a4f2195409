package etcd_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/etcd/external"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestExternalConnectsToAnyWorkingEndpoint(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	e := startEtcdProcess(t)
	nobody := peer.FreeAddress(t)
	for _, endpoints := range [][]string{{e.Endpoint()}, {"http://" + e.Endpoint()}, {nobody, e.Endpoint()}} {
		b, err := backend.External(t.Context(),
			backend.ExternalConfig{Endpoints: endpoints, DialTimeout: time.Second, Log: zerolog.Nop()})
		if err != nil {
			t.Fatalf("connecting to %v: %v", endpoints, err)
		}
		if b.Version != peer.EtcdVersion || b.ClusterID == 0 || !b.ProgressTrusted || b.Embedded {
			t.Errorf("%v: got %+v; want an external etcd %s with a cluster ID and trusted progress",
				endpoints, b, peer.EtcdVersion)
		}
		if err := put(t.Context(), b, "k", "v"); err != nil {
			t.Errorf("writing through %v: %v", endpoints, err)
		}
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestExternalUserNeedsTheRightPassword(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	e := startEtcdProcess(t)
	b, err := backend.External(t.Context(), backend.ExternalConfig{Endpoints: []string{e.Endpoint()},
		Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	ctx := t.Context()
	_, err = b.Client.UserAdd(ctx, "root", "secret")
	_, role := b.Client.UserGrantRole(ctx, "root", "root")
	_, enable := b.Client.AuthEnable(ctx)
	if err := errors.Join(err, role, enable); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		user, password string
		want           error
	}{{"root", "secret", nil}, {"root", "wrong", backend.ErrRefused}, {"nobody", "secret", backend.ErrRefused}} {
		b, err := backend.External(ctx, backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, User: c.user,
			Password: c.password, Log: zerolog.Nop()})
		if !errors.Is(err, c.want) || c.want != nil &&
			(!strings.Contains(err.Error(), "user and password") || strings.Contains(err.Error(), "\n")) {
			t.Errorf("%s:%s: %v, want %v", c.user, c.password, err, c.want)
		}
		if err == nil {
			if err := put(ctx, b, "k", "v"); err != nil {
				t.Error(err)
			}
			b.Close()
		}
	}
}

// A client that reads its password from a file keeps working when the password changes in both etcd and the file.
func TestExternalRereadsAChangedPasswordFile(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	e := startEtcdProcess(t)
	root, err := backend.External(t.Context(),
		backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	ctx := t.Context()
	for _, user := range []string{"root", "hquorum"} {
		_, err = root.Client.UserAdd(ctx, user, "first")
		_, role := root.Client.UserGrantRole(ctx, user, "root")
		if err := errors.Join(err, role); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := root.Client.AuthEnable(ctx); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "password")
	write := func(password string) {
		if err := os.WriteFile(file, []byte(password+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("first")
	b, err := backend.External(ctx, backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, User: "hquorum",
		PasswordFile: file, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	admin, err := backend.External(ctx, backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, User: "root",
		Password: "first", Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for _, password := range []string{"second", "third"} {
		if _, err := admin.Client.UserChangePassword(ctx, "hquorum", password); err != nil {
			t.Fatal(err)
		}
		write(password)
		if err := put(ctx, b, "k", password); err != nil {
			t.Errorf("with the %s password: %v", password, err)
		}
	}
}

// TestExternalTLSNeedsTrustOnBothSides uses mutual TLS in front of a real etcd. A client without a valid certificate is
// refused (CVE-2018-8012).
func TestExternalTLSNeedsTrustOnBothSides(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	own, err := transport.SelfCert(zap.NewNop(), t.TempDir(), []string{"127.0.0.1:0"}, 1, x509.ExtKeyUsageClientAuth)
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := transport.SelfCert(zap.NewNop(), t.TempDir(), []string{"127.0.0.1:0"}, 1,
		x509.ExtKeyUsageClientAuth)
	if err != nil {
		t.Fatal(err)
	}
	endpoint := "https://" + startTLSProxy(t, own, startEtcdProcess(t).Endpoint())
	for name, c := range map[string]struct {
		tls  external.TLS
		want error
	}{
		"both known":            {external.TLS{CA: own.CertFile, Cert: own.CertFile, Key: own.KeyFile}, nil},
		"server trusted anyway": {external.TLS{Insecure: true, Cert: own.CertFile, Key: own.KeyFile}, nil},
		"server unknown": {external.TLS{CA: stranger.CertFile, Cert: own.CertFile, Key: own.KeyFile},
			backend.ErrRefused},
		"system CAs": {external.TLS{}, backend.ErrRefused},
		"client unknown": {external.TLS{CA: own.CertFile, Cert: stranger.CertFile, Key: stranger.KeyFile},
			backend.ErrRefused},
		"client nameless": {external.TLS{CA: own.CertFile}, backend.ErrRefused},
	} {
		b, err := backend.External(t.Context(), backend.ExternalConfig{Endpoints: []string{endpoint}, TLS: c.tls,
			DialTimeout: time.Second, Log: zerolog.Nop()})
		if !errors.Is(err, c.want) || err != nil &&
			(!strings.Contains(err.Error(), "certificate") || strings.Contains(err.Error(), "\n")) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
		if err == nil {
			if err := put(t.Context(), b, "k", "v"); err != nil {
				t.Errorf("%s: writing a key: %v", name, err)
			}
			b.Close()
		}
	}
}

// splice completes the TLS handshake, and copies data between the client and target until either side closes.
func splice(ctx context.Context, front *tls.Conn, target string) {
	if front.HandshakeContext(ctx) != nil {
		return
	}
	behind, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer behind.Close()
	back := make(chan struct{})
	go func() {
		defer close(back)
		_, _ = io.Copy(front, behind)
		front.Close()
	}()
	_, _ = io.Copy(behind, front)
	behind.Close()
	<-back
}

// startTLSProxy terminates TLS in front of target until the test ends, and returns its address. Clients must present
// the proxy's own certificate.
func startTLSProxy(t *testing.T, info transport.TLSInfo, target string) string {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(info.CertFile, info.KeyFile)
	if err != nil {
		t.Fatal(err)
	}
	pool, pem := x509.NewCertPool(), []byte(nil)
	if pem, err = os.ReadFile(info.CertFile); err != nil || !pool.AppendCertsFromPEM(pem) {
		t.Fatal(err)
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert,
		NextProtos: []string{"h2"},
	})
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			all.Go(func() {
				defer conn.Close()
				splice(t.Context(), conn.(*tls.Conn), target)
			})
		}
	})
	t.Cleanup(func() {
		listener.Close()
		all.Wait()
	})
	return listener.Addr().String()
}

func TestExternalUnreachableErrorNamesTheCause(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	silent, err := net.Listen("tcp", "127.0.0.1:0") // accepts, but never responds
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	for reason, endpoint := range map[string]string{"connection refused": peer.FreeAddress(t),
		"does not answer": silent.Addr().String()} {
		for _, user := range []string{"", "root"} {
			_, err := backend.External(t.Context(), backend.ExternalConfig{Endpoints: []string{endpoint}, User: user,
				Password: "x", DialTimeout: 500 * time.Millisecond, Log: zerolog.Nop()})
			if !errors.Is(err, backend.ErrUnreachable) || !strings.Contains(err.Error(), endpoint) ||
				!strings.Contains(err.Error(), "--etcd-endpoints") || strings.Contains(err.Error(), "\n") {
				t.Errorf("%s: got %v; want ErrUnreachable in one line that names %s and --etcd-endpoints",
					reason, err, endpoint)
			}
			if !strings.Contains(err.Error(), reason) {
				t.Errorf("%v does not say %q", err, reason)
			}
		}
	}
	if _, err := backend.External(t.Context(), backend.ExternalConfig{}); !errors.Is(err, backend.ErrUnreachable) {
		t.Errorf("no endpoint: %v", err)
	}
	missing := filepath.Join(t.TempDir(), "ca.pem")
	_, err = backend.External(t.Context(), backend.ExternalConfig{Endpoints: []string{"https://127.0.0.1:1"},
		TLS: external.TLS{CA: missing}})
	if !errors.Is(err, backend.ErrRefused) || !errors.Is(err, os.ErrNotExist) ||
		!strings.Contains(err.Error(), missing) {
		t.Errorf("no such CA: %v", err)
	}
}

func put(ctx context.Context, b *backend.Backend, key, value string) error {
	_, err := b.KV.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: []byte(value)})
	return err
}
