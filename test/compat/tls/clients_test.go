package tls

import (
	"context"
	"crypto/tls"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed kazoo/tls.py
var kazooScript []byte

// config is a client's, which shows leaf unless that is nil.
func (p *place) config(leaf *certstest.Leaf) *tls.Config {
	c := &tls.Config{RootCAs: p.ca.Pool(), ServerName: "127.0.0.1"}
	if leaf != nil {
		own := leaf.TLS()
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
	}
	return c
}

// gozk connects go-zookeeper, with TLS if config is not nil.
func gozk(t *testing.T, address string, config *tls.Config) *zk.Conn {
	t.Helper()
	dial := zk.Dialer(net.DialTimeout)
	if config != nil {
		dial = func(network, address string, timeout time.Duration) (net.Conn, error) {
			return tls.DialWithDialer(&net.Dialer{Timeout: timeout}, network, address, config)
		}
	}
	return peer.ClientThrough(t, dial, address, 10*time.Second)
}

// TestGoZooKeeper: the port for both takes clients of either kind, and knows those with certificates.
func TestGoZooKeeper(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	p := newPlace(t)
	cfg := p.zooCfg(freePort(t), map[string]string{"client.portUnification": "true", "ssl.clientAuth": "want"})
	h := server(t, cfg)
	ann := p.ca.Issue(t, certstest.Spec{Name: "ann"})
	plain, secure := gozk(t, h.Addr(), nil), gozk(t, h.Addr(), p.config(ann))
	path, err := secure.Create("/s", make([]byte, 500_000), 0, zk.AuthACL(zk.PermAll))
	if err != nil {
		t.Fatal(err)
	}
	acl, _, err := secure.GetACL(path)
	if err != nil || len(acl) != 1 || acl[0].Scheme != "x509" || acl[0].ID != "CN=ann" {
		t.Errorf("%v, %v", acl, err)
	}
	if _, _, err := plain.Get(path); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("plain: %v", err)
	}
	if _, err := plain.Create("/t", nil, 0, zk.AuthACL(zk.PermAll)); !errors.Is(err, zk.ErrInvalidACL) {
		t.Errorf("plain, auth: %v", err)
	}
	if _, _, err := gozk(t, at(portOf(cfg)), p.config(nil)).Get(path); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("nameless: %v", err)
	}
	// A watch is told, and there is more to send than a record holds.
	_, _, event, err := secure.GetW(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := gozk(t, at(portOf(cfg)), p.config(ann)).Set(path, nil, -1); err != nil {
		t.Fatal(err)
	}
	select {
	case e := <-event:
		if e.Type != zk.EventNodeDataChanged {
			t.Error(e)
		}
	case <-time.After(patience):
		t.Error("the watch is not told")
	}
}

func portOf(cfg map[string]string) int {
	port := 0
	for _, digit := range cfg["secureClientPort"] {
		port = 10*port + int(digit-'0')
	}
	return port
}

func TestKazoo(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	p := newPlace(t)
	secure := freePort(t)
	server(t, p.zooCfg(secure, map[string]string{"ssl.clientAuth": "want"}))
	python, err := peer.KazooPython(context.Background(), func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	script := certstest.Write(t, p.dir, "tls.py", kazooScript)
	identity := p.ca.Issue(t, certstest.Spec{Name: "ann"}).Write(t, p.dir, "ann.pem")
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, python, script, at(secure), p.caPEM, identity).CombinedOutput()
	if want := "acl Id(scheme='x509', id='CN=ann')\nread 200000\nrefused to nobody\n"; err != nil || string(out) != want {
		t.Errorf("%v\n%s", err, out)
	}
}

// javaRefused has the stock client try in vain, for longer where a busy machine has not let it come so far that the log
// says why.
func javaRefused(t *testing.T, h *peer.Hquorum, why, address, trust, identity string) {
	t.Helper()
	for patience := 3; ; patience *= 4 {
		if got := javaClient(t, address, trust, identity, fmt.Sprintf("-Dpatience=%d", patience)); got != "not connected\n" {
			t.Error(got)
		}
		if h.Said(why) || patience > 30 {
			peer.Logged(t, h, "connection refused", why)
			return
		}
	}
}

