package payload

import (
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Table is the data of table/*: ZooKeeper.proto's Table in 1.x, where it is the
// truth (ZKTableStateManager), DeprecatedTableState in 2.x, a mirror of
// hbase:meta (MirroringTableStateManager). 3.x does not write it.
type Table struct {
	State   TableState `json:"state"`
	Unknown Bytes      `json:"unknown,omitempty"`
}

// DecodeTable reads a body.
func DecodeTable(body []byte) (Table, Form, error) {
	return decodePBUF(body, func(p *pb.Table) Table { return Table{TableState(p.GetState()), codec.Unknown(p)} })
}

// AppendBody implements Encodable.
func (t Table) AppendBody(dst []byte) []byte {
	return codec.AppendPBUF(dst, &pb.Table{State: new(int32(t.State))}, t.Unknown)
}

// Summary implements Message.
func (t Table) Summary() string { return t.State.String() }

// TableState is Table.State; unlisted numbers stay as they are.
type TableState int32

// The states.
const (
	TableEnabled TableState = iota
	TableDisabled
	TableDisabling
	TableEnabling
)

var tableStateNames = []string{"ENABLED", "DISABLED", "DISABLING", "ENABLING"}

func (s TableState) String() string { return codec.EnumName(tableStateNames, int32(s)) }

// MarshalText gives the name.
func (s TableState) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
