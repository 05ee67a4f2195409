package zkserver

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestOriginsAreThoseOfReadableServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, visitor := withDeparture(t, Config{Noted: underRS})
		want := func(n int) {
			t.Helper()
			var r proto.GetDataResponse
			var got proto.Origins
			visitor.Must(proto.OpGetData, proto.GetDataRequest{Path: proto.OriginsPath}.Append, &r)
			if err := json.Unmarshal(r.Data, &got); err != nil || len(got) != n {
				t.Errorf("got %s, %v; want %d addresses", r.Data, err, n)
			}
			for id, address := range got {
				if address != s.Origins()[id] {
					t.Errorf("got %q for %s; want %q", address, id.Hex(), s.Origins()[id])
				}
			}
		}
		mustCreate(client(t, s), "/no-server", znode.ModeEphemeral)
		want(0)
		mustCreate(client(t, s), "/hbase/rs/a", znode.ModeEphemeral)
		want(1)
		closed := []znode.ACL{{Perms: znode.Admin, ID: znode.Anyone}}
		visitor.Must(proto.OpSetACL, proto.SetACLRequest{Path: "/hbase/rs/a", ACL: closed, Version: -1}.Append,
			&proto.StatResponse{})
		want(0)

		mustCreate(visitor, "/zookeeper/origins", 0)
		if got := visitor.Call(proto.OpCreate, create(proto.OriginsPath, 0)).Err; got == proto.OK {
			t.Errorf("a create of %s = %v; want an error", proto.OriginsPath, got)
		}
	})
}
