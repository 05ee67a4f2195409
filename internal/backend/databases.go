package backend

import (
	"context"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/external"
	"github.com/hquorum/hquorum/internal/member"
)

// Fare is how the database of a member fares.
type Fare struct {
	// Endpoint is where the member was asked, "embedded" for the one in this process.
	Endpoint string
	Database
	// Alarms are those of the cluster, as the member words them.
	Alarms []string
	// HasLeader means that the member knows a leader. Term is raft's, and rises with each election.
	HasLeader bool
	Term      uint64
	// Flush is how long the member's disk takes for a write, or 0 if that is not known.
	Flush time.Duration
	// Err says that the member did not tell.
	Err error
}

// Databases returns the state of the embedded etcd, for which it waits until ctx ends, or that of each endpoint of an
// external one at its last poll. If an external etcd does not report its quota, Quota is the default.
func (b *Backend) Databases(ctx context.Context) (fares []Fare) {
	if b.local != nil {
		return []Fare{b.ownDatabase(ctx)}
	}
	for _, m := range b.remote.Describe().Etcd {
		s, alarms := b.remote.Status(m.Endpoint)
		f := Fare{
			Endpoint: m.Endpoint, Alarms: alarms, HasLeader: s.GetLeader() != 0, Term: s.GetRaftTerm(),
			Database: Database{Size: m.Database.Size, InUse: m.Database.InUse, Quota: m.Database.Quota},
			Flush:    time.Duration(m.FlushMs * float64(time.Millisecond)),
		}
		if s == nil {
			f.Err = fmt.Errorf("%w: etcd at %s %s", ErrUnreachable, m.Endpoint, m.Problem)
		}
		fares = append(fares, f)
	}
	return fares
}

func (b *Backend) ownDatabase(ctx context.Context) Fare {
	s, err := embedded.Read(ctx, b.local.Etcd, func() (*clientv3.StatusResponse, error) {
		return b.Client.Status(ctx, "") // in this process, the endpoint is ignored
	})
	f := Fare{Endpoint: "embedded", Err: err}
	if err != nil {
		return f
	}
	f.Database = Database{Size: s.DbSize, InUse: s.DbSizeInUse, Quota: s.DbSizeQuota}
	f.Alarms, f.HasLeader, f.Term = external.Alarms((*pb.StatusResponse)(s)), s.Leader != 0, s.RaftTerm
	for _, d := range b.Disks() {
		f.Flush = max(f.Flush, d.Flush)
	}
	return f
}

// Disk is the state of a disk that holds an embedded etcd or its journal.
type Disk = member.DiskState

// Disks returns the last measured state of the disks. It does no I/O.
func (b *Backend) Disks() []Disk {
	if b.local == nil {
		return nil
	}
	return b.local.Disks()
}
