package hbaserpc

import (
	"cmp"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// StatusOption is ClusterStatus.proto's Option: a part of the status that is asked
// for.
type StatusOption uint32

// The options that this package knows the answers of; without any all are meant.
const (
	StatusVersion        StatusOption = 0
	StatusClusterID      StatusOption = 1
	StatusLiveServers    StatusOption = 2
	StatusDeadServers    StatusOption = 3
	StatusMaster         StatusOption = 4
	StatusBackupMasters  StatusOption = 5
	StatusTransitions    StatusOption = 7
	StatusBalancerOn     StatusOption = 8
	StatusMasterInfoPort StatusOption = 9
	StatusServersName    StatusOption = 10
	// StatusTasks includes StatusLiveServers.
	StatusTasks StatusOption = 12
)

// GetClusterStatusRequest is the parameter of MasterService.GetClusterStatus.
type GetClusterStatusRequest struct{ Options []StatusOption }

// Append implements Message.
func (m *GetClusterStatusRequest) Append(dst []byte) []byte {
	p := &pb.GetClusterStatusRequest{}
	for _, o := range m.Options {
		p.Options = append(p.Options, int32(o))
	}
	return encode(dst, p)
}

// Decode implements Message.
func (m *GetClusterStatusRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.GetClusterStatusRequest) error {
		for _, o := range p.Options {
			m.Options = append(m.Options, StatusOption(o))
		}
		return nil
	})
}

// ClusterStatus is ClusterStatus.proto's ClusterStatus without what HBase says of
// the regions' loads and coprocessors. What was not asked for is empty.
type ClusterStatus struct {
	Version        string
	Live           []LiveServer
	Dead           []payload.ServerName
	ClusterID      string
	Master         payload.ServerName
	Backups        []payload.ServerName
	BalancerOn     *bool
	MasterInfoPort int32 // 0 where not said
	Servers        []payload.ServerName
	Transitions    []Transition
	Tasks          []Task // of the master
	// Queues are the replication queues of those of Live that have any.
	Queues map[payload.ServerName][]ReplicationSource
}

// LiveServer is ClusterStatus.proto's LiveServerInfo with its ServerLoad.
type LiveServer struct {
	Server       payload.ServerName
	Requests     uint64 // a second
	Total        uint64 // requests since it started
	UsedHeapMB   uint32
	MaxHeapMB    uint32
	ReportStart  int64 // milliseconds since the Unix epoch
	ReportEnd    int64
	InfoPort     uint32
	RegionsCount int // regions that it reported
}

// GetClusterStatusResponse is the answer of MasterService.GetClusterStatus.
type GetClusterStatusResponse struct{ Status ClusterStatus }

// Append implements Message.
func (m *GetClusterStatusResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetClusterStatusResponse{ClusterStatus: m.Status.message()})
}

// Decode implements Message.
func (m *GetClusterStatusResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetClusterStatusResponse) error { return m.Status.read(p.ClusterStatus) })
}

func (m *ClusterStatus) message() *pb.ClusterStatus {
	p := &pb.ClusterStatus{
		LiveServers: all(m.Live, (*LiveServer).message), DeadServers: all(m.Dead, serverName),
		Master: knownServer(&m.Master), BackupMasters: all(m.Backups, serverName), BalancerOn: m.BalancerOn,
		MasterInfoPort: unlessZero(&m.MasterInfoPort), ServersName: all(m.Servers, serverName),
		RegionsInTransition: all(m.Transitions, (*Transition).message), MasterTasks: all(m.Tasks, (*Task).message),
	}
	for i, live := range m.Live {
		p.LiveServers[i].ServerLoad.ReplLoadSource = all(m.Queues[live.Server], (*ReplicationSource).message)
	}
	if m.Version != "" {
		p.HbaseVersion = &pb.HBaseVersionFileContent{Version: &m.Version}
	}
	if m.ClusterID != "" {
		p.ClusterId = &pb.ClusterId{ClusterId: &m.ClusterID}
	}
	return p
}

func (m *ClusterStatus) read(p *pb.ClusterStatus) error {
	m.Version, m.ClusterID = p.GetHbaseVersion().GetVersion(), p.GetClusterId().GetClusterId()
	m.BalancerOn, m.MasterInfoPort = p.BalancerOn, p.GetMasterInfoPort()
	return cmp.Or(
		readAll(&m.Live, p.LiveServers, (*LiveServer).read), readAll(&m.Dead, p.DeadServers, readServerName),
		readServerName(&m.Master, p.Master), readAll(&m.Backups, p.BackupMasters, readServerName),
		readAll(&m.Servers, p.ServersName, readServerName), readAll(&m.Tasks, p.MasterTasks, (*Task).read),
		readAll(&m.Transitions, p.RegionsInTransition, (*Transition).read), m.readQueues(p.LiveServers),
	)
}

// readQueues follows the reading of m.Live.
func (m *ClusterStatus) readQueues(live []*pb.LiveServerInfo) error {
	for i, p := range live {
		var queues []ReplicationSource
		if err := readAll(&queues, p.ServerLoad.GetReplLoadSource(), (*ReplicationSource).read); err != nil {
			return err
		}
		if queues == nil {
			continue
		}
		if m.Queues == nil {
			m.Queues = map[payload.ServerName][]ReplicationSource{}
		}
		m.Queues[m.Live[i].Server] = queues
	}
	return nil
}

// Append implements Message. It has no loads of regions.
func (m *LiveServer) Append(dst []byte) []byte { return encode(dst, m.message()) }

// Decode implements Message.
func (m *LiveServer) Decode(b []byte) error { return decode(b, m.read) }

func (m *LiveServer) message() *pb.LiveServerInfo {
	return &pb.LiveServerInfo{Server: serverName(&m.Server), ServerLoad: &pb.ServerLoad{
		NumberOfRequests: &m.Requests, TotalNumberOfRequests: &m.Total, UsedHeapMb: &m.UsedHeapMB, MaxHeapMb: &m.MaxHeapMB,
		ReportStartTime: new(uint64(m.ReportStart)), ReportEndTime: new(uint64(m.ReportEnd)), InfoServerPort: &m.InfoPort,
	}}
}

func (m *LiveServer) read(p *pb.LiveServerInfo) error {
	m.readLoad(p.ServerLoad)
	return readServerName(&m.Server, p.Server)
}

func (m *LiveServer) readLoad(p *pb.ServerLoad) {
	m.Requests, m.Total = p.GetNumberOfRequests(), p.GetTotalNumberOfRequests()
	m.UsedHeapMB, m.MaxHeapMB = p.GetUsedHeapMb(), p.GetMaxHeapMb()
	m.ReportStart, m.ReportEnd = int64(p.GetReportStartTime()), int64(p.GetReportEndTime())
	m.InfoPort, m.RegionsCount = p.GetInfoServerPort(), len(p.GetRegionLoads())
}
