package record

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

var (
	heads = []Head{
		{},
		{Zxid: 7, Term: 5, Number: 3, Writer: Writer{ID: "A", Address: "10.0.0.1:7000"}},
		{Zxid: math.MaxInt64, Term: math.MinInt64, Number: math.MaxUint64},
	}
	// changes has every kind of Change, both empty and with all fields set.
	changes = []Change{
		{Kind: ZnodeCreated, ACL: znode.OpenACL},
		{Kind: ZnodeCreated, Path: "/hbase", Data: []byte{}, ACL: acl, Owner: math.MinInt64},
		{Kind: ZnodeCreated, Path: "/hbase/rs", Data: []byte("data"), ACL: znode.ReadACL, Owner: 7},
		{Kind: ZnodeCreated, Path: "/hbase/rs", Data: make([]byte, 300)},
		{Kind: ZnodeDeleted},
		{Kind: ZnodeDeleted, Path: "/hbase/rs/host"},
		{Kind: ZnodeDeleted, Path: "/hbase/rs"},
		{Kind: DataSet, Path: "/hbase"},
		{Kind: DataSet, Path: "/hbase", Data: []byte("x")},
		{Kind: ACLSet, Path: "/h", ACL: acl},
		{Kind: ACLSet, Path: "/i", ACL: znode.OpenACL},
		{Kind: SessionSet, ID: 1, Session: &sessions[0]},
		{Kind: SessionSet, ID: math.MinInt64, Session: &Session{Timeout: math.MinInt32, Epoch: math.MinInt64, Server: "s", InProcess: true, Client: Client{"a:1", "digest:joe"}}},
		{Kind: SessionEnded, ID: -1},
		{Kind: ArrivalSet, Arrival: &arrivals[0]},
		{Kind: ArrivalSet, ID: math.MinInt64, Since: math.MinInt64, Path: "/hbase/master", Arrival: &arrivals[2]},
		{Kind: DepartureSet, ID: 1, Since: 2, Path: "/hbase/rs/" + znode.Path(strings.Repeat("host", 100)), Departure: &departures[1]},
		{Kind: DepartureSet, ID: math.MinInt64, Since: math.MinInt64, Departure: &departures[3]},
		{Kind: DepartureForgotten, ID: 1, Since: 2, Path: "/hbase/rs/host"},
	}
	records = []*Record{
		{Txns: []Txn{{Changes: []Change{}}}},
		{Head: heads[1], Before: 4, Txns: []Txn{
			{Session: 1, Time: 1700000000000, Changes: changes[:5]},
			{Session: 1, Time: 1700000000001, Changes: changes[5:9]},
			{Time: -1, ForwardedBy: Forwarder{Server: "B", Number: 1}, Changes: changes[9:]},
			{Session: -1, Time: math.MaxInt64, ForwardedBy: Forwarder{Server: "C"}, Error: 255},
			{Session: -1, Time: math.MinInt64, ForwardedBy: Forwarder{Server: "B", Number: math.MaxUint64}, Error: 1, Errors: []byte{0, 1, 12}},
		}},
	}
)

var (
	headCodec   = codec[Head]{Head.Append, DecodeHead, nil}
	recordCodec = codec[*Record]{(*Record).Append, DecodeRecord, nil}
)

func TestLogRoundTrip(t *testing.T) {
	headCodec.roundTrip(t, heads)
	recordCodec.roundTrip(t, records)
}

func FuzzHead(f *testing.F)   { headCodec.fuzz(f, heads) }
func FuzzRecord(f *testing.F) { recordCodec.fuzz(f, records) }

func TestFirstCountsBackFromTheLastZxid(t *testing.T) {
	r := Record{Head: Head{Zxid: 9}, Txns: make([]Txn, 3)}
	if r.First() != 7 {
		t.Errorf("the first of three up to 9 is %d", r.First())
	}
}

// TestChangeSize checks that Size is an upper bound, whichever change comes before.
func TestChangeSize(t *testing.T) {
	var after coder
	for i := range changes {
		c := &changes[i]
		if alone := len((&coder{}).change(nil, c)); alone > c.Size() {
			t.Errorf("%+v takes %d bytes, size %d", *c, alone, c.Size())
		}
		if n := len(after.change(nil, c)); n > c.Size() {
			t.Errorf("%+v takes %d bytes after others, size %d", *c, n, c.Size())
		}
	}
}

// TestRecordsAliasNothing checks that a decoded record is unaffected when its input buffer is reused.
func TestRecordsAliasNothing(t *testing.T) {
	b := records[1].Append(nil)
	r, err := DecodeRecord(b)
	if err != nil {
		t.Fatal(err)
	}
	for i := range b {
		b[i] = 'x'
	}
	if !reflect.DeepEqual(r, records[1]) {
		t.Errorf("it has become %+v", r)
	}
}

