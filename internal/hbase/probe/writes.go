package probe

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

const (
	// taskRunning is a ServerTask.State.
	taskRunning = 0
	// hungLatency is the time for one row from which a call counts as hung.
	hungLatency = 2 * time.Second
)

// writes is the survey of the writes that the region servers are working on. They report those to the master.
type writes struct {
	survey
	regions int // in the master's last answer
	samples map[payload.ServerName]sample
	hung    []hbasemodel.HungWrites // immutable
	unknown string
}

// sample is one report of a region server.
type sample struct {
	at time.Time // by the master's clock
	// read and written count the rows that its regions have begun to work on.
	read, written int64
	// calls has the handler, client and method of each write in progress. The value is true for a batch.
	calls map[string]bool
}

func newSample(load *pb.ClusterWork_Load) sample {
	s := sample{at: time.UnixMilli(int64(load.GetReportEndTime())), calls: map[string]bool{}}
	for _, r := range load.GetRegionLoads() {
		s.read, s.written = s.read+int64(r.GetReadRequestsCount()), s.written+int64(r.GetWriteRequestsCount())
	}
	for _, t := range load.GetTasks() {
		batch := strings.HasSuffix(t.GetStatus(), ": Multi")
		if t.GetState() == taskRunning && (batch || strings.HasSuffix(t.GetStatus(), ": Mutate")) {
			s.calls[t.GetDescription()+t.GetStatus()] = batch
		}
	}
	return s
}

// hungSince counts the calls that have hung since an earlier sample.
//
// A report does not say when a call began, and a busy handler serves the same client again and again. So the calls
// count only if the server has done too little to explain them: by Little's law, their latency is their number divided
// by the throughput. A batch may consist of reads, so reads can explain it, too.
func (s sample) hungSince(before sample) int {
	var all, single int64
	for call, batch := range s.calls {
		if _, same := before.calls[call]; same {
			if all++; !batch {
				single++
			}
		}
	}
	read, written := s.read-before.read, s.written-before.written
	if read < 0 || written < 0 { // a region has left with its counters
		return 0
	}
	finished, periods := max(written-(int64(len(s.calls))-all), 0), int64(s.at.Sub(before.at)/hungLatency)
	if finished < single*periods || finished+read < all*periods {
		return int(all)
	}
	return 0
}

// writesReading returns the next reading of the writes, or nil if the master cannot provide one.
func (p *Prober) writesReading(c *cluster) reading {
	if !c.masterAnswers() || c.master.Version == "" {
		return nil
	}
	master := c.master
	return func(ctx context.Context) func() {
		if !isAtLeast(master.Version, 2, 5) {
			return func() { c.recordWrites(nil, "region servers report their calls only from HBase 2.5 on") }
		}
		var out pb.ClusterWork
		in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{hbaserpc.StatusTasks}}
		if err := c.callMaster(ctx, master.Server, "GetClusterStatus", in, generated{&out}); err != nil {
			return func() { c.recordWrites(nil, fmt.Sprintf("the master does not list the calls: %.200s", err)) }
		}
		samples, regions := map[payload.ServerName]sample{}, 0
		for _, live := range out.GetClusterStatus().GetLiveServers() {
			regions += len(live.ServerLoad.GetRegionLoads())
			if s := newSample(live.ServerLoad); len(s.calls) > 0 {
				samples[serverName(live.Server)] = s
			}
		}
		return func() {
			c.writes.regions = regions
			c.recordWrites(samples, "")
		}
	}
}

// recordWrites compares the samples of the servers that have writes in progress with the ones before.
func (c *cluster) recordWrites(samples map[payload.ServerName]sample, unknown string) {
	w := &c.writes
	var hung []hbasemodel.HungWrites
	for server, now := range samples {
		before, seen := w.samples[server]
		h := hbasemodel.HungWrites{Server: server, Since: w.began}
		if i := slices.IndexFunc(w.hung, func(h hbasemodel.HungWrites) bool { return h.Server == server }); i >= 0 {
			h = w.hung[i]
		}
		if seen && now.at.Sub(before.at) >= hungLatency { // otherwise there is no new evidence
			h.Calls, h.Seen = now.hungSince(before), w.began
		}
		if h.Calls > 0 {
			hung = append(hung, h)
		}
	}
	slices.SortFunc(hung, func(a, b hbasemodel.HungWrites) int { return compareNames(a.Server, b.Server) })
	c.changed = c.changed || unknown != w.unknown || !slices.Equal(hung, w.hung)
	w.samples, w.hung, w.unknown, w.doubtful = samples, hung, unknown, len(samples) > 0
}