// TestJavaRefused: who is not let in gets no session, and the log says why.
func TestJavaRefused(t *testing.T) {
	suite.In(t, suite.Compat)
	p := newPlace(t)
	secure := freePort(t)
	h := server(t, p.zooCfg(secure, nil))
	good := p.client.Write(t, p.dir, "client.pem")
	stranger := certstest.NewAuthority(t, "stranger")
	for _, c := range []struct {
		name, address, trust, identity string
		log                            string
	}{
		{name: "expired", address: at(secure), trust: p.caPEM, identity: p.ca.Issue(t, certstest.Spec{Name: "old", NotAfter: time.Now().Add(-time.Hour)}).Write(t, p.dir, "old.pem"), log: "the client's certificate has expired"},
		{name: "no certificate", address: at(secure), trust: p.caPEM, log: "sent no certificate"},
		{name: "it trusts another authority", address: at(secure), trust: stranger.Write(t, p.dir, "stranger.pem"), identity: good, log: "refuses this server's certificate"},
		{name: "plaintext", address: at(secure), log: "plaintext where TLS is expected"},
		{name: "TLS to the plain port", address: h.Addr(), trust: p.caPEM, identity: good,
			log: "TLS where plaintext is expected"},
	} {
		t.Run(c.name, func(t *testing.T) {
			javaRefused(t, h, c.log, c.address, c.trust, c.identity)
		})
	}
	if got := javaClient(t, at(secure), p.caPEM, good); !strings.HasPrefix(got, "connected\n") {
		t.Errorf("the good one: %s", got)
	}
}

// TestJavaWrongName: the stock client refuses a server that is called otherwise.
func TestJavaWrongName(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	p := newPlace(t)
	p.ca.Issue(t, certstest.Spec{Name: "127.0.0.1", IPs: []net.IP{net.IPv4(127, 0, 0, 2)}}).Write(t, p.dir, "server.pem")
	secure := freePort(t)
	h := server(t, p.zooCfg(secure, nil))
	javaRefused(t, h, "refuses this server's certificate", at(secure), p.caPEM, p.client.Write(t, p.dir, "client.pem"))
}

// TestKeytoolStores: what Java's keytool makes serves here as it does there.
func TestKeytoolStores(t *testing.T) {
	suite.In(t, suite.Compat)
	for _, file := range []struct{ kind, extension string }{{"PKCS12", ".p12"}, {"JKS", ".jks"}, {"PKCS12", ".jks"}} { // the last is what keytool makes if it is told no type
		t.Run(file.kind+file.extension, func(t *testing.T) {
			dir := t.TempDir()
			tool := func(args ...string) {
				t.Helper()
				args = append(args, "-storepass", "change it", "-storetype", file.kind, "-noprompt")
				if out, err := exec.Command("keytool", args...).CombinedOutput(); err != nil {
					t.Fatalf("keytool %v: %v\n%s", args, err, out)
				}
			}
			store := func(name string) string { return filepath.Join(dir, name+file.extension) }
			for _, who := range []string{"server", "client"} {
				tool("-genkeypair", "-alias", who, "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN="+who+", O=Example\\, Inc.", "-ext", "SAN=IP:127.0.0.1,DNS:localhost",
					"-keypass", "change it", "-keystore", store(who))
				tool("-exportcert", "-alias", who, "-file", filepath.Join(dir, who+".crt"), "-keystore", store(who))
				tool("-importcert", "-alias", who, "-file", filepath.Join(dir, who+".crt"), "-keystore", store("trust"))
			}
			password := certstest.Write(t, dir, "password", []byte("change it\n"))
			secure := freePort(t)
			h := server(t, map[string]string{
				"secureClientPort": strings.TrimPrefix(at(secure), "127.0.0.1:"), "secureClientPortAddress": "127.0.0.1", "ssl.keyStore.location": store("server"), "ssl.keyStore.passwordPath": password,
				"ssl.trustStore.location": store("trust"), "ssl.trustStore.password": "change it",
			})
			got := javaClient(t, at(secure), store("trust"), store("client"), "-Dzookeeper.ssl.keyStore.password=change it", "-Dzookeeper.ssl.trustStore.password=change it")
			if !strings.Contains(got, "create auth: /mine\n") {
				t.Errorf("%s\n%s", got, h.LogTail(20))
			}
			log, err := os.ReadFile(h.LogFile)
			if err != nil || strings.Contains(string(log), "change it") {
				t.Errorf("%v, or the log has the password", err)
			}
		})
	}
}

