package external

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// behaviour returns how long a member takes for a read or a status, and whether it fails.
type behaviour func(read bool) (time.Duration, error)

func well(bool) (time.Duration, error) { return time.Millisecond, nil }

func frozen(bool) (time.Duration, error) { return time.Hour, nil }

func failing(err error) behaviour { return func(bool) (time.Duration, error) { return 0, err } }

var dead = failing(status.Error(codes.Unavailable, "Error while dialing: connection refused"))

// slow delays only reads, as a bad disk does.
func slow(least, most time.Duration) behaviour {
	random := rand.New(rand.NewPCG(uint64(least), uint64(most)))
	return func(read bool) (time.Duration, error) {
		if !read {
			return well(read)
		}
		return least + time.Duration(random.Int64N(int64(most-least)+1)), nil
	}
}

// pausing stands still at the start of each period.
func pausing(length, period time.Duration) behaviour {
	return func(bool) (time.Duration, error) {
		return max(length-time.Duration(time.Now().UnixNano())%period, time.Millisecond), nil
	}
}

// simulation is a monitor of the members a, b and c in simulated time. a leads.
type simulation struct {
	*monitor
	t *testing.T

	lock         sync.Mutex
	behaviours   map[string]behaviour
	statusDelay  time.Duration
	foreign      string // the endpoints at which another etcd answers
	used         string
	changes      int
	disconnected map[string]bool
	pending      map[string][]context.CancelCauseFunc // the calls that a disconnect fails
}

type scripted struct {
	grpc.ClientConnInterface
	sim  *simulation
	name string
}

func (c scripted) Invoke(ctx context.Context, _ string, _, reply any, _ ...grpc.CallOption) error {
	s, isStatus := reply.(*pb.StatusResponse)
	if isStatus {
		s.Header, s.Leader = &pb.ResponseHeader{MemberId: uint64(c.name[0])}, 'a'
	}
	_, isPing := reply.(*health.HealthCheckResponse)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	c.sim.lock.Lock()
	c.sim.pending[c.name] = append(c.sim.pending[c.name], cancel)
	delay, err := c.sim.behaviours[c.name](!isStatus && !isPing)
	if isStatus {
		delay += c.sim.statusDelay
		s.Header.ClusterId = uint64(strings.Count(c.sim.foreign, c.name))
	}
	c.sim.lock.Unlock()
	if err != nil {
		return err
	}
	_ = timeouts.Sleep(ctx, delay)
	return context.Cause(ctx)
}

func simulate(t *testing.T, scenario func(*simulation)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{
			t: t, used: "abc", behaviours: map[string]behaviour{}, disconnected: map[string]bool{},
			pending: map[string][]context.CancelCauseFunc{},
		}
		s.monitor = &monitor{log: zerolog.Nop(), use: func(names ...string) {
			s.lock.Lock()
			defer s.lock.Unlock()
			s.used, s.changes = strings.Join(names, ""), s.changes+1
		}, disconnect: func(name string) {
			s.lock.Lock()
			defer s.lock.Unlock()
			s.disconnected[name] = true
			for _, cancel := range s.pending[name] {
				cancel(status.Error(codes.Unavailable, "use of closed network connection"))
			}
		}}
		for _, name := range []string{"a", "b", "c"} {
			s.endpoints = append(s.endpoints, &endpoint{name: name, conn: scripted{sim: s, name: name}})
		}
		s.set("abc", well)
		s.start()
		defer s.close()
		s.expect(time.Minute, "uses abc, counts abc, survives 1")
		scenario(s)
	})
}

func (s *simulation) set(names string, b behaviour) {
	s.lock.Lock()
	defer s.lock.Unlock()
	for _, name := range names {
		s.behaviours[string(name)] = b
	}
}

// flushing makes the members' metrics report these mean flushes.
func (s *simulation) flushing(seconds ...float64) {
	const name = "etcd_disk_wal_fsync_duration_seconds"
	for i, e := range s.endpoints {
		text := fmt.Sprintf("%s_sum %g\n%s_count 1010\n", name, 1+10*seconds[i], name)
		g := parseGauges(strings.NewReader(text)).after(gauges{flushes: 1000, flushSeconds: 1})
		s.update(func() { e.gauges = g })
	}
}

