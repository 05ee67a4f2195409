package probe

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
)

// fullVisitsPerSecond bounds, on average, the visits to healthy region servers that are not brief.
const fullVisitsPerSecond = 7

// noRegion names a region that cannot exist.
var noRegion = hbaserpc.RegionSpecifier{Name: []byte("hquorum-check")}

// These calls do nothing, but wait for the handlers that a server can reserve for writes and for scans
// (RWQueueRpcExecutor). The server counts each as an exception.
var (
	idlePut  = &hbaserpc.MutateRequest{Region: noRegion, Mutation: hbaserpc.Mutation{Type: hbaserpc.Put}}
	idleScan = &hbaserpc.ScanRequest{Region: &noRegion, Scan: &hbaserpc.Scan{}}
)

// brief reports whether the next visit is only one call on the open connection. New connections cost far more, so in a
// large cluster the servers that are well get them less often.
func (c *cluster) brief(t *target) bool {
	rest := time.Duration(len(c.targets)) * time.Second / fullVisitsPerSecond
	return t.answers() && t.visitFaults == nil && time.Since(t.fullyVisited) < rest
}

// serverVisit returns the next visit to a region server or a backup master.
func (p *Prober) serverVisit(c *cluster, t *target) visit {
	if t.backup {
		return func(ctx context.Context) (func(), error) {
			return nil, c.callMaster(ctx, t.name, "IsMasterRunning", &hbaserpc.Empty{}, &hbaserpc.Empty{})
		}
	}
	brief := c.brief(t)
	return func(ctx context.Context) (func(), error) {
		call := func(method string, in hbaserpc.Message) error {
			return c.callServer(ctx, t.name, method, in, &hbaserpc.Empty{})
		}
		if err := call("Multi", &hbaserpc.MultiRequest{}); err != nil || brief {
			return nil, err
		}
		now, unread := c.counters(ctx, t.web)
		if unread != nil || now.writeQueue > 0 {
			if err := call("Mutate", idlePut); p.failureOf(err, true) != nil {
				return nil, err
			}
		}
		var found []hbasemodel.Fault
		if unread != nil || now.scanQueue > 0 {
			err := call("Scan", idleScan)
			if timedOut(err) || hbaserpc.HasClass(err, hbaserpc.CallQueueTooBig, hbaserpc.CallDropped) {
				found = append(found, hbasemodel.Fault{Kind: hbasemodel.ScansWait})
			}
		}
		return func() {
			t.fullyVisited = t.visited
			if unread == nil {
				t.suspected, t.counters = now.suspicious(t.counters), now
			}
			c.setFaults(t, &t.visitFaults, found)
		}, nil
	}
}
