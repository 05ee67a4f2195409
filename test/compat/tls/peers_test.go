package tls

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// patience bounds every wait for something that must happen.
const patience = 30 * time.Second

// place is where a test keeps its certificates.
type place struct {
	dir            string
	ca             *certstest.Authority
	server, client *certstest.Leaf
	serverPEM      string
	caPEM          string
}

func newPlace(t *testing.T) *place {
	t.Helper()
	p := &place{dir: t.TempDir(), ca: certstest.NewAuthority(t, "ca")}
	p.server = p.ca.Issue(t, certstest.Spec{Name: "server"})
	p.client = p.ca.Issue(t, certstest.Spec{Subject: subject(t,
		attributeSET{av("2.5.4.6", printable, "DE")}, attributeSET{av("2.5.4.10", utf, "Example, Inc.")}, attributeSET{av(ou, utf, "Müller & 山田")},
		attributeSET{av(cn, utf, "HBase <master>"), av(uid, utf, "hbase")}, attributeSET{av(email, ia5, "hbase@example.org")})})
	p.serverPEM, p.caPEM = p.server.Write(t, p.dir, "server.pem"), p.ca.Write(t, p.dir, "ca.pem")
	return p
}

// zooCfg is the part of a zoo.cfg that is about TLS.
func (p *place) zooCfg(port int, more map[string]string) map[string]string {
	lines := map[string]string{
		"secureClientPort": fmt.Sprint(port), "secureClientPortAddress": "127.0.0.1",
		"ssl.keyStore.location": p.serverPEM, "ssl.trustStore.location": p.caPEM, "ssl.enabledProtocols": "TLSv1.2,TLSv1.3",
	}
	for key, value := range more {
		lines[key] = value
	}
	return lines
}

func text(lines map[string]string) string {
	var b strings.Builder
	for key, value := range lines {
		fmt.Fprintf(&b, "%s=%s\n", key, value)
	}
	return b.String()
}

func freePort(t *testing.T) int {
	t.Helper()
	port, err := peer.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return port
}

func at(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// server starts an hquorum with that zoo.cfg.
func server(t *testing.T, cfg map[string]string, args ...string) *peer.Hquorum {
	t.Helper()
	h, err := peer.StartHquorum(context.Background(), peer.HquorumOptions{ZooCfg: text(cfg), Args: args, Admin: true})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, h)
	return h
}

func zookeeper(t *testing.T, cfg map[string]string) *peer.ZooKeeper {
	t.Helper()
	z, err := peer.StartZooKeeper(context.Background(), peer.ZooKeeperOptions{
		Config: cfg, Properties: map[string]string{"zookeeper.serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"},
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, z)
	return z
}

// javaClient runs "client" and returns what it saw. identity is a PEM, empty for none.
func javaClient(t *testing.T, address, trust, identity string, flags ...string) string {
	t.Helper()
	if trust != "" {
		flags = append(flags, "-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty", "-Dzookeeper.ssl.trustStore.location="+trust)
	}
	if identity != "" {
		flags = append(flags, "-Dzookeeper.ssl.keyStore.location="+identity)
	}
	command := append(java(t, flags...), "client", address)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, complaints.String())
	}
	return string(out)
}

// TestJavaAsWithZooKeeper: the stock client sees the same on both servers, whatever it shows.
func TestJavaAsWithZooKeeper(t *testing.T) {
	suite.In(t, suite.Compat)
	p := newPlace(t)
	identity := p.client.Write(t, p.dir, "client.pem")
	super := p.ca.Issue(t, certstest.Spec{Name: "root"}).Write(t, p.dir, "super.pem")
	secure, theirs := freePort(t), freePort(t)
	more := map[string]string{"ssl.clientAuth": "want", "X509AuthenticationProvider.superUser": "CN=root"}
	h := server(t, p.zooCfg(secure, more), "--4lw-whitelist", "*") // as that ZooKeeper has
	z := zookeeper(t, p.zooCfg(theirs, more))
	for _, c := range []struct {
		name, trust, identity string
		ours, theirs          string
		must                  string
	}{
		{"with a certificate", p.caPEM, identity, at(secure), at(theirs), "addauth x509: 3 identities"},
		{"the super user", p.caPEM, super, at(secure), at(theirs), "who super"},
		{"without a certificate", p.caPEM, "", at(secure), at(theirs), "addauth x509: refused"},
		{"without TLS", "", "", h.Addr(), z.Addr(), "addauth x509: refused"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, want := javaClient(t, c.ours, c.trust, c.identity), javaClient(t, c.theirs, c.trust, c.identity)
			if got != want {
				t.Errorf("hquorum:\n%s\nZooKeeper:\n%s", got, want)
			}
			if !strings.Contains(want, c.must) {
				t.Errorf("ZooKeeper says nothing of %q:\n%s", c.must, want)
			}
		})
	}
}
