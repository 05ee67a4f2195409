package hbaseclient

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// This file decides which clusters get hquorum's Kerberos credentials, and records in the model which ones got any.

// UntrustedError means that hquorum has withheld its Kerberos credentials from a cluster.
type UntrustedError struct{ why string }

// Error implements error.
func (e *UntrustedError) Error() string {
	return "hquorum does not log in with Kerberos, because " + e.why
}

// TrustAdvice returns the advice to show with an UntrustedError.
func TrustAdvice() string {
	return "if the cluster is yours, name it" + textfmt.FlagOrField(
		": with --cluster for a command without --admin, and with --znode-parent for hquorum serve "+
			"and hquorum dashboard",
		" in lookout.Options.Parents")
}

// defaultParent is HBase's default for zookeeper.znode.parent.
const defaultParent = "/hbase"

// Trust decides which clusters get hquorum's Kerberos credentials.
//
// Any client of the quorum can create znodes that look like a cluster and name a port of its own, and can relay a login
// from that port to a real server. The ACLs prove nothing by themselves, because the client can set any ACL. So a
// cluster is trusted only if the operator has named it, or if it is where HBase is by default and no other cluster was
// there before it.
type Trust struct {
	Model *hbasemodel.Model
	// Named are the parents that the operator has named.
	Named []string
}

// Options returns o, limited to the logins that the cluster under parent may get.
func (t Trust) Options(o hbaserpc.Options, parent string) hbaserpc.Options {
	callers := o.MayLogIn
	o.MayLogIn = func(protected bool) error {
		if why := t.distrustReason(parent, protected); why != "" {
			return &UntrustedError{why}
		}
		if callers != nil {
			return callers(protected)
		}
		return nil
	}
	return NoteLogins(o, t.Model, parent)
}

// distrustReason returns why a cluster must not get a login, or "". For protected, see hbaserpc.Options.MayLogIn.
func (t Trust) distrustReason(parent string, protected bool) string {
	if slices.ContainsFunc(t.Named, func(named string) bool { return "/"+strings.Trim(named, "/") == parent }) {
		return ""
	}
	madeUp := "any client could have made up the cluster " + parent
	if parent != defaultParent || len(t.Named) > 0 {
		return madeUp
	}
	own, err := t.Model.Cluster(parent)
	if err != nil {
		return madeUp
	}
	for _, other := range t.Model.Clusters() {
		if other.IDOrigin != nil && (own.IDOrigin == nil || other.IDOrigin.Czxid < own.IDOrigin.Czxid) {
			return madeUp + ", which is younger than " + other.Parent
		}
	}
	if own.Access != hbasemodel.AccessSecured && !protected {
		return "any client could add a server to " + parent + " and, with hbase.rpc.protection=authentication, " +
			"pass the login on"
	}
	return ""
}

// HasCredentials reports whether every call with these options presents a Kerberos ticket or a certificate.
func HasCredentials(o hbaserpc.Options) bool {
	return o.Authentication == hbaserpc.Kerberos ||
		o.TLS != nil && (len(o.TLS.Certificates) > 0 || o.TLS.GetClientCertificate != nil)
}

// NoteLogins returns a copy of o that notes a login in m whenever credentials are sent to the cluster under parent.
func NoteLogins(o hbaserpc.Options, m *hbasemodel.Model, parent string) hbaserpc.Options {
	if HasCredentials(o) {
		m.Writer().NoteLogin(parent)
	}
	mayLogIn := o.MayLogIn
	o.MayLogIn = func(protected bool) error {
		if mayLogIn != nil {
			if err := mayLogIn(protected); err != nil {
				return err
			}
		}
		m.Writer().NoteLogin(parent)
		return nil
	}
	return o
}
