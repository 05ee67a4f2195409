package relay

import (
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

var acl = []znode.ACL{{Perms: znode.Read, ID: znode.ID{Scheme: "digest", ID: "a:b"}}, {Perms: znode.All, ID: znode.Anyone}}

var ops = []tree.Op{
	tree.Create{Path: "/ä", Data: []byte{}, ACL: acl, Mode: 5, TTL: 7, Kind: tree.KindTTL},
	tree.Create{Path: "/a", ACL: znode.OpenACL},
	tree.Delete{Path: "/a", Version: -1}, tree.SetData{Path: "/a", Data: []byte("x"), Version: 3}, tree.SetData{Path: "/a"},
	tree.SetACL{Path: "", ACL: acl, Version: 1}, tree.Check{Path: "/c", Version: 2}, tree.DeleteContainer{Path: "/d"},
	tree.Multi{Ops: []tree.Op{tree.Check{Path: "/c"}, nil, tree.Delete{Path: "/e"}}}, tree.Multi{Ops: []tree.Op{}},
	tree.OpenSession{ID: 3, Session: record.Session{Timeout: 1, Password: [16]byte{1}, Server: "s", Epoch: 4}},
	tree.MoveSession{ID: 3, Shim: "s", Timeout: 9}, tree.CloseSession{ID: 3, Expired: true, Connected: true, Address: "h:1", Heard: 2, Silence: 3},
	tree.OpenSession{ID: 3, Session: record.Session{InProcess: true}}, tree.NoOp{},
	tree.DeleteEphemerals{End: tree.CloseSession{ID: 3, Orphaned: true, Address: "h:1"}, Most: 7},
	tree.SetArrival{Ephemeral: record.Ephemeral{Session: 1, Since: 2, Path: "/a"}, Arrival: record.Arrival{Address: "h:1", Server: "s"}},
	tree.ForgetDepartures{Znodes: []record.Ephemeral{{Session: 1, Since: 2, Path: "/a"}, {Path: "/b"}}},
}

func TestRequestsSurviveEncoding(t *testing.T) {
	for i, op := range ops {
		want := tree.Request{ForwardedBy: record.Forwarder{Number: 9}, Session: 1, Epoch: 2, From: "h:1", Now: 3, Op: op, Internal: i%2 == 0}
		if !want.Internal {
			want.Identity = auth.ForwardedIdentity([]znode.ID{{Scheme: "ip", ID: "::1"}, {Scheme: "super"}}, byte(i%3))
		}
		b := appendRequest(nil, &want)
		cur := jute.NewCursor(b)
		if got := decodeRequest(&cur); !cur.Done() || !reflect.DeepEqual(got, want) {
			t.Errorf("%T: got %+v, want %+v, %v", op, got, want, cur.Err())
		}
		if len(b) < minRequestBytes {
			t.Errorf("%T takes %d bytes", op, len(b))
		}
		for n := range b { // every truncation is an error, never a panic
			cur := jute.NewCursor(b[:n:n])
			if decodeRequest(&cur); cur.Err() == nil {
				t.Errorf("%T: %d of %d bytes are enough", op, n, len(b))
			}
		}
	}
	bare := tree.Request{Op: tree.Check{}} // no identity, and not internal
	cur := jute.NewCursor(appendRequest(nil, &bare))
	if decodeRequest(&cur); cur.Err() == nil {
		t.Error("a client's request of nobody is taken")
	}
}

func FuzzDecode(f *testing.F) {
	for _, op := range ops {
		f.Add(appendRequest(nil, &tree.Request{Internal: true, Op: op}))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		cur := jute.NewCursor(b)
		r := decodeRequest(&cur)
		if cur.Done() && r.Op == nil {
			t.Error("a request for nothing")
		}
	})
}
