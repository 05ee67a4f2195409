package conn_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

func digest(user string) func([]byte) []byte {
	return proto.AuthPacket{Scheme: "digest", Auth: []byte(user)}.Append
}

func TestPermissions(t *testing.T) {
	// "super:x"
	run(t, zkserver.Config{SuperDigest: "super:eXJov8znpQ4dl1Mi6FnyKh1mSgw="}, func(r *rig) {
		owner, other := r.client(), r.client()
		if f := owner.Call(proto.OpAuth, digest("u:p")); f.Err != proto.OK || f.Zxid != 0 || len(f.Body) > 0 {
			t.Fatalf("auth: %+v", f)
		}
		acl := []znode.ACL{
			{Perms: znode.All, ID: znode.ID{Scheme: "auth"}},
			{Perms: znode.Read, ID: znode.ID{Scheme: "ip", ID: "10.0.0.0/8"}},
		}
		owner.Must(proto.OpCreate, proto.CreateRequest{Path: "/s", Data: []byte("x"), ACL: acl}.Append, &proto.CreateResponse{})
		owner.Must(proto.OpGetData, get("/s", false), &proto.GetDataResponse{})
		for name, test := range map[string]struct {
			op   proto.OpCode
			body func([]byte) []byte
		}{
			"getData":              {proto.OpGetData, get("/s", true)},
			"exists":               {proto.OpExists, proto.ExistsRequest{Path: "/s", Watch: true}.Append},
			"getChildren":          {proto.OpGetChildren, proto.GetChildrenRequest{Path: "/s"}.Append},
			"getChildren2":         {proto.OpGetChildren2, proto.GetChildrenRequest{Path: "/s"}.Append},
			"getAllChildrenNumber": {proto.OpGetAllChildrenNumber, proto.GetACLRequest{Path: "/s"}.Append},
			"getACL":               {proto.OpGetACL, proto.GetACLRequest{Path: "/s"}.Append},
			"setData":              {proto.OpSetData, proto.SetDataRequest{Path: "/s", Version: -1}.Append},
			"setACL":               {proto.OpSetACL, proto.SetACLRequest{Path: "/s", ACL: znode.OpenACL, Version: -1}.Append},
			"create":               {proto.OpCreate, create("/s/x", "", 0)},
		} {
			if f := other.Call(test.op, test.body); f.Err != proto.NoAuth {
				t.Errorf("%s: %v", name, f.Err)
			}
		}
		// The watch that exists was refused is not there.
		set(owner, "/s", "y")
		other.Must(proto.OpAuth, digest("super:x"), nil)
		other.Must(proto.OpGetData, get("/s", false), &proto.GetDataResponse{})
	})
}

// CVE-2019-0201: getACL tells the digests of passwords to anybody. Here it needs READ
// or ADMIN, only ADMIN shows digests, and neither refusals nor logs have them.
func TestGetACLMasksDigests(t *testing.T) {
	const hash = "u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=" // of u:p
	var log bytes.Buffer
	run(t, zkserver.Config{Log: zerolog.New(zerolog.SyncWriter(&log)).Level(zerolog.TraceLevel)}, func(r *rig) {
		owner, other := r.client(), r.client()
		owner.Must(proto.OpAuth, digest("u:p"), nil)
		auth := func(perms znode.Perms) znode.ACL { return znode.ACL{Perms: perms, ID: znode.ID{Scheme: "auth"}} }
		anyone := func(perms znode.Perms) znode.ACL { return znode.ACL{Perms: perms, ID: znode.Anyone} }
		look := func(c *conntest.Client, p znode.Path) (string, conntest.Frame) {
			f := c.Call(proto.OpGetACL, proto.GetACLRequest{Path: p}.Append)
			var answer proto.GetACLResponse
			if f.Err != proto.OK {
				return f.Err.String(), f
			}
			f.Decode(t, &answer)
			return answer.ACL[0].ID.ID, f
		}
		for _, c := range []struct {
			path         znode.Path
			acl          []znode.ACL
			mine, theirs string // what the owner and another see
		}{
			{"/read", []znode.ACL{auth(znode.Admin | znode.Write), anyone(znode.Read)}, hash, "u:x"},
			{"/admin", []znode.ACL{auth(znode.Read), anyone(znode.Admin)}, hash, hash},
			{"/both-read", []znode.ACL{auth(znode.Read), anyone(znode.Read)}, "u:x", "u:x"},
			{"/closed", []znode.ACL{auth(znode.All)}, hash, proto.NoAuth.String()},
			{"/writable", []znode.ACL{auth(znode.All), anyone(znode.Write | znode.Create | znode.Delete)}, hash, proto.NoAuth.String()},
		} {
			owner.Must(proto.OpCreate, proto.CreateRequest{Path: c.path, ACL: c.acl}.Append, &proto.CreateResponse{})
			if got, _ := look(owner, c.path); got != c.mine {
				t.Errorf("%s: the owner sees %s, want %s", c.path, got, c.mine)
			}
			got, f := look(other, c.path)
			if got != c.theirs {
				t.Errorf("%s: another sees %s, want %s", c.path, got, c.theirs)
			}
			if c.theirs != hash && bytes.Contains(f.Body, []byte(hash[2:])) || f.Err != proto.OK && len(f.Body) > 0 {
				t.Errorf("%s: another is sent %q", c.path, f.Body)
			}
		}
		if f := other.Call(proto.OpSetACL, proto.SetACLRequest{Path: "/closed", ACL: znode.OpenACL, Version: -1}.Append); f.Err != proto.NoAuth || len(f.Body) > 0 {
			t.Errorf("setACL: %+v", f)
		}
		other.Call(proto.OpAuth, proto.AuthPacket{Scheme: "nosuch", Auth: []byte(hash)}.Append) // refused, and told in the log
		other.Closed()
	})
	if told := log.String(); !strings.Contains(told, "refused") || strings.Contains(told, hash[2:]) {
		t.Errorf("the log:\n%s", told)
	}
}

func TestWhoAmI(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c := r.client()
		c.Must(proto.OpAuth, digest("u:p"), nil)
		var who proto.WhoAmIResponse
		c.Must(proto.OpWhoAmI, nil, &who)
		if want := []znode.ID{{Scheme: "ip", ID: "127.0.0.1"}, {Scheme: "digest", ID: "u"}}; !slices.Equal(who.Clients, want) {
			t.Errorf("clients %v", who.Clients)
		}
	})
}

func TestAuthRefused(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c := r.client()
		if f := c.Call(proto.OpAuth, proto.AuthPacket{Scheme: "kerberos"}.Append); f.Err != proto.AuthFailed || f.Zxid != 0 {
			t.Errorf("auth: %+v", f)
		}
		c.Closed()
	})
}
