package kerberos

import (
	"fmt"
	"os"
	"strings"

	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/base/krb5"
)

// principal is a name in a realm.
type principal struct {
	name  types.PrincipalName
	realm string
}

// String is the principal for people and for protocols, name/host@REALM.
func (p principal) String() string { return strings.Join(p.name.NameString, "/") + "@" + p.realm }

// is says whether the two are the same, whatever their types of name.
func (p principal) is(q principal) bool { return p.String() == q.String() }

// parsePrincipal reads name, name/host, or either with @REALM.
func parsePrincipal(text, realm string) (principal, error) {
	name, named, ok := strings.Cut(text, "@")
	if ok {
		realm = named
	}
	parts := strings.Split(name, "/")
	for _, part := range append(parts, realm) {
		if part == "" || strings.ContainsAny(part, "/@ ") {
			return principal{}, fmt.Errorf("%w: the principal %q is not of the form name@REALM or name/host@REALM", ErrOptions, text)
		}
	}
	return principal{types.PrincipalName{NameType: nametype.KRB_NT_PRINCIPAL, NameString: parts}, realm}, nil
}

// parseOwn reads the client's own name, which may contain _HOST. known are the principals that it has credentials for.
func (c *Client) parseOwn(text string, known []string) (principal, error) {
	host, _ := os.Hostname() // without one, the principal is malformed
	return parsePrincipal(krb5.ExpandHost(text, host, known), c.conf.LibDefaults.DefaultRealm)
}

// grantor is the service by which the KDC of one realm gives tickets for another, or
// for itself.
func grantor(of, in string) principal {
	return principal{types.PrincipalName{NameType: nametype.KRB_NT_SRV_INST, NameString: []string{"krbtgt", of}}, in}
}
