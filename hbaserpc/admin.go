package hbaserpc

import (
	"cmp"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// AdminService is the service of region servers that their master calls.
const AdminService Service = "AdminService"

// OpenRegionRequest is the parameter of AdminService.OpenRegion.
type OpenRegionRequest struct {
	Open []OpenInfo
	// StartCode is the start code of the server that is meant, 0 where not said: a
	// later server at the same address refuses.
	StartCode int64
	// MasterEpoch tells masters apart, the later is the greater; 0 where not said. A
	// server refuses what an earlier master asks. HBase's masters say when they became
	// active (initiating_master_active_time).
	MasterEpoch int64
	Time        int64 // the master's clock, milliseconds since the Unix epoch, 0 where not said
}

// OpenInfo is OpenRegionRequest.RegionOpenInfo.
type OpenInfo struct {
	Region  RegionInfo
	Favored []payload.ServerName
	// Procedure is the master's number for what opens the region, 0 where not said.
	Procedure int64
}

// Append implements Message.
func (m *OpenRegionRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.OpenRegionRequest{
		OpenInfo: all(m.Open, (*OpenInfo).message), ServerStartCode: unlessZero(new(uint64(m.StartCode))),
		InitiatingMasterActiveTime: unlessZero(&m.MasterEpoch), MasterSystemTime: unlessZero(new(uint64(m.Time))),
	})
}

// Decode implements Message.
func (m *OpenRegionRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.OpenRegionRequest) error {
		m.StartCode, m.MasterEpoch, m.Time = int64(p.GetServerStartCode()), p.GetInitiatingMasterActiveTime(), int64(p.GetMasterSystemTime())
		return readAll(&m.Open, p.OpenInfo, (*OpenInfo).read)
	})
}

func (m *OpenInfo) message() *pb.RegionOpenInfo {
	return &pb.RegionOpenInfo{Region: m.Region.message(), FavoredNodes: all(m.Favored, serverName), OpenProcId: unlessZero(&m.Procedure)}
}

func (m *OpenInfo) read(p *pb.RegionOpenInfo) error {
	m.Procedure = p.GetOpenProcId()
	return cmp.Or(m.Region.read(p.Region), readAll(&m.Favored, p.FavoredNodes, readServerName))
}

// OpeningState is OpenRegionResponse.RegionOpeningState.
type OpeningState uint8

// The states.
const (
	RegionOpened OpeningState = iota
	RegionAlreadyOpened
	RegionFailedOpening
)

// OpenRegionResponse is the answer of AdminService.OpenRegion: a state for each of
// the request's regions.
type OpenRegionResponse struct{ States []OpeningState }

// Append implements Message.
func (m *OpenRegionResponse) Append(dst []byte) []byte {
	p := &pb.OpenRegionResponse{}
	for _, s := range m.States {
		p.OpeningState = append(p.OpeningState, int32(s))
	}
	return encode(dst, p)
}

// Decode implements Message.
func (m *OpenRegionResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.OpenRegionResponse) error {
		for _, s := range p.OpeningState {
			m.States = append(m.States, OpeningState(min(uint32(s), uint32(RegionFailedOpening))))
		}
		return nil
	})
}

// CloseRegionRequest is the parameter of AdminService.CloseRegion.
type CloseRegionRequest struct {
	Region      RegionSpecifier
	Destination *payload.ServerName // where the region goes, nil where not said
	StartCode   int64               // as OpenRegionRequest's
	Procedure   int64
	MasterEpoch int64
}

// Append implements Message.
func (m *CloseRegionRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.CloseRegionRequest{
		Region: m.Region.message(), DestinationServer: optional(m.Destination, serverName),
		ServerStartCode: unlessZero(new(uint64(m.StartCode))), CloseProcId: unlessZero(&m.Procedure),
		InitiatingMasterActiveTime: unlessZero(&m.MasterEpoch),
	})
}

// Decode implements Message.
func (m *CloseRegionRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.CloseRegionRequest) error {
		m.StartCode, m.Procedure, m.MasterEpoch = int64(p.GetServerStartCode()), p.GetCloseProcId(), p.GetInitiatingMasterActiveTime()
		return cmp.Or(m.Region.read(p.Region), readOptional(&m.Destination, p.DestinationServer, readServerName))
	})
}

// CloseRegionResponse is the answer of AdminService.CloseRegion.
type CloseRegionResponse struct{ Closed bool }

// Append implements Message.
func (m *CloseRegionResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.CloseRegionResponse{Closed: &m.Closed})
}

// Decode implements Message.
func (m *CloseRegionResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.CloseRegionResponse) error {
		m.Closed = p.GetClosed()
		return nil
	})
}

// GetRegionInfoRequest is the parameter of AdminService.GetRegionInfo.
type GetRegionInfoRequest struct {
	Region          RegionSpecifier
	CompactionState bool // is asked for
	BestSplitRow    bool // is asked for
}

// Append implements Message.
func (m *GetRegionInfoRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.GetRegionInfoRequest{
		Region: m.Region.message(), CompactionState: unlessZero(&m.CompactionState), BestSplitRow: unlessZero(&m.BestSplitRow),
	})
}

// Decode implements Message.
func (m *GetRegionInfoRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.GetRegionInfoRequest) error {
		m.CompactionState, m.BestSplitRow = p.GetCompactionState(), p.GetBestSplitRow()
		return m.Region.read(p.Region)
	})
}

// CompactionState is GetRegionInfoResponse.CompactionState.
type CompactionState uint8

// The states.
const (
	NoCompaction CompactionState = iota
	MinorCompaction
	MajorCompaction
	MajorAndMinorCompaction
)

// GetRegionInfoResponse is the answer of AdminService.GetRegionInfo. What was not
// asked for is nil.
type GetRegionInfoResponse struct {
	Region       RegionInfo
	Compaction   *CompactionState
	Splittable   *bool
	Mergeable    *bool
	BestSplitRow []byte
}

// Append implements Message.
func (m *GetRegionInfoResponse) Append(dst []byte) []byte {
	p := &pb.GetRegionInfoResponse{
		RegionInfo: m.Region.message(), Splittable: m.Splittable, Mergeable: m.Mergeable, BestSplitRow: m.BestSplitRow,
	}
	if m.Compaction != nil {
		p.CompactionState = new(int32(*m.Compaction))
	}
	return encode(dst, p)
}

// Decode implements Message.
func (m *GetRegionInfoResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetRegionInfoResponse) error {
		m.Splittable, m.Mergeable, m.BestSplitRow = p.Splittable, p.Mergeable, p.BestSplitRow
		return cmp.Or(m.Region.read(p.RegionInfo), readOptional(&m.Compaction, p.CompactionState, readCompactionState))
	})
}

func readCompactionState(s *CompactionState, n *int32) error {
	return readEnum(s, *n, MajorAndMinorCompaction)
}

// GetOnlineRegionResponse is the answer of AdminService.GetOnlineRegion, whose
// parameter is Empty: the regions that the server has open.
type GetOnlineRegionResponse struct{ Regions []RegionInfo }

// Append implements Message.
func (m *GetOnlineRegionResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetOnlineRegionResponse{RegionInfo: all(m.Regions, (*RegionInfo).message)})
}

// Decode implements Message.
func (m *GetOnlineRegionResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetOnlineRegionResponse) error {
		return readAll(&m.Regions, p.RegionInfo, (*RegionInfo).read)
	})
}
