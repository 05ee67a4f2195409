package hbaserpc

import (
	"cmp"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Pair is a name and a value: an attribute, whose bytes may be any, or an entry of
// a configuration.
type Pair struct{ Name, Value string }

func attribute(m *Pair) *pb.BytesBytesPair {
	return &pb.BytesBytesPair{First: []byte(m.Name), Second: []byte(m.Value)}
}

func readAttribute(m *Pair, p *pb.BytesBytesPair) error {
	m.Name, m.Value = string(p.First), string(p.Second)
	return nil
}

func setting(m *Pair) *pb.NameStringPair { return &pb.NameStringPair{Name: &m.Name, Value: &m.Value} }

func readSetting(m *Pair, p *pb.NameStringPair) error {
	m.Name, m.Value = p.GetName(), p.GetValue()
	return nil
}

// TableSchema is HBase.proto's TableSchema.
type TableSchema struct {
	Table         payload.TableName
	Attributes    []Pair
	Families      []FamilySchema
	Configuration []Pair
	Unknown       []byte // fields of later versions, which are kept
}

// Append implements Message.
func (m *TableSchema) Append(dst []byte) []byte { return encode(dst, m.message()) }

// Decode implements Message.
func (m *TableSchema) Decode(b []byte) error { return decode(b, m.read) }

func (m *TableSchema) message() *pb.TableSchema {
	p := &pb.TableSchema{
		TableName: tableName(&m.Table), Attributes: all(m.Attributes, attribute),
		ColumnFamilies: all(m.Families, (*FamilySchema).message), Configuration: all(m.Configuration, setting),
	}
	p.ProtoReflect().SetUnknown(m.Unknown)
	return p
}

func (m *TableSchema) read(p *pb.TableSchema) error {
	m.Unknown = p.ProtoReflect().GetUnknown()
	return cmp.Or(
		readTableName(&m.Table, p.TableName), readAll(&m.Attributes, p.Attributes, readAttribute),
		readAll(&m.Families, p.ColumnFamilies, (*FamilySchema).read), readAll(&m.Configuration, p.Configuration, readSetting),
	)
}

// FamilySchema is HBase.proto's ColumnFamilySchema.
type FamilySchema struct {
	Name          string
	Attributes    []Pair // such as VERSIONS, TTL, BLOOMFILTER
	Configuration []Pair
	Unknown       []byte // fields of later versions, which are kept
}

func (m *FamilySchema) message() *pb.ColumnFamilySchema {
	p := &pb.ColumnFamilySchema{
		Name: []byte(m.Name), Attributes: all(m.Attributes, attribute), Configuration: all(m.Configuration, setting),
	}
	p.ProtoReflect().SetUnknown(m.Unknown)
	return p
}

func (m *FamilySchema) read(p *pb.ColumnFamilySchema) error {
	m.Name, m.Unknown = string(p.Name), p.ProtoReflect().GetUnknown()
	return cmp.Or(readAll(&m.Attributes, p.Attributes, readAttribute), readAll(&m.Configuration, p.Configuration, readSetting))
}

// RegionInfo is HBase.proto's RegionInfo; in hbase:meta it stands behind "PBUF".
type RegionInfo struct {
	ID        int64 // when it was made, milliseconds since the Unix epoch
	Table     payload.TableName
	Start     []byte // its first row, empty for the table's first region
	End       []byte // the first row that is not its own, empty for the last region
	Offline   bool
	Split     bool // it was split, and its daughters serve its rows
	ReplicaID int32
}

// Append implements Message.
func (m *RegionInfo) Append(dst []byte) []byte { return encode(dst, m.message()) }

// Decode implements Message.
func (m *RegionInfo) Decode(b []byte) error { return decode(b, m.read) }

func (m *RegionInfo) message() *pb.RegionInfo {
	return &pb.RegionInfo{
		RegionId: new(uint64(m.ID)), TableName: tableName(&m.Table), StartKey: present(m.Start), EndKey: present(m.End),
		Offline: &m.Offline, Split: &m.Split, ReplicaId: &m.ReplicaID,
	}
}

func (m *RegionInfo) read(p *pb.RegionInfo) error {
	m.ID, m.Start, m.End = int64(p.GetRegionId()), p.StartKey, p.EndKey
	m.Offline, m.Split, m.ReplicaID = p.GetOffline(), p.GetSplit(), p.GetReplicaId()
	return readTableName(&m.Table, p.TableName)
}
