package hbaseclient

import (
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
)

// HasCredentials reports whether every call with these options shows a Kerberos ticket or a certificate.
func HasCredentials(o hbaserpc.Options) bool {
	return o.Authentication == hbaserpc.Kerberos ||
		o.TLS != nil && (len(o.TLS.Certificates) > 0 || o.TLS.GetClientCertificate != nil)
}

// NoteLogins returns o, changed so that the model learns when the cluster under parent gets credentials.
func NoteLogins(o hbaserpc.Options, m *hbasemodel.Model, parent string) hbaserpc.Options {
	if HasCredentials(o) {
		m.NoteLogin(parent)
	}
	mayLogIn := o.MayLogIn
	o.MayLogIn = func(protected bool) error {
		if mayLogIn != nil {
			if err := mayLogIn(protected); err != nil {
				return err
			}
		}
		m.NoteLogin(parent)
		return nil
	}
	return o
}