// TestLogFormat pins the stored encoding.
func TestLogFormat(t *testing.T) {
	const head = "\x02\x07\x05\x03\x01A\x03b:1"
	h := Head{Zxid: 7, Term: 5, Number: 3, Writer: Writer{ID: "A", Address: "b:1"}}
	if got := string(h.Append(nil)); got != head {
		t.Errorf("head: %q, want %q", got, head)
	}
	r := Record{Head: h, Before: 4, Txns: []Txn{
		{Session: 1, Time: 2, Changes: []Change{
			{Kind: ZnodeCreated, Path: "/a", Data: []byte("hi"), ACL: znode.OpenACL, Owner: 1},
			{Kind: DataSet, Path: "/ab"},
			{Kind: ACLSet, Path: "/b", ACL: []znode.ACL{{Perms: 1, ID: znode.ID{Scheme: "ip", ID: "::"}}}},
			{Kind: ZnodeDeleted, Path: "/b"},
		}},
		{Session: 1, Time: 3, ForwardedBy: Forwarder{"B", 9}, Error: 2, Errors: []byte{0, 2}},
		{Time: 3, ForwardedBy: Forwarder{"B", 10}, Changes: []Change{
			{Kind: SessionSet, ID: 1, Session: &Session{Timeout: 1, Password: [16]byte([]byte("0123456789abcdef")), Server: "s", Epoch: 2, InProcess: true}},
			{Kind: SessionEnded, ID: 1},
			{Kind: ArrivalSet, ID: 1, Since: 2, Path: "/c", Arrival: &Arrival{1, 2, "a:1", "s"}},
			{Kind: DepartureSet, ID: 1, Since: 2, Path: "/c", Departure: &Departure{Cause: CauseClosed}},
			{Kind: DepartureForgotten, ID: 1, Since: 2, Path: "/c"},
		}},
	}}
	want := head + "\x04\x03" +
		"\x01\x04\x02\x04" +
		"\x01\x00\x02/a\x02\x00\x03hi" +
		"\x03\x02\x01b\x00" +
		"\x04\x01\x01b\x01\x01\x02\x02ip\x02::" +
		"\x02\x02\x00" +
		"\x06\x02\x00\x01B\x09\x02\x02\x00\x02" +
		"\x03\x00\x00\x00\x0a\x05" +
		"\x05\x02\x01\x14\x01\x02\x040123456789abcdefs" +
		"\x06\x02" +
		"\x07\x02\x04\x01\x01c\x08\x01\x02\x04\x03a:1s" +
		"\x08\x02\x04\x02\x00\x0a\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00" +
		"\x09\x02\x04\x02\x00"
	if got := string(r.Append(nil)); got != want {
		t.Errorf("record:\n%q, want\n%q", got, want)
	}
}

func TestCorruptRecords(t *testing.T) {
	const (
		head    = "\x02\x00\x00\x00\x00\x00"
		one     = head + "\x00\x01"    // a record of one transaction
		change  = one + "\x00\x00\x01" // which has one change
		changes = one + "\x00\x00\x02"
	)
	for name, b := range map[string]string{
		"no transaction":                    head + "\x00\x00",
		"a transaction less than it says":   head + "\x00\x02\x00\x00\x00",
		"more after it":                     one + "\x00\x00\x00\x00",
		"an unknown flag":                   one + "\x08\x00\x00",
		"the same session again":            one + "\x01\x00\x00\x00",
		"an asker without a name":           one + "\x02\x00\x00\x00\x00\x00",
		"an asker that was not named":       one + "\x02\x00\x01\x01A\x00\x00",
		"an asker named twice":              head + "\x00\x02" + "\x02\x00\x00\x01A\x00\x00" + "\x02\x00\x01\x01A\x00\x00",
		"a failure without an error":        one + "\x04\x00\x00\x00",
		"fewer errors than it says":         one + "\x04\x00\x01\x02\x00",
		"a change less than it says":        changes + "\x06\x00",
		"more changes than bytes":           one + "\x00\x00\x7f\x06\x00",
		"change 0":                          change + "\x00\x00",
		"an unknown change":                 change + "\x0a\x00",
		"a path that shares too much":       change + "\x02\x01\x01a",
		"a path that shares less than all":  changes + "\x02\x00\x02/a" + "\x02\x00\x02/b",
		"a path that is the one before":     changes + "\x02\x00\x02/a" + "\x02\x00\x02/a",
		"a path beyond the end":             change + "\x02\x00\x02/",
		"data beyond the end":               change + "\x03\x00\x00\x03x",
		"an open ACL spelled out":           change + "\x04\x00\x00\x01\x01\x3e\x05world\x06anyone",
		"an unknown ACL":                    change + "\x04\x00\x00\x02",
		"a session that is inside by 2":     change + "\x05\x00\x02\x13\x01\x00\x000123456789abcdef",
		"a session of another version":      change + "\x05\x00\x00\x13\x02\x00\x000123456789abcdef",
		"a session that is shorter":         change + "\x05\x00\x00\x12\x01\x00\x000123456789abcde",
		"an arrival that is shorter":        change + "\x07\x00\x00\x00\x00\x01\x01\x00",
		"a departure without a known cause": change + "\x08\x00\x00\x00\x00\x0a\x01\x06\x00\x00\x00\x00\x00\x00\x00\x00",
	} {
		if r, err := DecodeRecord([]byte(b)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %+v, %v", name, r, err)
		}
	}
	for name, b := range map[string]string{"short": head[:5], "long": head + "\x00"} {
		if h, err := DecodeHead([]byte(b)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("a %s head: %+v, %v", name, h, err)
		}
	}
}
