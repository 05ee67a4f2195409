package commands

import (
	"net"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/kerberostest"
)

// realm makes a Kerberos realm where ann has a ticket for the server on localhost.
func realm(t *testing.T) func(*testscript.TestScript, bool, []string) {
	return func(ts *testscript.TestScript, _ bool, _ []string) {
		r := kerberostest.New(t, "zookeeper/localhost", "ann")
		ts.Setenv("KRB5_CONFIG", r.Config)
		ts.Setenv("KRB5CCNAME", r.Cache)
		ts.Setenv("KEYTAB", r.Keytab)
	}
}

// certificates writes what TLS needs on both sides: of an authority, ca.pem, a server
// (on 127.0.0.1 and localhost), one whose time is over, one of another name, and a
// client, ann; and other-ca.pem, another authority.
func certificates(t *testing.T) func(*testscript.TestScript, bool, []string) {
	return func(ts *testscript.TestScript, _ bool, _ []string) {
		dir, ca := ts.MkAbs("."), certstest.NewAuthority(t, "ca")
		ca.Write(t, dir, "ca.pem")
		certstest.NewAuthority(t, "another").Write(t, dir, "other-ca.pem")
		ca.Issue(t, certstest.Spec{Name: "server"}).Write(t, dir, "server.pem")
		ca.Issue(t, certstest.Spec{Name: "server", NotAfter: time.Now().Add(-time.Hour)}).Write(t, dir, "expired.pem")
		ca.Issue(t, certstest.Spec{Name: "server", IPs: []net.IP{net.IPv4(10, 0, 0, 1)}}).Write(t, dir, "elsewhere.pem")
		ann := ca.Issue(t, certstest.Spec{Name: "ann"})
		certstest.Write(t, dir, "ann.pem", ann.CertPEM())
		certstest.Write(t, dir, "ann.key", ann.KeyPEM(t))
	}
}
