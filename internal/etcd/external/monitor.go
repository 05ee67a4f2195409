package external

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/proposal"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

const (
	// Even a member without a leader answers a poll at once, unless it is committing to a slow disk.
	pollInterval = 500 * time.Millisecond
	pollTimeout  = 2 * time.Second
	// latencySamples is how many races the usual latency is the median of. It is one more than twice the number of
	// races that an election delays.
	latencySamples = 9
)

// monitor polls the endpoints of an external etcd, and keeps the client away from the bad ones. It asks each for its
// status, which names the leader and the alarms. A stalled member still answers that, so the endpoints also race each
// other with linearizable reads.
type monitor struct {
	// These fields do not change after Connect has returned. That includes the slice of endpoints, but not their state.
	prefix     string
	cluster    uint64 // the ID of the etcd that the client started on
	pd         bool
	written    *writeCounter // nil if compaction is off
	endpoints  []*endpoint
	use        func(endpoints ...string) // sets the client's endpoints; called with mu held, and never with none
	disconnect func(endpoint string)     // called without mu
	log        zerolog.Logger

	terms   *proposal.Tracker
	ctx     context.Context // ends with close
	cancel  context.CancelFunc
	running sync.WaitGroup

	// leader is the endpoint in use that leads in the highest term, or nil. choose writes it with mu held, and requests
	// read it without.
	leader atomic.Pointer[endpoint]
	// flush is the result of Client.Flush, in nanoseconds. followDisk writes it with mu held.
	flush atomic.Int64

	mu sync.Mutex // guards the fields below, and the state of each endpoint
	// alarms comes from the last member that is in use and has a leader, or from the inventory if the status is
	// restricted.
	alarms []string
	// members is etcd's last member list, or nil if it has never returned one.
	members []*pb.Member
	// history is written only by followHistory.
	history history
	// latencies has the time that a majority took in each of the last races, for at most latencySamples races.
	latencies []time.Duration
}

// start begins to poll. Set the fields up to log first.
func (m *monitor) start() {
	m.terms = proposal.NewTracker()
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.update(func() {})
	for _, e := range m.endpoints {
		m.running.Go(func() { m.poll(e) })
	}
	m.running.Go(func() {
		for timeouts.Sleep(m.ctx, pollInterval) == nil {
			m.running.Go(m.race) // races overlap, so that a slow answer still counts
		}
	})
}

func (m *monitor) close() {
	m.cancel()
	m.running.Wait()
}

// toLeader returns the connection to the leader, or nil.
func (m *monitor) toLeader() grpc.ClientConnInterface {
	if e := m.leader.Load(); e != nil {
		return e.conn
	}
	return nil
}

// poll asks one member for its status until close is called. It disconnects an unreachable member if there are
// others, because gRPC would wait for 15 s.
func (m *monitor) poll(e *endpoint) {
	for restricted := false; timeouts.Sleep(m.ctx, pollInterval) == nil; {
		ctx, cancel := context.WithTimeout(m.ctx, pollTimeout)
		s, standIn, err := askStatus(ctx, e.conn, restricted)
		late := timedOut(ctx, err)
		cancel()
		if (late || err != nil && m.justDropped(e)) && m.answersPing(e) {
			continue // the member waits for its disk, so only its reads show whether it works
		}
		if late && len(m.endpoints) > 1 {
			m.disconnect(e.name)
		}
		restricted = standIn
		m.update(func() {
			if e.silent = err != nil; err == nil {
				e.restricted = standIn
				m.noteStatus(e, s)
			}
		})
	}
}

// justDropped reports whether the monitor has just closed the connection to e, which fails a waiting poll.
func (m *monitor) justDropped(e *endpoint) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Since(e.droppedAt) < pollInterval
}

// answersPing makes a call that needs no disk. Any answer, even an error, shows that the connection works.
func (m *monitor) answersPing(e *endpoint) bool {
	ctx, cancel := context.WithTimeout(m.ctx, timeouts.Slow)
	defer cancel()
	_, err := health.NewHealthClient(e.conn).Check(ctx, &health.HealthCheckRequest{})
	return !timedOut(ctx, err)
}

// timedOut reports whether a call has failed for lack of time. gRPC can notice that before ctx does.
func timedOut(ctx context.Context, err error) bool {
	return err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) || status.Code(err) == codes.DeadlineExceeded
}

// noteStatus records a member's status. The caller holds m.mu.
func (m *monitor) noteStatus(e *endpoint, s *pb.StatusResponse) {
	if s.Header.GetClusterId() != m.cluster {
		e.silent = true // as far as our etcd is concerned
		e.foreign++
		return
	}
	e.foreign = 0
	m.terms.HandleStatus(s)
	if e.restricted {
		e.gauges.complete(s)
	}
	e.status = s
	if e.leaderless++; s.Leader != 0 {
		e.leaderless = 0
	}
	if s.Leader != 0 && !e.avoided && !e.restricted { // otherwise its alarms are stale, or unknown
		m.alarms = Alarms(s)
	}
}

