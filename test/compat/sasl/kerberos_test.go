package sasl

import (
	"context"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	realm     = "HQUORUM.TEST"
	elsewhere = "ELSEWHERE.TEST"
	service   = "zookeeper/localhost@" + realm
)

// kdc starts a KDC with two realms that trust each other.
func kdc(t *testing.T) *peer.KDC {
	t.Helper()
	slow(t)
	k, err := peer.StartKDC(context.Background(), progress(t), realm, elsewhere)
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, k)
	return k
}

func keytab(t *testing.T, k *peer.KDC, name string, principals ...string) string {
	t.Helper()
	file, err := k.Keytab(context.Background(), name, "", principals...)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestKerberos(t *testing.T) {
	suite.In(t, suite.Compat)
	k := kdc(t)
	dir := t.TempDir()
	keys := keytab(t, k, "server", "zookeeper/localhost")
	jaas := write(t, dir, "server.jaas", kerberos("Server", keys, service))
	clients := keytab(t, k, "clients", "hbase/localhost", "ann", "other/localhost", "eve@"+elsewhere)
	as := func(principal string) string {
		return write(t, dir, strings.NewReplacer("/", "_", "@", "_").Replace(principal)+".jaas", kerberos("Client", clients, principal))
	}
	flags := []string{"-Djava.security.krb5.conf=" + k.Conf(), "-Dzookeeper.server.principal=" + service}
	t.Run("whole names", func(t *testing.T) {
		p := both(t, jaas, k.Conf(), settings{"superUser": "ann@" + realm})
		p.same(t, "/hbase", as("hbase/localhost@"+realm), "sasl hbase/localhost@"+realm, flags...)
		p.same(t, "/ann", as("ann@"+realm), "who: [ip 127.0.0.1, sasl ann@"+realm+", super ]", flags...)
	})
	p := both(t, jaas, k.Conf(), settings{
		"kerberos.removeHostFromPrincipal": "true", "kerberos.removeRealmFromPrincipal": "true",
		"security.auth_to_local": "RULE:[1:$1@$0](ann@.*)s/(a)(n*)@.*/$2$1/ DEFAULT",
	})
	t.Run("short names", func(t *testing.T) {
		p.same(t, "/hbase", as("hbase/localhost@"+realm), "sasl:hbase:31", flags...)
	})
	t.Run("a rule", func(t *testing.T) {
		p.same(t, "/ann", as("ann@"+realm), "sasl nna", flags...)
	})
	t.Run("another service", func(t *testing.T) {
		p.same(t, "/x", as("ann@"+realm), "AuthFailed", flags[0], "-Dzookeeper.server.principal=other/localhost@"+realm)
		peer.Logged(t, p.ours, "credentials refused",
			`the ticket is for \"other/localhost@HQUORUM.TEST\", but this server is zookeeper/localhost@HQUORUM.TEST`)
	})
	t.Run("another realm", func(t *testing.T) {
		// ZooKeeper lets eve in, under the name that she asks for, here her own.
		if want := client(t, p.theirs.Addr(), "/x", as("eve@"+elsewhere), flags...); !strings.Contains(want, "sasl eve@"+elsewhere+"]") {
			t.Errorf("ZooKeeper: %s", want)
		}
		if got := client(t, p.ours.Addr(), "/x", as("eve@"+elsewhere), flags...); !strings.Contains(got, "AuthFailed") {
			t.Error(got)
		}
		peer.Logged(t, p.ours, "credentials refused", `no rule of auth_to_local matches \"eve@ELSEWHERE.TEST\"`)
	})
	t.Run("a password", func(t *testing.T) {
		if got := client(t, p.ours.Addr(), "/x", digestClient(t, dir, "bob", "x")); !strings.Contains(got, "AuthFailed") {
			t.Error(got)
		}
		peer.Logged(t, p.ours, "credentials refused", "the client wants DIGEST-MD5")
	})
	// New keys: the KDC's tickets are made with those, which this server sees when its keytab has them.
	t.Run("new keys", func(t *testing.T) {
		fresh := keytab(t, k, "fresh", "zookeeper/localhost")
		if got := client(t, p.ours.Addr(), "/x", as("ann@"+realm), flags...); !strings.Contains(got, "AuthFailed") {
			t.Error(got)
		}
		peer.Logged(t, p.ours, "credentials refused", "the keytab has no key of version 3")
		if _, err := k.Run(context.Background(), "mv", fresh, keys); err != nil {
			t.Fatal(err)
		}
		if got := client(t, p.ours.Addr(), "/new", as("ann@"+realm), flags...); !strings.Contains(got, "sasl nna") {
			t.Error(got)
		}
		peer.Logged(t, p.ours, "the keytab has changed")
	})
	if log := p.ours.LogTail(1000); strings.Contains(log, "panic") {
		t.Error(log)
	}
}

// TestSHA2 has keys of the newer encryption types.
func TestSHA2(t *testing.T) {
	suite.In(t, suite.Compat)
	k := kdc(t)
	dir := t.TempDir()
	for _, kind := range []string{"aes128-sha2", "aes256-sha2"} {
		t.Run(kind, func(t *testing.T) {
			ctx := context.Background()
			keys, err := k.Keytab(ctx, "server-"+kind, kind+":normal", "zookeeper/localhost")
			if err != nil {
				t.Fatal(err)
			}
			clients, err := k.Keytab(ctx, "clients-"+kind, kind+":normal", "ann")
			if err != nil {
				t.Fatal(err)
			}
			h := hquorum(t, write(t, dir, kind+".jaas", kerberos("Server", keys, service)), nil)
			got := client(t, h.Addr(), "/ann", write(t, dir, kind+"-ann.jaas", kerberos("Client", clients, "ann@"+realm)), "-Djava.security.krb5.conf="+k.Conf(), "-Dzookeeper.server.principal="+service)
			if !strings.Contains(got, "sasl ann@"+realm) {
				t.Error(got)
			}
		})
	}
}
