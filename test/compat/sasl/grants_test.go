package sasl

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// restrictedProperties returns the properties of an HBase with Kerberos and ACLs, whose web ports need HTTPS and
// SPNEGO, and admit only the user ops. ca is the file with the authority of their certificate.
func restrictedProperties(t *testing.T, keys string) (properties map[string]string, ca string) {
	dir, authority := t.TempDir(), certstest.NewAuthority(t, "ca")
	pem := authority.Issue(t, certstest.Spec{Name: "web"}).Write(t, dir, "web.pem")
	store := filepath.Join(dir, "web.p12")
	out, err := exec.CommandContext(t.Context(), "openssl", "pkcs12", "-export", "-in", pem, "-out", store,
		"-passout", "pass:password").CombinedOutput()
	if err != nil {
		t.Fatalf("openssl: got %v and %s; want a key store", err, out)
	}
	const controller = "org.apache.hadoop.hbase.security.access.AccessController"
	const spnego = "hbase.security.authentication.spnego."
	properties = secure(keys)
	properties["zookeeper.session.timeout"] = "90000" // outlasts the restart of a member
	maps.Copy(properties, map[string]string{
		"hbase.security.authorization": "true", "hbase.coprocessor.region.classes": controller,
		"hadoop.security.authorization": "true", "hadoop.security.instrumentation.requires.admin": "true",
		"hbase.ssl.enabled": "true", "ssl.server.keystore.location": store, "ssl.server.keystore.type": "pkcs12",
		"ssl.server.keystore.password": "password", "ssl.server.keystore.keypassword": "password",
		"hbase.security.authentication.ui": "kerberos", spnego + "admin.users": "ops",
		spnego + "kerberos.principal": "HTTP/localhost@" + realm, spnego + "kerberos.keytab": keys,
	})
	for _, role := range []string{"master", "regionserver"} {
		properties["hbase.coprocessor."+role+".classes"] = controller
		host, port, _ := strings.Cut(peer.FreeAddress(t), ":")
		properties["hbase."+role+".info.bindAddress"], properties["hbase."+role+".info.port"] = host, port
	}
	return properties, authority.Write(t, dir, "ca.pem")
}

// TestDoctorWithGrants checks what each of the HBase permissions in docs/security.md lets the doctor see.
func TestDoctorWithGrants(t *testing.T) {
	suite.In(t, suite.Doctor)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, k := t.Context(), kdc(t)
	properties, ca := restrictedProperties(t, keytab(t, k, "hbase", "hbase/localhost", "HTTP/localhost"))
	t.Setenv("JAVA_TOOL_OPTIONS", "-Djava.security.krb5.conf="+k.Conf())
	t.Setenv("KRB5_CONFIG", k.Conf())
	t.Setenv("SSL_CERT_FILE", ca)
	ops := keytab(t, k, "ops", "ops")
	members, err := peer.StartHquorumCluster(ctx, 3, peer.HquorumOptions{
		Admin: true, Env: []string{"HQUORUM_KEYTAB=" + ops},
		Args: []string{"--znode-parent", "/hbase", "--hbase-counters", "--admin-show-protected"},
	})
	must(err)
	for _, m := range members {
		peer.Own(t, m)
	}
	h, binary := startSecure(t, members[0].Addr(), properties), members[0].Binary()
	must(h.AddClass(ctx, "java/Grants.java"))
	driver, err := h.Driver(ctx)
	must(err)
	direct := func(command, keytab string) []string {
		return []string{command, "--zk", members[0].Addr(), "--cluster", "/hbase", "--keytab", keytab,
			"--hbase-counters"}
	}
	healthyWithout := func(keytab string, unchecked ...string) {
		t.Helper()
		peer.Prints(t, time.Minute, binary, direct("doctor", keytab), append(unchecked, "Not checked in /hbase")...)
		peer.Prints(t, time.Minute, binary, direct("status", keytab), "HEALTHY")
	}
	const noProcedures = "needs admin rights"
	healthyWithout(keytab(t, k, "ann", "ann"), "status 403")
	peer.Prints(t, 0, binary, direct("doctor", ops), noProcedures)
	peer.Prints(t, 0, binary, append(direct("locate", ops), "t", "row"), "status up")

	must(driver.Create(ctx, "broken", "f"))
	must(driver.Put(ctx, "broken", "row", "f:q", "value"))
	must(driver.Do(ctx, nil, "run", "Grants", "flush", "broken"))
	files, err := filepath.Glob(filepath.Join(h.Dir, "root/data/default/broken/*/f/*"))
	if len(files) != 1 {
		t.Fatalf("got the files %q and %v; want one", files, err)
	}
	must(os.Truncate(files[0], 0))
	healthyWithout(ops, "AccessDeniedException")

	must(driver.Do(ctx, nil, "run", "Grants", "grant", "ops", "R"))
	peer.Prints(t, time.Minute, binary, direct("doctor", ops), "Reads of table broken fail", noProcedures)

	// Only a descriptor shows that a coprocessor belongs to one table.
	must(driver.Do(ctx, nil, "run", "Grants", "hook"))
	healthyWithout(ops, "table broken and", "coprocessor Grants")

	must(driver.Do(ctx, nil, "run", "Grants", "grant", "ops", "RA"))
	peer.Prints(t, time.Minute, binary, append(direct("schema", ops), "t"), "ENABLED")
	// The doctor leaves all tables alone if the region server is too slow to show its configuration.
	poll.UntilNil(t, time.Minute, "the doctor with all rights", func() error {
		out, _ := exec.CommandContext(ctx, binary, direct("doctor", ops)...).Output() // it finds the broken table
		if got := strings.Join(strings.Fields(string(out)), " "); !strings.Contains(got, "C6") ||
			!strings.Contains(got, "do not read hooked: ") || strings.Contains(got, noProcedures) {
			return fmt.Errorf("got\n%s\nwant C6, one table left alone, and the procedures checked", out)
		}
		return nil
	})

	for _, m := range members { // they remember denials
		must(m.Terminate(time.Minute))
		must(m.Restart())
	}
	peer.Prints(t, 2*time.Minute, binary, []string{"doctor", "--admin", members[1].AdminAddr()},
		"Reads of table broken fail")

	brief, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, _ = driver.Get(brief, "hooked", "row", "f:q") // its server aborts
	peer.Prints(t, time.Minute, binary, []string{"rs", "--dead", "--admin", members[2].AdminAddr()}, "a staged abort")
}
