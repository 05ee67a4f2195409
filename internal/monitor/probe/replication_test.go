package probe

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// source is the replication source of rs1 for the peer dr, under steady writes. The world's lock guards it.
type source struct {
	*world
	version string
	// speed is how many seconds of edits it ships in a second. It is 0 while the sink is down.
	speed                    float64
	disabled, stopped, idle  bool
	shippedUpTo, lastShipped time.Time
}

// onEachVersion runs a test with a peer that is up to date.
func onEachVersion(t *testing.T, test func(*source)) {
	for _, version := range []string{"2.2.3", "2.6.4", "3.0.0"} {
		t.Run(version, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &source{world: newWorld(t, version, 2, 1), version: version, speed: 100, shippedUpTo: time.Now()}
				s.openOrders()
				s.load = s.report
				s.quorum.Put("/hbase/replication/peers/dr", []byte("zk:2181:/dr"), 0)
				s.setState(payload.PeerEnabled)
				s.pass(time.Second)
				test(s)
			})
		})
	}
}

func (s *source) setState(state payload.PeerState) {
	s.set(func() { s.disabled = state == payload.PeerDisabled })
	s.quorum.Write("/hbase/replication/peers/dr/peer-state", znodes.ReplicationState{State: state}, 0)
}

// wal returns the znode of the open WAL.
func (s *source) wal() string {
	return fmt.Sprintf("/hbase/replication/rs/%s/dr/rs1.%d", s.servers[1], s.servers[1].StartCode)
}

// pass lets time pass, in which the source ships a batch every five seconds.
func (s *source) pass(d time.Duration) {
	const batch = 5 * time.Second
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(batch) {
		ships := false
		s.set(func() {
			if ships = s.speed > 0 && !s.disabled && !s.stopped && !s.idle; ships {
				s.shippedUpTo = s.shippedUpTo.Add(min(time.Duration(s.speed*float64(batch)), time.Since(s.shippedUpTo)))
				s.lastShipped = time.Now()
			}
		})
		if ships && s.version < "3" {
			s.quorum.Write(s.wal(), znodes.Position{Position: time.Now().Unix()}, 0)
		}
	}
}

// report returns what HBase reports in the source's state.
func (s *source) report() *pb.ClusterWork_Load {
	millis := func(t time.Time) *uint64 { return new(uint64(max(t.UnixMilli(), 0))) }
	r := &pb.ReplicationLoadSource{
		PeerId: new("dr"), SizeOfLogQueue: new(uint32(1)), TimeStampOfLastShippedOp: millis(s.shippedUpTo),
		AgeOfLastShippedOp: new(uint64(s.lastShipped.Sub(s.shippedUpTo).Milliseconds())),
		ReplicationLag:     new(uint64(0)),
	}
	switch old := s.version < "2.3"; {
	case s.stopped:
		r.TimeStampOfLastShippedOp = new(uint64(0))
	case old && s.idle:
		r.TimeStampOfLastShippedOp = millis(time.Now().Truncate(20 * time.Second))
	case !old && !s.idle && !s.disabled:
		r.ReplicationLag = new(uint64(time.Since(s.shippedUpTo).Milliseconds()))
	}
	if s.version >= "2.3" {
		r.QueueId, r.Running = new("dr"), new(!s.stopped)
	}
	return &pb.ClusterWork_Load{
		ReportEndTime: millis(time.Now()), ReplLoadSource: []*pb.ReplicationLoadSource{r},
		Tasks: []*pb.ServerTask{{Description: new("handler"), Status: new("Waiting"), State: new(int32(1))}},
	}
}

func (s *source) status() hbasemodel.PeerStatus { return s.snapshot(0).PeerStatuses(time.Now())[0] }

// warnings returns the doctor's warnings about replication.
func (s *source) warnings() (all string) {
	now := &doctor.Input{Now: time.Now(), Snapshot: s.snapshot(0)}
	for _, a := range doctor.NewEvaluator(doctor.DefaultThresholds()).Evaluate(now).Anomalies {
		if a.Rule[0] == 'P' && a.Severity != doctor.Info {
			all += a.Rule + " " + a.Message
		}
	}
	return all
}

// expectLag fails unless the lag is known, and was right at the last reading.
func (s *source) expectLag(want time.Duration) {
	s.t.Helper()
	lag := s.status().LagMs
	if lag == nil {
		s.t.Fatalf("got no lag; want %v", want)
	}
	if got := time.Duration(*lag) * time.Millisecond; (got - want).Abs() > visitInterval+10*time.Second {
		s.t.Fatalf("got a lag of %v; want %v", got, want)
	}
}

func (s *source) expectWarning(want string) {
	s.t.Helper()
	if got := s.warnings(); !strings.Contains(got, want) {
		s.t.Fatalf("got the warnings %q; want %q", got, want)
	}
}

