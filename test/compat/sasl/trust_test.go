package sasl

import (
	"io"
	"net"
	"os/exec"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// madeUpCluster registers a cluster under /x as an anonymous client. Its master and region server are a port of the
// test, and its ACLs are those of a secure HBase. The result counts the Kerberos logins that arrive at that port.
func madeUpCluster(t *testing.T, quorum string) *atomic.Int32 {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	logins := new(atomic.Int32)
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() { // crash detection's connection stays silent
				defer c.Close()
				var head [11]byte // the preamble, the length of a token, and its GSS-API tag
				_, err := io.ReadFull(c, head[:])
				if err == nil && string(head[:6]) == "HBas\x00\x51" && head[10] == 0x60 {
					logins.Add(1)
				}
			}()
		}
	}()
	server := payload.ServerName{Host: "localhost", Port: uint16(l.Addr().(*net.TCPAddr).Port), StartCode: 1}
	meta := payload.MetaRegionServer{Server: server, State: payload.RegionOpen}
	znodes := []struct {
		path  string
		data  []byte
		flags int32
	}{
		{"/x", nil, 0},
		{"/x/hbaseid", payload.Encode("x", payload.ClusterID{ID: "made-up"}), 0},
		{"/x/rs", nil, 0},
		{"/x/rs/" + server.String(), nil, zk.FlagEphemeral},
		{"/x/master", payload.Encode("x", payload.Master{Server: server}), zk.FlagEphemeral},
		{"/x/meta-region-server", payload.Encode("x", meta), 0},
	}
	client := peer.Client(t, quorum, time.Minute)
	for _, z := range znodes {
		if _, err := client.Create(z.path, z.data, z.flags, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	secured := append(zk.WorldACL(zk.PermRead), zk.ACL{Scheme: "sasl", ID: "hbase", Perms: zk.PermAll})
	for _, z := range znodes {
		if _, err := client.SetACL(z.path, secured, -1); err != nil {
			t.Fatal(err)
		}
	}
	return logins
}

// A cluster that a client has made up gets no Kerberos login from a command, from three members or from a dashboard,
// unless the operator has named it.
func TestMadeUpClusterGetsNoKerberosLogin(t *testing.T) {
	suite.In(t, suite.Compat)
	t.Parallel()
	k := kdc(t)
	keytab(t, k, "hbase", "hbase/localhost")
	ops := keytab(t, k, "ops", "ops")
	login := []string{"--keytab", ops, "--krb5-conf", k.Conf()}
	secured := []string{
		"--kerberos-keytab", keytab(t, k, "server", "zookeeper/localhost"), "--kerberos-principal", service,
		"--4lw-whitelist", "*", "--admin-show-protected",
	}
	for name, named := range map[string]bool{"found": false, "named": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var cluster, parents []string
			want := "any client could have made up the cluster /x"
			if named {
				cluster, parents, want = []string{"--cluster", "/x"}, []string{"--znode-parent", "/x"}, ""
			}
			members, err := peer.StartHquorumCluster(t.Context(), 3, peer.HquorumOptions{
				Admin: true, Args: slices.Concat(secured, parents),
				Env: []string{"HQUORUM_KEYTAB=" + ops, "KRB5_CONFIG=" + k.Conf()},
			})
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range members {
				peer.Own(t, m)
			}
			m, page := members[0], peer.FreeAddress(t)
			logins := madeUpCluster(t, m.Addr())
			dashboard := exec.CommandContext(t.Context(), m.Binary(),
				slices.Concat([]string{"dashboard", "--zk", m.Addr(), "--listen", page, "--admin-show-protected"},
					login, parents)...)
			if err := dashboard.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = dashboard.Wait() }) // the end of the test kills it

			// ask runs a command, and checks whether it causes a login.
			ask := func(args ...string) {
				t.Helper()
				before := logins.Load()
				peer.Prints(t, 0, m.Binary(), args, want)
				if got := logins.Load() - before; (got > 0) != named {
					t.Errorf("%s: the port got %d logins; want logins: %v", args[:3], got, named)
				}
			}
			for _, command := range [][]string{{"doctor"}, {"locate", "t", "row"}, {"schema", "t"}} {
				ask(slices.Concat(command, []string{"--zk", m.Addr()}, login, cluster)...)
			}
			for _, admin := range []string{m.AdminAddr(), page} { // naming it in a request is not enough
				peer.Prints(t, time.Minute, m.Binary(), []string{"masters", "--admin", admin}, "localhost")
				ask("locate", "t", "row", "--admin", admin, "--cluster", "/x")
				ask("schema", "t", "--admin", admin, "--cluster", "/x")
			}
			for _, admin := range []string{members[2].AdminAddr(), page} { // the checks in the background
				peer.Prints(t, time.Minute, m.Binary(), []string{"doctor", "--admin", admin}, "is not called", want)
			}
			if got := logins.Load(); !named && got > 0 {
				t.Errorf("the port got %d logins in all; want none", got)
			}
		})
	}
}
