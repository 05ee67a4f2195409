package locate

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// MetaTable is hbase:meta, which has one region.
var MetaTable = hbaserpc.MetaInfo.Table

// Region is a region as hbase:meta has it.
type Region struct {
	Table payload.TableName `json:"table"`
	// Name is the region's name, which is the key of its row in hbase:meta.
	Name payload.Bytes `json:"name"`
	// Encoded is the part of the name that directories and logs have.
	Encoded string `json:"encoded"`
	// ID is when the region was made, milliseconds since the Unix epoch.
	ID int64 `json:"id"`
	// Start is its first row, empty for the table's first region; End is the first
	// row behind it, empty for the last.
	Start payload.Bytes `json:"start"`
	End   payload.Bytes `json:"end"`
	// Server is where it was opened last, the zero value if nowhere.
	Server payload.ServerName `json:"server,omitzero"`
	// State is HBase's, such as OPEN, CLOSED or OPENING; empty before 2.0.
	State string `json:"state,omitempty"`
	// Source is the server of hbase:meta that told all this. It is the zero value for the region of hbase:meta
	// itself, whose place comes from the quorum.
	Source payload.ServerName `json:"source,omitzero"`
}

// Contains says whether a row is the region's.
func (r *Region) Contains(row []byte) bool {
	return bytes.Compare(row, r.Start) >= 0 && (len(r.End) == 0 || bytes.Compare(row, r.End) < 0)
}

// serving says that the region is open as far as hbase:meta knows.
func (r *Region) serving() bool {
	return r.Server.Host != "" && (r.State == "" || r.State == payload.RegionOpen.String())
}

// Liveness says whether a server is up.
type Liveness uint8

// What is known of a server.
const (
	Unknown Liveness = iota // the quorum is away, or only has copies for clients
	Live                    // that very incarnation of it is up
	Gone                    // it is not, or there is none
)

// String gives unknown, live or gone.
func (l Liveness) String() string { return [...]string{"unknown", "live", "gone"}[l%3] }

// MarshalText gives the same as String.
func (l Liveness) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalText reads what MarshalText gives.
func (l *Liveness) UnmarshalText(text []byte) error {
	for _, one := range []Liveness{Unknown, Live, Gone} {
		if string(text) == one.String() {
			*l = one
			return nil
		}
	}
	return fmt.Errorf("%q is not unknown, live or gone", text)
}

// Location is a region and what is known of its server.
type Location struct {
	*Region
	Liveness Liveness `json:"liveness" enum:"unknown,live,gone"`
	// Cached: it was known already; Read is when hbase:meta was asked.
	Cached bool      `json:"cached"`
	Read   time.Time `json:"read"`
	// Stale means that this is the last known place, which hbase:meta has not confirmed in time. Its age is
	// time.Since(Read). Only Locate gives such an answer.
	Stale bool `json:"-"`
}

// Err says why requests to the region would be in vain: its server is gone, or it
// is not open anywhere. It matches ErrServer and names region and server.
func (l Location) Err() error {
	switch {
	case l.Liveness == Gone && l.Server.Host != "":
		return fmt.Errorf("%w: %s was on %s, which is gone", ErrServer, l.Encoded, l.Server)
	case l.State != "" && l.State != payload.RegionOpen.String():
		return fmt.Errorf("%w: %s is %s", ErrServer, l.Encoded, strings.ToLower(l.State))
	case l.Server.Host == "":
		return fmt.Errorf("%w: %s has no server", ErrServer, l.Encoded)
	}
	return nil
}

// ParseTable reads the name of a table: qualifier, in the namespace default, or
// namespace:qualifier. The error matches ErrTableName. Source: TableName.valueOf.
func ParseTable(s string) (payload.TableName, error) {
	t := payload.TableName{Namespace: "default", Qualifier: s}
	if namespace, qualifier, ok := strings.Cut(s, ":"); ok {
		t = payload.TableName{Namespace: namespace, Qualifier: qualifier}
	}
	if err := t.Check(); err != nil {
		return payload.TableName{}, fmt.Errorf("%w: %w", ErrTableName, err)
	}
	return t, nil
}

// metaRegion is the region of hbase:meta on a server.
func metaRegion(server payload.ServerName, state payload.RegionState) *Region {
	info := &hbaserpc.MetaInfo
	return &Region{
		Table: info.Table, Name: info.Name(), Encoded: info.Encoded(), ID: info.ID, Start: []byte{}, End: []byte{},
		Server: server, State: state.String(),
	}
}
