package move

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestStandalone moves a ZooKeeper that is no ensemble there and back, by its files.
func TestStandalone(t *testing.T) {
	suite.In(t, suite.Move)
	server, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
		Dir: peer.Folder(t), SuperDigest: former.SuperDigest, Progress: func(line string) { t.Log(line) },
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	z := &zookeepers{servers: []*peer.ZooKeeper{server}}
	counted(t, z, func([]*counter) {
		m := join(t, z, "--zk-data-dir", filepath.Join(server.Dir, "data"))
		began := time.Now()
		if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
		tellsTheMove(t, m, began)
		time.Sleep(time.Second) // they go on
		z.standaloneRestarts.Store(true)
		if err := m.Leave(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
	})
}

// TestSharedEtcd moves an ensemble to an etcd that two hquorums share, and back.
func TestSharedEtcd(t *testing.T) {
	suite.In(t, suite.Move)
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, etcd)
	z := startEnsemble(t)
	say := func(line string) { t.Log(line) }
	counted(t, z, func([]*counter) {
		store := []string{etcd.Endpoint()}
		m, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{
			Dir: filepath.Join(peer.Folder(t), "hquorum"), Addr: z.addresses()[0], Join: z.addresses(), EtcdEndpoints: store, Progress: say,
		})
		if err != nil {
			t.Fatal(err)
		}
		peer.Own(t, m)
		large := writeLarge(t, z)
		if err := m.Move(t.Context(), z.servers, say); err != nil {
			t.Fatal(err)
		}
		for _, path := range large {
			if data, _, err := peer.Client(t, m.Addr(), timeout*time.Millisecond).Get(path); err != nil || len(data) != largest {
				t.Errorf("%s has %d bytes, %v", path, len(data), err)
			}
		}
		second, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Addr: z.addresses()[1], EtcdEndpoints: store, Progress: say})
		if err != nil {
			t.Fatal(err)
		}
		peer.Own(t, second)
		time.Sleep(time.Second) // they go on
		if err := m.Leave(t.Context(), z.servers, say, second); err != nil {
			t.Fatal(err)
		}
	})
}

// largest is what a ZooKeeper takes in one request with its default limit, less what else is in it.
const largest = 1_000_000

// writeLarge writes some znodes of that size at once, so that several changes wait to be copied: an etcd with its
// default limits takes one of them in a request.
func writeLarge(t *testing.T, z *zookeepers) (paths []string) {
	t.Helper()
	client := peer.Client(t, z.addresses()[2], timeout*time.Millisecond)
	var writing errgroup.Group
	for i := range 5 {
		path := fmt.Sprintf("/large%d", i)
		paths = append(paths, path)
		writing.Go(func() error {
			_, err := client.Create(path, make([]byte, largest), 0, zk.WorldACL(zk.PermAll))
			return err
		})
	}
	if err := writing.Wait(); err != nil {
		t.Fatal(err)
	}
	return paths
}

// TestThreeMembers moves an ensemble to three members, each at the address of a ZooKeeper. The member that copies is
// killed, and another one continues. The first one then makes the move.
func TestThreeMembers(t *testing.T) {
	suite.In(t, suite.Move, suite.Sample)
	z := startEnsemble(t)
	say := func(line string) { t.Log(line) }
	counted(t, z, func([]*counter) {
		members, err := peer.StartHquorumCluster(t.Context(), 3, peer.HquorumOptions{Join: z.addresses(), Admin: true, Progress: say})
		if err != nil {
			t.Fatal(err)
		}
		var copier *peer.Hquorum
		var others []*peer.Hquorum
		for _, m := range members {
			peer.Own(t, m)
			if m.Said("following the ZooKeeper") {
				copier = m
			} else {
				others = append(others, m)
			}
		}
		if copier == nil || len(others) != 2 {
			t.Fatalf("%d of three stand by", len(others))
		}
		if err := copier.Kill(); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, time.Minute, "another member to copy", func() bool {
			return others[0].Said("following the ZooKeeper") || others[1].Said("following the ZooKeeper")
		})
		if err := copier.Restart(); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := copier.Move(t.Context(), z.servers, say); err != nil {
			t.Fatal(err)
		}
		for _, m := range members {
			// The other members open their ports when they see the move. All clients can be back before that.
			poll.Until(t, time.Minute, m.Addr()+" to serve", m.Serves)
			if _, err := former.Connect(m.Addr(), former.Session{Timeout: timeout}, 0); err != nil {
				t.Errorf("connecting to %s: %v; want a session", m.Addr(), err)
			}
			tellsTheMove(t, m, began)
		}
	})
}