// expect lets some time pass, and looks for want in a summary of the state.
func (s *simulation) expect(after time.Duration, want string) {
	s.t.Helper()
	time.Sleep(after)
	synctest.Wait()
	all, up := s.describe(), ""
	for _, e := range all.Etcd {
		if e.Up {
			up += e.Endpoint
		}
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	got := fmt.Sprintf("uses %s, counts %s, survives %d, %d changes, disconnected %v",
		s.used, up, all.Survives, s.changes, s.disconnected)
	if !strings.Contains(got, want) {
		s.t.Fatalf("after %v: got %q; want %q", after, got, want)
	}
}

func TestOneBadMemberIsAvoided(t *testing.T) {
	for name, trouble := range map[string]behaviour{
		"stalled": slow(time.Hour, time.Hour), "slow": slow(500*time.Millisecond, 3*time.Second), "frozen": frozen,
		"pausing": pausing(1500*time.Millisecond, 5*time.Second), "flapping": pausing(13*time.Second, 30*time.Second),
		"off the network": failing(status.Error(codes.Unavailable, "Error while dialing: i/o timeout")),
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(s *simulation) {
				s.set("a", trouble)
				s.expect(1500*time.Millisecond, "uses bc,")
				if s.toLeader() != nil {
					s.t.Error("writes go to the bad leader; want them to go to the others")
				}
				s.expect(30*time.Second, "counts bc, survives 0")
				s.expect(2*time.Minute, "uses bc, counts bc, survives 0, 1 changes, disconnected map[a:true]")
				s.set("a", well)
				s.expect(quietPeriod/3, "uses bc,")
				s.expect(quietPeriod, "uses abc, counts abc, survives 1, 2 changes")
			})
		})
	}
}

func TestNobodyIsBlamedIfAllAreSlow(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.set("abc", slow(time.Second, 3*time.Second))
		for range 60 {
			s.expect(time.Second, "uses abc, counts abc, survives 1, 0 changes, disconnected map[]")
		}
	})
}

func TestSlowMemberReturnsWhenNeeded(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.set("c", slow(time.Second, time.Second))
		s.expect(time.Minute, "uses ab,")
		s.set("b", dead)
		s.expect(time.Second, "uses abc,")
		s.set("c", well)
		s.expect(2*time.Second, "uses abc,")
		s.set("b", well)
		s.expect(2*time.Second, "uses abc,")
	})
}

func TestAvoidanceMovesToTheWorseMember(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.set("b", frozen)
		s.expect(time.Minute, "uses ac,")
		s.set("b", well)
		s.set("c", slow(time.Second, time.Second))
		s.expect(3*time.Second, "uses ab,")
		s.expect(time.Minute, "uses ab, counts ab, survives 0, 2 changes")
	})
}

func TestRestartsAndHiccupsLeaveNoWarning(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.set("b", dead)
		s.expect(time.Minute, "counts ac, survives 0")
		s.set("b", well)
		s.set("c", slow(time.Second, time.Second))
		s.expect(2*time.Second, "counts abc, survives 1")
	})
}

func TestSilentMajorityIsDisconnected(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.set("bc", frozen)
		s.expect(3*time.Second, "counts a, survives 0, 0 changes, disconnected map[b:true c:true]")
		s.set("a", slow(time.Hour, time.Hour))
		s.expect(11*time.Second, "counts , survives -1")
	})
}

func TestLateStatusIsNoSilence(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.lock.Lock()
		s.statusDelay = 2 * pollTimeout
		s.lock.Unlock()
		s.expect(time.Minute, "counts abc, survives 1, 0 changes, disconnected map[]")
		s.set("c", frozen)
		s.expect(3*time.Second, "counts ab, survives 0, 1 changes, disconnected map[c:true]")
		s.set("ab", slow(time.Hour, time.Hour))
		s.expect(11*time.Second, "counts , survives -1")
	})
}

// Avoiding a member closes the connection on which a poll waits for the member's disk.
func TestAvoidedMemberStillAnswers(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.lock.Lock()
		s.statusDelay = 2 * pollTimeout
		s.lock.Unlock()
		s.flushing(1, 1, 1)
		s.set("c", slow(time.Second, time.Second))
		for range 50 {
			s.expect(100*time.Millisecond, "counts abc, survives 1")
		}
		s.expect(0, "uses ab, counts abc, survives 1, 1 changes, disconnected map[c:true]")
		s.set("c", dead)
		s.expect(pollTimeout+pollInterval, "counts ab, survives 0")
	})
}

