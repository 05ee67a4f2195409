package kerberos

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/krb5"
)

// keys reads the keytab, and says whose keys are used. The library's errors have keys
// in them, so they are not told.
func (c *Client) keys() (principal, *keytab.Keytab, error) {
	none := principal{}
	text, err := input.ReadBytes(c.o.Keytab)
	if err != nil {
		return none, nil, fmt.Errorf("%w: the keytab: %w", ErrNoCredentials, err)
	}
	keys := keytab.New()
	if keys.Unmarshal(text) != nil || len(keys.Entries) == 0 {
		return none, nil, fmt.Errorf("%w: %s is not a keytab", ErrNoCredentials, c.o.Keytab)
	}
	known := krb5.Principals(keys)
	who, err := c.parseOwn(cmp.Or(c.o.Principal, known[0]), known)
	if err != nil {
		return none, nil, err
	}
	others := map[string]bool{}
	for _, e := range keys.Entries {
		switch name := strings.Join(e.Principal.Components, "/") + "@" + e.Principal.Realm; {
		case name != who.String():
			others[name] = true
		case krb5.KnownEncType(e.Key.KeyType):
			return who, keys, nil
		}
	}
	return none, nil, fmt.Errorf("%w: %s has no AES key for %s; other names in it: %s", ErrNoCredentials,
		c.o.Keytab, who, strings.Join(slices.Sorted(maps.Keys(others)), ", "))
}