// TestSecureEnsemble moves an ensemble whose servers speak TLS with each other.
func TestSecureEnsemble(t *testing.T) {
	suite.In(t, suite.Move)
	dir, ca := peer.Folder(t), certstest.NewAuthority(t, "ca")
	trusted, own := ca.Write(t, dir, "ca.pem"), ca.Issue(t, certstest.Spec{Name: "server"}).Write(t, dir, "server.pem")
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Config: map[string]string{
		"sslQuorum": "true", "ssl.quorum.keyStore.location": own, "ssl.quorum.trustStore.location": trusted,
	}})
	counted(t, z, func([]*counter) {
		m := join(t, z, "--quorum-cacert", trusted, "--quorum-cert", own, "--quorum-key", own)
		strange(t, z, m, "--quorum-cacert")
		if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
	})
}

// TestLogins moves ensembles whose servers log in at each other, as clients do, with a password or with Kerberos.
func TestLogins(t *testing.T) {
	suite.In(t, suite.Move)
	t.Run("password", func(t *testing.T) {
		const module = "{ org.apache.zookeeper.server.auth.DigestLoginModule required "
		secret := write(t, "secret", "word")
		logsIn(t, "QuorumServer "+module+`user_zk="quorum secret"; }; QuorumLearner `+module+`username="zk" password="quorum secret"; }; Server `+
			module+`user_ann="word"; };`, "", "ann", "--zk-sasl-user", "ann", "--zk-sasl-password-file", secret)
	})
	t.Run("Kerberos", func(t *testing.T) {
		kdc, err := peer.StartKDC(t.Context(), func(line string) { t.Log(line) }, "HQUORUM.TEST")
		if err != nil {
			t.Fatal(err)
		}
		peer.Own(t, kdc)
		keytab, err := kdc.Keytab(t.Context(), "all", "", "zkquorum/127.0.0.1", "zookeeper/127.0.0.1", "ann")
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv("KRB5_CONFIG", kdc.Conf())
		section := func(name, principal string) string {
			return name + ` { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true useTicketCache=false keyTab="` +
				keytab + `" principal="` + principal + `/127.0.0.1@HQUORUM.TEST"; }; `
		}
		logsIn(t, section("QuorumServer", "zkquorum")+section("QuorumLearner", "zkquorum")+section("Server", "zookeeper"), kdc.Conf(),
			"ann@HQUORUM.TEST", "--zk-sasl-keytab", keytab, "--zk-sasl-principal", "ann")
	})
}

// strange has a second hquorum join without a flag that is needed, and wants to hear of it.
func strange(t *testing.T, z *zookeepers, m *peer.Hquorum, flag string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := m.Command(ctx, "join", "--zk", strings.Join(z.addresses(), ","), "--data-dir", t.TempDir(), "--listen", m.Addr())
	if err == nil || !strings.Contains(err.Error(), "the leader ends the connection") || !strings.Contains(err.Error(), flag) {
		t.Errorf("without %s: %v", flag, err)
	}
}

func write(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// logsIn moves an ensemble whose servers have that JAAS file, and a znode that only name may use, who logs in with
// those flags.
func logsIn(t *testing.T, jaas, krb5, name string, login ...string) {
	t.Helper()
	file := write(t, "jaas.conf", jaas)
	properties := map[string]string{
		"java.security.auth.login.config": file, "zookeeper.fips-mode": "false",
		"zookeeper.authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	}
	if krb5 != "" {
		properties["java.security.krb5.conf"] = krb5
	}
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Properties: properties, Config: map[string]string{
		"quorum.auth.enableSasl": "true", "quorum.auth.learnerRequireSasl": "true", "quorum.auth.serverRequireSasl": "true",
		"quorum.auth.kerberos.servicePrincipal": "zkquorum/_HOST",
	}})
	counted(t, z, func([]*counter) {
		m := join(t, z, "--quorum-jaas", file, "--jaas-conf", file)
		strange(t, z, m, "--quorum-jaas")
		zk := append([]string{"zk", "--zk", strings.Join(z.addresses(), ",")}, login...)
		if err := m.Command(t.Context(), append(zk, "create", "/own", "mine", "sasl:"+name+":cdrwa")...); err != nil {
			t.Fatal(err)
		}
		if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
		if err := m.Command(t.Context(), append(zk, "get", "/own")...); err != nil {
			t.Error(err)
		}
		if m.Command(t.Context(), "zk", "--zk", m.Addr(), "get", "/own") == nil {
			t.Error("anyone may read what only one user may")
		}
	})
}

// TestOldEnsemble moves a ZooKeeper 3.4 there and back. Before, hquorum is away for longer than its leader keeps the
// changes: it copies the whole tree again.
func TestOldEnsemble(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Version: peer.OldZooKeeper})
	say := func(line string) { t.Log(line) }
	counted(t, z, func([]*counter) {
		m := join(t, z)
		if err := m.Kill(); err != nil {
			t.Fatal(err)
		}
		churn(t, z.servers[0].Addr(), 1)
		if err := m.Restart(); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, time.Minute, "the copy to be up to date", func() bool { return ready(t, m) })
		if !m.Said("copying the whole tree again") {
			t.Error("it was not away for long enough")
		}
		if err := m.Move(t.Context(), z.servers, say); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // they go on
		if err := m.Leave(t.Context(), z.servers, say); err != nil {
			t.Fatal(err)
		}
	})
}
