package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/web/dashboard"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// aclFixture is a server with the znodes of an HBase, and a client that may change their ACLs.
type aclFixture struct {
	*zk.Conn
	t       *testing.T
	address string
}

func (g *aclFixture) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func newACLFixture(t *testing.T) *aclFixture {
	g := &aclFixture{t: t}
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	g.must(err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	g.must(err)
	go func() { _ = server.Serve(listener) }()
	g.Conn, g.address = sourcetest.Connect(t, server.Dial), listener.Addr().String()
	t.Cleanup(func() { g.Close(); g.must(server.Close()) })
	q := newQuorum()
	stock(q, "/hbase", "2.4.18")
	for _, name := range strings.Fields("splitWAL online-snapshot flush-table-proc master-maintenance balancer " +
		"switch acl tokenauth rsgroup table-lock") {
		q.Put("/hbase/"+name, nil, 0)
	}
	g.copy(q, "/hbase")
	return g
}

func (g *aclFixture) copy(q *sourcetest.Quorum, path string) {
	z, children, err := q.Read(g.t.Context(), path)
	g.must(err)
	_, err = g.Create(path, z.Data, int32(min(z.Stat.EphemeralOwner, zk.FlagEphemeral)), zk.WorldACL(zk.PermAll))
	g.must(err)
	for _, name := range children {
		g.copy(q, path+"/"+name)
	}
}

func (g *aclFixture) allow(rel string, perms int32) {
	_, err := g.SetACL("/hbase/"+rel, zk.WorldACL(perms), -1)
	g.must(err)
}

// show returns the output of a command, or the dashboard's page for a path, on one line.
func (g *aclFixture) show(screen string) string {
	var out string
	if screen[0] == '/' {
		out = g.page(screen)
	} else {
		var err error
		if out, _, err = run(g.t, nil, append(strings.Fields(screen), "--zk", g.address)...); out == "" {
			out = fmt.Sprint(err)
		}
	}
	return strings.Join(strings.Fields(out), " ")
}

func (g *aclFixture) page(path string) string {
	source, err := zksource.New(zksource.Options{Servers: []string{g.address}})
	g.must(err)
	l := monitor.New(monitor.Options{Quorum: source})
	defer serveAPI(g.t.Context(), l, nil).close()
	for changes := l.Changes(); l.State().Phase != monitor.Watching; {
		g.must(changes.Next(g.t.Context()))
	}
	answer := httptest.NewRecorder()
	dashboard.Handler(l, dashboard.Options{}).ServeHTTP(answer, httptest.NewRequest(http.MethodGet, path, nil))
	return answer.Body.String()
}

// findings returns the doctor's findings, including those that do not count yet.
func (g *aclFixture) findings() (all []string) {
	var f doctorResult
	g.must(json.Unmarshal([]byte(g.show("doctor -o json")), &f))
	for _, a := range append(f.Rows, f.Pending...) {
		all = append(all, a.Rule+" "+a.Subject)
	}
	return all
}

// TestHiddenIsNotAbsent hides each znode in turn with an ACL: those that a secure HBase protects, and the others too.
func TestHiddenIsNotAbsent(t *testing.T) {
	suite.In(t, suite.Doctor)
	g := newACLFixture(t)
	open := g.findings()
	if got := g.show("status") + g.show("doctor") + g.show("/"); strings.Contains(got, "ACLs hide") {
		t.Errorf("with open znodes, got %s; want nothing hidden", got)
	}
	names, _, err := g.Children("/hbase")
	g.must(err)
	views := map[string]string{
		"backup-masters": "masters", "namespace": "namespaces", "table": "tables", "rs": "rs", "switch": "switches",
		"balancer": "switches", "replication": "replication", "replication/peers/1": "replication",
	}
	for _, rel := range append(names, "rs/"+rs1, "backup-masters/"+m2, "table/orders", "replication/rs",
		"replication/peers", "replication/peers/1", "replication/peers/1/peer-state") {
		g.allow(rel, zk.PermAdmin)
		isOld := func(f string) bool { return slices.Contains(open, f) }
		if got := slices.DeleteFunc(g.findings(), isOld); len(got) > 0 {
			t.Errorf("with %s hidden, got the new findings %q; want none", rel, got)
		}
		for _, screen := range strings.Fields("status doctor / " + views[rel]) {
			got := g.show(screen)
			if !strings.Contains(got, "ACLs hide") || !strings.Contains(got, "--zk-sasl-keytab") {
				t.Errorf("with %s hidden, %s shows %s; want it to say so", rel, screen, got)
			}
			for _, wrong := range []string{"shut down", "starting or", "not running", "backups none", "master none",
				"No backup master", " 0 region servers", " 0 tables", " 0 namespaces", " 0 peers", " 0 queues",
				"unavailable", "up for ,", "1970-", "0001-", "ot kept in", "1 (does not exist)"} {
				if strings.Contains(got, wrong) {
					t.Errorf("with %s hidden, %s says %q; want no such conclusion", rel, screen, wrong)
				}
			}
		}
		g.allow(rel, zk.PermAll)
	}
}

func TestHiddenRunningZnodeDistinguishesCrashFromShutdown(t *testing.T) {
	g := newACLFixture(t)
	g.allow("running", zk.PermAdmin)
	for _, rel := range []string{"master", "backup-masters/" + m2, "rs/" + rs1, "rs/" + rs2} {
		g.must(g.Delete("/hbase/"+rel, -1))
	}
	if out, _, err := run(t, nil, "doctor", "--zk", g.address); !errors.Is(err, Critical) {
		t.Errorf("after a crash, got %v and %s; want the exit code 3", err, out)
	}
	g.must(g.Delete("/hbase/running", -1))
	if got := g.show("doctor"); !strings.Contains(got, "HBase was shut down") {
		t.Errorf("after a shutdown, got %s; want it to say so", got)
	}
}
