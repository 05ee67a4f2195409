package record

import (
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

func TestKeysAreBuiltAndParsed(t *testing.T) {
	for _, test := range []struct {
		key  string
		kind Kind
		path znode.Path
		id   znode.SessionID
	}{
		{NodeKey(znode.Root), KindNode, "/", 0},
		{NodeKey("/hbase/master"), KindNode, "/hbase/master", 0},
		{CounterKey(znode.Root), KindCounter, "/", 0},
		{CounterKey("/hbase"), KindCounter, "/hbase", 0},
		{SessionKey(0x1a2b), KindSession, "", 0x1a2b},
		{SessionKey(-1), KindSession, "", -1},
		{"s/000000000000000A", KindOther, "", 0},
		{"s/00", KindOther, "", 0},
		{"s/00000000000000001", KindOther, "", 0},
		{MetaKey, KindMeta, "", 0},
		{HeadKey, KindHead, "", 0},
		{ClockKey, KindClock, "", 0},
		{JournalKey, KindJournal, "", 0},
		{WriterKey, KindWriter, "", 0},
		{RelayKey, KindRelay, "", 0},
		{LogKey(0x1a2b), KindRecord, "", 0},
		{PageKey(0x1a2b), KindPage, "", 0},
		{ServerKey("A"), KindServer, "", 0},
		{TurnKey("A"), KindTurn, "", 0},
		{RegistrationKey("/hbase/master", 0x1a2b), KindRegistration, "", 0},
		{"l/000000000000000A", KindOther, "", 0},
		{"l/00", KindOther, "", 0},
		{"p/", KindOther, "", 0},
		{"m/fence/shim", KindOther, "", 0},
		{Ephemeral{0x1a2b, 0x18c, "/hbase/rs/x"}.ArrivalKey(), KindArrival, "/hbase/rs/x", 0x1a2b},
		{Ephemeral{-1, 0x18c, "/"}.DepartureKey(), KindDeparture, "/", -1},
		{"a/", KindOther, "", 0},
		{"a/0000000000001a2b/00000000018c", KindOther, "", 0},
		{"a/0000000000001a2b/00000000018cx/y", KindOther, "", 0},
		{"a/0000000000001a2b-00000000018c/y", KindOther, "", 0},
		{"d/0000000000001A2b/00000000018c/y", KindOther, "", 0},
		{"d/0000000000001a2b/0000000001-c/y", KindOther, "", 0},
		{"d/0000000000001a2b/18c/y", KindOther, "", 0},
		{"z", KindOther, "", 0},
		{"zebra", KindOther, "", 0},
		{"", KindOther, "", 0},
		{"jj", KindOther, "", 0},
		// Keys of other packages: election's queue and schema's tables.
		{"e/hbase/master/1a2b", KindOther, "", 0},
		{"t/hbase//default:orders", KindOther, "", 0},
		{"h/hbase//default:orders/0000000000000001", KindOther, "", 0},
	} {
		kind, path, id := ParseKey(test.key)
		if kind != test.kind || path != test.path || id != test.id {
			t.Errorf("%q: %v %q %x", test.key, kind, path, id)
		}
	}
	for key, want := range map[string]string{
		NodeKey("/hbase"):    "z/hbase",
		NodeKey("/"):         "z/",
		CounterKey("/hbase"): "c/hbase",
		SessionKey(0x1a2b):   "s/0000000000001a2b",
		LogKey(0x1a2b):       "l/0000000000001a2b",
		PageKey(0x1a2b):      "p/0000000000001a2b",

		RegistrationKey("/hbase/master", 0x1a2b): "o/hbase/master/0000000000001a2b",

		Ephemeral{0x1a2b, 0x18c, "/hbase"}.ArrivalKey():       "a/0000000000001a2b/00000000018c/hbase",
		Ephemeral{0x1a2b, 1<<48 - 1, "/hbase"}.DepartureKey(): "d/0000000000001a2b/ffffffffffff/hbase",
		Ephemeral{0x1a2b, 1 << 48, "/hbase"}.DepartureKey():   "d/0000000000001a2b/ffffffffffff/hbase",
		Ephemeral{0x1a2b, -1, "/hbase"}.DepartureKey():        "d/0000000000001a2b/000000000000/hbase",
	} {
		if key != want {
			t.Errorf("%q, want %q", key, want)
		}
	}
}

func FuzzParseKey(f *testing.F) {
	for _, key := range []string{
		"z/", "c/a", "s/0000000000001a2b", "m/meta", "m/head", "m/writer", "j", "x", "a/0000000000001a2b/00000000018c/hbase", "d/0000000000001a2b/00000000018c/",
		"l/0000000000001a2b", "p/0000000000001a2b", "m/server/x", "m/turn/x", "o/hbase/master/0000000000001a2b",
	} {
		f.Add(key)
	}
	f.Fuzz(func(t *testing.T, key string) {
		kind, path, id := ParseKey(key)
		stay, ok := ParseEphemeral(key)
		if ok != (kind == KindArrival || kind == KindDeparture) || stay.Path != path && ok || stay.Session != id && ok {
			t.Errorf("%q is %v of %q and %x, and of the stay %+v, %v", key, kind, path, id, stay, ok)
		}
		again := map[Kind]string{
			KindOther: key, KindServer: key, KindTurn: key, KindRegistration: key,
			KindMeta: MetaKey, KindHead: HeadKey, KindClock: ClockKey, KindJournal: JournalKey, KindWriter: WriterKey, KindRelay: RelayKey,
			KindRecord: LogKey(ZxidOf(key)), KindPage: PageKey(ZxidOf(key)),
			KindNode: NodeKey(path), KindCounter: CounterKey(path), KindSession: SessionKey(id),
			KindArrival: stay.ArrivalKey(), KindDeparture: stay.DepartureKey(),
		}[kind]
		if again != key {
			t.Errorf("%q is %v of %q", key, kind, again)
		}
	})
}

func TestZxidOf(t *testing.T) {
	for key, want := range map[string]znode.Zxid{LogKey(0x1a2b): 0x1a2b, PageKey(1<<62 + 5): 1<<62 + 5, "l/": 0, "": 0} {
		if got := ZxidOf(key); got != want {
			t.Errorf("%q: %x, want %x", key, got, want)
		}
	}
}

// TestFormerKeysAreRecognised checks which keys belong only to build 70f9f03, and may be deleted after a conversion.
func TestFormerKeysAreRecognised(t *testing.T) {
	for key, want := range map[string]bool{
		NodeKey("/a"): true, CounterKey("/a"): true, SessionKey(1): true, ClockKey: true, WriterKey: true, JournalKey: true,
		Ephemeral{Path: "/a"}.ArrivalKey(): true, Ephemeral{Path: "/a"}.DepartureKey(): true,
		MetaKey: false, HeadKey: false, RelayKey: false, LogKey(1): false, PageKey(1): false, ServerKey("a"): false, TurnKey("a"): false,
		RegistrationKey("/a", 1): false, "e/hbase/master/1a2b": false,
	} {
		if IsFormat1(key) != want {
			t.Errorf("%q: %v", key, !want)
		}
	}
}
