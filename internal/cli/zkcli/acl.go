package zkcli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// parseACL parses scheme:id:perms,…. An id may contain colons, as addresses do, and commas, as the names in
// certificates do.
func parseACL(text string) ([]znode.ACL, error) {
	var acl []znode.ACL
	entry := ""
	for i, part := range strings.Split(text, ",") {
		if entry != "" {
			part = entry + "," + part
		} else if i > 0 && part == "" {
			continue
		}
		first, last := strings.IndexByte(part, ':'), strings.LastIndexByte(part, ':')
		perms, ok := znode.ParsePerms(part[last+1:])
		if first < 0 || first == last || !ok {
			entry = part
			continue
		}
		entry = ""
		acl = append(acl, znode.ACL{Perms: perms, ID: znode.ID{Scheme: part[:first], ID: part[first+1 : last]}})
	}
	if entry != "" || len(acl) == 0 {
		return nil, fmt.Errorf("%s does not have the form scheme:id:perm; perm is some of cdrwa, as in world:anyone:cdrwa,ip:10.0.0.1:r", entry)
	}
	return acl, nil
}

// aclEntry is an ACL entry in JSON output.
type aclEntry struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

func getACL(ctx context.Context, c *call) error {
	acl, s, err := c.ACL(ctx, c.path)
	if err != nil {
		return err
	}
	entries := []aclEntry{}
	for _, a := range acl {
		entries = append(entries, aclEntry{a.ID.Scheme, a.ID.ID, a.Perms.String()})
	}
	return c.printResult(struct {
		about
		ACL []aclEntry `json:"acl"`
	}{of(c.path, &s), entries}, func() {
		for _, a := range acl {
			c.print("'%s,'%s\n: %s", named(csv(a.ID.Scheme)), named(csv(a.ID.ID)), a.Perms.String()) // as jute's class Id prints itself
		}
		c.statIfAsked(s)
	})
}

// csv escapes a string as jute's CsvOutputArchive does.
var csv = strings.NewReplacer("\x00", "%00", "\n", "%0A", "\r", "%0D", ",", "%2C", "}", "%7D", "%", "%25").Replace

func setACL(ctx context.Context, c *call) error {
	acl, err := parseACL(c.args[1])
	if err != nil {
		return err
	}
	if !c.has("recursive") {
		s, err := c.SetACL(ctx, c.path, acl, c.version())
		if err != nil {
			return err
		}
		return c.done(s)
	}
	set, failed := 0, 0
	setEach := func(paths []znode.Path) error {
		results, err := c.SetACLOfEach(ctx, paths, acl, c.version())
		for _, r := range results {
			switch {
			case r.Err == nil:
				set++
			case errors.Is(r.Err, proto.NoAuth), errors.Is(r.Err, proto.BadVersion):
				failed++
				c.logf("not set: %v", explain(r.Err))
			case !errors.Is(r.Err, proto.NoNode): // ignore znodes that were deleted in the meantime
				return r.Err
			}
		}
		return err
	}
	err = c.visit(ctx, c.path, false, setEach, func(znode.Path) error { return nil })
	if err == nil && failed > 0 {
		err = fmt.Errorf("could not set the ACL of %d znodes; %d others were set", failed, set)
	}
	c.result = struct {
		about
		Set int `json:"set"`
	}{of(c.path, nil), set}
	return err
}

func parseIdentity(parts []string) (zkclient.Identity, error) {
	if parts[0] == "" {
		return zkclient.Identity{}, errors.New("an identity is scheme:credentials, such as digest:user:password")
	}
	i := zkclient.Identity{Scheme: parts[0]}
	if len(parts) > 1 {
		i.Credentials = []byte(parts[1])
	}
	return i, nil
}

func addAuth(ctx context.Context, c *call) error {
	i, err := parseIdentity(c.args)
	if err != nil {
		return err
	}
	if err := c.AddIdentity(ctx, i); err != nil {
		return fmt.Errorf("%s: %w", i.Scheme, err)
	}
	c.o.Client.Identities = append(c.o.Client.Identities, i) // for later sessions
	c.warnSessionEnds("the login ends")
	return nil
}

func whoAmI(ctx context.Context, c *call) error {
	ids, err := c.WhoAmI(ctx)
	if err != nil {
		return err
	}
	found := []map[string]string{}
	for _, id := range ids {
		found = append(found, map[string]string{"scheme": id.Scheme, "user": id.ID})
	}
	return c.printResult(found, func() {
		c.print("Auth scheme: User")
		for _, id := range ids {
			c.print("%s: %s", named(id.Scheme), named(id.ID))
		}
	})
}
