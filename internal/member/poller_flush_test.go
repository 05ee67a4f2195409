package member

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestFlushOutlastsOneBadRoundOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const s = time.Second
		var p Poller
		for i, round := range []struct{ found, want time.Duration }{
			{0, 0}, {2 * s, 2 * s}, {0, 2 * s}, {s, s}, {0, s}, {0, s}, {0, 0},
		} {
			time.Sleep(2 * s)
			if p.noteFlush(round.found); p.Flush() != round.want {
				t.Errorf("after round %d: Flush() = %v; want %v", i, p.Flush(), round.want)
			}
		}
	})
}
