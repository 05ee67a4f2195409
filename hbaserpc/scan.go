package hbaserpc

import (
	"cmp"
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// ReadType is Client.proto's Scan.ReadType.
type ReadType uint8

// The types.
const (
	ReadDefault ReadType = iota
	ReadStream
	ReadPread
)

// Scan is Client.proto's Scan. Absent numbers are 0; MaxVersions 0 is 1.
type Scan struct {
	Columns         []Column
	Attributes      []NamedBytes
	StartRow        []byte // nil or empty: from the first row, or if reversed the last
	StopRow         []byte // nil or empty: to the end
	Filter          *Object
	TimeRange       *TimeRange
	MaxVersions     uint32
	BypassCache     bool // not cache_blocks
	BatchSize       uint32
	MaxResultSize   uint64
	StoreLimit      uint32
	StoreOffset     uint32
	Reversed        bool
	Timeline        bool
	Caching         uint32
	AllowPartial    bool
	ReadPoint       uint64
	ExcludeStartRow bool // not include_start_row
	IncludeStopRow  bool
	ReadType        ReadType
	NeedCursor      bool
}

func (m *Scan) message() *pb.Scan {
	return &pb.Scan{
		Column: all(m.Columns, (*Column).message), Attribute: all(m.Attributes, (*NamedBytes).message),
		StartRow: m.StartRow, StopRow: m.StopRow,
		Filter: optional(m.Filter, (*Object).message), TimeRange: optional(m.TimeRange, (*TimeRange).message),
		MaxVersions: unlessZero(&m.MaxVersions), CacheBlocks: falseIf(m.BypassCache),
		BatchSize: unlessZero(&m.BatchSize), MaxResultSize: unlessZero(&m.MaxResultSize),
		StoreLimit: unlessZero(&m.StoreLimit), StoreOffset: unlessZero(&m.StoreOffset),
		Reversed: unlessZero(&m.Reversed), Consistency: unlessZero(&m.Timeline), Caching: unlessZero(&m.Caching),
		AllowPartialResults: unlessZero(&m.AllowPartial), MvccReadPoint: unlessZero(&m.ReadPoint),
		IncludeStartRow: falseIf(m.ExcludeStartRow), IncludeStopRow: unlessZero(&m.IncludeStopRow),
		ReadType: unlessZero(new(int32(m.ReadType))), NeedCursorResult: unlessZero(&m.NeedCursor),
	}
}

func (m *Scan) read(p *pb.Scan) error {
	*m = Scan{
		StartRow: p.StartRow, StopRow: p.StopRow, MaxVersions: p.GetMaxVersions(), BypassCache: !p.GetCacheBlocks(),
		BatchSize: p.GetBatchSize(), MaxResultSize: p.GetMaxResultSize(), StoreLimit: p.GetStoreLimit(), StoreOffset: p.GetStoreOffset(),
		Reversed: p.GetReversed(), Timeline: p.GetConsistency(), Caching: p.GetCaching(),
		AllowPartial: p.GetAllowPartialResults(), ReadPoint: p.GetMvccReadPoint(),
		ExcludeStartRow: !p.GetIncludeStartRow(), IncludeStopRow: p.GetIncludeStopRow(), NeedCursor: p.GetNeedCursorResult(),
	}
	return cmp.Or(
		readEnum(&m.ReadType, p.GetReadType(), ReadPread),
		readAll(&m.Columns, p.Column, (*Column).read), readAll(&m.Attributes, p.Attribute, (*NamedBytes).read),
		readOptional(&m.Filter, p.Filter, (*Object).read), readOptional(&m.TimeRange, p.TimeRange, (*TimeRange).read),
	)
}

// ScanRequest is the parameter of ClientService.Scan: with Region and Scan it opens
// a scanner, with ScannerID it goes on.
type ScanRequest struct {
	Region       *RegionSpecifier
	Scan         *Scan
	ScannerID    *uint64
	NumberOfRows *uint32 // nil: only open, close or renew
	CloseScanner bool
	NextCallSeq  *uint64
	// Partials and Heartbeats say that the client copes with rows in parts and
	// with answers without rows.
	Partials     bool
	Heartbeats   bool
	TrackMetrics bool
	Renew        bool
	LimitOfRows  uint32
}

// Append implements Message.
func (m *ScanRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.ScanRequest{
		Region: optional(m.Region, (*RegionSpecifier).message), Scan: optional(m.Scan, (*Scan).message),
		ScannerId: m.ScannerID, NumberOfRows: m.NumberOfRows, CloseScanner: unlessZero(&m.CloseScanner), NextCallSeq: m.NextCallSeq,
		ClientHandlesPartials: unlessZero(&m.Partials), ClientHandlesHeartbeats: unlessZero(&m.Heartbeats),
		TrackScanMetrics: unlessZero(&m.TrackMetrics), Renew: unlessZero(&m.Renew), LimitOfRows: unlessZero(&m.LimitOfRows),
	})
}

