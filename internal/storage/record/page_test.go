package record

import (
	"cmp"
	"errors"
	"math"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

var pages = []*Page{
	{},
	{At: 7, From: "/hbase", To: "s", Items: []Item{
		{Change: Change{Path: "/hbase"}, Node: &nodes[2], Creates: 3, Pzxid: 9},
		{Change: Change{Path: "/hbase/rs"}, Node: &nodes[1], Creates: math.MinInt32, Pzxid: math.MinInt64},
		{Change: Change{Path: "/hbase-2"}, Node: &nodes[4], Creates: math.MaxInt32, Pzxid: math.MaxInt64},
	}},
	{At: math.MaxInt64, From: "s", Items: []Item{
		{Change: Change{Kind: SessionSet, ID: 1, Session: &sessions[1]}},
		{Change: Change{Kind: SessionSet, ID: math.MinInt64, Session: &Session{Timeout: math.MinInt32, Epoch: math.MaxInt64, InProcess: true, Client: Client{User: "digest:joe"}}}},
		{Change: Change{Kind: ArrivalSet, ID: 1, Since: 2, Path: "/hbase/rs/host", Arrival: &arrivals[1]}},
		{Change: Change{Kind: DepartureSet, ID: math.MinInt64, Since: math.MinInt64, Path: "/hbase/rs/host", Departure: &departures[3]}},
	}},
}

var pageCodec = codec[*Page]{(*Page).Append, decodePage, nil}

// decodePage decodes the head and the items.
func decodePage(b []byte) (*Page, error) {
	p, err := DecodePageHead(b)
	if err == nil {
		err = DecodePage(b, func(i *Item) { p.Items = append(p.Items, *i) })
	}
	if err != nil {
		return nil, err
	}
	return &p, nil
}

func TestPageRoundTrip(t *testing.T) { pageCodec.roundTrip(t, pages) }

func FuzzPage(f *testing.F) { pageCodec.fuzz(f, pages) }

func TestItemSize(t *testing.T) {
	for _, p := range pages {
		for i := range p.Items {
			item := &p.Items[i]
			if n := len((&coder{}).item(nil, item)); n > item.Size() {
				t.Errorf("%+v takes %d bytes, size %d", *item, n, item.Size())
			}
		}
	}
}

// TestPageFormat pins the stored encoding.
func TestPageFormat(t *testing.T) {
	p := Page{At: 7, From: "/a", To: "s", Items: []Item{
		{Change: Change{Path: "/a"}, Node: &Node{Data: []byte("hi"), ACL: znode.OpenACL}, Creates: 1, Pzxid: 2},
		{Change: Change{Kind: SessionSet, ID: 1, Session: &Session{Password: [16]byte([]byte("0123456789abcdef"))}}},
		{Change: Change{Kind: ArrivalSet, ID: 1, Since: 2, Path: "/a", Arrival: &Arrival{1, 2, "a:1", "s"}}},
		{Change: Change{Kind: DepartureSet, ID: 1, Since: 2, Path: "/b", Departure: &Departure{Cause: CauseClosed}}},
	}}
	const want = "\x02\x07\x02/a\x01s" +
		"\x01\x00\x02/a\x02\x04\x0b\x01\x03\x00\x00\x00\x00\x00\x00\x00hi" +
		"\x02\x02\x00\x13\x01\x00\x000123456789abcdef" +
		"\x03\x02\x04\x02\x00\x08\x01\x02\x04\x03a:1s" +
		"\x04\x02\x04\x01\x01b\x0a\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00"
	if got := string(p.Append(nil)); got != want {
		t.Errorf("%q, want\n%q", got, want)
	}
}

func TestCorruptPages(t *testing.T) {
	const head = "\x02\x00\x00\x00"
	for name, b := range map[string]string{
		"half a head":            head[:3],
		"a longer place":         "\x02\x00\x02/",
		"item 0":                 head + "\x00",
		"an unknown item":        head + "\x05",
		"a znode that is short":  head + "\x01\x00\x01/\x00\x00\x02\x01\x00",
		"more creates than fit":  head + "\x01\x00\x01/\x80\x80\x80\x80\x20\x00\x09\x01\x02\x00\x00\x00\x00\x00\x00\x00",
		"a session cut off":      head + "\x02\x00\x00\x13",
		"an arrival without one": head + "\x03\x00\x00\x00\x00\x00",
	} {
		if p, err := decodePage([]byte(b)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
}

// TestPositionsSortDepthFirst checks that a znode sorts after its parent and before its parent's next sibling, whatever
// its name.
func TestPositionsSortDepthFirst(t *testing.T) {
	places := []Position{
		"", PositionOf("/"), PositionOf("/a"), PositionOf("/a/ "), PositionOf("/a/b"), PositionOf("/a/b/c"), PositionOf("/a/b-c"), PositionOf("/a b"), PositionOf("/a-b"),
		PositionOf("/a-b/c"), PositionOf("/aa"), PositionOf("/b"), PositionOf("/é"), PositionOfSession(0), PositionOfSession(10), PositionOfSession(-1),
		PositionOfEphemeral(Ephemeral{Session: 1, Since: 5, Path: "/b"}), PositionOfEphemeral(Ephemeral{Session: 1, Since: 10, Path: "/a"}),
		PositionOfEphemeral(Ephemeral{Session: 1, Since: 10, Path: "/a/b"}), PositionOfEphemeral(Ephemeral{Session: 1, Since: 10, Path: "/a-b"}), PositionOfEphemeral(Ephemeral{Session: 2, Path: "/"}),
	}
	for i, p := range places {
		for j, q := range places {
			if got := p.Compare(q); cmp.Compare(got, 0) != cmp.Compare(i, j) {
				t.Errorf("%q and %q: %d", p, q, got)
			}
		}
		if p.Znode() != (i < 13) {
			t.Errorf("%q is that of a znode: %v", p, p.Znode())
		}
	}
	for _, p := range pages {
		for i := range p.Items {
			if i > 0 && p.Items[i-1].Position().Compare(p.Items[i].Position()) >= 0 {
				t.Errorf("%q is not after %q", p.Items[i].Position(), p.Items[i-1].Position())
			}
		}
	}
}
