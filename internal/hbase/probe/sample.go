package probe

import (
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

const (
	// taskRunning is a ServerTask.State.
	taskRunning = 0
	// hungLatency is the time for one row from which a call counts as hung.
	hungLatency = 2 * time.Second
)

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

// hungSince reports whether calls have hung since an earlier sample.
//
// A report does not say when a call began, and a busy handler serves the same client again and again. So the calls
// count only if the server has done too little to explain them: by Little's law, their latency is their number divided
// by the throughput. A batch may consist of reads, so reads can explain it, too.
func (s sample) hungSince(before sample) bool {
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
		return false
	}
	finished, periods := max(written-(int64(len(s.calls))-all), 0), int64(s.at.Sub(before.at)/hungLatency)
	return finished < single*periods || finished+read < all*periods
}