// Decode implements Message.
func (m *ScanRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.ScanRequest) error {
		*m = ScanRequest{
			ScannerID: p.ScannerId, NumberOfRows: p.NumberOfRows, CloseScanner: p.GetCloseScanner(), NextCallSeq: p.NextCallSeq,
			Partials: p.GetClientHandlesPartials(), Heartbeats: p.GetClientHandlesHeartbeats(),
			TrackMetrics: p.GetTrackScanMetrics(), Renew: p.GetRenew(), LimitOfRows: p.GetLimitOfRows(),
		}
		return cmp.Or(readOptional(&m.Region, p.Region, (*RegionSpecifier).read), readOptional(&m.Scan, p.Scan, (*Scan).read))
	})
}

// ScanResponse is the answer of ClientService.Scan. Rows gives what was found.
type ScanResponse struct {
	// CellsPerResult divides the block into results; else they are in Results.
	CellsPerResult   []uint32
	ScannerID        *uint64
	MoreResults      *bool  // false: the whole scan is at its end
	TTL              uint32 // of the scanner, milliseconds
	Results          []Result
	Stale            *bool
	PartialPerResult []bool
	MoreInRegion     *bool // false: the region is at its end
	Heartbeat        bool
	ReadPoint        uint64
	Cursor           []byte // the row that was reached, nil where nothing is said
}

// Rows gives the cells of each result, which it takes from the block or from Results.
func (m *ScanResponse) Rows(block *Block) ([][]Cell, error) {
	rows := make([][]Cell, 0, min(len(m.CellsPerResult), len(*block))+len(m.Results))
	for i, n := range m.CellsPerResult {
		cells, err := block.Take(int(n))
		if err != nil {
			return nil, fmt.Errorf("result %d: %w", i, err)
		}
		rows = append(rows, cells)
	}
	for i := range m.Results {
		cells, err := m.Results[i].Row(block)
		if err != nil {
			return nil, err
		}
		rows = append(rows, cells)
	}
	return rows, nil
}

// Append implements Message.
func (m *ScanResponse) Append(dst []byte) []byte {
	p := &pb.ScanResponse{
		CellsPerResult: m.CellsPerResult, ScannerId: m.ScannerID, MoreResults: m.MoreResults, Ttl: unlessZero(&m.TTL),
		Results: all(m.Results, (*Result).message), Stale: m.Stale, PartialFlagPerResult: m.PartialPerResult,
		MoreResultsInRegion: m.MoreInRegion, HeartbeatMessage: unlessZero(&m.Heartbeat), MvccReadPoint: unlessZero(&m.ReadPoint),
	}
	if m.Cursor != nil {
		p.Cursor = &pb.Cursor{Row: m.Cursor}
	}
	return encode(dst, p)
}

// Decode implements Message.
func (m *ScanResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.ScanResponse) error {
		*m = ScanResponse{
			CellsPerResult: p.CellsPerResult, ScannerID: p.ScannerId, MoreResults: p.MoreResults, TTL: p.GetTtl(),
			Stale: p.Stale, PartialPerResult: p.PartialFlagPerResult, MoreInRegion: p.MoreResultsInRegion,
			Heartbeat: p.GetHeartbeatMessage(), ReadPoint: p.GetMvccReadPoint(), Cursor: p.GetCursor().GetRow(),
		}
		return readAll(&m.Results, p.Results, (*Result).read)
	})
}
