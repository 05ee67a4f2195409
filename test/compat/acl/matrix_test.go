package acl

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// bob is the digest of "bob:secret".
const bob = "bob:fyVmFCwVbTJYrznoSu1koqYEYF0="

var open = []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}

// kinds are all clients. The first one is the super user who sets the stage.
var kinds = []kind{
	{name: "super by digest", digests: []string{"super:admin"}},
	{name: "super by sasl", sasl: [2]string{"root", "y"}},
	{name: "super by x509", cert: "root"},
	{name: "nobody"},
	{name: "bob by digest", digests: []string{"bob:secret"}},
	{name: "eve by digest", digests: []string{"eve:secret"}},
	{name: "ann by sasl", sasl: [2]string{"ann", "secret"}},
	{name: "the name super of sasl", sasl: [2]string{"super", "x"}},
	{name: "ann by x509", cert: "ann"},
	{name: "all at once", cert: "ann", digests: []string{"eve:secret", "bob:secret"}, sasl: [2]string{"ann", "secret"}},
}

// entries are the schemes, each with an id.
var entries = []wire.ACL{
	{Scheme: "world", ID: "anyone"}, {Scheme: "auth"}, {Scheme: "digest", ID: bob}, {Scheme: "ip", ID: "127.0.0.1"}, {Scheme: "ip", ID: "10.0.0.0/8"},
	{Scheme: "sasl", ID: "ann"}, {Scheme: "sasl", ID: "somebody@R"}, {Scheme: "x509", ID: "CN=ann"},
}

// permissions are each alone, none, all, and all but each.
var permissions = []int32{wire.PermRead, wire.PermWrite, wire.PermCreate, wire.PermDelete, wire.PermAdmin, 0, wire.PermAll, 30, 29, 27, 23, 15}

// operations are what a client may try at a znode that has the children a and b.
func operations(path string, acl []wire.ACL) map[string]wire.Op {
	sub := func(ops ...wire.Op) wire.Op { return wire.Op{Code: wire.Multi, Ops: ops} }
	set := wire.Op{Code: wire.SetData, Path: path, Data: []byte("y"), Version: -1}
	return map[string]wire.Op{
		"getData":              {Code: wire.GetData, Path: path, Watch: false},
		"exists":               {Code: wire.Exists, Path: path},
		"getChildren":          {Code: wire.GetChildren, Path: path},
		"getChildren2":         {Code: wire.GetChildren2, Path: path},
		"getACL":               {Code: wire.GetACL, Path: path},
		"getAllChildrenNumber": {Code: wire.GetAllChildrenNumber, Path: path},
		"sync":                 {Code: wire.Sync, Path: path},
		"multiRead":            {Code: wire.MultiRead, Ops: []wire.Op{{Code: wire.GetData, Path: path}, {Code: wire.GetChildren, Path: path}}},
		"setData":              set,
		"setACL":               {Code: wire.SetACL, Path: path, ACL: acl, Version: -1},
		"setACL to auth":       {Code: wire.SetACL, Path: path, ACL: []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}}, Version: 99},
		"create":               {Code: wire.Create, Path: path + "/new1", ACL: open},
		"create2":              {Code: wire.Create2, Path: path + "/new2", ACL: open, Flags: 1},
		"createContainer":      {Code: wire.CreateContainer, Path: path + "/new3", ACL: open, Flags: 4},
		"createTTL":            {Code: wire.CreateTTL, Path: path + "/new4", ACL: open, Flags: 5, TTL: 1 << 30},
		"create sequential":    {Code: wire.Create, Path: path + "/new5-", ACL: open, Flags: 2},
		"delete":               {Code: wire.Delete, Path: path + "/a", Version: -1},
		"multi of a check":     sub(wire.Op{Code: wire.Check, Path: path, Version: -1}),
		"multi of a set":       sub(set),
		"multi of a create":    sub(wire.Op{Code: wire.Create, Path: path + "/new6", ACL: open}),
		"multi of a delete":    sub(wire.Op{Code: wire.Delete, Path: path + "/b", Version: -1}),
		"multi of all":         sub(wire.Op{Code: wire.Check, Path: path, Version: -1}, wire.Op{Code: wire.Create, Path: path + "/new7", ACL: open}, set),
	}
}

// seen is what counts of an answer.
func seen(code wire.Err, r wire.Reply) string {
	var b strings.Builder
	fmt.Fprint(&b, code, " ", len(r.Data), " ", len(r.Children), " ", r.Number, " ", sorted(r.ACL))
	for _, result := range r.Results {
		fmt.Fprint(&b, " ", result.Code, " ", result.HeaderErr, " ", result.Err, " ", len(result.Reply.Data), len(result.Reply.Children))
	}
	return b.String()
}

// sorted puts entries in an order: ZooKeeper keeps the identities of a client in a set.
func sorted(acl []wire.ACL) []string {
	list := make([]string, len(acl))
	for i, a := range acl {
		list[i] = fmt.Sprint(a.Scheme, ":", a.ID, ":", a.Perms)
	}
	slices.Sort(list)
	return list
}

func TestMatrix(t *testing.T) {
	suite.In(t, suite.Compat)
	s := start(t)
	actors := make([]*actor, len(kinds))
	for i, k := range kinds {
		actors[i] = s.join(t, k)
		_, who := actors[i].ask(t, wire.Op{Code: wire.WhoAmI})
		for _, r := range who {
			slices.SortFunc(r.Infos, func(a, b wire.ClientInfo) int { return strings.Compare(a.Scheme+a.User, b.Scheme+b.User) })
		}
		if !reflect.DeepEqual(who[0].Infos, who[1].Infos) {
			t.Errorf("%s is %v at hquorum, %v at ZooKeeper", k.name, who[0].Infos, who[1].Infos)
		}
	}
	super := actors[0]
	asked, refused, differ := 0, 0, 0
	compare := func(a *actor, what string, op wire.Op) wire.Err {
		t.Helper()
		codes, replies := a.ask(t, op)
		asked++
		if codes[1] == wire.NoAuth {
			refused++
		}
		if ours, theirs := seen(codes[0], replies[0]), seen(codes[1], replies[1]); ours != theirs {
			if differ++; differ < 30 {
				t.Errorf("%s, %s: hquorum %s, ZooKeeper %s", a.name, what, ours, theirs)
			}
		}
		return codes[1]
	}
	n := 0
	for _, entry := range entries {
		for _, perms := range permissions {
			entry.Perms = perms
			acl := []wire.ACL{entry}
			for _, a := range actors {
				// What auth stands for depends on who says it.
				n++
				path := fmt.Sprintf("/m%d", n)
				what := fmt.Sprintf("%s:%s:%d", entry.Scheme, entry.ID, perms)
				super.must(t, wire.Op{Code: wire.Create, Path: path, Data: []byte("xx"), ACL: open})
				for _, child := range []string{"/a", "/b"} {
					super.must(t, wire.Op{Code: wire.Create, Path: path + child, ACL: open})
				}
				if compare(a, "setting "+what, wire.Op{Code: wire.SetACL, Path: path, ACL: acl, Version: -1}) != wire.OK {
					continue
				}
				compare(super, "the ACL of "+what, wire.Op{Code: wire.GetACL, Path: path})
				ops := operations(path, acl)
				for _, name := range slices.Sorted(maps.Keys(ops)) {
					compare(a, what+" "+name, ops[name])
				}
			}
		}
	}
	t.Logf("%d answers are compared, %d of them refusals; %d differ", asked, refused, differ)
	if asked < 15000 || refused < 3000 {
		t.Error("that is too few to say anything")
	}
	s.compareTrails(t, 10000)
}
