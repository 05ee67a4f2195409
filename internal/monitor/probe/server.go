package probe

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// fullVisitsPerSecond bounds, on average, the visits to healthy region servers that are not brief.
const fullVisitsPerSecond = 7

// noRegion names a region that cannot exist.
var noRegion = hbaserpc.RegionSpecifier{Name: []byte("hquorum-check")}

// These calls do nothing, but wait for the handlers that a server can reserve for writes and for scans
// (RWQueueRpcExecutor). The server counts each as an exception, so they need a sign that such calls are waiting.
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
			_, err := c.ping(ctx, t.name, true)
			return nil, err
		}
	}
	brief, writes := c.brief(t), c.writes.servers[t.name].pile
	return func(ctx context.Context) (func(), error) {
		call := func(method string, in hbaserpc.Message) error {
			return c.callServer(ctx, t.name, method, in, &hbaserpc.Empty{})
		}
		took, err := c.ping(ctx, t.name, false)
		if err != nil || brief {
			return func() { t.answeredAfter(took) }, err
		}
		now, unread := c.counters(ctx, t.web)
		if now.writeQueue > 0 || writes.holdsWriteHandlers() {
			if err := call("Mutate", idlePut); p.failureOf(err, true) != nil {
				return nil, err
			}
		}
		var found []hbasemodel.ServerFault
		if now.scanQueue > 0 {
			err := call("Scan", idleScan)
			if timedOut(err) || hbaserpc.HasClass(err, hbaserpc.CallQueueTooBig, hbaserpc.CallDropped) {
				found = append(found, hbasemodel.ServerFault{Kind: hbasemodel.ScansWait})
			}
		}
		return func() {
			t.answeredAfter(took)
			t.fullyVisited = t.visited
			if unread == nil {
				t.suspected, t.counters = now.suspicious(t.counters), now
			}
			c.setFaults(t, &t.visitFaults, found)
		}, nil
	}
}

// slowCall is how long a call that does nothing may take.
const slowCall = time.Second

// ping makes a call that waits for a handler, does nothing, and counts as no exception. It returns how long that took.
func (c *caller) ping(ctx context.Context, server payload.ServerName, master bool) (took time.Duration, err error) {
	began := time.Now()
	if master {
		err = c.callMaster(ctx, server, "IsMasterRunning", &hbaserpc.Empty{}, &hbaserpc.Empty{})
	} else {
		err = c.callServer(ctx, server, "Multi", &hbaserpc.MultiRequest{}, &hbaserpc.Empty{})
	}
	return time.Since(began), err
}

// answeredAfter makes a server a suspect if a cheap call was slow. Only the first one counts, because one pause can
// delay several concurrent calls.
func (t *target) answeredAfter(took time.Duration) {
	if took > slowCall && t.delays.rises == 0 {
		t.delays.note(true)
		t.timed.began = time.Now().Add(-took)
	}
}

// timeSuspects pings the servers that have been slow, until they are fast again.
func (p *Prober) timeSuspects(ctx context.Context, c *cluster) {
	for _, t := range c.targets {
		if t.delays.rises > 0 && t.answers() && !t.timed.busy && time.Since(t.timed.began) >= recheckDelay {
			p.startReading(ctx, &t.timed, c.delayReading(t))
		}
	}
}

func (c *cluster) delayReading(t *target) reading {
	master := t.web == nil
	return func(ctx context.Context) func() {
		took, _ := c.ping(ctx, t.name, master) // the next visit judges an error
		return func() {
			var found []hbasemodel.ServerFault
			t.delays.note(took > slowCall)
			if t.delays.rises >= trendReadings {
				found = append(found, hbasemodel.ServerFault{Kind: hbasemodel.CallsSlow})
			}
			c.setFaults(t, &t.delayFaults, found)
		}
	}
}
