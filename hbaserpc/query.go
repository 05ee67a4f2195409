package hbaserpc

import (
	"cmp"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Column is Client.proto's Column: a family, or some of its columns.
type Column struct {
	Family     []byte
	Qualifiers [][]byte
}

func (m *Column) message() *pb.Column {
	return &pb.Column{Family: present(m.Family), Qualifier: m.Qualifiers}
}

func (m *Column) read(p *pb.Column) error {
	m.Family, m.Qualifiers = p.Family, p.Qualifier
	return nil
}

// Get is Client.proto's Get. Absent numbers are 0; MaxVersions 0 is 1.
type Get struct {
	Row              []byte
	Columns          []Column // none: all
	Attributes       []NamedBytes
	Filter           *Object
	TimeRange        *TimeRange
	MaxVersions      uint32
	BypassCache      bool // not cache_blocks
	StoreLimit       uint32
	StoreOffset      uint32
	ExistenceOnly    bool
	ClosestRowBefore bool // of 0.98
	Timeline         bool // a replica's answer will do
}

func (m *Get) message() *pb.Get {
	return &pb.Get{
		Row: present(m.Row), Column: all(m.Columns, (*Column).message), Attribute: all(m.Attributes, (*NamedBytes).message),
		Filter: optional(m.Filter, (*Object).message), TimeRange: optional(m.TimeRange, (*TimeRange).message),
		MaxVersions: unlessZero(&m.MaxVersions), CacheBlocks: falseIf(m.BypassCache),
		StoreLimit: unlessZero(&m.StoreLimit), StoreOffset: unlessZero(&m.StoreOffset),
		ExistenceOnly: unlessZero(&m.ExistenceOnly), ClosestRowBefore: unlessZero(&m.ClosestRowBefore), Consistency: unlessZero(&m.Timeline),
	}
}

func (m *Get) read(p *pb.Get) error {
	*m = Get{
		Row: p.Row, MaxVersions: p.GetMaxVersions(), BypassCache: !p.GetCacheBlocks(),
		StoreLimit: p.GetStoreLimit(), StoreOffset: p.GetStoreOffset(),
		ExistenceOnly: p.GetExistenceOnly(), ClosestRowBefore: p.GetClosestRowBefore(), Timeline: p.GetConsistency(),
	}
	return cmp.Or(
		readAll(&m.Columns, p.Column, (*Column).read), readAll(&m.Attributes, p.Attribute, (*NamedBytes).read),
		readOptional(&m.Filter, p.Filter, (*Object).read), readOptional(&m.TimeRange, p.TimeRange, (*TimeRange).read),
	)
}

// Result is Client.proto's Result: cells of one row, inside it or behind the message.
type Result struct {
	Cells []Cell
	// Behind is how many further cells are in the block.
	Behind int32
	// Exists answers ExistenceOnly, nil for any other question.
	Exists  *bool
	Stale   bool
	Partial bool
}

// Row gives all cells, of which it takes some from the block.
func (m *Result) Row(block *Block) ([]Cell, error) { return together(m.Cells, m.Behind, block) }

func together(inside []Cell, behind int32, block *Block) ([]Cell, error) {
	more, err := block.Take(int(behind))
	if err != nil || len(inside) == 0 {
		return more, err
	}
	return append(inside[:len(inside):len(inside)], more...), nil
}

func (m *Result) message() *pb.Result {
	p := &pb.Result{AssociatedCellCount: unlessZero(&m.Behind), Exists: m.Exists, Stale: unlessZero(&m.Stale), Partial: unlessZero(&m.Partial)}
	var cells []byte
	for i := range m.Cells {
		at := len(cells)
		cells = m.Cells[i].Append(cells)
		p.Cell = append(p.Cell, cells[at:])
	}
	return p
}

func (m *Result) read(p *pb.Result) error {
	m.Behind, m.Exists, m.Stale, m.Partial = p.GetAssociatedCellCount(), p.Exists, p.GetStale(), p.GetPartial()
	if len(p.Cell) > 0 {
		m.Cells = make([]Cell, len(p.Cell))
	}
	for i, b := range p.Cell {
		if err := m.Cells[i].Decode(b); err != nil {
			return err
		}
	}
	return nil
}

// GetRequest is the parameter of ClientService.Get.
type GetRequest struct {
	Region RegionSpecifier
	Get    Get
}

// Append implements Message.
func (m *GetRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.GetRequest{Region: m.Region.message(), Get: m.Get.message()})
}

// Decode implements Message.
func (m *GetRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.GetRequest) error { return cmp.Or(m.Region.read(p.Region), m.Get.read(p.Get)) })
}

// GetResponse is the answer of ClientService.Get.
type GetResponse struct {
	Result *Result // nil for no such row
}

// Append implements Message.
func (m *GetResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetResponse{Result: optional(m.Result, (*Result).message)})
}

// Decode implements Message.
func (m *GetResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetResponse) error { return readOptional(&m.Result, p.Result, (*Result).read) })
}
