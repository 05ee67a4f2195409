package backend

import (
	"context"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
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
		endpoints = slices.Clone(b.endpoints)
	}
	fares := make([]Fare, len(endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range endpoints {
		asking.Go(func() {
			fares[i].Endpoint = endpoint
			status, err := b.status(ctx, endpoint)
			if fares[i].Err = err; err == nil {
				fares[i].Database = Database{Size: status.DbSize, InUse: status.DbSizeInUse, Quota: status.DbSizeQuota}
				fares[i].Alarms = alarms((*pb.StatusResponse)(status))
			}
		})
	}
	asking.Wait()
	return fares
}

// status asks one member. In this process the endpoint is ignored.
func (b *Backend) status(ctx context.Context, endpoint string) (*clientv3.StatusResponse, error) {
	ask := func() (*clientv3.StatusResponse, error) { return b.Client.Status(ctx, endpoint) }
	if b.direct == nil {
		return ask()
	}
	return read(ctx, b.direct, ask)
}
