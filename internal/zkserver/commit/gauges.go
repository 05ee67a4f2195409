package commit

import (
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// flushesPerWrite is how many flushes a write may take when nothing is wrong: another record's, its own, and one for
// the difference between the members' disks.
const flushesPerWrite = 3

// Gauge returns a usual duration, or 0 if it is unknown. It must return quickly.
type Gauge = func() time.Duration

// FollowEtcd tells the Committer that the store is an etcd on this machine. flush is how long its disk takes, and
// distance its round trip to a majority of the members.
func (c *Committer) FollowEtcd(flush, distance Gauge) { c.etcd.Store(&gauges{flush, distance}) }

type gauges struct{ flush, distance Gauge }

func unknown() time.Duration { return 0 }

// Slack returns by how much slow disks now extend a wait for the store.
func (c *Committer) Slack() time.Duration { return c.o.Slack() }

// stretch lengthens a timeout to what a write takes on this server's disk. Each repetition would cost another flush.
func (c *Committer) stretch(timeout time.Duration) time.Duration {
	return min(max(timeout, flushesPerWrite*c.etcd.Load().flush()), timeouts.Silence/2)
}
