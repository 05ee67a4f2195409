package move

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/kerberos"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const hbaseName = "hbase/localhost"

func (r *realm) startHBase(z *zookeepers) *peer.HBase {
	t, keytab, dir := r.t, r.regenerate(hbaseName), peer.Folder(r.t)
	t.Setenv("JAVA_TOOL_OPTIONS", "-Djava.security.krb5.conf="+r.Conf()+" -Dzookeeper.server.principal="+r.service+
		" -Djava.security.auth.login.config="+jaas(t, "Client", keytab, hbaseName))
	properties := map[string]string{
		"hbase.security.authentication": "kerberos", "hadoop.security.authentication": "kerberos",
		"hbase.client.keytab.principal": hbaseName + "@" + ownRealm,
	}
	for _, role := range []string{"master", "regionserver", "client"} {
		properties["hbase."+role+".kerberos.principal"] = hbaseName + "@" + ownRealm
		properties["hbase."+role+".keytab.file"] = keytab
	}
	must(t, os.MkdirAll(filepath.Join(dir, "conf"), 0o755))
	must(t, os.WriteFile(filepath.Join(dir, "conf", "core-site.xml"), []byte("<configuration><property>"+
		"<name>hadoop.security.authentication</name><value>kerberos</value></property></configuration>"), 0o600))
	h, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: peer.HBase26, Quorum: strings.Join(z.addresses(), ","), RegionServers: 2, Dir: dir,
		SessionTimeout: 40 * time.Second, Properties: properties,
	})
	must(t, err)
	peer.EndWith(t, h.KillAll)
	return h
}

// TestKerberizedHBase moves a secure HBase, whose keytabs have key version number 0, from three ZooKeeper servers to
// three members. Then it rotates all keytabs, and restarts a region server. No put may fail, and each verdict must be
// correct.
func TestKerberizedHBase(t *testing.T) {
	suite.In(t, suite.Move)
	ctx, r := t.Context(), startRealm(t)
	z := r.startEnsemble()
	h, doctor := r.startHBase(z), r.regenerate("doctor")
	driver, err := h.Driver(ctx)
	must(t, err)
	must(t, driver.Create(ctx, "orders", "cf"))
	must(t, driver.StartLoad(ctx, "orders", "cf:a"))
	members := r.join(z)
	fromOutside := func(texts ...string) {
		t.Helper()
		peer.Prints(t, 2*time.Minute, members[0].Binary(), []string{"status", "--zk", z.addresses()[0],
			"--cluster", "/hbase", "--keytab", doctor}, append(texts, "ACLs hide backup-masters", "backups unknown")...)
	}
	const healthy = "HEALTHY: 2 region servers up"
	fromOutside(healthy)

	output := ""
	must(t, members[0].Move(ctx, z.servers, func(line string) { t.Log(line); output += line }))
	if strings.Count(output, "accepts the KDC's tickets") < 3 || !strings.Contains(output, "the active master") {
		t.Error("got the output above; want three good keytabs, and the master back")
	}
	awaitOutput(t, members[1], "status", healthy)

	r.regenerate(r.service)
	r.regenerate("doctor")
	r.newKey(hbaseName) // HBase's processes keep their tickets for each other, so they need the old key too
	kerberostest.WriteKeytab(t, r.keytab(hbaseName), hbaseName+"@"+ownRealm, r.keys[hbaseName]...)
	fromOutside(healthy)
	restart := func(s *peer.HBaseServer) {
		_, err := h.StartAt(s.Role, s.Port)
		must(t, err)
	}
	_ = h.Servers[2].Terminate(2 * time.Minute) // Java exits with 143
	awaitOutput(t, members[1], "status", "1 of 2 region servers up")
	restart(h.Servers[2])
	awaitOutput(t, members[2], "status", healthy)
	awaitOutput(t, members[2], "doctor", "No problems found")
	load, err := driver.StopLoad(ctx)
	must(t, err)
	lost, err := driver.Verify(ctx, "orders", "cf:a")
	if err != nil || load.Failed > 0 || load.Acked == 0 || len(lost) > 0 {
		t.Errorf("got the puts %+v, %d lost rows and %v; want no failure", load, len(lost), err)
	}
	t.Logf("puts: %+v", load)

	// HBase crashes, and returns with a key that does not fit the doctor's tickets.
	servers := h.Alive()
	must(t, h.KillAll())
	fromOutside("0 of 2 region servers up", "CRITICAL M2 No master is", "HBase was not shut down")
	r.regenerate(hbaseName)
	for _, s := range servers {
		restart(s)
	}
	fromOutside(healthy)
	awaitOutput(t, members[0], "status", healthy)

	// The members restart with a wrong key, and lock HBase out.
	kerberostest.WriteKeytab(t, r.keytab(r.service), r.service+"@"+ownRealm, kerberostest.Key{Password: "wrong"})
	for _, step := range []func(*peer.Hquorum) error{(*peer.Hquorum).Kill, (*peer.Hquorum).Launch} {
		for _, m := range members {
			must(t, step(m))
		}
	}
	awaitOutput(t, members[1], "doctor", "CRITICAL Z3 hquorum refused", "no other key fits", "so: M2", "so: R13")
}