func TestRefusalIsNoLostMajority(t *testing.T) {
	for want, refusal := range map[string]error{
		"--etcd-user": rpctypes.ErrGRPCAuthFailed,
		"tls: expired certificate; check that --etcd-cert": status.Error(codes.Unavailable,
			`connection error: desc = "error reading server preface: remote error: tls: expired certificate"`),
	} {
		simulate(t, func(s *simulation) {
			s.set("abc", failing(refusal))
			s.expect(time.Second, "counts , survives 0")
			s.set("abc", failing(status.Error(codes.Unavailable, "write: broken pipe")))
			s.expect(time.Second, "counts , survives 0")
			if got := fmt.Sprint(s.trouble()); !strings.Contains(got, want) {
				s.t.Errorf("trouble() = %s; want %q in it", got, want)
			}
			s.set("abc", dead)
			s.expect(time.Second, "counts , survives -1")
		})
	}
}

// Any member reports an alarm, unless it is cut off from the others.
func TestAlarmsCountOnlyFromAMemberWithALeader(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.close()
		for _, step := range []struct {
			leader uint64
			errors []string
			want   bool
		}{{'a', nil, false}, {'a', []string{"NOSPACE"}, true}, {0, nil, true}, {'a', nil, false}} {
			s.noteStatus(s.endpoints[1], &pb.StatusResponse{Leader: step.leader, Errors: step.errors})
			if err := s.trouble(); (err != nil) != step.want {
				s.t.Errorf("after %+v: trouble() = %v; want an error: %t", step, err, step.want)
			}
		}
	})
}

// A slow leader delays all reads alike, so only its metrics reveal it.
func TestSlowDiskIsNamed(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.flushing(0.7, 0.002, 0.004)
		s.expect(0, "counts bc, survives 0")
		s.flushing(0.7, 0.5, 0.4)
		s.expect(0, "counts abc, survives 1")
	})
}

// Among slow disks, a member can lose many races by chance.
func TestLateReadsCountOnlyBesideFastDisks(t *testing.T) {
	simulate(t, func(s *simulation) {
		s.flushing(1, 1, 1)
		s.set("c", slow(time.Second, time.Second))
		s.expect(time.Minute, "counts abc, survives 1")
		s.flushing(0.002, 0.002, 0.002)
		s.expect(0, "counts ab, survives 0")
	})
}

// Among slow disks, a member can lose races for some seconds. Avoiding it then also fails its pending reads.
func TestFailedReadCountsOnlyAfterTheLimitOfSilence(t *testing.T) {
	e, read := &endpoint{stuck: minReportedReads}, time.Now()
	m := &monitor{endpoints: []*endpoint{e}}
	e.noteRead(nil, read, read)
	e.noteRead(context.DeadlineExceeded, read, read.Add(time.Second))
	for after, want := range map[time.Duration]string{
		8 * time.Second: "", 10 * time.Second: "answers, but completes no read",
	} {
		if got := m.problemOf(e, read.Add(after)); got != want {
			t.Errorf("%v after the last read: got %q; want %q", after, got, want)
		}
	}
}

// Another etcd at one address is only avoided, even while our own etcd is down. Another etcd at most addresses counts
// as its replacement.
func TestAnotherEtcdIsAvoidedOrReportedAsAReplacement(t *testing.T) {
	simulate(t, func(s *simulation) {
		for _, step := range []struct {
			foreign, down, want string
			replaced            bool
		}{
			{"a", "", "uses bc, counts bc, survives 0", false},
			{"a", "bc", "uses bc, counts , survives -1", false},
			{"ab", "c", "uses c, counts , survives -1", true},
			{"", "", "uses abc, counts abc, survives 1", false},
		} {
			s.lock.Lock()
			s.foreign = step.foreign
			s.lock.Unlock()
			s.set("abc", well)
			s.set(step.down, dead)
			s.expect(time.Minute, step.want)
			if err := s.trouble(); errors.Is(err, fault.ErrReplaced) != step.replaced {
				s.t.Errorf("got the trouble %v; want %+v", err, step)
			}
		}
	})
}
