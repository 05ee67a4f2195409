package hbaserpc

import (
	"cmp"
	"math"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// MutationType is Client.proto's MutationProto.MutationType.
type MutationType uint8

// The types.
const (
	Append MutationType = iota
	Increment
	Put
	Delete
)

// Durability is Client.proto's MutationProto.Durability.
type Durability uint8

// The durabilities.
const (
	UseDefault Durability = iota
	SkipWAL
	AsyncWAL
	SyncWAL
	FsyncWAL
)

// DeleteType is Client.proto's MutationProto.DeleteType.
type DeleteType uint8

// The types, and the cell that each writes.
const (
	DeleteOneVersion       DeleteType = iota // CellDelete
	DeleteMultipleVersions                   // CellDeleteColumn
	DeleteFamily                             // CellDeleteFamily
	DeleteFamilyVersion                      // CellDeleteFamilyVersion
)

// cellTypes are those of the DeleteTypes.
var cellTypes = [...]CellType{CellDelete, CellDeleteColumn, CellDeleteFamily, CellDeleteFamilyVersion}

// Mutation is Client.proto's MutationProto. What it writes stands in Columns, or
// in cells behind the message, or both: Cells gives all.
type Mutation struct {
	Row     []byte
	Type    MutationType
	Columns []ColumnValues
	// Timestamp is for all cells without one of their own; LatestTimestamp, which
	// Decode gives where there is none, is the server's.
	Timestamp  int64
	Attributes []NamedBytes
	Durability Durability
	TimeRange  *TimeRange // of the versions that Increment and Append see
	Behind     int32      // how many cells of the block belong to this mutation
	Nonce      uint64
}

// ColumnValues is MutationProto.ColumnValue: columns of one family.
type ColumnValues struct {
	Family []byte
	Values []QualifierValue
}

// QualifierValue is MutationProto.ColumnValue.QualifierValue.
type QualifierValue struct {
	Qualifier  []byte
	Value      []byte
	Timestamp  int64 // LatestTimestamp, which Decode gives where there is none: that of the mutation
	DeleteType DeleteType
}

// Cells gives all that is written as cells, of which it takes some from the block.
// A delete without columns is of the whole row, and gives none.
func (m *Mutation) Cells(block *Block) ([]Cell, error) {
	var inside []Cell
	for _, column := range m.Columns {
		for _, v := range column.Values {
			c := Cell{Row: m.Row, Family: column.Family, Qualifier: v.Qualifier, Timestamp: v.Timestamp, Type: CellPut, Value: v.Value}
			if c.Timestamp == LatestTimestamp {
				c.Timestamp = m.Timestamp
			}
			if m.Type == Delete {
				c.Type = cellTypes[int(v.DeleteType)%len(cellTypes)]
			}
			inside = append(inside, c)
		}
	}
	return together(inside, m.Behind, block)
}

// timestamp leaves out the time that is absent where the server gives it.
func timestamp(at int64) *uint64 {
	if at == LatestTimestamp {
		return nil
	}
	return new(uint64(at))
}

// Append implements Message.
func (m *Mutation) Append(dst []byte) []byte { return encode(dst, m.message()) }

// Decode implements Message.
func (m *Mutation) Decode(b []byte) error { return decode(b, m.read) }

func (m *Mutation) message() *pb.MutationProto {
	return &pb.MutationProto{
		Row: m.Row, MutateType: new(int32(m.Type)), ColumnValue: all(m.Columns, (*ColumnValues).message),
		Timestamp: timestamp(m.Timestamp), Attribute: all(m.Attributes, (*NamedBytes).message), Durability: new(int32(m.Durability)),
		TimeRange: optional(m.TimeRange, (*TimeRange).message), AssociatedCellCount: unlessZero(&m.Behind), Nonce: unlessZero(&m.Nonce),
	}
}

func (m *Mutation) read(p *pb.MutationProto) error {
	m.Row, m.Timestamp, m.Behind, m.Nonce = p.Row, int64(p.GetTimestamp()), p.GetAssociatedCellCount(), p.GetNonce()
	return cmp.Or(
		readEnum(&m.Type, p.GetMutateType(), Delete), readEnum(&m.Durability, p.GetDurability(), math.MaxUint8),
		readAll(&m.Columns, p.ColumnValue, (*ColumnValues).read), readAll(&m.Attributes, p.Attribute, (*NamedBytes).read),
		readOptional(&m.TimeRange, p.TimeRange, (*TimeRange).read),
	)
}

func (m *ColumnValues) message() *pb.ColumnValue {
	return &pb.ColumnValue{Family: present(m.Family), QualifierValue: all(m.Values, (*QualifierValue).message)}
}

func (m *ColumnValues) read(p *pb.ColumnValue) error {
	m.Family = p.Family
	return readAll(&m.Values, p.QualifierValue, (*QualifierValue).read)
}

// Decode implements Message. Tags are dropped.
func (m *QualifierValue) Decode(b []byte) error { return decode(b, m.read) }

func (m *QualifierValue) message() *pb.QualifierValue {
	return &pb.QualifierValue{
		Qualifier: m.Qualifier, Value: m.Value, Timestamp: timestamp(m.Timestamp), DeleteType: unlessZero(new(int32(m.DeleteType))),
	}
}

func (m *QualifierValue) read(p *pb.QualifierValue) error {
	m.Qualifier, m.Value, m.Timestamp = p.Qualifier, p.Value, int64(p.GetTimestamp())
	return readEnum(&m.DeleteType, p.GetDeleteType(), DeleteFamilyVersion)
}

// CompareOp is HBase.proto's CompareType.
type CompareOp uint8

// The comparisons.
const (
	Less CompareOp = iota
	LessOrEqual
	Equal
	NotEqual
	GreaterOrEqual
	Greater
	NoOp
)

// Condition is Client.proto's Condition: when a mutation is to be done.
type Condition struct {
	Row        []byte
	Family     []byte // nil with a Filter alone
	Qualifier  []byte
	Op         CompareOp
	Comparator *Object
	TimeRange  *TimeRange
	Filter     *Object // 2.4 and later
}

func (m *Condition) message() *pb.Condition {
	p := &pb.Condition{
		Row: present(m.Row), Family: m.Family, Qualifier: m.Qualifier, Comparator: optional(m.Comparator, (*Object).message),
		TimeRange: optional(m.TimeRange, (*TimeRange).message), Filter: optional(m.Filter, (*Object).message),
	}
	if m.Comparator != nil {
		p.CompareType = new(int32(m.Op))
	}
	return p
}

func (m *Condition) read(p *pb.Condition) error {
	m.Row, m.Family, m.Qualifier = p.Row, p.Family, p.Qualifier
	return cmp.Or(
		readEnum(&m.Op, p.GetCompareType(), NoOp), readOptional(&m.Comparator, p.Comparator, (*Object).read),
		readOptional(&m.TimeRange, p.TimeRange, (*TimeRange).read), readOptional(&m.Filter, p.Filter, (*Object).read),
	)
}

// MutateRequest is the parameter of ClientService.Mutate.
type MutateRequest struct {
	Region     RegionSpecifier
	Mutation   Mutation
	Condition  *Condition
	NonceGroup uint64
}

// Append implements Message.
func (m *MutateRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.MutateRequest{
		Region: m.Region.message(), Mutation: m.Mutation.message(),
		Condition: optional(m.Condition, (*Condition).message), NonceGroup: unlessZero(&m.NonceGroup),
	})
}

// Decode implements Message.
func (m *MutateRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.MutateRequest) error {
		m.NonceGroup = p.GetNonceGroup()
		return cmp.Or(m.Region.read(p.Region), m.Mutation.read(p.Mutation), readOptional(&m.Condition, p.Condition, (*Condition).read))
	})
}

// MutateResponse is the answer of ClientService.Mutate.
type MutateResponse struct {
	Result *Result // of Increment and Append
	// Processed says whether the Condition held, nil if there was none.
	Processed *bool
}

// Append implements Message.
func (m *MutateResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.MutateResponse{Result: optional(m.Result, (*Result).message), Processed: m.Processed})
}

// Decode implements Message.
func (m *MutateResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.MutateResponse) error {
		m.Processed = p.Processed
		return readOptional(&m.Result, p.Result, (*Result).read)
	})
}
