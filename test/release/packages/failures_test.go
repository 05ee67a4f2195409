package packages

import (
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// installed returns a machine with the package installed and configured, but not yet started.
func installed(t *testing.T, options string) *machine {
	t.Helper()
	m := newMachine(t)
	m.install(apt.install, apt.kind, former)
	m.configure(options)
	return m
}

// TestKilledServerIsRestarted checks that systemd restarts a killed server, and that the data survives.
func TestKilledServerIsRestarted(t *testing.T) {
	suite.In(t, suite.Packages)
	m := installed(t, "")
	m.run("systemctl start hquorum")
	client := peer.Client(t, m.listen, 10*time.Second)
	create(t, client, "/kept", 0)
	before := m.pid()
	m.run("kill -KILL " + before)
	m.until("systemd has started it again", func() bool { now := m.pid(); return now != before && now != "0" })
	m.awaitHealthy()
	checkZnode(t, client, "/kept")
}

// TestLogReaderRestarts checks that a server survives the loss of journald, and logs to it again afterwards.
func TestLogReaderRestarts(t *testing.T) {
	suite.In(t, suite.Packages)
	m := installed(t, "")
	m.run("systemctl start hquorum")
	client := peer.Client(t, m.listen, 10*time.Second)
	create(t, client, "/kept", 0)
	before := m.pid()
	m.run("systemctl restart systemd-journald")
	m.run("systemctl kill --signal=KILL systemd-journald")
	m.run("systemctl kill --signal=HUP hquorum")
	checkZnode(t, client, "/kept")
	if now := m.pid(); now != before {
		t.Errorf("process %s has become %s", before, now)
	}
	m.run("systemctl stop hquorum")
	m.awaitLogged(`"message":"stopped"`)
}

// TestReloadTakesOnlyAValidCertificate checks that the same process serves a renewed certificate, and that a broken
// certificate fails the reload but not the server.
func TestReloadTakesOnlyAValidCertificate(t *testing.T) {
	suite.In(t, suite.Packages)
	address := peer.FreeAddress(t)
	m := installed(t, "listen-tls: "+address+"\ntls-cert-file: /etc/hquorum/server.pem\ntls-client-auth: none\n")
	ca := certstest.NewAuthority(t, "ca")
	renew := func(pem []byte) {
		certstest.Write(t, dist, "server.pem", pem)
		m.run("install --owner=hquorum --mode=400 /shared/server.pem /etc/hquorum/server.pem")
	}
	shown := func() string {
		conn, err := tls.DialWithDialer(&net.Dialer{Timeout: 10 * time.Second}, "tcp", address,
			&tls.Config{RootCAs: ca.Pool()})
		if err != nil {
			return err.Error()
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	issue := func(name string) []byte {
		leaf := ca.Issue(t, certstest.Spec{Name: name})
		return append(leaf.KeyPEM(t), leaf.CertPEM()...)
	}
	renew(issue("first"))
	m.run("systemctl start hquorum")
	before := m.pid()
	if name := shown(); name != "first" {
		t.Errorf("it shows %s", name)
	}
	renew(issue("second"))
	m.run("systemctl reload hquorum")
	m.until("the second certificate is shown", func() bool { return shown() == "second" })

	renew([]byte("broken"))
	if out, err := m.debian.Run(t.Context(), "systemctl", "reload", "hquorum"); err == nil {
		t.Errorf("a broken certificate is well: %s", out)
	}
	m.awaitLogged("server.pem: ")
	if name := shown(); name != "second" || m.pid() != before {
		t.Errorf("%s shows %s, and was %s", m.pid(), name, before)
	}
}

// TestUpgradeWithBadSettingsKeepsTheOldServer checks that an upgrade leaves a server running if the new program would
// not start.
func TestUpgradeWithBadSettingsKeepsTheOldServer(t *testing.T) {
	suite.In(t, suite.Packages)
	m := installed(t, "")
	m.run("systemctl start hquorum")
	before := m.pid()
	m.run("echo HQUORUM_DRAIN_TIMEOUT=30 >>/etc/hquorum/hquorum.env")
	folder, name := buildDist(t, latest)
	upgrade := apt.upgrade + " " + folder + "/" + name + ".deb"
	if out := m.run("! " + upgrade + " 2>&1"); !strings.Contains(out, "HQUORUM_DRAIN_TIMEOUT") {
		t.Errorf("the installation said %s; want the reason", out)
	}
	m.awaitHealthy()
	if now := m.pid(); now != before {
		t.Fatalf("process %s has become %s; want the old server", before, now)
	}
	m.run("sed -i s/TIMEOUT=30/TIMEOUT=30s/ /etc/hquorum/hquorum.env && " + upgrade)
	m.until("another process serves", func() bool { now := m.pid(); return now != before && now != "0" })
	m.awaitHealthy()
}

// TestForegroundServerLeavesTheServiceItsPort checks that a server started by hand with other data refuses the port of
// the stopped service. It then runs the command that the refusal recommends.
func TestForegroundServerLeavesTheServiceItsPort(t *testing.T) {
	suite.In(t, suite.Packages)
	m := installed(t, "")
	m.run("systemctl start hquorum")
	client := peer.Client(t, m.listen, 30*time.Second)
	create(t, client, "/kept", 0)
	m.run("systemctl stop hquorum")
	out := strings.Split(m.run("cd /tmp && ! timeout 20 hquorum serve --listen "+m.listen+" 2>&1"), "`")
	if len(out) != 3 {
		t.Fatalf("got %q; want a refusal with one command", out)
	}
	m.run(out[1] + " </dev/null >/tmp/log 2>&1 &")
	m.awaitHealthy()
	checkZnode(t, client, "/kept")
	m.run("grep 'starting hquorum' /tmp/log")
}

// TestFullDiskLosesNoAcknowledgedWrite checks that a server reports a full disk, and has every acknowledged write once
// there is space again.
func TestFullDiskLosesNoAcknowledgedWrite(t *testing.T) {
	suite.In(t, suite.Packages)
	m := installed(t, "")
	m.run("mkdir --parents /var/lib/hquorum && mount -t tmpfs -o size=200m,mode=700 tmpfs /var/lib/hquorum")
	m.run("systemctl start hquorum")
	client := peer.Client(t, m.listen, 10*time.Second)
	m.run("! dd if=/dev/zero of=/var/lib/hquorum/filler bs=1M")
	confirmed := 0
	for ; confirmed < 10_000; confirmed++ {
		path := fmt.Sprintf("/n%d", confirmed)
		if _, err := client.Create(path, make([]byte, 100_000), 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Logf("after %d znodes: %v", confirmed, err)
			break
		}
	}
	m.awaitLogged("free at least")
	m.run("rm /var/lib/hquorum/filler")
	m.awaitHealthy()
	for n := range confirmed {
		if data, _, err := client.Get(fmt.Sprintf("/n%d", n)); err != nil || len(data) != 100_000 {
			t.Fatalf("/n%d has %d bytes, %v", n, len(data), err)
		}
	}
}
