package probe

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// This file has the visit to a region server or a backup master, and the extra pings of servers that respond slowly.

// fullVisitsPerSecond bounds the average rate of full visits to healthy region servers. See isBriefVisit.
const fullVisitsPerSecond = 7

// noRegion names a region that cannot exist.
var noRegion = hbaserpc.RegionSpecifier{Name: []byte("hquorum-check")}

// These calls do nothing, but wait for the handlers that a server can reserve for writes and for scans
// (RWQueueRpcExecutor). The server counts each as an exception, so they are sent only if such calls seem to be queued.
var (
	noopPut  = &hbaserpc.MutateRequest{Region: noRegion, Mutation: hbaserpc.Mutation{Type: hbaserpc.Put}}
	noopScan = &hbaserpc.ScanRequest{Region: &noRegion, Scan: &hbaserpc.Scan{}}
)

// isBriefVisit reports whether the next visit is only one call on the open connection. A full visit also makes new
// connections, which cost far more, so healthy servers in a large cluster get one less often.
func (c *cluster) isBriefVisit(t *target) bool {
	rest := time.Duration(len(c.targets)) * time.Second / fullVisitsPerSecond
	return t.isResponsive() && t.visitFaults == nil && time.Since(t.lastFullVisitAt) < rest
}

// serverVisit returns the next visit to a region server or a backup master.
func (p *Prober) serverVisit(c *cluster, t *target) visit {
	if t.backup {
		return func(ctx context.Context) (func(), error) { return nil, c.ping(ctx, t.name, true) }
	}
	brief, silent, writes := c.isBriefVisit(t), t.isSilent(), c.writes.servers[t.name].backlog
	return func(ctx context.Context) (func(), error) {
		call := func(method string, in hbaserpc.Message) error {
			return c.callServer(ctx, t.name, method, in, &hbaserpc.Empty{})
		}
		began := time.Now()
		err := p.callWithRetry(ctx, silent, func(ctx context.Context) error { return c.ping(ctx, t.name, false) })
		took := time.Since(began)
		if err != nil || brief {
			return func() { t.noteLatency(took) }, err
		}
		now, unread := c.counters(ctx, t.web)
		if now.writeQueue > 0 || writes.holdsWriteHandlers() {
			if err := call("Mutate", noopPut); p.failureOf(err, true) != nil {
				return nil, err
			}
		}
		var found []hbasemodel.ServerFault
		if now.scanQueue > 0 {
			err := call("Scan", noopScan)
			if timedOut(err) || hbaserpc.HasClass(err, hbaserpc.CallQueueTooBig, hbaserpc.CallDropped) {
				found = append(found, hbasemodel.ServerFault{Kind: hbasemodel.ScansWait})
			}
		}
		return func() {
			t.noteLatency(took)
			t.lastFullVisitAt = t.lastVisitAt
			if unread == nil {
				t.countersSuspicious, t.counters = now.suspicious(t.counters), now
			}
			c.setFaults(t, &t.visitFaults, found)
		}, nil
	}
}

// slowCall is the duration above which a ping counts as slow.
const slowCall = time.Second

// ping makes a call that waits for a handler, does nothing, and causes no exception.
func (c *caller) ping(ctx context.Context, server payload.ServerName, master bool) error {
	if master {
		return c.callMaster(ctx, server, "IsMasterRunning", &hbaserpc.Empty{}, &hbaserpc.Empty{})
	}
	return c.callServer(ctx, server, "Multi", &hbaserpc.MultiRequest{}, &hbaserpc.Empty{})
}

// noteLatency starts the extra pings of a server if a cheap call was slow. Only the first slow call counts, because one
// pause can delay several concurrent calls.
func (t *target) noteLatency(took time.Duration) {
	if took > slowCall && t.delays.rises == 0 {
		t.delays.record(true)
		t.pingSchedule.lastStartAt = time.Now().Add(-took)
	}
}

// pingSlowServers pings the servers that have been slow, until they are fast again.
func (p *Prober) pingSlowServers(ctx context.Context, c *cluster) {
	for _, t := range c.targets {
		if t.delays.rises > 0 && t.isResponsive() && !t.pingSchedule.busy &&
			time.Since(t.pingSchedule.lastStartAt) >= recheckDelay {
			p.startReading(ctx, &t.pingSchedule, c.delayReading(t))
		}
	}
}

func (c *cluster) delayReading(t *target) reading {
	master := t.web == nil
	return func(ctx context.Context) func() {
		began := time.Now()
		_ = c.ping(ctx, t.name, master) // errors are left to the next visit
		took := time.Since(began)
		return func() {
			var found []hbasemodel.ServerFault
			t.delays.record(took > slowCall)
			if t.delays.rises >= trendReadings {
				found = append(found, hbasemodel.ServerFault{Kind: hbasemodel.CallsSlow})
			}
			c.setFaults(t, &t.delayFaults, found)
		}
	}
}
