package probe

import (
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

const (
	// maxWatched bounds the regions of a server that one reading reads.
	maxWatched = 8
	// reportDelay is how old the master's counts can be.
	reportDelay = 5 * time.Second
	// stallMemory is a little longer than a client waits before it sends a write again (hbase.rpc.timeout).
	stallMemory = 75 * time.Second
	// maxDistrust outlasts a server's attempt to replace a broken WAL. It is bounded, because clients that set their
	// own timestamps never store a cell that looks new.
	maxDistrust = 2 * time.Minute
)

var seed = maphash.MakeSeed()

var errNoNewCell = errors.New("hquorum has seen no new cell there since it was in trouble")

// progress follows the writes of one region server from reading to reading. A region counts a write when it begins, and
// advances its MVCC read point when it ends. So writes hang if a count grows, all read points stay, and calls pile up.
//
// A copy shares the maps, so methods replace them.
type progress struct {
	reported uint64 // when the server last reported to the master
	// begun counts writes by the hash of the region, because 100,000 names would burden the garbage collector.
	begun map[uint64]uint64
	// used are some of the regions that have ever begun a write.
	used []string
	// written are some of the regions that have begun a write between the last two counts.
	written         []string
	counted, before time.Time

	points map[string]point // by region
	// stalls counts the readings that have found new writes since one last ended, and stalled is the time of the last.
	stalls  int
	stalled time.Time
	// still means that the last read points had stayed, although their regions had begun writes.
	still bool
	pile  pile

	// hung means that writes do not end, and failing that they end without storing anything.
	hung, failing bool
	// troubled is when the server last hung or was silent, unless it has stored a cell since. hasHung says which.
	troubled time.Time
	hasHung  bool
}

// point is a read point, with the time of the count after which it was first read.
type point struct {
	value uint64
	since time.Time
}

func (p *progress) distrusted() bool { return time.Since(p.troubled) < maxDistrust }

// count takes the number of writes that each region has begun from a report.
func (p *progress) count(load *pb.ClusterWork_Load, silent bool) {
	if p.hung || silent {
		p.troubled = time.Now()
	}
	p.hasHung, p.failing = p.hung || p.hasHung && p.distrusted(), p.failing && p.distrusted()
	was, stalls := p.begun, false
	p.begun, p.used, p.written = make(map[uint64]uint64, len(was)), nil, nil
	p.before, p.counted = p.counted, time.Now()
	for _, r := range load.GetRegionLoads() {
		n, region := r.GetWriteRequestsCount(), r.GetRegionSpecifier().GetValue()
		if n == 0 || isReplica(region) {
			continue
		}
		key := maphash.Bytes(seed, region)
		p.begun[key] = n
		if len(p.used) < maxWatched {
			p.used = append(p.used, string(region))
		}
		at, watched := p.points[string(region)]
		if was != nil && n > was[key] && (watched || len(p.written) < maxWatched) {
			p.written = append(p.written, string(region))
			stalls = stalls || watched && at.since.Before(p.before) // a newer point may include these writes
		}
	}
	if stalls {
		p.stalls, p.stalled = p.stalls+1, p.counted
	} else if time.Since(p.stalled) > stallMemory {
		p.stalls = 0
	}
}

// isReplica reports whether a full name is that of a read replica, which has no row of its own in hbase:meta.
func isReplica(region []byte) bool {
	const suffix = len("_0001.") + 32 + len(".")
	return len(region) > suffix && region[len(region)-suffix] == '_'
}

// advance reads some read points, and reports whether one has moved.
func (p *progress) advance(r reader) (moved bool, err error) {
	unwatched := func(region string) bool { return p.points[region].since.IsZero() }
	regions := slices.Concat(slices.DeleteFunc(slices.Clone(p.written), unwatched), p.written)
	regions = slices.AppendSeq(regions, maps.Keys(p.points))
	if len(regions) == 0 { // the writes have begun before the first count
		regions = p.used
	}
	points, still := map[string]point{}, false
	var unread error
	for _, region := range regions {
		if _, done := points[region]; done || len(points) == maxWatched || p.begun[maphash.String(seed, region)] == 0 {
			continue
		}
		value, err := r.readPoint(region)
		switch was, watched := p.points[region]; {
		case hbaserpc.Elsewhere(err), errors.Is(err, errReopened):
			p.stalls = 0 // they may have been this region's
		case errors.Is(err, errCoprocessor):
			unread = err
		case err != nil:
			return false, err
		case !watched:
			points[region] = point{value, p.counted}
		case value == was.value:
			points[region], still = was, still || slices.Contains(p.written, region)
		default:
			p.points = map[string]point{region: {value, p.counted}}
			p.stalls, p.still, p.pile, p.hung = 0, false, pile{}, false
			return true, nil
		}
	}
	p.points, p.still = points, still
	if p.stalls > 0 { // the other regions are evidence enough
		return false, nil
	}
	return false, unread
}

// weigh takes in the calls in progress. unmoved means that the read points have just been found unchanged.
func (p *progress) weigh(now calls, unmoved bool) {
	if p.hung && now.count > p.pile.base {
		return
	}
	p.pile.follow(now, len(p.written) > 0)
	const proof = 3 // so many stalls without a pile show that these writes end: they are rejected
	if !p.pile.stands() && p.stalls < proof {
		p.pile = newPile(now)
	}
	p.hung = unmoved && p.stalls > 0 && p.pile.grown(now)
}

// weighSilent takes in the calls of a server that has no handler left to show a read point. Its writes hang if they
// have stalled before, or if they are what holds many of the handlers.
func (p *progress) weighSilent(now calls) {
	const many = 10
	if now.count > 0 && !p.hung {
		p.weigh(now, false)
	}
	p.hung = p.hung || p.pile.lasts() && now.count >= many || p.piled()
}

// piled reports whether calls have begun to pile up behind stalled writes. That alone does not prove a hang.
func (p *progress) piled() bool {
	return p.still && p.stalls > 0 && p.pile.stands() && p.pile.peak > p.pile.base+p.pile.additions
}

// verify looks for a new cell on a server that was in trouble. When a WAL has timed out, writes fail at once, and look
// like progress. mayFail means that other evidence points to that.
func (p *progress) verify(r reader, mayFail bool) error {
	if p.hung || !p.distrusted() || len(p.written) == 0 && !p.hasHung {
		return nil
	}
	for _, region := range p.written {
		stored, err := r.hasCell(region, p.before.Add(-reportDelay).UnixMilli())
		if stored {
			p.troubled, p.failing = time.Time{}, false
			return nil
		} else if err != nil && !hbaserpc.Elsewhere(err) {
			return err
		}
	}
	if mayFail && !p.failing && len(p.written) > 0 { // unless access control hides all cells
		visible, err := r.hasCell(p.written[0], 0)
		p.failing = p.hasHung || visible || timedOut(err)
	}
	if p.failing {
		return nil
	}
	return errNoNewCell
}

// taskRunning is a ServerTask.State.
const taskRunning = 0

// calls are a server's calls in progress that may be writes.
type calls struct {
	count int
	// names has the handler, client and method of each. It is nil before HBase 2.5, which only counts them.
	names []string
}

// listedCalls returns the calls in a server's report.
func listedCalls(load *pb.ClusterWork_Load) calls {
	var names []string
	for _, t := range load.GetTasks() {
		writes := strings.HasSuffix(t.GetStatus(), ": Multi") || strings.HasSuffix(t.GetStatus(), ": Mutate")
		if writes && t.GetState() == taskRunning {
			names = append(names, t.GetDescription()+t.GetStatus())
		}
	}
	return calls{len(names), names}
}

// pile tells writes that hang from writes that are rejected, for example for a wrong column family. Neither advance a
// read point, but only the first keep their handlers: the old calls stay, and new writes add to them.
type pile struct {
	base, peak int   // the number of calls in the first reading, and the largest since
	left       calls // those of them that have been in every reading since
	// readings counts the later readings, and additions those with new writes.
	readings, additions int
}

func newPile(now calls) pile { return pile{base: now.count, peak: now.count, left: now} }

// follow takes in another reading. written means that it has found new writes.
func (p *pile) follow(now calls, written bool) {
	p.readings++
	if written {
		p.additions++
	}
	p.left.count, p.peak = min(p.left.count, now.count), max(p.peak, now.count)
	if p.left.names != nil {
		ended := func(name string) bool { return !slices.Contains(now.names, name) }
		p.left.names = slices.DeleteFunc(slices.Clone(p.left.names), ended)
		p.left.count = len(p.left.names)
	} else if now.count < p.peak-1 { // any of them may have ended
		p.left.count = 0
	}
}

// stands reports whether at least half of the first calls are left. The others may have been reads.
func (p *pile) stands() bool { return p.base > 0 && 2*p.left.count >= p.base }

// lasts reports whether the pile has stood in three readings.
func (p *pile) lasts() bool { return p.stands() && p.readings >= 2 }

// grown reports whether the pile lasts, and has gained a call for each addition. If calls are known by name, two more
// are enough, because the other additions may be a client's mistakes. A mere number must rise for twice as long.
func (p *pile) grown(now calls) bool {
	gain := max(p.additions, 1)
	if now.names != nil {
		return p.lasts() && now.count >= p.base+min(gain, 2)
	}
	return p.lasts() && now.count >= p.base+gain && p.readings >= 4
}

// holdsWriteHandlers reports whether the pile lasts on handlers that the server reserves for writes. It cannot grow
// when these have run out.
func (p *pile) holdsWriteHandlers() bool {
	reserved := func(name string) bool { return strings.Contains(name, ".write.handler=") }
	return p.lasts() && slices.ContainsFunc(p.left.names, reserved)
}
