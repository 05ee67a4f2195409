package datatree

import (
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestEncodedTxnDecodesToTheSame(t *testing.T) {
	ttl, _ := znode.TTLOwner(5000)
	closed := []znode.ACL{{Perms: 1, ID: znode.ID{Scheme: "digest", ID: "joe:x"}}}
	password := proto.Password(7)
	create := func(path znode.Path, owner znode.Owner) record.Change {
		return record.Change{Kind: record.ZnodeCreated, Path: path, Data: []byte("x"), ACL: znode.OpenACL, Owner: owner}
	}
	set := record.Change{Kind: record.DataSet, Path: "/a"}
	for op, changes := range map[proto.OpCode][]record.Change{
		proto.OpError:           {{Kind: record.ArrivalSet}},
		proto.OpCreate:          {create("/a", 7)},
		proto.OpCreateContainer: {create("/a", znode.ContainerOwner)},
		proto.OpCreateTTL:       {create("/a", ttl)},
		proto.OpDelete:          {{Kind: record.ZnodeDeleted, Path: "/a"}},
		proto.OpSetData:         {set},
		proto.OpSetACL:          {{Kind: record.ACLSet, Path: "/a", ACL: closed}},
		proto.OpCreateSession: {{Kind: record.SessionSet, ID: 7,
			Session: &record.Session{Timeout: 30_000, Password: password}}},
		proto.OpCloseSession: {{Kind: record.ZnodeDeleted, Path: "/a"}, {Kind: record.SessionEnded, ID: 7}},
		proto.OpMulti:        {create("/b", 0), set, {Kind: record.ZnodeDeleted, Path: "/c"}},
	} {
		want := &Txn{Session: 7, Request: 1, Zxid: 9, Time: 1000}
		if op != proto.OpCloseSession {
			want.Clients = map[znode.SessionID]record.Client{7: {Address: "a:1", User: "digest:joe"}, 8: {}}
		}
		for i, c := range changes {
			number := int32(i + 3)
			if c.Kind == record.ZnodeDeleted || c.Kind == record.SessionSet || c.Kind == record.SessionEnded {
				number = 0
			}
			want.Add(c, number)
		}
		got, err := Decode(want.Append(nil))
		if err != nil || want.Op != op {
			t.Errorf("%v: %v, %v", op, want.Op, err)
			continue
		}
		for i := range got.steps {
			got.steps[i].adjust = false // Decode sets it for OpCreate, and Add does not
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%v:\n%+v\n%+v", op, got, want)
		}
	}
}
