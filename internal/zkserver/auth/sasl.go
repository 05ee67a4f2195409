package auth

import (
	"regexp"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// Proved returns id with the name that a client has proved by SASL, which may be
// one of the super user.
func (r *Registry) Proved(id Identity, name string) Identity {
	id = id.with(znode.ID{Scheme: schemeSASL, ID: name})
	for _, super := range r.options.SASLSupers {
		if super != "" && super == name {
			id = id.with(znode.ID{Scheme: schemeSuper})
		}
	}
	return id
}

// Among reports whether one of the schemes is among those of the proved ids.
func (id Identity) Among(schemes []string) bool {
	for _, scheme := range schemes {
		if id.has(scheme) {
			return true
		}
	}
	return false
}

var principal = regexp.MustCompile(`^[^/@]*(/[^/@]*)?@[^/@]*$`)

// validSASL reports whether id is a name for ACLs (KerberosName): a principal, or
// anything without a realm.
func validSASL(id string) bool { return !strings.Contains(id, "@") || principal.MatchString(id) }

// matchSASL: the name "super" matches every one of the scheme.
func matchSASL(id, expr string) bool { return id == expr || id == "super" }
