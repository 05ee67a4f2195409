package external

import (
	"cmp"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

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

// endpoint is what the polls have found out about one address of etcd. The monitor's lock guards the fields after conn.
type endpoint struct {
	name string
	conn grpc.ClientConnInterface

	avoided bool
	dropped time.Time // when it was last disconnected in order to avoid it
	damage  error     // as the last check found

	status     *pb.StatusResponse // the last answer; nil before the first
	restricted bool               // only root may ask for the status
	silent     bool               // the last poll has failed, and not merely waited for the disk
	foreign    int                // answers in a row from a member of another etcd
	leaderless int                // answers in a row without a leader
	refusal    error              // of a certificate, login or permission
	gauges     gauges
	disk       disk

	read    time.Time     // when the last read succeeded
	latency time.Duration // of that read
	failed  bool          // a read has failed since

	late, stuck int // the late reads since the last quiet period, and those in a row
	lastLate    time.Time
}

// noteRead records the outcome of a linearizable read.
func (e *endpoint) noteRead(err error, sent, now time.Time) {
	e.failed = err != nil
	switch refusal := refusalOf(err); {
	case err == nil:
		e.read, e.latency, e.refusal = now, now.Sub(sent), nil
	case refusal != nil:
		e.refusal = refusal
	case undialed(err): // other errors prove nothing: a refused handshake often looks like a broken connection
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
func (e *endpoint) works(now time.Time) bool { return !e.silent && now.Sub(e.read) < pollTimeout }

// leads reports whether the member takes itself for the leader. A stalled one may be wrong.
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

// usable returns the endpoints that the client should use, which are never none.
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
