//go:build linux

package availability

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Members that are far apart have several records in flight when their leader fails. No write may get lost or be
// performed twice, and the checksums must hold.
func TestLeadersFailAcrossZones(t *testing.T) {
	suite.In(t, suite.Availability)
	t.Parallel()
	q := newSite(t, 3)
	stop, err := q.lab.Delay(40 * time.Millisecond)
	check(t, err)
	peer.EndWith(t, stop)
	q.start(embedded)

	load := acked.Start(t, 9, q.servers[0].addr, q.servers[1].addr, q.servers[2].addr)
	for _, strike := range slices.Repeat([]trouble{on(leader, kill), on(leader, pause), on(leader, stall)}, 3) {
		time.Sleep(8 * time.Second) // the leader becomes the writer
		_, err = q.findLeader()
		check(t, errors.Join(err, strike(q, 6*time.Second), each(q.servers, (*server).ready)))
	}
	for _, s := range q.servers {
		load.Check(s.addr)
		if s.hquorum.Said("checksum") || s.exits.Load() > 0 {
			t.Errorf("%s has found damage or has exited; want neither", s.dir)
		}
	}
	t.Logf("%d writes were acknowledged", load.Acknowledged.Load())
}
