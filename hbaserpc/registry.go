package hbaserpc

import (
	"cmp"
	"context"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// ClientMetaService is the service of masters and region servers by which clients
// find a cluster without ZooKeeper (RpcConnectionRegistry, MasterRegistry). Its
// methods take Empty.
const ClientMetaService Service = "ClientMetaService"

// Registry is what ClientMetaService answers from. Errors are answered as Handle
// says.
type Registry interface {
	ClusterID(ctx context.Context) (string, error)
	// Masters are all that live, of which one may be active.
	Masters(ctx context.Context) ([]MasterEntry, error)
	// Meta is where the replicas of hbase:meta are.
	Meta(ctx context.Context) ([]RegionLocation, error)
	// BootstrapNodes are servers that can be asked next time.
	BootstrapNodes(ctx context.Context) ([]payload.ServerName, error)
}

// HandleRegistry registers ClientMetaService, and answers clients that ask for the
// cluster's id when they connect (ConnectionRegistryService, 2.6 and later).
func HandleRegistry(s *Server, r Registry) {
	s.registry = r
	Handle(s, ClientMetaService, "GetClusterId", func(ctx context.Context, _ *Call, _ *Empty) (Message, []Cell, error) {
		id, err := r.ClusterID(ctx)
		return &getClusterIDResponse{ID: id}, nil, err
	})
	Handle(s, ClientMetaService, "GetActiveMaster", func(ctx context.Context, _ *Call, _ *Empty) (Message, []Cell, error) {
		masters, err := r.Masters(ctx)
		out := &getActiveMasterResponse{}
		for _, m := range masters {
			if m.Active {
				out.Server = m.Server
			}
		}
		return out, nil, err
	})
	Handle(s, ClientMetaService, "GetMasters", func(ctx context.Context, _ *Call, _ *Empty) (Message, []Cell, error) {
		masters, err := r.Masters(ctx)
		return &getMastersResponse{Masters: masters}, nil, err
	})
	Handle(s, ClientMetaService, "GetMetaRegionLocations", func(ctx context.Context, _ *Call, _ *Empty) (Message, []Cell, error) {
		locations, err := r.Meta(ctx)
		return &getMetaRegionLocationsResponse{Locations: locations}, nil, err
	})
	Handle(s, ClientMetaService, "GetBootstrapNodes", func(ctx context.Context, _ *Call, _ *Empty) (Message, []Cell, error) {
		nodes, err := r.BootstrapNodes(ctx)
		return &getBootstrapNodesResponse{Servers: nodes}, nil, err
	})
}

// getClusterIDResponse is the answer of ClientMetaService.GetClusterId, and of
// ConnectionRegistryService.GetConnectionRegistry.
type getClusterIDResponse struct{ ID string } // "" where it is not known yet

// Append implements Message.
func (m *getClusterIDResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetClusterIdResponse{ClusterId: unlessZero(&m.ID)})
}

// Decode implements Message.
func (m *getClusterIDResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetClusterIdResponse) error {
		m.ID = p.GetClusterId()
		return nil
	})
}

// getActiveMasterResponse is the answer of ClientMetaService.GetActiveMaster.
type getActiveMasterResponse struct{ Server payload.ServerName } // without a host: none is active

// Append implements Message.
func (m *getActiveMasterResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetActiveMasterResponse{ServerName: knownServer(&m.Server)})
}

// Decode implements Message.
func (m *getActiveMasterResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetActiveMasterResponse) error { return readServerName(&m.Server, p.ServerName) })
}

// MasterEntry is Registry.proto's GetMastersResponseEntry.
type MasterEntry struct {
	Server payload.ServerName
	Active bool
}

func (m *MasterEntry) message() *pb.GetMastersResponseEntry {
	return &pb.GetMastersResponseEntry{ServerName: serverName(&m.Server), IsActive: &m.Active}
}

func (m *MasterEntry) read(p *pb.GetMastersResponseEntry) error {
	m.Active = p.GetIsActive()
	return readServerName(&m.Server, p.ServerName)
}

// getMastersResponse is the answer of ClientMetaService.GetMasters.
type getMastersResponse struct{ Masters []MasterEntry }

// Append implements Message.
func (m *getMastersResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetMastersResponse{MasterServers: all(m.Masters, (*MasterEntry).message)})
}

// Decode implements Message.
func (m *getMastersResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetMastersResponse) error { return readAll(&m.Masters, p.MasterServers, (*MasterEntry).read) })
}

// RegionLocation is HBase.proto's RegionLocation.
type RegionLocation struct {
	Region RegionInfo
	Server payload.ServerName // without a host: nowhere
	// Sequence is the region's sequence number when it was opened; clients keep the
	// location with the greater one.
	Sequence int64
}

func (m *RegionLocation) message() *pb.RegionLocation {
	return &pb.RegionLocation{RegionInfo: m.Region.message(), ServerName: knownServer(&m.Server), SeqNum: &m.Sequence}
}

func (m *RegionLocation) read(p *pb.RegionLocation) error {
	m.Sequence = p.GetSeqNum()
	return cmp.Or(m.Region.read(p.RegionInfo), readServerName(&m.Server, p.ServerName))
}

// getMetaRegionLocationsResponse is the answer of
// ClientMetaService.GetMetaRegionLocations.
type getMetaRegionLocationsResponse struct{ Locations []RegionLocation }

// Append implements Message.
func (m *getMetaRegionLocationsResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetMetaRegionLocationsResponse{MetaLocations: all(m.Locations, (*RegionLocation).message)})
}

// Decode implements Message.
func (m *getMetaRegionLocationsResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetMetaRegionLocationsResponse) error {
		return readAll(&m.Locations, p.MetaLocations, (*RegionLocation).read)
	})
}

// getBootstrapNodesResponse is the answer of ClientMetaService.GetBootstrapNodes
// (2.5 and later).
type getBootstrapNodesResponse struct{ Servers []payload.ServerName }

// Append implements Message.
func (m *getBootstrapNodesResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetBootstrapNodesResponse{ServerName: all(m.Servers, serverName)})
}

// Decode implements Message.
func (m *getBootstrapNodesResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetBootstrapNodesResponse) error { return readAll(&m.Servers, p.ServerName, readServerName) })
}