// passQuietly lets time pass, and fails if there is a warning meanwhile.
func (s *source) passQuietly(d time.Duration) {
	s.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); s.pass(10 * time.Second) {
		if got := s.warnings(); got != "" {
			s.t.Fatalf("got the warning %q, %v before the end; want none", got, time.Until(end))
		}
	}
}

const notCatchingUp = "behind. It is not catching up. The queue at rs1:1 is furthest behind."

func TestDeadSinkIsAWarningAfterFiveMinutes(t *testing.T) {
	onEachVersion(t, func(s *source) {
		s.run(0)
		s.passQuietly(time.Minute)
		s.expectLag(0)
		s.set(func() { s.speed = 0 })
		s.passQuietly(stalledLag - 10*time.Second)
		s.pass(50 * time.Second)
		s.expectWarning("P3 Peer dr is 5 min " + notCatchingUp)
		s.set(func() { s.speed = 100 })
		s.pass(time.Minute)
		s.expectLag(0)
		s.passQuietly(time.Minute)
	})
}

func TestPeerThatFallsBehindIsAWarning(t *testing.T) {
	onEachVersion(t, func(s *source) {
		s.run(0)
		s.set(func() { s.speed = 0.2 })
		s.passQuietly(6 * time.Minute)
		s.pass(time.Minute)
		s.expectWarning(notCatchingUp)
	})
}

// HBase reports no lag for a disabled peer.
func TestDisabledPeerIsBehindAndDrainsWithoutAWarning(t *testing.T) {
	onEachVersion(t, func(s *source) {
		s.run(0)
		s.pass(time.Minute)
		s.setState(payload.PeerDisabled)
		s.passQuietly(9 * time.Minute)
		s.expectLag(9 * time.Minute)
		s.set(func() { s.speed = 1.5 })
		s.setState(payload.PeerEnabled)
		s.passQuietly(6 * time.Minute)
		s.expectLag(6 * time.Minute)
	})
}

func TestIdlePeerIsUpToDate(t *testing.T) {
	onEachVersion(t, func(s *source) {
		s.set(func() { s.idle = true })
		s.run(0)
		s.passQuietly(7 * time.Minute)
		if got := s.status(); *got.LagMs != 0 || *got.WALs != 0 {
			s.t.Errorf("got a lag of %d ms and %d WALs; want neither", *got.LagMs, *got.WALs)
		}
	})
}

// A source does not start if it cannot reach the peer's quorum. It then reports a lag of 0.
func TestSourceThatDoesNotStartIsNotUpToDate(t *testing.T) {
	onEachVersion(t, func(s *source) {
		s.set(func() { s.stopped = true })
		s.probeOnce()
		if got := s.status(); got.LagMs != nil {
			s.t.Errorf("got a lag of %d ms from one reading; want none", *got.LagMs)
		}
		s.expectVerdict("unchecked: 2 region servers up, 4 regions open; replication not checked (rs1:1 does not show")
		s.run(0)
		s.passQuietly(stalledLag)
		s.pass(time.Minute)
		s.expectWarning(notCatchingUp)
	})
}

// A command has only one reading, so it goes by the time of the last shipment.
func TestOneReadingTellsAStallFromADrain(t *testing.T) {
	onEachVersion(t, func(s *source) {
		s.set(func() { s.speed = 0 })
		s.pass(20 * time.Minute)
		s.probeOnce()
		s.expectWarning("P3 Peer dr is 21 min " + notCatchingUp)
		s.set(func() { s.speed = 2 })
		s.pass(10 * time.Second)
		s.probeOnce()
		s.expectLag(22 * time.Minute)
		s.passQuietly(time.Second)
	})
}

func TestUnclaimedQueueKeepsItsLag(t *testing.T) {
	onEachVersion(t, func(s *source) {
		if s.version >= "3" {
			return // only a server that has claimed the queue reports it
		}
		s.run(0)
		s.set(func() { s.speed = 0 })
		s.pass(6 * time.Minute)
		s.set(func() { s.regions = nil }) // its server no longer reports
		s.quorum.Delete("/hbase/rs/" + s.servers[1].String())
		s.pass(2 * time.Minute)
		s.expectLag(8 * time.Minute)
		s.expectWarning(notCatchingUp)
	})
}

// A source that cannot read its WAL has no edit to ship, and reports a lag of 0.
func TestClosedWALThatIsNotReadIsALag(t *testing.T) {
	onEachVersion(t, func(s *source) {
		if s.version >= "3" {
			return // its queues are not in the quorum
		}
		s.set(func() { s.idle = true })
		s.run(0)
		s.quorum.Put(s.wal()+"0", []byte{}, 0)
		s.passQuietly(maxReaderSleep - 10*time.Second)
		s.pass(time.Minute)
		s.expectWarning(notCatchingUp)
		if got := *s.status().WALs; got != 1 {
			s.t.Errorf("got %d waiting WALs; want 1", got)
		}
	})
}
