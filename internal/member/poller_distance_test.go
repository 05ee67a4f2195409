package member

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

func TestDistance(t *testing.T) {
	const ms, silent = time.Millisecond, 0
	type round []time.Duration
	for name, c := range map[string]struct {
		rounds []round
		want   time.Duration
	}{
		"of three, the nearest counts":       {[]round{{30 * ms, ms}}, ms},
		"of five, the second nearest counts": {[]round{{3 * ms, ms, 2 * ms, 4 * ms}}, 2 * ms},
		"a silent member is not near":        {[]round{{silent, 3 * ms}}, 3 * ms},
		"without a majority it is unknown":   {[]round{{silent, silent}}, 0},
		"alone it is unknown":                {[]round{{}}, 0},
		"a handshake is forgotten at once":   {[]round{{9 * ms, 9 * ms}, {ms, ms}}, ms},
		"load changes it slowly":             {[]round{{ms, ms}, {50 * ms, 50 * ms}}, ms + ms/256},
	} {
		var p Poller
		for _, trips := range c.rounds {
			self := &bootstrap.Handshake{Quorum: "q", Members: make([]bootstrap.Member, len(trips)+1)}
			var others []bootstrap.Reply
			for _, took := range trips {
				r := bootstrap.Reply{Handshake: self, Took: took}
				if took == silent {
					r = bootstrap.Reply{Failure: "does not answer"}
				}
				others = append(others, r)
			}
			p.measure(self, others)
		}
		if got := p.Distance(); got != c.want {
			t.Errorf("%s: got %v; want %v", name, got, c.want)
		}
	}
}
