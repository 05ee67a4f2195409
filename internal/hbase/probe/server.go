package probe

import (
	"context"

	"github.com/hquorum/hquorum/hbaserpc"
)

// noRegion names a region that cannot exist.
var noRegion = hbaserpc.RegionSpecifier{Name: []byte("hquorum-check")}

// idleCalls do nothing, but wait for the same handlers as the requests of clients. A server can have separate handlers
// for reads, writes and scans (RWQueueRpcExecutor).
var idleCalls = []struct {
	method string
	in     hbaserpc.Message
}{
	{"Multi", &hbaserpc.MultiRequest{}},
	{"Mutate", &hbaserpc.MutateRequest{Region: noRegion, Mutation: hbaserpc.Mutation{Type: hbaserpc.Put}}},
	{"Scan", &hbaserpc.ScanRequest{Region: &noRegion, Scan: &hbaserpc.Scan{}}},
}

// serverVisit returns the next visit to a region server or a backup master.
func (p *Prober) serverVisit(c *cluster, t *target) visit {
	if t.backup {
		return func(ctx context.Context) (func(), error) {
			return nil, c.callMaster(ctx, t.name, "IsMasterRunning", &hbaserpc.Empty{}, &hbaserpc.Empty{})
		}
	}
	return func(ctx context.Context) (func(), error) {
		for _, call := range idleCalls {
			err := c.callServer(ctx, t.name, call.method, call.in, &hbaserpc.Empty{})
			if err != nil && !hbaserpc.HasClass(err, hbaserpc.NotServingRegion) {
				return nil, err
			}
		}
		return nil, nil
	}
}
