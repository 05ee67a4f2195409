package probe

import (
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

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
