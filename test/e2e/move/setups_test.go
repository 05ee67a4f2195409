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

// TestStandaloneMovesThereAndBack moves a standalone ZooKeeper to hquorum and back, using its data directory.
func TestStandaloneMovesThereAndBack(t *testing.T) {
	suite.In(t, suite.Move)
	server, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
		Dir: peer.Folder(t), SuperDigest: former.SuperDigest, Progress: func(line string) { t.Log(line) },
	})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, server)
	z := &zookeepers{servers: []*peer.ZooKeeper{server}}
	withCounters(t, z, func([]*counter) {
		m := join(t, z, "--zk-data-dir", filepath.Join(server.Dir, "data"))
		began := time.Now()
		if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
		expectMoveInIncident(t, m, began)
		time.Sleep(time.Second) // let the clients continue
		z.standaloneRestarts.Store(true)
		if err := m.Leave(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
	})
}

// TestSharedEtcdMovesThereAndBack moves an ensemble to an etcd that two hquorum servers share, and back.
func TestSharedEtcdMovesThereAndBack(t *testing.T) {
	suite.In(t, suite.Move)
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, etcd)
	z := startEnsemble(t)
	logLine := func(line string) { t.Log(line) }
	withCounters(t, z, func([]*counter) {
		store := []string{etcd.Endpoint()}
		m, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{
			Dir: filepath.Join(peer.Folder(t), "hquorum"), Addr: z.addresses()[0], Join: z.addresses(),
			EtcdEndpoints: store, Progress: logLine,
		})
		if err != nil {
			t.Fatal(err)
		}
		peer.Own(t, m)
		large := writeLarge(t, z)
		if err := m.Move(t.Context(), z.servers, logLine); err != nil {
			t.Fatal(err)
		}
		for _, path := range large {
			data, _, err := peer.Client(t, m.Addr(), timeout*time.Millisecond).Get(path)
			if err != nil || len(data) != maxZnodeSize {
				t.Errorf("%s has %d bytes, %v", path, len(data), err)
			}
		}
		second, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{
			Addr: z.addresses()[1], EtcdEndpoints: store, Progress: logLine,
		})
		if err != nil {
			t.Fatal(err)
		}
		peer.Own(t, second)
		time.Sleep(time.Second) // let the clients continue
		if err := m.Leave(t.Context(), z.servers, logLine, second); err != nil {
			t.Fatal(err)
		}
	})
}

// maxZnodeSize is about the most data that ZooKeeper accepts in one request by default, with room for the other fields.
const maxZnodeSize = 1_000_000

// writeLarge creates several znodes of maxZnodeSize at once, so that several changes wait to be copied. With its
// default limits, etcd accepts only one of them per request.
func writeLarge(t *testing.T, z *zookeepers) (paths []string) {
	t.Helper()
	client := peer.Client(t, z.addresses()[2], timeout*time.Millisecond)
	var writing errgroup.Group
	for i := range 5 {
		path := fmt.Sprintf("/large%d", i)
		paths = append(paths, path)
		writing.Go(func() error {
			_, err := client.Create(path, make([]byte, maxZnodeSize), 0, zk.WorldACL(zk.PermAll))
			return err
		})
	}
	if err := writing.Wait(); err != nil {
		t.Fatal(err)
	}
	return paths
}

// TestThreeMembersMoveAfterTheCopierDies moves an ensemble to three members, each at the address of a ZooKeeper server.
// The member that copies the tree is killed, and another one continues. The first one restarts and performs the move.
func TestThreeMembersMoveAfterTheCopierDies(t *testing.T) {
	suite.In(t, suite.Move, suite.Sample)
	z := startEnsemble(t)
	logLine := func(line string) { t.Log(line) }
	withCounters(t, z, func([]*counter) {
		members, err := peer.StartHquorumCluster(t.Context(), 3, peer.HquorumOptions{
			Join: z.addresses(), Admin: true, Progress: logLine,
		})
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
		if err := copier.Move(t.Context(), z.servers, logLine); err != nil {
			t.Fatal(err)
		}
		for _, m := range members {
			// The other members open their ports when they see the move. All clients can be back before that.
			poll.Until(t, time.Minute, m.Addr()+" to serve", m.Serves)
			if _, err := former.Connect(m.Addr(), former.Session{Timeout: timeout}, 0); err != nil {
				t.Errorf("connecting to %s: %v; want a session", m.Addr(), err)
			}
			expectMoveInIncident(t, m, began)
		}
	})
}

