package auth

import (
	"crypto/x509"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/shim/znode"
)

func x509ID(s string) znode.ID { return znode.ID{Scheme: schemeX509, ID: s} }

func TestCertified(t *testing.T) {
	ca := certstest.NewAuthority(t, "ca")
	ann, root := ca.Issue(t, certstest.Spec{Name: "Ann, A."}).Cert, ca.Issue(t, certstest.Spec{Name: "root"}).Cert
	on := NewRegistry(Options{X509: true, X509Super: "CN=root", SuperDigest: superSecret})
	ip := ipID("10.0.0.1")
	secret := []znode.ACL{entry(znode.All, "x509", `CN=Ann\, A.`)}
	for name, test := range map[string]struct {
		registry *Registry
		cert     *x509.Certificate
		ids      []znode.ID
		infos    []znode.ID
		allowed  bool
		fixed    []znode.ACL // "auth" for reading
		add      error       // of addauth x509
	}{
		"nobody":     {on, nil, []znode.ID{ip}, []znode.ID{ip}, false, nil, ErrAuthFailed},
		"ann":        {on, ann, []znode.ID{ip, x509ID(`CN=Ann\, A.`)}, []znode.ID{ip, x509ID(`CN=Ann\, A.`)}, true, []znode.ACL{entry(znode.Read, "x509", `CN=Ann\, A.`)}, nil},
		"root":       {on, root, []znode.ID{ip, {Scheme: "super", ID: "CN=root"}, x509ID("CN=root")}, []znode.ID{ip, {Scheme: "super"}, x509ID("CN=root")}, true, []znode.ACL{entry(znode.Read, "x509", "CN=root")}, nil},
		"without it": {NewRegistry(Options{X509Super: "CN=root"}), root, []znode.ID{ip}, []znode.ID{ip}, false, nil, ErrUnknownScheme},
	} {
		id := connect(t, test.registry, "10.0.0.1")
		if test.cert != nil {
			id = test.registry.Certified(id, test.cert)
		}
		if !reflect.DeepEqual(id.IDs(), test.ids) || !reflect.DeepEqual(id.ClientInfos(), test.infos) {
			t.Errorf("%s: %v, whoami %v", name, id.IDs(), id.ClientInfos())
		}
		if got := id.Allow(secret, znode.Read); got != test.allowed {
			t.Errorf("%s: allowed %v", name, got)
		}
		fixed, err := id.Fix([]znode.ACL{entry(znode.Read, "auth", "")})
		if !reflect.DeepEqual(fixed, test.fixed) || (err == nil) != (test.fixed != nil) {
			t.Errorf("%s: auth is %v, %v", name, fixed, err)
		}
		if again, err := test.registry.Add(id, "x509", []byte("CN=forged")); !errors.Is(err, test.add) || test.add == nil && err != nil || !reflect.DeepEqual(again.IDs(), id.IDs()) {
			t.Errorf("%s: addauth x509: %v, %v", name, again.IDs(), err)
		}
	}
	// Beside a digest: both, in the order in which they were proved.
	both, err := on.Add(on.Certified(connect(t, on, "10.0.0.1"), ann), "digest", []byte("bob:secret"))
	if err != nil {
		t.Fatal(err)
	}
	fixed, err := both.Fix([]znode.ACL{entry(znode.All, "auth", "")})
	if want := append(secret, entry(znode.All, "digest", bobSecret)); err != nil || !reflect.DeepEqual(fixed, want) {
		t.Errorf("%v, %v", fixed, err)
	}
}

// The test against Java itself is in test/compat/tls.
func TestACLsOfX509(t *testing.T) {
	on, off := NewRegistry(Options{X509: true}), NewRegistry(Options{})
	for id, want := range map[string]bool{"": true, "CN=a": true, `CN=a\,b, O="c;d"+OID.1.2.3=#0401ff`: true, "ann": false, "CN=a,": false, `CN=a"`: false, "FOO=a": false, "CN=#04": false} {
		acl := []znode.ACL{entry(znode.Read, "x509", id)}
		if _, err := connect(t, on, "::1").Fix(acl); (err == nil) != want {
			t.Errorf("%q: %v", id, err)
		}
		if _, err := connect(t, off, "::1").Fix(acl); !errors.Is(err, ErrInvalidACL) {
			t.Errorf("%q without the scheme: %v", id, err)
		}
	}
}

// FuzzDN: no id makes it fail, and what a certificate's name is rendered as is a
// valid id.
func FuzzDN(f *testing.F) {
	for _, s := range []string{"", "a", " a ", `",+;\<>#=`, "#", "\x00", "ä山", `\2c`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		validDN(s)
		if strings.Contains(s, `\,`) || strings.Contains(s, `\;`) {
			return // Java miscounts these backslashes, and so does escapedAt
		}
		if name := "CN=" + escapeDN(s); !strings.ContainsAny(s, "\r\n") && !validDN(name) {
			t.Errorf("%q is not valid", name)
		}
	})
}
