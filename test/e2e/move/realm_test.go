package move

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const ownRealm, staffRealm = "CORP.TEST", "STAFF.TEST"

// realm is a KDC whose keytabs are derived from passwords, as with Active Directory.
type realm struct {
	*peer.KDC
	t *testing.T
	// service is the Kerberos principal of the quorum's servers.
	service string
	keys    map[string][]kerberostest.Key // all keys of each principal, with their true versions
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startRealm(t *testing.T) *realm {
	kdc, err := peer.StartKDC(t.Context(), nil, ownRealm, staffRealm)
	must(t, err)
	peer.Own(t, kdc)
	host, err := os.Hostname()
	must(t, err)
	t.Setenv("KRB5_CONFIG", write(t, "krb5.conf", "include "+kdc.Conf()+"\n[libdefaults]\n"+
		"dns_canonicalize_hostname = fallback\n"))
	return &realm{kdc, t, "zookeeper/" + strings.ToLower(host), map[string][]kerberostest.Key{}}
}

func (r *realm) keytab(name string) string {
	return filepath.Join(r.Dir, strings.ReplaceAll(name, "/", "_")+".keytab")
}

// newKey gives a principal a new key in the KDC, without updating its keytab.
func (r *realm) newKey(name string) kerberostest.Key {
	version, command := len(r.keys[name])+1, "cpw"
	if version == 1 {
		command = "addprinc +requires_preauth"
	}
	key := kerberostest.Key{Password: fmt.Sprint("password", version), Version: uint8(version)}
	_, err := r.Run(r.t.Context(), "kadmin.local", "-r", ownRealm, "-q", command+" -pw "+key.Password+" "+name)
	must(r.t, err)
	r.keys[name] = append(r.keys[name], key)
	return key
}

// regenerate gives a principal a new key, and returns a keytab that holds only that key, with key version number 0.
func (r *realm) regenerate(name string) string {
	key := kerberostest.Key{Password: r.newKey(name).Password}
	kerberostest.WriteKeytab(r.t, r.keytab(name), name+"@"+ownRealm, key)
	return r.keytab(name)
}

func jaas(t *testing.T, section, keytab, principal string) string {
	return write(t, section+".jaas", fmt.Sprintf("%s { com.sun.security.auth.module.Krb5LoginModule required "+
		"useKeyTab=true storeKey=true keyTab=%q principal=%q; };", section, keytab, principal))
}

func (r *realm) startEnsemble() *zookeepers {
	return startEnsembleWith(r.t, peer.ZooKeeperOptions{Properties: map[string]string{
		"java.security.krb5.conf":         r.Conf(),
		"java.security.auth.login.config": jaas(r.t, "Server", r.regenerate(r.service), r.service),
		"zookeeper.authProvider.1":        "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",

		"zookeeper.kerberos.removeHostFromPrincipal":  "true",
		"zookeeper.kerberos.removeRealmFromPrincipal": "true",
	}})
}

// join starts three servers that copy z. They use the given external etcd, or else form an embedded cluster.
func (r *realm) join(z *zookeepers, etcd ...string) []*peer.Hquorum {
	start := peer.StartHquorumCluster
	if len(etcd) > 0 {
		start = peer.StartHquorums
	}
	members, err := start(r.t.Context(), 3, peer.HquorumOptions{
		Join: z.addresses(), EtcdEndpoints: etcd, Admin: true, Env: []string{"HQUORUM_KEYTAB=" + r.keytab("doctor")},
		Args: []string{"--kerberos-keytab", r.keytab(r.service), "--kerberos-principal", "zookeeper/_HOST",
			"--kerberos-remove-host", "--kerberos-remove-realm", "--znode-parent", "/hbase"},
	})
	must(r.t, err)
	for _, m := range members {
		peer.Own(r.t, m)
	}
	return members
}

// awaitOutput waits until a command that asks a member prints all texts.
func awaitOutput(t *testing.T, m *peer.Hquorum, command string, texts ...string) {
	t.Helper()
	began := time.Now()
	peer.Prints(t, 2*time.Minute, m.Binary(), []string{command, "--admin", m.AdminAddr()}, texts...)
	t.Logf("%s says %q after %v", command, texts, time.Since(began).Round(time.Second))
}
