package record

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// The keys with fixed names.
const (
	MetaKey   = "m/meta"
	HeadKey   = "m/head"
	SumKey    = "m/sum"
	RelayKey  = "m/relay"
	SourceKey = "m/source"
	// CopierKey exists while a process copies a ZooKeeper into the store.
	CopierKey = "m/copier"
	// ReturnKey exists as long as the tree can be moved back to a ZooKeeper.
	ReturnKey = "m/back"
	// ProvenanceKey is written with the first record of an empty tree, and with each record that skips zxids.
	ProvenanceKey = "m/provenance"
	// MemberIDsKey holds the ID under which each member was last up, by name, as JSON. A restore leaves it out.
	MemberIDsKey = "m/note/quorum/ids"
	// Keys of build 70f9f03. The current format does not use them.
	ClockKey   = "m/clock"
	WriterKey  = "m/writer"
	JournalKey = "j"
)

// The prefixes of the other keys.
const (
	NodePrefix         = "z"
	CounterPrefix      = "c"
	SessionPrefix      = "s/"
	ArrivalPrefix      = "a/"
	DeparturePrefix    = "d/"
	LogPrefix          = "l/"
	PagePrefix         = "p/"
	RegistrationPrefix = "o"
	MetaPrefix         = "m/"
	ServerPrefix       = "m/server/"
	TurnPrefix         = "m/turn/"
)

// Kind describes what a key holds.
type Kind int

// The kinds of key. KindOther is any key that this package does not read, including fences.
const (
	KindOther Kind = iota
	KindNode
	KindCounter
	KindSession
	KindMeta
	KindHead
	KindClock
	KindWriter
	KindRelay
	KindSource
	KindReturn
	KindJournal
	KindArrival
	KindDeparture
	KindRecord
	KindPage
	KindServer
	KindTurn
	KindRegistration
	KindSum
	KindProvenance
)

// LogKey returns the key of the Record whose last transaction has that zxid.
func LogKey(z znode.Zxid) string { return hexKey(LogPrefix, uint64(z)) }

// PageKey returns the key of the page that was written with that Record.
func PageKey(z znode.Zxid) string { return hexKey(PagePrefix, uint64(z)) }

// RegistrationKey returns the key that exists as long as the znode of an active master or a region server does
// (znode.Path.Office). The znode is at p, and was created at czxid.
func RegistrationKey(p znode.Path, czxid znode.Zxid) string {
	return hexKey(RegistrationPrefix+string(p)+"/", uint64(czxid))
}

// ServerKey returns the key that exists while the server with that id is alive.
func ServerKey(id string) string { return ServerPrefix + id }

// TurnKey returns the key with which a server asks the others to let it write.
func TurnKey(id string) string { return TurnPrefix + id }

// ZxidOf returns the zxid in a key from LogKey or PageKey.
func ZxidOf(key string) znode.Zxid {
	v, _ := parseHex(key[min(len(key), len(LogPrefix)):])
	return znode.Zxid(v)
}

// hexKey returns prefix followed by v as 16 hex digits.
func hexKey(prefix string, v uint64) string {
	return string(hex.AppendEncode([]byte(prefix), binary.BigEndian.AppendUint64(make([]byte, 0, 8), v)))
}

// parseHexKey is the inverse of hexKey. ok is false if key has another prefix or form.
func parseHexKey(key, prefix string) (v uint64, ok bool) {
	digits, is := strings.CutPrefix(key, prefix)
	if !is || len(digits) != 16 {
		return 0, false
	}
	return parseHex(digits)
}

// NodeKey returns the key of the znode at p.
func NodeKey(p znode.Path) string { return NodePrefix + string(p) }

// CounterKey returns the key of the child counter of the znode at p.
func CounterKey(p znode.Path) string { return CounterPrefix + string(p) }

// SessionKey returns the key of a session's record.
func SessionKey(id znode.SessionID) string {
	return hexKey(SessionPrefix, uint64(id))
}

// parseHex parses lowercase hex digits, as hexKey writes them.
func parseHex(digits string) (v uint64, ok bool) {
	v, err := strconv.ParseUint(digits, 16, 64)
	return v, err == nil && digits == strings.ToLower(digits)
}

// singletonKinds maps the keys with fixed names to their kinds.
var singletonKinds = map[string]Kind{
	MetaKey: KindMeta, HeadKey: KindHead, RelayKey: KindRelay, SourceKey: KindSource, ReturnKey: KindReturn,
	ClockKey: KindClock, WriterKey: KindWriter, JournalKey: KindJournal, SumKey: KindSum,
	ProvenanceKey: KindProvenance,
}

// ParseKey returns the kind of key. It sets p for KindNode and KindCounter, id for KindSession, and both for
// KindArrival and KindDeparture, whose time ParseEphemeral returns. A key that this package would not have
// produced is of KindOther.
func ParseKey(key string) (kind Kind, p znode.Path, id znode.SessionID) {
	if _, ok := parseHexKey(key, LogPrefix); ok {
		return KindRecord, "", 0
	}
	if _, ok := parseHexKey(key, PagePrefix); ok {
		return KindPage, "", 0
	}
	if id, ok := parseHexKey(key, SessionPrefix); ok {
		return KindSession, "", znode.SessionID(id)
	}
	if s, ok := ParseEphemeral(key); ok {
		if strings.HasPrefix(key, ArrivalPrefix) {
			return KindArrival, s.Path, s.Session
		}
		return KindDeparture, s.Path, s.Session
	}
	switch {
	case strings.HasPrefix(key, ServerPrefix):
		return KindServer, "", 0
	case strings.HasPrefix(key, TurnPrefix):
		return KindTurn, "", 0
	case strings.HasPrefix(key, RegistrationPrefix+"/"):
		return KindRegistration, "", 0
	case strings.HasPrefix(key, NodePrefix+"/"):
		return KindNode, znode.Path(key[len(NodePrefix):]), 0
	case strings.HasPrefix(key, CounterPrefix+"/"):
		return KindCounter, znode.Path(key[len(CounterPrefix):]), 0
	}
	return singletonKinds[key], "", 0
}

// IsFormat1 reports whether key belongs to the format of build 70f9f03, and has no use in the log format.
func IsFormat1(key string) bool {
	switch kind, _, _ := ParseKey(key); kind {
	case KindNode, KindCounter, KindSession, KindClock, KindWriter, KindJournal, KindArrival, KindDeparture:
		return true
	default:
		return false
	}
}
