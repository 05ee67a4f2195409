package record

import (
	"cmp"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// Ephemeral identifies one lifetime of a noted ephemeral znode, from its arrival to its departure. If a
// session creates the same path twice within one millisecond, both count as one lifetime.
type Ephemeral struct {
	Session znode.SessionID
	// Since is when the znode was created, in milliseconds since the Unix epoch, clamped to the range from 0
	// to 1<<48 - 1.
	Since int64
	Path  znode.Path
}

// EphemeralOf returns the lifetime of n, an ephemeral znode at p.
func EphemeralOf(p znode.Path, n Node) Ephemeral {
	return Ephemeral{Session: n.Owner.Session(), Since: min(max(n.Ctime, 0), maxSince), Path: p}
}

const (
	maxSince  = 1<<48 - 1
	pathStart = len(ArrivalPrefix) + 16 + len("/") + 12 // where the path begins
)

// ArrivalKey returns the key of the Arrival that began s.
func (s Ephemeral) ArrivalKey() string { return s.key(ArrivalPrefix) }

// Compare orders ephemeral znodes by session, creation time and path.
func (s Ephemeral) Compare(other Ephemeral) int {
	return cmp.Or(
		cmp.Compare(s.Session, other.Session), cmp.Compare(s.Since, other.Since), cmp.Compare(s.Path, other.Path),
	)
}

// DepartureKey returns the key of the Departure that ended s.
func (s Ephemeral) DepartureKey() string { return s.key(DeparturePrefix) }

func (s Ephemeral) key(prefix string) string {
	since := hexKey("", uint64(min(max(s.Since, 0), maxSince)))
	return hexKey(prefix, uint64(s.Session)) + "/" + since[4:] + string(s.Path)
}

// ParseEphemeral parses a key of KindArrival or KindDeparture. ok is false for any other key.
func ParseEphemeral(key string) (s Ephemeral, ok bool) {
	if len(key) <= pathStart || !strings.HasPrefix(key, ArrivalPrefix) && !strings.HasPrefix(key, DeparturePrefix) ||
		key[pathStart-13] != '/' || key[pathStart] != '/' {
		return Ephemeral{}, false
	}
	id, ok := parseHex(key[len(ArrivalPrefix) : pathStart-13])
	since, also := parseHex(key[pathStart-12 : pathStart])
	if !ok || !also {
		return Ephemeral{}, false
	}
	return Ephemeral{Session: znode.SessionID(id), Since: int64(since), Path: znode.Path(key[pathStart:])}, true
}
