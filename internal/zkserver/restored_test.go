package zkserver

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

// After one restore, zxids are ahead of the clock. Two jumps from there must still not meet.
func TestRestoresDoNotShareZxids(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	backup := restoredFloor(replica.NextZxid(0, now), now)
	lost, next := restoredFloor(backup, now.Add(time.Minute)), restoredFloor(backup, now.Add(2*time.Minute))
	if apart := max(next-lost, lost-next); apart < 1<<20 || next < backup+aDay {
		t.Errorf("from %#x, two restores continue at %#x and %#x; want them a day ahead, and far apart",
			backup, lost, next)
	}
}