// unknownLeader stands for the ID of a leader that is not known.
const unknownLeader = 1<<64 - 1

// askStatus asks a member for its status. Early releases of etcd 3.6 refuse that to all users but root. askStatus then
// builds a partial status, with only the IDs and the term, and sets standIn. Pass that as restricted in the next call,
// which then skips the refused request.
func askStatus(
	ctx context.Context, conn grpc.ClientConnInterface, restricted bool,
) (s *pb.StatusResponse, standIn bool, err error) {
	if !restricted {
		s, err = pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
		if err = rpctypes.Error(err); !errors.Is(err, rpctypes.ErrPermissionDenied) {
			return s, false, err
		}
	}
	list, err := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		return nil, false, rpctypes.Error(err)
	}
	if list.Header == nil { // a proxy has answered
		return nil, false, rpctypes.ErrPermissionDenied
	}
	s = &pb.StatusResponse{Header: list.Header, Version: "3.6.0", Leader: unknownLeader, RaftTerm: list.Header.RaftTerm}
	return s, true, nil
}

// race sends a linearizable read to all endpoints at once. If a majority answers, it notes which others are late.
func (m *monitor) race() {
	type outcome struct {
		at  *endpoint
		err error
	}
	sent, outcomes := time.Now(), make(chan outcome, len(m.endpoints))
	for _, e := range m.endpoints {
		m.running.Go(func() { outcomes <- outcome{e, m.read(e)} })
	}
	var deadline <-chan time.Time // set once a majority has answered
	answers, excused := 0, map[*endpoint]bool{}
	for waiting := len(m.endpoints); waiting > 0; waiting-- {
		select {
		case o := <-outcomes:
			excused[o.at] = o.err == nil || closedPort(o.err) || refusalOf(o.err) != nil // these delay nobody
			if o.err == nil {
				answers++
			}
			if deadline == nil && answers == majority(len(m.endpoints)) {
				deadline = time.After(timeouts.LateFactor*m.recordLatency(time.Since(sent)) +
					timeouts.Slow - time.Since(sent))
			}
		case <-deadline:
			waiting = 0
		}
	}
	if deadline == nil {
		return
	}
	m.update(func() {
		for _, e := range m.endpoints {
			e.noteRace(!excused[e], time.Now())
		}
	})
}

// recordLatency records how long a majority has taken, and returns that or the median of the last races, whichever is
// longer. If all disks are slow, a majority is sometimes fast by chance, which is not the fault of the others.
func (m *monitor) recordLatency(took time.Duration) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.latencies = append(m.latencies[max(len(m.latencies)-latencySamples+1, 0):], took)
	return max(took, slices.Sorted(slices.Values(m.latencies))[len(m.latencies)/2])
}