// TestSecureEnsembleMovesOverTLS moves an ensemble whose servers speak TLS with each other.
func TestSecureEnsembleMovesOverTLS(t *testing.T) {
	suite.In(t, suite.Move)
	dir, ca := peer.Folder(t), certstest.NewAuthority(t, "ca")
	trusted, own := ca.Write(t, dir, "ca.pem"), ca.Issue(t, certstest.Spec{Name: "server"}).Write(t, dir, "server.pem")
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Config: map[string]string{
		"sslQuorum": "true", "ssl.quorum.keyStore.location": own, "ssl.quorum.trustStore.location": trusted,
	}})
	withCounters(t, z, func([]*counter) {
		m := join(t, z, "--quorum-cacert", trusted, "--quorum-cert", own, "--quorum-key", own)
		expectJoinFailsWithout(t, z, m, "--quorum-cacert")
		if err := m.Move(t.Context(), z.servers, func(line string) { t.Log(line) }); err != nil {
			t.Fatal(err)
		}
	})
}

// TestLoginsSurviveTheMove moves ensembles that require SASL between their servers and also authenticate clients, with
// a password or with Kerberos.
func TestLoginsSurviveTheMove(t *testing.T) {
	suite.In(t, suite.Move)
	t.Run("password", func(t *testing.T) {
		const module = "{ org.apache.zookeeper.server.auth.DigestLoginModule required "
		secret := write(t, "secret", "word")
		moveWithSASL(t, "QuorumServer "+module+`user_zk="quorum secret"; }; QuorumLearner `+
			module+`username="zk" password="quorum secret"; }; Server `+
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
		moveWithSASL(t,
			section("QuorumServer", "zkquorum")+section("QuorumLearner", "zkquorum")+section("Server", "zookeeper"),
			kdc.Conf(),
			"ann@HQUORUM.TEST", "--zk-sasl-keytab", keytab, "--zk-sasl-principal", "ann")
	})
}

// expectJoinFailsWithout runs a second `hquorum join` without a required flag. The error must name that flag.
func expectJoinFailsWithout(t *testing.T, z *zookeepers, m *peer.Hquorum, flag string) {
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

// moveWithSASL moves an ensemble whose servers use the given JAAS configuration. A znode that only the user name may
// access must stay protected. login holds the flags with which that user authenticates.
func moveWithSASL(t *testing.T, jaas, krb5, name string, login ...string) {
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
	withCounters(t, z, func([]*counter) {
		m := join(t, z, "--quorum-jaas", file, "--jaas-conf", file)
		expectJoinFailsWithout(t, z, m, "--quorum-jaas")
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

// TestOldEnsembleMovesThereAndBack moves a ZooKeeper 3.4 ensemble to hquorum and back. Before the move, hquorum is down
// for longer than the leader keeps its transactions, so it has to copy the whole tree again.
func TestOldEnsembleMovesThereAndBack(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsembleWith(t, peer.ZooKeeperOptions{Version: peer.OldZooKeeper})
	logLine := func(line string) { t.Log(line) }
	withCounters(t, z, func([]*counter) {
		m := join(t, z)
		if err := m.Kill(); err != nil {
			t.Fatal(err)
		}
		churn(t, z.servers[0].Addr(), 1)
		if err := m.Restart(); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, time.Minute, "the copy to be up to date", func() bool { return readyToMove(t, m) })
		if !m.Said("copying the whole tree again") {
			t.Error("it was not away for long enough")
		}
		if err := m.Move(t.Context(), z.servers, logLine); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // let the clients continue
		if err := m.Leave(t.Context(), z.servers, logLine); err != nil {
			t.Fatal(err)
		}
	})
}
