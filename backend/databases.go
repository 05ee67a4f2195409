package backend

import (
	"context"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/remote"
)

// Fare is how the database of a member fares.
type Fare struct {
	// Endpoint is where the member was asked, "embedded" for the one in this process.
	Endpoint string
	Database
	// Alarms are those of the cluster, as the member words them.
	Alarms []string
	// Err says that the member did not tell.
	Err error
}

// Databases asks the embedded etcd, or all endpoints of an external one, how their
// databases fare. It waits for the slowest of them, or for ctx. A quota of 0 is
// unknown: etcd tells it from 3.6 on.
func (b *Backend) Databases(ctx context.Context) []Fare {
	endpoints := []string{"embedded"}
	if !b.Embedded {
		endpoints = b.remote.Endpoints()
	}
	fares := make([]Fare, len(endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range endpoints {
		asking.Go(func() {
			fares[i].Endpoint = endpoint
			status, err := b.status(ctx, endpoint)
			if fares[i].Err = err; err == nil {
				fares[i].Database = Database{Size: status.DbSize, InUse: status.DbSizeInUse, Quota: status.DbSizeQuota}
				fares[i].Alarms = remote.Alarms((*pb.StatusResponse)(status))
			}
		})
	}
	asking.Wait()
	return fares
}

// status asks one member. In this process the endpoint is ignored.
func (b *Backend) status(ctx context.Context, endpoint string) (*clientv3.StatusResponse, error) {
	ask := func() (*clientv3.StatusResponse, error) { return b.Client.Status(ctx, endpoint) }
	if b.local == nil {
		return ask()
	}
	return embedded.Read(ctx, b.local.Etcd, ask)
}

// Disk is the state of a disk that holds an embedded etcd or its journal.
type Disk struct {
	Dir string
	// Flush is the median duration of the last flushes, or how long the disk has been hung.
	Flush time.Duration
	// Problem is nil unless the disk is slow, hangs or fails.
	Problem error
}

// Disks returns the last measured state of the disks. It does no I/O.
func (b *Backend) Disks() []Disk {
	disks := []Disk{}
	if b.local != nil {
		for _, d := range b.local.Disks() {
			disks = append(disks, Disk(d))
		}
	}
	return disks
}
