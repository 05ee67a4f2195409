package fakehbase

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// Version is the release of HBase that the servers claim to be.
const Version = "2.6.4"

// answer makes s give the same answer to every call of a method.
func answer(s *hbaserpc.Server, service hbaserpc.Service, method string, out hbaserpc.Message) {
	hbaserpc.Handle(s, service, method,
		func(context.Context, *hbaserpc.Call, *hbaserpc.Empty) (hbaserpc.Message, []hbaserpc.Cell, error) {
			return out, nil, nil
		})
}

// MasterServer returns the RPC server of a master that is ready, and has nothing to do.
func (h *HBase) MasterServer(name payload.ServerName) *hbaserpc.Server {
	s := hbaserpc.NewServer(hbaserpc.ServerOptions{})
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetTableNames", h.names)
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetTableDescriptors", h.describe)
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetTableState", h.state)
	for method, out := range map[string]hbaserpc.Message{
		"IsMasterRunning":      &hbaserpc.Flag{On: true},
		"getProcedureResult":   &hbaserpc.GetProcedureResultResponse{},
		"GetProcedures":        &hbaserpc.Empty{},
		"ListReplicationPeers": &hbaserpc.Empty{},
	} {
		answer(s, hbaserpc.MasterService, method, out)
	}
	hbaserpc.Handle(s, hbaserpc.MasterService, "GetClusterStatus", func(
		_ context.Context, _ *hbaserpc.Call, in *hbaserpc.GetClusterStatusRequest,
	) (hbaserpc.Message, []hbaserpc.Cell, error) {
		if !slices.Equal(in.Options, []hbaserpc.StatusOption{hbaserpc.StatusTasks}) {
			status := hbaserpc.ClusterStatus{Version: Version, Master: name}
			return &hbaserpc.GetClusterStatusResponse{Status: status}, nil, nil
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		reports := Reports(cmp.Or(h.metaAt, h.Meta), h.regions)
		return clusterWork{&pb.ClusterWork{ClusterStatus: &pb.ClusterWork_Status{LiveServers: reports}}}, nil, nil
	})
	return s
}

// clusterWork makes a pb.ClusterWork an hbaserpc.Message.
type clusterWork struct{ *pb.ClusterWork }

// Append implements hbaserpc.Message.
func (m clusterWork) Append(dst []byte) []byte {
	dst, _ = proto.MarshalOptions{}.MarshalAppend(dst, m.ClusterWork) // Reports sets all required fields
	return dst
}

// Decode implements hbaserpc.Message.
func (m clusterWork) Decode(b []byte) error { return proto.Unmarshal(b, m.ClusterWork) }

// Reports returns what idle region servers report to their master now. meta is the server of hbase:meta.
func Reports(meta payload.ServerName, regions []Region) (all []*pb.ClusterWork_Server) {
	loads := map[payload.ServerName]*pb.ClusterWork_Load{}
	idle := &pb.ServerTask{Description: new("handler"), Status: new("Waiting"), State: new(int32(1))}
	add := func(s payload.ServerName, region []byte) {
		if loads[s] == nil {
			loads[s] = &pb.ClusterWork_Load{
				ReportStartTime: new(uint64(time.Now().UnixMilli())),
				Tasks:           []*pb.ServerTask{idle},
			}
			name := &pb.ServerName{HostName: &s.Host, Port: new(uint32(s.Port)), StartCode: new(uint64(s.StartCode))}
			all = append(all, &pb.ClusterWork_Server{Server: name, ServerLoad: loads[s]})
		}
		loads[s].RegionLoads = append(loads[s].RegionLoads,
			&pb.ClusterWork_Region{RegionSpecifier: &pb.ClusterWork_Name{Value: region}})
	}
	add(meta, hbaserpc.MetaRegion.Name)
	for _, r := range regions {
		if r.Server.Host != "" && r.State != Closed {
			add(r.Server, []byte(r.name()))
		}
	}
	return all
}

// RegionServerAt returns the RPC server of the region server with that name. Its regions are empty.
func (h *HBase) RegionServerAt(name payload.ServerName) *hbaserpc.Server {
	s, r := hbaserpc.NewServer(hbaserpc.ServerOptions{}), regionServer{h, name}
	hbaserpc.Handle(s, hbaserpc.ClientService, "Scan", r.scan)
	hbaserpc.Handle(s, hbaserpc.ClientService, "Get", r.get)
	hbaserpc.Handle(s, hbaserpc.ClientService, "Multi", r.multi)
	answer(s, hbaserpc.AdminService, "GetSpaceQuotaSnapshots", &hbaserpc.Empty{})
	return s
}

// PlaceMeta makes one region server the only one that answers for hbase:meta. Until then, all of them do.
func (h *HBase) PlaceMeta(server payload.ServerName) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.metaAt = server
}

type regionServer struct {
	hbase *HBase
	name  payload.ServerName
}

func isMeta(region *hbaserpc.RegionSpecifier) bool {
	return region.EncodedName() == hbaserpc.MetaInfo.Encoded()
}

// check returns NotServingRegionException unless the server has the region.
func (s regionServer) check(region *hbaserpc.RegionSpecifier) error {
	h := s.hbase
	h.mu.Lock()
	defer h.mu.Unlock()
	has := func(r Region) bool { return r.Server == s.name && r.State != Closed && r.name() == string(region.Name) }
	if isMeta(region) && (h.metaAt.Host == "" || h.metaAt == s.name) || slices.ContainsFunc(h.regions, has) {
		return nil
	}
	return &hbaserpc.RemoteError{
		Class: hbaserpc.NotServingRegion, Trace: region.EncodedName() + " is not online on " + s.name.String(),
	}
}

func (s regionServer) scan(
	ctx context.Context, call *hbaserpc.Call, in *hbaserpc.ScanRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	if in.Region != nil { // otherwise it continues a scan, and only those of hbase:meta have rows
		if err := s.check(in.Region); err != nil {
			return nil, nil, err
		}
		if !isMeta(in.Region) || in.NumberOfRows != nil && *in.NumberOfRows == 0 { // the doctor's sample
			return &hbaserpc.ScanResponse{MoreResults: new(bool)}, nil, nil
		}
	}
	return s.hbase.scan(ctx, call, in)
}

func (s regionServer) get(
	_ context.Context, _ *hbaserpc.Call, in *hbaserpc.GetRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	return &hbaserpc.GetResponse{}, nil, s.check(&in.Region)
}

// multi answers only empty batches, with which the doctor asks a server for its regions.
func (s regionServer) multi(
	_ context.Context, _ *hbaserpc.Call, in *hbaserpc.MultiRequest,
) (hbaserpc.Message, []hbaserpc.Cell, error) {
	out := &hbaserpc.MultiResponse{Regions: make([]hbaserpc.RegionActionResult, len(in.Regions))}
	for i, r := range in.Regions {
		if len(r.Actions) > 0 {
			return nil, nil, &hbaserpc.RemoteError{Class: hbaserpc.DoNotRetry, Trace: "no rows here", DoNotRetry: true}
		}
		if s.check(&r.Region) != nil {
			out.Regions[i].Exception = &hbaserpc.NamedBytes{Name: string(hbaserpc.NotServingRegion)}
		}
	}
	return out, nil, nil
}
