package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Snapshot is SnapshotDescription (HBase.proto in 1.x, Snapshot.proto since
// 2.0): the data of online-snapshot/acquired/*, up to 2.5.
type Snapshot struct {
	Name  string `json:"name"`
	Table string `json:"table,omitempty"`
	// Created is in milliseconds since the Unix epoch, 0 where not said.
	Created int64        `json:"createdMs,omitempty"`
	Type    SnapshotType `json:"type"`
	// Version is that of the format on disk.
	Version int32  `json:"version,omitempty"`
	Owner   string `json:"owner"`
	// Permissions are those of the table, kept as they were encoded.
	Permissions payload.Bytes `json:"permissions,omitempty"`
	// TTL is in seconds, 0 for ever.
	TTL int64 `json:"ttlSeconds,omitempty"`
	// MaxFileSize is in bytes, 0 where not said.
	MaxFileSize int64         `json:"maxFileSize,omitempty"`
	Unknown     payload.Bytes `json:"unknown,omitempty"`
}

// DecodeSnapshot reads a body.
func DecodeSnapshot(body []byte) (Snapshot, payload.Form, error) {
	return decodePBUF(body, func(p *pb.SnapshotDescription) Snapshot {
		return Snapshot{
			p.GetName(), p.GetTable(), p.GetCreationTime(), SnapshotType(p.GetType()), p.GetVersion(), p.GetOwner(),
			p.UsersAndPermissions, p.GetTtl(), p.GetMaxFileSize(), codec.Unknown(p),
		}
	})
}

// Summary implements Message.
func (s Snapshot) Summary() string {
	return fmt.Sprintf("%s of table %s, %s", codec.Clean(s.Name), codec.Clean(s.Table), s.Type)
}

// SnapshotType is SnapshotDescription.Type; unlisted numbers stay as they are.
type SnapshotType int32

// The types.
const (
	SnapshotDisabled SnapshotType = iota
	SnapshotFlush
	SnapshotSkipFlush
)

var snapshotTypeNames = []string{"DISABLED", "FLUSH", "SKIPFLUSH"}

func (t SnapshotType) String() string { return codec.EnumName(snapshotTypeNames, int32(t)) }

// MarshalText gives the name.
func (t SnapshotType) MarshalText() ([]byte, error) { return []byte(t.String()), nil }
