package auth

import (
	"crypto/x509"
	"errors"
	"net/netip"

	"github.com/hquorum/hquorum/shim/znode"
)

// The errors of this package.
var (
	// ErrAuthFailed: the scheme refuses the credentials.
	ErrAuthFailed = errors.New("auth: authentication failed")
	// ErrUnknownScheme: there is no such scheme to authenticate with.
	ErrUnknownScheme = errors.New("auth: unknown scheme")
	// ErrInvalidACL: an ACL is empty, names an unknown scheme or a malformed
	// id, or "auth" where the client has no authenticated id.
	ErrInvalidACL = errors.New("auth: invalid ACL")
)

// The schemes.
const (
	schemeAuth   = "auth"
	schemeDigest = "digest"
	schemeIP     = "ip"
	schemeSuper  = "super"
	schemeX509   = "x509"
	schemeSASL   = "sasl"
)

// The schemes that exist only where they are turned on, and one that may be turned off.
const (
	hasX509 byte = 1 << iota
	hasSASL
	noDigest
)

// Options configure a Registry.
type Options struct {
	// SuperDigest is "super:" and the base64 of the SHA-1 of "super:password", or the
	// same with another name: whoever shows that password may do everything. Empty:
	// nobody.
	SuperDigest string
	// NoDigest turns the scheme digest off, and SuperDigest with it.
	NoDigest bool
	// X509 turns the scheme x509 on, for clients with certificates.
	X509 bool
	// X509Super is the subject of the certificate whose owner may do everything
	// (X509AuthenticationProvider.superUser), as Certified renders it. Empty:
	// nobody.
	X509Super string
	// SASL turns the scheme sasl on.
	SASL bool
	// SASLSupers are the names under which a client of SASL may do everything
	// (zookeeper.superUser, superUser.N).
	SASLSupers []string
}

// Registry knows the schemes.
type Registry struct{ options Options }

// NewRegistry returns a Registry of the schemes world, auth, digest, ip and, if
// they are turned on, x509 and sasl.
func NewRegistry(o Options) *Registry { return &Registry{options: o} }

// Connect returns the identity of a client that connects from remote: its
// address, under the ip scheme.
func (r *Registry) Connect(remote netip.Addr) Identity {
	return Identity{ids: []znode.ID{{Scheme: schemeIP, ID: javaAddr(remote)}}, schemes: r.schemes()}
}

func (r *Registry) schemes() (on byte) {
	if r.options.X509 {
		on |= hasX509
	}
	if r.options.SASL {
		on |= hasSASL
	}
	if r.options.NoDigest {
		on |= noDigest
	}
	return on
}

// Certified returns id with what a certificate proves that has been checked: its
// subject, under the x509 scheme.
func (r *Registry) Certified(id Identity, cert *x509.Certificate) Identity {
	if !r.options.X509 {
		return id
	}
	subject := distinguishedName(cert.RawSubject)
	if r.options.X509Super != "" && subject == r.options.X509Super {
		id = id.with(znode.ID{Scheme: schemeSuper, ID: subject})
	}
	return id.with(znode.ID{Scheme: schemeX509, ID: subject})
}

// Add returns id with what credentials of a scheme prove. The errors are
// ErrAuthFailed and ErrUnknownScheme; either ends a client's connection. A nil
// auth is null.
func (r *Registry) Add(id Identity, scheme string, auth []byte) (Identity, error) {
	switch scheme {
	case schemeIP: // known since Connect
		return id, nil
	case schemeDigest:
		if r.options.NoDigest {
			break
		}
		if auth == nil {
			return id, ErrAuthFailed
		}
		digest := digestOf(javaString(auth))
		if r.options.SuperDigest != "" && digest == r.options.SuperDigest {
			id = id.with(znode.ID{Scheme: schemeSuper})
		}
		return id.with(znode.ID{Scheme: schemeDigest, ID: digest}), nil
	case schemeX509: // known since the handshake, if it is
		if id.has(schemeX509) {
			return id, nil
		}
		if id.schemes&hasX509 != 0 {
			return id, ErrAuthFailed
		}
	case schemeSASL: // has its own request
		if id.schemes&hasSASL != 0 {
			return id, ErrAuthFailed
		}
	}
	return id, ErrUnknownScheme
}