// read makes one linearizable read at an endpoint, and records its outcome.
func (m *monitor) read(e *endpoint) error {
	ctx, cancel := context.WithTimeout(m.ctx, timeouts.Silence)
	defer cancel()
	sent := time.Now()
	answer, err := pb.NewKVClient(e.conn).Range(ctx, &pb.RangeRequest{Key: []byte(m.prefix), CountOnly: true})
	if err == nil && answer.Header.GetClusterId() != m.cluster {
		err = fault.ErrReplaced
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	e.noteRead(err, sent, time.Now())
	return err
}

// update calls change under the lock, and then adapts the client to the new state.
func (m *monitor) update(change func()) {
	if m.ctx.Err() != nil {
		return
	}
	m.mu.Lock()
	change()
	dropped, added := m.choose()
	m.mu.Unlock()
	for _, name := range dropped {
		m.disconnect(name)
		m.log.Warn().Str("member", addressOf(name)).Msg("an etcd member is avoided, because the others work better")
	}
	for _, name := range added {
		m.log.Info().Str("member", addressOf(name)).Msg("an etcd member is used again")
	}
}

// choose sets the client's endpoints and the leader, and returns the changes. The caller holds m.mu.
func (m *monitor) choose() (dropped, added []string) {
	use := usable(m.endpoints, time.Now())
	var names []string
	var leader *endpoint
	for _, e := range use {
		names = append(names, e.name)
		if e.leads() && (leader == nil || e.status.RaftTerm > leader.status.RaftTerm) {
			leader = e
		}
	}
	m.leader.Store(leader)
	for _, e := range m.endpoints {
		switch avoid := !slices.Contains(use, e); {
		case avoid && !e.avoided:
			e.avoided, e.droppedAt, dropped = true, time.Now(), append(dropped, e.name)
		case !avoid && e.avoided:
			e.avoided, added = false, append(added, e.name)
		}
	}
	if len(dropped)+len(added) > 0 {
		m.use(names...)
	}
	return dropped, added
}

const (
	// An endpoint lags from its minLateReads-th late read until it has had none for quietPeriod.
	minLateReads = 2
	quietPeriod  = 30 * time.Second
	// minStuckReads is the number of late reads in a row that marks the worst of several endpoints that lag.
	minStuckReads = 3
	// maxLeaderlessPolls is the number of consecutive polls without a leader after which a member is avoided, if
	// another member has one. An election lasts one or two polls.
	maxLeaderlessPolls = 3
)

// endpoint is what the polls have found out about one address of etcd. name and conn never change once the polls have
// started. monitor.mu guards all other fields.
type endpoint struct {
	name string
	conn grpc.ClientConnInterface

	avoided   bool      // the client does not use it; only choose writes this
	droppedAt time.Time // when it was last disconnected in order to avoid it
	damage    error     // the result of the last verify, or nil

	status     *pb.StatusResponse // the last status from our own etcd; nil before the first
	restricted bool               // only root may ask for the status
	silent     bool               // the last poll has failed, and not merely waited for the disk
	foreign    int                // consecutive responses from another etcd; if positive, silent is true
	leaderless int                // consecutive responses without a leader
	refusal    error              // etcd has refused the certificate, the login or a permission
	gauges     gauges
	disk       diskStats

	lastReadAt time.Time     // when the last read succeeded
	latency    time.Duration // of that read
	failed     bool          // the last read has failed

	late, stuck int // the late reads since the last quiet period, and the consecutive ones
	lastLate    time.Time
}

// noteRead records the outcome of a linearizable read.
func (e *endpoint) noteRead(err error, sent, now time.Time) {
	e.failed = err != nil
	switch refusal := refusalOf(err); {
	case err == nil:
		e.lastReadAt, e.latency, e.refusal = now, now.Sub(sent), nil
	case refusal != nil:
		e.refusal = refusal
	case dialFailed(err): // other errors prove nothing: a refused handshake often looks like a broken connection
		e.refusal = nil
	}
}

// noteRace records whether the endpoint has kept up with a majority.
func (e *endpoint) noteRace(late bool, now time.Time) {
	if now.Sub(e.lastLate) >= quietPeriod {
		e.late = 0
	}
	if late {
		e.late, e.stuck, e.lastLate = e.late+1, e.stuck+1, now
	} else {
		e.stuck = 0
	}
}

// lags reports whether the endpoint has lately been clearly slower than a majority.
func (e *endpoint) lags(now time.Time) bool {
	return e.late >= minLateReads && now.Sub(e.lastLate) < quietPeriod
}

// works reports whether the endpoint has just answered a read.
func (e *endpoint) works(now time.Time) bool { return !e.silent && now.Sub(e.lastReadAt) < pollTimeout }

// leads reports whether the member regards itself as the leader. A stalled one may be wrong.
func (e *endpoint) leads() bool {
	return !e.silent && e.status.GetLeader() != 0 && e.status.Leader == e.status.Header.GetMemberId()
}

// badness orders the endpoints that lag. It favours the last choice, so that the choice does not bounce.
func (e *endpoint) badness() (n int) {
	if e.stuck >= minStuckReads {
		n = 2
	}
	if e.avoided {
		n++
	}
	return n
}

// majority returns how many of n endpoints must work before another is left out. Half of an even number suffice,
// because each linearizable read proves that etcd has its own majority.
func majority(n int) int { return (n + 1) / 2 }

// usable returns the endpoints that the client should use, which include at least one.
func usable(all []*endpoint, now time.Time) []*endpoint {
	use := all
	for _, useless := range []func(*endpoint) bool{
		func(e *endpoint) bool { return e.foreign > 0 },
		func(e *endpoint) bool { return e.damage != nil },
		func(e *endpoint) bool { return e.leaderless >= maxLeaderlessPolls },
	} {
		if rest := without(use, useless); len(rest) > 0 {
			use = rest
		}
	}
	// An endpoint that was needed stays until it is late again.
	laggards := without(use, func(e *endpoint) bool { return !e.lags(now) || !e.avoided && e.stuck == 0 })
	slices.SortStableFunc(laggards, func(a, b *endpoint) int { return cmp.Compare(b.badness(), a.badness()) })
	for _, laggard := range laggards {
		working := without(use, func(e *endpoint) bool { return e == laggard || !e.works(now) })
		if len(working) >= majority(len(all)) {
			use = without(use, func(e *endpoint) bool { return e == laggard })
		}
	}
	return use
}

func without(all []*endpoint, drop func(*endpoint) bool) []*endpoint {
	return slices.DeleteFunc(slices.Clone(all), drop)
}
