package probe

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file fetches the region servers' reports from the master, and keeps their digest: the load (load.go) and the lag
// of replication (replication.go). The write check fetches the reports anyway, so the digest costs no further call.

const (
	// reportInterval is a little longer than the time between two reports of a server (hbase.regionserver.msginterval).
	reportInterval = 3500 * time.Millisecond
	// maxReadingInterval is the pause that the replyBudget imposes after the largest reply.
	maxReadingInterval = maxReplyBytes / bytesPerSecond * time.Second
)

// digest is the result of one reading of the reports, with what the next reading compares itself with. It is immutable.
type digest struct {
	result *hbasemodel.Reports // nil if the last reading has failed
	// epoch is the term of the master that has answered.
	epoch   int64
	servers map[string]*serverLoad
	peers   map[string]*peerHistory
}

// reportsRequest returns the request for the reports, or nil if the master cannot be asked now.
func (c *cluster) reportsRequest() *hbaserpc.GetClusterStatusRequest {
	if !c.masterAnswers() || c.master.Version == "" && c.master.Readiness.State != hbasemodel.MasterReady {
		return nil
	}
	option := hbaserpc.StatusLiveServers
	if isAtLeast(c.master.Version, 2, 5) {
		option = hbaserpc.StatusTasks
	}
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{option}}
	if !c.budget.allows("GetClusterStatus", in) {
		return nil
	}
	return in
}

// fetchReports returns the reports, and their digest. before is the digest of the previous reading.
func (p *Prober) fetchReports(
	ctx context.Context, c *cluster, master *hbasemodel.MasterProbe, in hbaserpc.Message, before digest,
) ([]*pb.ClusterWork_Server, digest, error) {
	var out pb.ClusterWork
	if err := c.callMaster(ctx, master.Server, "GetClusterStatus", in, protoMessage{&out}); err != nil {
		return nil, digest{}, err
	}
	reports := out.GetClusterStatus().GetLiveServers()
	if master.Readiness.State != hbasemodel.MasterReady { // it has not heard from all servers yet
		return reports, digest{}, nil
	}
	s, err := p.o.Model.Snapshot(c.parent)
	if err != nil {
		return nil, digest{}, err
	}
	if before.epoch != master.Epoch { // a long time may have passed
		before = digest{result: before.result}
	}
	next := digest{result: &hbasemodel.Reports{At: time.Now()}, epoch: master.Epoch}
	next.addLoads(reports, before)
	next.addLags(reports, before, s, master.Version)
	if p.quorum == nil {
		next.result.Unconfirmed = unconfirmed(next.peers)
	}
	return reports, next, nil
}

// recordDigest stores a digest. Its figures differ in every reading, so they count as a change only now and then.
func (c *cluster) recordDigest(d digest) {
	before := c.digest.result
	c.digest = d
	if d.result == nil {
		c.changed = c.changed || before != nil
		return
	}
	interval := c.checkInterval(visitInterval)
	if before != nil { // a large reply is requested less often
		interval = max(interval, min(d.result.At.Sub(before.At), maxReadingInterval))
	}
	d.result.Expires = d.result.At.Add(2*interval + visitInterval)
	shown := c.probes.CurrentReports(d.result.At)
	c.changed = c.changed || shown == nil || d.result.At.Sub(shown.At) >= visitInterval-recheckDelay
}

// readReports reads the reports of the clusters whose active master Once has visited, as often as Options.Readings
// says. The second reading is for the regions' requests, so an idle cluster gets none.
func (p *Prober) readReports(ctx context.Context) {
	for n := range p.o.Readings {
		for _, c := range p.clusters {
			in := c.reportsRequest()
			if in == nil || n > 0 && !c.digest.needsSecondReading() {
				continue
			}
			if n > 0 && timeouts.Sleep(ctx, time.Until(c.digest.result.At.Add(reportInterval))) != nil {
				return
			}
			if _, d, err := p.fetchReports(ctx, c, c.master, in, c.digest); err == nil {
				c.recordDigest(d)
				c.changed = true
			}
		}
	}
}