// TestReloadUnderLoad: certificates change while clients come and go, and nobody notices.
func TestReloadUnderLoad(t *testing.T) {
	suite.In(t, suite.Compat)
	p := newPlace(t)
	secure := freePort(t)
	h := server(t, p.zooCfg(secure, map[string]string{"maxClientCnxns": "0"}))
	next := certstest.NewAuthority(t, "next")
	both := p.config(p.client)
	both.RootCAs.AddCert(next.Cert)
	stop, came := make(chan struct{}), atomic.Int64{}
	var load sync.WaitGroup
	for range 4 {
		load.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				nc, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", at(secure), both)
				if err == nil {
					_, err = nc.Write([]byte("ruok"))
				}
				answer := make([]byte, 4)
				if err == nil {
					_, err = nc.Read(answer)
				}
				if err != nil || string(answer) != "imok" {
					t.Errorf("%v, %q", err, answer)
					return
				}
				nc.Close()
				came.Add(1)
			}
		})
	}
	shows := func(leaf *certstest.Leaf) {
		t.Helper()
		for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
			nc, err := tls.Dial("tcp", at(secure), both)
			if err != nil {
				t.Error(err)
				return
			}
			shown := nc.ConnectionState().PeerCertificates[0]
			nc.Close()
			if shown.Equal(leaf.Cert) {
				return
			}
		}
		t.Errorf("the certificate %v is never shown", leaf.Cert.SerialNumber)
	}
	established := gozk(t, at(secure), p.config(p.client))
	if _, err := established.Create("/before", nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Error(err)
	}
	shows(p.server)
	for range 3 {
		renewed := p.ca.Issue(t, certstest.Spec{Name: "server"})
		renewed.Write(t, p.dir, "server.pem")
		shows(renewed)
		certstest.Write(t, p.dir, "server.pem", []byte("-----BEGIN CERTIFICATE-----\nbroken\n"))
		peer.Logged(t, h, "cannot be used")
		shows(renewed)
	}
	// The authority changes: at first both are trusted, then the new one alone.
	certstest.Write(t, p.dir, "ca.pem", append(p.ca.PEM(), next.PEM()...))
	moved := next.Issue(t, certstest.Spec{Name: "server"})
	moved.Write(t, p.dir, "server.pem")
	shows(moved)
	close(stop)
	load.Wait()
	if came.Load() < 10 {
		t.Errorf("only %d clients came", came.Load())
	}
	next.Write(t, p.dir, "ca.pem")
	poll.Until(t, patience, "a refusal of the old authority's clients", func() bool {
		nc, err := tls.Dial("tcp", at(secure), both)
		if err == nil {
			_, err = nc.Read(make([]byte, 1)) // the refusal comes after the handshake
			nc.Close()
		}
		return err != nil && strings.Contains(err.Error(), "unknown certificate authority")
	})
	// Who is in stays in.
	if ok, _, err := established.Exists("/before"); !ok || err != nil {
		t.Errorf("the established client: %v, %v", ok, err)
	}
}

// TestHalfOpenHandshakes: clients that begin to shake hands and stop do not keep others out.
func TestHalfOpenHandshakes(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	p := newPlace(t)
	secure := freePort(t)
	h := server(t, p.zooCfg(secure, map[string]string{"maxClientCnxns": "0", "netty.server.outstandingHandshake.limit": "50"}))
	for range 120 {
		nc, err := net.Dial("tcp", at(secure))
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		if _, err := nc.Write([]byte{0x16, 3, 1, 2}); err != nil {
			t.Logf("refused at once: %v", err)
		}
	}
	client := gozk(t, at(secure), p.config(p.client))
	poll.UntilNil(t, patience, "a write", func() error {
		_, err := client.Create("/a", nil, 0, zk.WorldACL(zk.PermAll))
		return err
	})
	if _, err := gozk(t, h.Addr(), nil).Create("/b", nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Error(err)
	}
	peer.Logged(t, h, "too many TLS handshakes")
}
