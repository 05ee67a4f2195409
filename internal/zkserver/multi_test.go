package zkserver

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestOnlyHBaseServersMaySendALongMulti(t *testing.T) {
	const half = 512 << 10
	for name, c := range map[string]struct {
		maxBuffer, storeBytes int
		stranger, single      bool
		znodes, bytes         int
		refusal               string
	}{
		"a region server":   {storeBytes: 8 << 20, znodes: 7, bytes: half},
		"beyond the limit":  {storeBytes: 8 << 20, znodes: 8, bytes: half, refusal: "at most 4194304"},
		"a small store":     {storeBytes: 2 << 20, znodes: 4, bytes: half, refusal: "at most 1834966"},
		"another client":    {stranger: true, znodes: 3, bytes: half, refusal: "at most 1048575"},
		"an explicit limit": {maxBuffer: 0xfffff, znodes: 3, bytes: half, refusal: "at most 1048575"},
		"a large znode":     {znodes: 1, bytes: 2 * half, refusal: "at most 1048575 for one znode"},
		"no multi":          {single: true, znodes: 1, bytes: 2 * half, refusal: "at most 1048575"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				shared := memstore.NewServer(memstore.Options{Limits: store.Limits{Bytes: c.storeBytes}})
				q, change := &trio{t: t, store: shared, ports: &ports{}}, func(o *Config) { o.MaxBuffer = c.maxBuffer }
				q.a, q.b, q.c = q.open("a", change), q.open("b", change), q.open("c", change)
				sender := createRS(t, q.a)
				if !c.stranger {
					sender = q.start(q.a, 2).client
				}
				var multi proto.MultiRequest
				for i := range c.znodes {
					multi.Ops = append(multi.Ops, proto.MultiOp{Type: proto.OpCreate, Request: proto.CreateRequest{
						Path: znode.Path(fmt.Sprint("/n", i)), Data: make([]byte, c.bytes), ACL: znode.OpenACL,
					}})
				}
				if c.single {
					sender.Send(proto.OpCreate, multi.Ops[0].Request.Append)
				} else {
					sender.Send(proto.OpMulti, multi.Append)
				}
				time.Sleep(time.Second)
				why := ""
				for _, r := range q.a.Traffic().Rejections {
					why += r.Why
				}
				if done := node(q.c, "/n0") != nil; done != (c.refusal == "") || !strings.HasSuffix(why, c.refusal) {
					t.Fatalf("got done %t, and the refusal %q; want the refusal %q", done, why, c.refusal)
				}
				if c.refusal == "" { // the usual limit applies again
					sender.Recv()
					exists(sender, "/n0")
					sender.Send(proto.OpSetData, proto.SetDataRequest{Path: "/n0", Data: make([]byte, 2*half)}.Append)
				}
				sender.Closed()
			})
		})
	}
}