// connect opens a session that logs in with a keytab.
func (r *realm) connect(server, keytab string) {
	own, err := kerberos.Open(kerberos.Options{Keytab: keytab})
	must(r.t, err)
	service, host, _ := strings.Cut(r.service, "/")
	ctx, cancel := context.WithTimeout(r.t.Context(), 30*time.Second)
	defer cancel()
	session, err := zkclient.Connect(ctx, zkclient.Options{
		Servers: []string{server}, Timeout: 40 * time.Second, CallTimeout: 20 * time.Second,
		Access: access.Access{SASL: func(ctx context.Context, _ string) (access.Exchange, error) {
			return own.For(service)(ctx, host+"@"+ownRealm)
		}},
	})
	must(r.t, err)
	r.t.Cleanup(func() { session.Close() })
}

// TestRefusedLogins moves with bad keytabs, and with a client that only ZooKeeper admits.
func TestRefusedLogins(t *testing.T) {
	suite.In(t, suite.Move)
	t.Run("members", func(t *testing.T) { refusedLogins(t) })
	t.Run("own etcd", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		must(t, err)
		peer.Own(t, etcd)
		refusedLogins(t, etcd.Endpoint())
	})
}

func refusedLogins(t *testing.T, etcd ...string) {
	ctx, r := t.Context(), startRealm(t)
	z := r.startEnsemble()
	_, err := r.Run(ctx, "kadmin.local", "-r", staffRealm, "-q", "addprinc +requires_preauth -randkey ann")
	must(t, err)
	ann, err := r.Keytab(ctx, "ann", "", "ann@"+staffRealm)
	must(t, err)
	r.connect(z.addresses()[1], ann)
	r.connect(z.addresses()[2], r.regenerate("bob"))
	members := r.join(z, etcd...)
	m := members[0]
	awaitOutput(t, m, "doctor", "WARNING Q22", "doctor.keytab: no such file")
	r.regenerate("doctor")
	rehearse := func(texts ...string) {
		t.Helper()
		peer.Prints(t, time.Minute, m.Binary(), []string{"move", "--dry-run", "--data-dir", m.DataDir()}, texts...)
	}
	r.newKey(r.service)
	rehearse("would refuse the KDC's tickets", "solve the 3 problems first")
	kerberostest.WriteKeytab(t, r.keytab(r.service), r.service+"@"+ownRealm, r.keys[r.service]...)
	rehearse("accepts the KDC's tickets", `'RULE:[1:$1@$0](.*@STAFF\.TEST)s/@.*//`, "this was a dry run")

	must(t, r.Kill())
	output := ""
	err = m.Move(ctx, z.servers, func(line string) { t.Log(line); output += line })
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 2 {
		t.Errorf("the move ended with %v; want the exit code 2", err)
	}
	const reason = `no rule of auth_to_local matches "ann@STAFF.TEST"`
	for _, want := range []string{"no KDC answers", reason, "hquorum leave", "1 of 2 clients are back"} {
		if !strings.Contains(output, want) {
			t.Errorf("got the output above; want %q", want)
		}
	}
	awaitOutput(t, m, "doctor", "WARNING Q21 hquorum refused", "from 127.0.0.1", reason)
}
