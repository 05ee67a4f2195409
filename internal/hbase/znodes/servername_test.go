package znodes

import (
	"errors"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// HBase ignores the letter case of server names. It writes the host into data as it was configured, and in lower case
// into the names of znodes.
func TestLetterCase(t *testing.T) {
	name, err := payload.ParseServerName("RS1.Example,16020,7")
	if err != nil || name.String() != "rs1.example,16020,7" {
		t.Errorf("got %+v, %v; want the name in lower case", name, err)
	}
	data := payload.MetaRegionServer{Server: payload.ServerName{Host: "RS1.Example", Port: 16020, StartCode: 7},
		State: payload.RegionOpen}
	if meta, _, err := payload.DecodeMetaRegionServer(data.AppendBody(nil)); err != nil || meta.Server != name {
		t.Errorf("got %+v, %v; want the server %v", meta, err, name)
	}
	if got := (payload.ServerName{Host: "RS1.Example", Port: 16020, StartCode: 7}).String(); got != name.String() {
		t.Errorf("a name with capitals: %s", got)
	}
}

func TestParseQueue(t *testing.T) {
	for _, c := range []struct {
		name string
		want Queue
	}{
		{"1", Queue{Peer: "1"}},
		{"peer_a", Queue{Peer: "peer_a"}},
		{"1-a,16020,17", Queue{"1", []payload.ServerName{{Host: "a", Port: 16020, StartCode: 17}}}},
		{"2-ip-10-46-221-101.ec2.internal,52170,1364333181125", Queue{"2",
			[]payload.ServerName{{Host: "ip-10-46-221-101.ec2.internal", Port: 52170, StartCode: 1364333181125}}}},
		{"2-a-b,1,2-c-d,3,4-e,5,6", Queue{"2", []payload.ServerName{{Host: "a-b", Port: 1, StartCode: 2},
			{Host: "c-d", Port: 3, StartCode: 4}, {Host: "e", Port: 5, StartCode: 6}}}},
		{"2-", Queue{Peer: "2"}},
	} {
		if got, err := ParseQueue(c.name); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, %v; want %+v", c.name, got, err, c.want)
		}
	}
	for _, bad := range []string{"1-a", "1-a,2", "1-a,2,3-b", "1--a,2,x"} {
		if q, err := ParseQueue(bad); !errors.Is(err, payload.ErrServerName) || q.Peer != "1" {
			t.Errorf("%s: got %+v, %v; want peer 1 and ErrServerName", bad, q, err)
		}
	}
}

func TestParseWAL(t *testing.T) {
	s := payload.ServerName{Host: "h.example", Port: 31183, StartCode: 1795257560091}
	for _, c := range []struct {
		name string
		want WAL
	}{
		{"h.example%2C31183%2C1795257560091.1795257565597", WAL{s, "", 1795257565597, ""}},
		{"h.example%2C31183%2C1795257560091.meta.1795257565597.meta", WAL{s, "meta", 1795257565597, "meta"}},
		{"h.example%2C31183%2C1795257560091.regiongroup-0.1795257565597", WAL{s, "regiongroup-0", 1795257565597, ""}},
		{"h.example,31183,1795257560091.1795257565597.syncrep", WAL{s, "", 1795257565597, "syncrep"}},
	} {
		if got, err := ParseWAL(c.name); err != nil || got != c.want {
			t.Errorf("%s: got %+v, %v; want %+v", c.name, got, err, c.want)
		}
	}
	for _, bad := range []string{"", ".", "a", "a.1", "a,1.2", "a%2C1%2C2", "a%2C1%2C2.x.y", "%zz.1"} {
		if w, err := ParseWAL(bad); !errors.Is(err, payload.ErrMalformed) {
			t.Errorf("%q: got %+v, %v; want ErrMalformed", bad, w, err)
		}
	}
}

func TestSplitTaskWAL(t *testing.T) {
	wal, ok := SplitTaskWAL("WALs%2Fa%252C1%252C2-splitting%2Fa%252C1%252C2.3")
	if !ok || wal != "WALs/a%2C1%2C2-splitting/a%2C1%2C2.3" {
		t.Error(wal, ok)
	}
	for _, name := range []string{"RESCAN0000000001", "a%"} {
		if _, ok := SplitTaskWAL(name); ok {
			t.Error(name)
		}
	}
}
