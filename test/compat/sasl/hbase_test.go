package sasl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	superDigest = "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="
	superUser   = "super:admin"
)

// secure is what makes an HBase one of Kerberos.
func secure(keytab string) map[string]string {
	const who = "hbase/localhost@" + realm
	return map[string]string{
		"hbase.security.authentication":          "kerberos",
		"hadoop.security.authentication":         "kerberos",
		"hbase.master.kerberos.principal":        who,
		"hbase.master.keytab.file":               keytab,
		"hbase.regionserver.kerberos.principal":  who,
		"hbase.regionserver.keytab.file":         keytab,
		"hbase.client.keytab.principal":          who,
		"hbase.client.keytab.file":               keytab,
		"hbase.coprocessor.region.classes":       "org.apache.hadoop.hbase.security.token.TokenProvider",
		"hbase.client.kerberos.renewal.interval": "3600",
	}
}

// startSecure starts an HBase with some properties on a quorum, and creates and uses the table "t".
func startSecure(t *testing.T, quorum string, properties map[string]string) *peer.HBase {
	t.Helper()
	_, port, _ := strings.Cut(quorum, ":")
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "conf"), 0o755); err != nil {
		t.Fatal(err)
	}
	// Hadoop's own classes look here alone.
	write(t, filepath.Join(dir, "conf"), "core-site.xml", "<configuration><property><name>hadoop.security.authentication"+
		"</name><value>"+cmp.Or(properties["hadoop.security.authentication"], "simple")+"</value></property></configuration>\n")
	h, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: peer.HBase26, Quorum: "localhost:" + port, Dir: dir, Properties: properties, Progress: progress(t),
	})
	if h != nil {
		peer.EndWith(t, h.KillAll)
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	driver, err := h.Driver(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := driver.Create(ctx, "t", "f"); err != nil {
		t.Fatal(err)
	}
	if err := driver.Put(ctx, "t", "row", "f:q", "by Kerberos"); err != nil {
		t.Fatal(err)
	}
	if got, err := driver.GetAnew(ctx, "t", "row", "f:q"); err != nil || got != "by Kerberos" {
		t.Fatalf("%q, %v", got, err)
	}
	return h
}

// runSecure starts a secure HBase on a quorum, uses it, and returns which ACLs its znodes have.
func runSecure(t *testing.T, quorum, keytab, protection string, use func(quorum string)) map[string]string {
	t.Helper()
	properties := secure(keytab)
	properties["hbase.rpc.protection"] = protection
	h := startSecure(t, quorum, properties)
	use(quorum)
	acls := walk(t, quorum)
	if err := h.KillAll(); err != nil { // the next one needs the machine
		t.Error(err)
	}
	return acls
}

// varying are the parts of paths that differ between two clusters.
var varying = regexp.MustCompile(`localhost[,%].*|[0-9a-f]{32}|\d+$`)

// walk returns the ACL of every znode of HBase's, by what remains of its path.
func walk(t *testing.T, quorum string) map[string]string {
	t.Helper()
	super := peer.Client(t, quorum, 10*time.Second)
	if err := super.AddAuth("digest", []byte(superUser)); err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	var visit func(path string)
	visit = func(path string) {
		acl, _, err := super.GetACL(path)
		if err == nil {
			var entries []string
			for _, a := range acl {
				entries = append(entries, fmt.Sprintf("%s:%s:%d", a.Scheme, a.ID, a.Perms))
			}
			sort.Strings(entries)
			all[varying.ReplaceAllString(path, "*")] = strings.Join(entries, " ")
		}
		children, _, err := super.Children(path)
		if err != nil {
			return // it has gone
		}
		for _, child := range children {
			visit(path + "/" + child)
		}
	}
	visit("/hbase")
	return all
}

// TestSecureHBase: an HBase whose masters and region servers are known by Kerberos makes the same znodes with the same
// ACLs as on ZooKeeper, and nobody else may touch them.
func TestSecureHBase(t *testing.T) {
	suite.In(t, suite.Compat)
	k := kdc(t)
	dir := t.TempDir()
	jaas := write(t, dir, "server.jaas", kerberos("Server", keytab(t, k, "server", "zookeeper/localhost"), service))
	with := settings{
		"kerberos.removeHostFromPrincipal": "true", "kerberos.removeRealmFromPrincipal": "true",
		"DigestAuthenticationProvider.superDigest": superDigest,
	}
	p := both(t, jaas, k.Conf(), with)
	keys := keytab(t, k, "hbase", "hbase/localhost")
	t.Setenv("JAVA_TOOL_OPTIONS", strings.Join([]string{
		"-Djava.security.krb5.conf=" + k.Conf(), "-Djava.security.auth.login.config=" + write(t, dir, "client.jaas", kerberos("Client", keys, "hbase/localhost@"+realm)),
		"-Dzookeeper.server.principal=" + service,
	}, " "))
	got := runSecure(t, p.ours.Addr(), keys, "authentication", func(quorum string) { lookUp(t, k, p.ours.Binary(), quorum) })
	for _, path := range []string{"/hbase/backup-masters", "/hbase/running", "/hbase/tokenauth/keys", "/hbase/draining"} {
		if got[path] != "sasl:hbase:31" {
			t.Errorf("%s has %q", path, got[path])
		}
	}
	for _, path := range []string{"/hbase/master", "/hbase/meta-region-server", "/hbase/hbaseid", "/hbase/rs/*"} {
		if !strings.Contains(got[path], "sasl:hbase:31") {
			t.Errorf("%s has %q", path, got[path])
		}
	}
	stranger := peer.Client(t, p.ours.Addr(), 10*time.Second)
	if _, err := stranger.Set("/hbase/running", nil, -1); !errors.Is(err, zk.ErrNoAuth) {
		t.Errorf("a stranger may write: %v", err)
	}
	want := runSecure(t, p.theirs.Addr(), keys, "privacy", func(quorum string) {
		checkAllCalls(t, p.ours.Binary(), quorum, "--keytab", keytab(t, k, "caller", "caller"), "--krb5-conf", k.Conf())
	})
	compared := 0
	for _, path := range slices.Sorted(maps.Keys(want)) {
		if acl, is := got[path]; is {
			if compared++; acl != want[path] {
				t.Errorf("%s: hquorum has %s, ZooKeeper %s", path, acl, want[path])
			}
		}
	}
	if compared < 20 {
		t.Errorf("%d znodes are on both; hquorum has %v, ZooKeeper %v", compared, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
	t.Logf("%d znodes have the same ACLs", compared)
}
