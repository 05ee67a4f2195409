package kerberos

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/jcmturner/gokrb5/v8/credentials"

	"github.com/hquorum/hquorum/internal/base/input"
)

// cached reads the credentials cache: whose it is, and the tickets in it.
func (c *Client) cached() (principal, []*ticket, error) {
	none := principal{}
	path, err := cacheFile(c.o.Cache)
	if err != nil {
		return none, nil, err
	}
	b, err := input.ReadBytes(path)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil, fmt.Errorf("%w: there is no credentials cache %s: run kinit, or name a keytab",
			ErrNoCredentials, path)
	}
	if err != nil {
		return none, nil, fmt.Errorf("%w: the credentials cache: %w", ErrNoCredentials, err)
	}
	who, all, ok := readCache(b)
	if !ok {
		return none, nil, fmt.Errorf("%w: %s is not a credentials cache", ErrNoCredentials, path)
	}
	if c.o.Principal != "" {
		wanted, err := c.parseOwn(c.o.Principal, []string{who.String()})
		if err != nil {
			return none, nil, err
		}
		if !who.is(wanted) {
			return none, nil, fmt.Errorf("%w: the credentials cache %s belongs to %s, not to %s",
				ErrNoCredentials, path, who, wanted)
		}
	}
	return who, all, nil
}

// readCache reads a cache of version 3 or 4, which MIT and Java write. Entries that are no tickets, such as MIT's
// notes about itself (X-CACHECONF:), are left out.
func readCache(b []byte) (who principal, all []*ticket, ok bool) {
	defer func() { _ = recover() }() // gokrb5 panics on a file that is cut off
	var cache credentials.CCache
	// A keytab begins like a cache of version 2. Without Clip, gokrb5 would read beyond the end.
	if b[1] < 3 || cache.Unmarshal(slices.Clip(b)) != nil {
		return who, nil, false
	}
	who = principal{name: cache.GetClientPrincipalName(), realm: cache.GetClientRealm()}
	for _, c := range cache.Credentials {
		t := &ticket{
			client:  principal{name: c.Client.PrincipalName, realm: c.Client.Realm},
			service: principal{name: c.Server.PrincipalName, realm: c.Server.Realm},
			key:     c.Key,
			end:     time.Unix(int64(uint32(c.EndTime.Unix())), 0), // gokrb5's times end in 2038
		}
		if t.client.is(who) && t.ticket.Unmarshal(c.Ticket) == nil {
			all = append(all, t)
		}
	}
	return who, all, len(who.name.NameString) > 0 && who.realm != ""
}
