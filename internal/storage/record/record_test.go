package record

import (
	"bytes"
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

var (
	acl   = []znode.ACL{{Perms: znode.Read, ID: znode.ID{Scheme: "digest", ID: "bob:x"}}, {Perms: -1, ID: znode.Anyone}}
	nodes = []Node{
		{},
		{Data: []byte{}, ACL: znode.OpenACL},
		{Data: []byte("data"), ACL: acl, Czxid: 1, Mzxid: 2, Ctime: 3, Mtime: 4, Version: 5, Aversion: -1, Owner: 7},
		{
			Data: []byte{0}, ACL: znode.ReadACL, Czxid: PendingZxid(0), Mzxid: PendingZxid(MaxPosition),
			Owner: znode.ContainerOwner,
		},
		{Czxid: math.MaxInt64, Mzxid: math.MinInt64, Ctime: math.MinInt64, Mtime: math.MaxInt64, Version: math.MinInt32, Aversion: math.MaxInt32, Owner: -1},
	}
	counters = []Counter{{}, {1, 2, 3}, {math.MinInt32, math.MaxInt32, math.MinInt64}}
	sessions = []Session{{}, {Timeout: 90000, Password: [16]byte{1, 15: 2}, Server: "shim-1", Epoch: 3},
		{Timeout: -1, Epoch: math.MinInt64}}
	metas    = []Meta{{}, {Base: 1 << 50, Cluster: math.MaxUint64, Time: 1700000000000}, {Base: -1, Time: -1}}
	clocks   = []Clock{{}, {Time: 1700000000000, Age: math.MaxUint64}, {Time: -1}}
	arrivals = []Arrival{
		{}, {PendingZxid(3), 90000, "10.0.0.1:5000", "shim-1"}, {math.MinInt64, math.MinInt32, "", "s"},
	}
	departures = []Departure{
		{Cause: CauseClosed},
		{CauseDeleted, 1 << 40, 1700000000000, 90000, 1699999999000, 31000, 0, -1, "[::1]:2", "10.0.0.1:5000", "shim-1"},
		{Cause: CauseExpired, Connection: ConnectionEnded},
		{Cause: CauseServerDied, Czxid: math.MinInt64, Left: math.MinInt64, Timeout: math.MinInt32, Heard: math.MaxInt64, Silence: math.MaxInt32, By: math.MinInt64},
	}
)

// codec encodes and decodes one type of record.
type codec[T any] struct {
	append func(T, []byte) []byte
	decode func([]byte) (T, error)
	size   func(T) int // nil if the type has no size function
}

var (
	nodeCodec      = codec[Node]{func(n Node, dst []byte) []byte { return AppendNode(dst, n) }, DecodeNode, NodeSize}
	counterCodec   = codec[Counter]{Counter.Append, DecodeCounter, nil}
	sessionCodec   = codec[Session]{Session.Append, DecodeSession, nil}
	metaCodec      = codec[Meta]{Meta.Append, DecodeMeta, nil}
	clockCodec     = codec[Clock]{Clock.Append, DecodeClock, nil}
	arrivalCodec   = codec[Arrival]{Arrival.Append, DecodeArrival, nil}
	departureCodec = codec[Departure]{Departure.Append, DecodeDeparture, nil}
)

// roundTrip checks that values survive encoding and decoding, and have the size that they report.
func (c codec[T]) roundTrip(t *testing.T, values []T) {
	t.Helper()
	for _, x := range values {
		b := c.append(x, []byte("before"))
		if !bytes.HasPrefix(b, []byte("before")) {
			t.Fatalf("%+v: Append does not append", x)
		}
		b = b[len("before"):]
		if c.size != nil && len(b) != c.size(x) {
			t.Errorf("%+v: size %d, takes %d", x, c.size(x), len(b))
		}
		if y, err := c.decode(b); err != nil || !reflect.DeepEqual(x, y) {
			t.Errorf("%+v became %+v, %v", x, y, err)
		}
		if _, err := c.decode(append([]byte{b[0] + 1}, b[1:]...)); !errors.Is(err, ErrVersion) {
			t.Errorf("%+v: a new version is %v", x, err)
		}
	}
	if _, err := c.decode(nil); !errors.Is(err, ErrCorrupt) {
		t.Errorf("nothing is %v", err)
	}
}

func TestRoundTrip(t *testing.T) {
	nodeCodec.roundTrip(t, nodes)
	counterCodec.roundTrip(t, counters)
	sessionCodec.roundTrip(t, sessions)
	metaCodec.roundTrip(t, metas)
	clockCodec.roundTrip(t, clocks)
	arrivalCodec.roundTrip(t, arrivals)
	departureCodec.roundTrip(t, departures)
}

// TestFormatIsStable pins the stored encoding.
func TestFormatIsStable(t *testing.T) {
	for _, test := range []struct {
		name string
		got  []byte
		want string
	}{
		{"node", AppendNode(nil, Node{Data: []byte("hi"), ACL: znode.OpenACL, Czxid: 1, Mzxid: -1, Ctime: 2, Mtime: 3, Version: 4, Aversion: 5, Owner: 6}),
			"\x01\x03\x02\x01\x04\x06\x08\x0a\x0chi"},
		{"node with an ACL and null data", AppendNode(nil, Node{ACL: []znode.ACL{{Perms: 1, ID: znode.ID{Scheme: "ip", ID: "::"}}}}),
			"\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01\x02\x02ip\x02::"},
		{"counter", Counter{3, 2, -1}.Append(nil), "\x01\x06\x04\x01"},
		{"session", Session{Timeout: 1, Password: [16]byte([]byte("0123456789abcdef")), Server: "s", Epoch: 2}.Append(nil),
			"\x01\x02\x040123456789abcdefs"},
		{"meta", Meta{Base: 1, Cluster: 300, Time: 2}.Append(nil), "\x01\x02\xac\x02\x04"},
		{"clock", Clock{Time: 1, Age: 300}.Append(nil), "\x01\x02\xac\x02"},
		{"arrival", Arrival{1, 2, "a:1", "s"}.Append(nil), "\x01\x02\x04\x03a:1s"},
		{"departure", Departure{CauseExpired, 1, 2, 3, 4, 5, ConnectionOpen, 6, "b", "a:1", "s"}.Append(nil), "\x01\x12\x02\x04\x06\x08\x0a\x0c\x01b\x03a:1s"},
	} {
		if string(test.got) != test.want {
			t.Errorf("%s: %q, want %q", test.name, test.got, test.want)
		}
	}
}

func TestCorruptValuesAreRejected(t *testing.T) {
	node := func(b []byte) error { _, err := DecodeNode(b); return err }
	counter := func(b []byte) error { _, err := DecodeCounter(b); return err }
	session := func(b []byte) error { _, err := DecodeSession(b); return err }
	meta := func(b []byte) error { _, err := DecodeMeta(b); return err }
	arrival := func(b []byte) error { _, err := DecodeArrival(b); return err }
	departure := func(b []byte) error { _, err := DecodeDeparture(b); return err }
	const zeros = "\x00\x00\x00\x00\x00\x00\x00" // a node's numbers
	const tooLong = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"
	for _, test := range []struct {
		name   string
		decode func([]byte) error
		b      string
	}{
		{"node without numbers", node, "\x01\x00"},
		{"unknown flag", node, "\x01\x04" + zeros + "\x00"},
		{"data where there is none", node, "\x01\x00" + zeros + "\x00x"},
		{"padded number", node, "\x01\x02\x80\x00" + zeros[1:]},
		{"number beyond 64 bits", node, "\x01\x02" + tooLong + zeros[1:]},
		{"version beyond 32 bits", node, "\x01\x02\x00\x00\x00\x00\x80\x80\x80\x80\x20\x00\x00"},
		{"open ACL spelled out", node, "\x01\x00" + zeros + "\x01\x3e\x05world\x06anyone"},
		{"more ACL entries than bytes", node, "\x01\x00" + zeros + "\x7f\x00\x00\x00"},
		{"ACL id longer than what is left", node, "\x01\x00" + zeros + "\x01\x00\x00\x05ab"},
		{"short counter", counter, "\x01\x00\x00"},
		{"long counter", counter, "\x01\x00\x00\x00\x00"},
		{"short password", session, "\x01\x00\x000123456789abcde"},
		{"short meta", meta, "\x01\x00\x00"},
		{"long meta", meta, "\x01\x00\x00\x00\x00"},
		{"arrival without numbers", arrival, "\x01\x00"},
		{"arrival with a longer address than what is left", arrival, "\x01\x00\x00\x05ab"},
		{"timeout beyond 32 bits", arrival, "\x01\x00\x80\x80\x80\x80\x20\x00"},
		{"departure without a cause", departure, "\x01"},
		{"departure of cause 0", departure, "\x01\x00" + zeros[:6] + "\x00\x00"},
		{"departure of an unknown cause", departure, "\x01\x06" + zeros[:6] + "\x00\x00"},
		{"departure without addresses", departure, "\x01\x01" + zeros[:6]},
		{"departure with a padded number", departure, "\x01\x01\x80\x00" + zeros[:5] + "\x00\x00"},
	} {
		if err := test.decode([]byte(test.b)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %v", test.name, err)
		}
	}
}

func TestDataAliasesOnlyItself(t *testing.T) {
	b := AppendNode(make([]byte, 0, 64), Node{Data: []byte("data")})
	n, err := DecodeNode(b)
	if err != nil || cap(n.Data) != len(n.Data) {
		t.Errorf("capacity %d of %q, %v", cap(n.Data), n.Data, err)
	}
}

func TestBuiltInZnodesFormATree(t *testing.T) {
	born := map[znode.Path]bool{}
	children := map[znode.Path]int32{}
	for _, b := range BuiltIn() {
		if b.Path != znode.Root {
			if !born[b.Path.Parent()] {
				t.Errorf("%s comes before its parent", b.Path)
			}
			children[b.Path.Parent()]++
		}
		born[b.Path] = true
		if !b.Path.Special() || b.Node.Data == nil || len(b.Node.ACL) == 0 {
			t.Errorf("%+v", b)
		}
	}
	for _, b := range BuiltIn() {
		if (b.Counter != nil) != (children[b.Path] > 0) || b.Counter != nil && *b.Counter != (Counter{Children: children[b.Path]}) {
			t.Errorf("%s has %d children and counter %+v", b.Path, children[b.Path], b.Counter)
		}
	}
	if len(born) != 4 {
		t.Errorf("born: %v", born)
	}
}

// fuzz checks that any input that decodes encodes to the same bytes again, and that any other input yields
// one of the two errors and no value.
func (c codec[T]) fuzz(f *testing.F, seeds []T) {
	f.Add([]byte{})
	f.Add([]byte{version})
	f.Add([]byte{Format})
	f.Add([]byte(strings.Repeat("\x01", 40)))
	for _, x := range seeds {
		f.Add(c.append(x, nil))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		x, err := c.decode(b)
		if err != nil {
			var zero T
			if !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrVersion) || !reflect.DeepEqual(x, zero) {
				t.Errorf("%+v, %v", x, err)
			}
			return
		}
		if again := c.append(x, nil); !bytes.Equal(again, b) {
			t.Errorf("%x became %+v and %x", b, x, again)
		}
		if c.size != nil && c.size(x) != len(b) {
			t.Errorf("%x became %+v, size %d", b, x, c.size(x))
		}
	})
}

func FuzzNode(f *testing.F)      { nodeCodec.fuzz(f, nodes) }
func FuzzCounter(f *testing.F)   { counterCodec.fuzz(f, counters) }
func FuzzSession(f *testing.F)   { sessionCodec.fuzz(f, sessions) }
func FuzzMeta(f *testing.F)      { metaCodec.fuzz(f, metas) }
func FuzzClock(f *testing.F)     { clockCodec.fuzz(f, clocks) }
func FuzzArrival(f *testing.F)   { arrivalCodec.fuzz(f, arrivals) }
func FuzzDeparture(f *testing.F) { departureCodec.fuzz(f, departures) }
