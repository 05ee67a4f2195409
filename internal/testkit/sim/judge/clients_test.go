package judge

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

func TestCheckClients(t *testing.T) {
	read := func(zxid int64) []Entry {
		const lengthAndCzxid, restOfStat = 4 + 8, 52
		body := binary.BigEndian.AppendUint64(make([]byte, lengthAndCzxid), uint64(zxid))
		return []Entry{
			{Kind: Sent, Xid: 1, Op: wire.Op{Code: wire.GetData, Path: "/a", Watch: true}},
			{Kind: Got, Frame: wire.Frame{Xid: 1, Zxid: zxid, Body: append(body, make([]byte, restOfStat)...)}},
		}
	}
	changed := []byte("\x00\x00\x00\x03\x00\x00\x00\x03\x00\x00\x00\x02/a")
	event := []Entry{{Kind: Got, Frame: wire.Frame{Xid: wire.XidEvent, Body: changed}}}
	for want, log := range map[string][]Entry{
		"":    slices.Concat(read(1), read(1), event, read(2)),
		"P11": slices.Concat(read(1), read(2), event),
		"P5":  slices.Concat(read(2), event, read(1)),
	} {
		for i := range log {
			log[i].Seq = Seq(i + 1)
		}
		got := ""
		for _, v := range CheckClients(&History{Conns: []*Conn{{Log: log}}}) {
			got += v.Property
		}
		if got != want {
			t.Errorf("got the violations %q; want %q", got, want)
		}
	}
}
