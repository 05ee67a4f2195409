package auth

import (
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// ForwardedIdentity returns the identity of a client that another server of the quorum has authenticated. The arguments
// are the results of IDs and Schemes on that server.
func ForwardedIdentity(ids []znode.ID, schemes byte) Identity {
	id := Identity{ids: ids, schemes: schemes}
	if len(ids) < 2 && id.has(schemeIP) { // the common case: only the address is known
		return id
	}
	var users []string
	for _, x := range id.ClientInfos() {
		if x.Scheme != schemeIP {
			users = append(users, strings.TrimSuffix(x.Scheme+":"+x.ID, ":"))
		}
	}
	id.user = strings.Join(users, ", ")
	return id
}

// Schemes returns the optional schemes that the server supports, in the form that ForwardedIdentity expects.
func (id Identity) Schemes() byte { return id.schemes }
