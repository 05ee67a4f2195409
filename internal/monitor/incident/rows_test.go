package incident

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
)

// The last heartbeat is estimated from the timeout only if the timeout began with that heartbeat.
func TestLastHeartbeatIsReckoned(t *testing.T) {
	left := time.Unix(1000, 0)
	for cause, want := range map[hbasemodel.Cause]time.Time{
		hbasemodel.CauseExpired:  left.Add(-40 * time.Second),
		hbasemodel.CauseShimDied: {},
	} {
		var d hbasemodel.Leaver
		d.Cause, d.Left, d.TimeoutMs = cause, left, 40_000
		var h apitypes.DescribedEvent
		if explainDeparture(&h, []*hbasemodel.Leaver{&d}); !h.Heard.Equal(want) {
			t.Errorf("%s: got the last heartbeat at %v, want %v", cause, h.Heard, want)
		}
	}
}
