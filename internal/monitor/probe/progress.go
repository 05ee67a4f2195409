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

// This file decides whether writes hang on one region server.
//
// A region counts a write when it begins, and advances its MVCC read point when it ends. So writes hang if a region's
// count grows, no read point moves, and calls pile up in the RPC handlers. The last condition separates hanging writes
// from rejected ones.

const (
	// maxWatched bounds how many read points of a server one reading fetches.
	maxWatched = 8
	// reportDelay is how old the master's counts can be.
	reportDelay = 5 * time.Second
	// stallMemory is a little longer than a client waits before it sends a write again (hbase.rpc.timeout).
	stallMemory = 75 * time.Second
	// maxRecoveryCheck is how long after a hang or a silence a server must show a new cell to count as recovered. It is
	// longer than a server's attempt to replace a broken WAL. It is bounded, because clients that set their own
	// timestamps never store a cell that looks new.
	maxRecoveryCheck = 2 * time.Minute
)

var seed = maphash.MakeSeed()

var errNoNewCell = errors.New("hquorum has seen no new cell there since it was in trouble")

// writeProgress tracks the writes of one region server from reading to reading. Copies share the maps, so methods
// replace a map instead of changing it.
type writeProgress struct {
	lastReportEnd uint64 // when the server last reported to the master
	// writeCounts has the number of writes that each region has begun. It is keyed by a hash of the region's name,
	// because 100,000 names would burden the garbage collector.
	writeCounts map[uint64]uint64
	// everWritten are some of the regions that have ever begun a write.
	everWritten []string
	// recentlyWritten are some of the regions that have begun a write between the last two counts.
	recentlyWritten              []string
	lastCountAt, previousCountAt time.Time

	readPoints map[string]readPointSample // by region
	// stalls counts the readings that have found new writes since a write last ended. lastStallAt is the latest of
	// them.
	stalls      int
	lastStallAt time.Time
	// readPointsStuck means that the read points had not moved at the last reading, although their regions had begun
	// writes.
	readPointsStuck bool
	backlog         callBacklog

	// hung means that writes do not end. failing means that they end without storing anything.
	hung, failing bool
	// lastFailureAt is when the server last hung or was silent, or zero if it has stored a cell since. hasHung means
	// that it hung.
	lastFailureAt time.Time
	hasHung       bool
}

// readPointSample is a region's read point, with the time of the count after which that value was first seen.
type readPointSample struct {
	value uint64
	since time.Time
}

func (p *writeProgress) failedRecently() bool { return time.Since(p.lastFailureAt) < maxRecoveryCheck }

// updateCounts reads from a server's report how many writes each region has begun, and counts stalls.
func (p *writeProgress) updateCounts(load *pb.ClusterWork_Load, silent bool) {
	if p.hung || silent {
		p.lastFailureAt = time.Now()
	}
	p.hasHung, p.failing = p.hung || p.hasHung && p.failedRecently(), p.failing && p.failedRecently()
	was, stalls := p.writeCounts, false
	p.writeCounts, p.everWritten, p.recentlyWritten = make(map[uint64]uint64, len(was)), nil, nil
	p.previousCountAt, p.lastCountAt = p.lastCountAt, time.Now()
	for _, r := range load.GetRegionLoads() {
		n, region := r.GetWriteRequestsCount(), r.GetRegionSpecifier().GetValue()
		if n == 0 || isReplica(region) {
			continue
		}
		key := maphash.Bytes(seed, region)
		p.writeCounts[key] = n
		if len(p.everWritten) < maxWatched {
			p.everWritten = append(p.everWritten, string(region))
		}
		at, watched := p.readPoints[string(region)]
		if was != nil && n > was[key] && (watched || len(p.recentlyWritten) < maxWatched) {
			p.recentlyWritten = append(p.recentlyWritten, string(region))
			stalls = stalls || watched && at.since.Before(p.previousCountAt) // a newer point may include these writes
		}
	}
	if stalls {
		p.stalls, p.lastStallAt = p.stalls+1, p.lastCountAt
	} else if time.Since(p.lastStallAt) > stallMemory {
		p.stalls = 0
	}
}

// isReplica reports whether a full name is that of a read replica, which has no row of its own in hbase:meta.
func isReplica(region []byte) bool {
	const suffix = len("_0001.") + 32 + len(".")
	return len(region) > suffix && region[len(region)-suffix] == '_'
}

// readPointsMoved reads some read points, and reports whether one has moved.
func (p *writeProgress) readPointsMoved(r reader) (moved bool, err error) {
	unwatched := func(region string) bool { return p.readPoints[region].since.IsZero() }
	regions := slices.Concat(slices.DeleteFunc(slices.Clone(p.recentlyWritten), unwatched), p.recentlyWritten)
	regions = slices.AppendSeq(regions, maps.Keys(p.readPoints))
	if len(regions) == 0 { // the writes have begun before the first count
		regions = p.everWritten
	}
	points, still := map[string]readPointSample{}, false
	var unread error
	for _, region := range regions {
		if _, done := points[region]; done || len(points) == maxWatched ||
			p.writeCounts[maphash.String(seed, region)] == 0 {
			continue
		}
		value, err := r.readPoint(region)
		switch was, watched := p.readPoints[region]; {
		case hbaserpc.Elsewhere(err), errors.Is(err, errReopened):
			p.stalls = 0 // they may have been this region's
		case errors.Is(err, errCoprocessor):
			unread = err
		case err != nil:
			return false, err
		case !watched:
			points[region] = readPointSample{value, p.lastCountAt}
		case value == was.value:
			points[region], still = was, still || slices.Contains(p.recentlyWritten, region)
		default:
			p.readPoints = map[string]readPointSample{region: {value, p.lastCountAt}}
			p.stalls, p.readPointsStuck, p.backlog, p.hung = 0, false, callBacklog{}, false
			return true, nil
		}
	}
	p.readPoints, p.readPointsStuck = points, still
	if p.stalls > 0 { // the other regions are evidence enough
		return false, nil
	}
	return false, unread
}

// evaluate updates the backlog with the calls in progress, and decides whether writes hang. unmoved means that the read
// points have just been found unchanged.
func (p *writeProgress) evaluate(now activeCalls, unmoved bool) {
	if p.hung && now.count > p.backlog.base {
		return
	}
	p.backlog.observe(now, len(p.recentlyWritten) > 0)
	const proof = 3 // this many stalls without a backlog show that the writes are rejected, and do not hang
	if !p.backlog.remains() && p.stalls < proof {
		p.backlog = newCallBacklog(now)
	}
	p.hung = unmoved && p.stalls > 0 && p.backlog.hasGrown(now)
}

// evaluateSilent is evaluate for a server that has no free handler to return a read point. Its writes hang if they have
// stalled before, or if they occupy many of the handlers.
func (p *writeProgress) evaluateSilent(now activeCalls) {
	const many = 10
	if now.count > 0 && !p.hung {
		p.evaluate(now, false)
	}
	p.hung = p.hung || p.backlog.persists() && now.count >= many || p.isBackingUp()
}

// isBackingUp reports whether calls have begun to pile up behind stalled writes. That alone does not prove a hang.
func (p *writeProgress) isBackingUp() bool {
	return p.readPointsStuck && p.stalls > 0 && p.backlog.remains() &&
		p.backlog.peak > p.backlog.base+p.backlog.additions
}

// verifyRecovery looks for a new cell on a server that recently hung or was silent. When a WAL has timed out, writes
// fail at once, which looks like progress. mayFail means that other evidence suggests such failures.
func (p *writeProgress) verifyRecovery(r reader, mayFail bool) error {
	if p.hung || !p.failedRecently() || len(p.recentlyWritten) == 0 && !p.hasHung {
		return nil
	}
	for _, region := range p.recentlyWritten {
		stored, err := r.hasCell(region, p.previousCountAt.Add(-reportDelay).UnixMilli())
		if stored {
			p.lastFailureAt, p.failing = time.Time{}, false
			return nil
		} else if err != nil && !hbaserpc.Elsewhere(err) {
			return err
		}
	}
	if mayFail && !p.failing && len(p.recentlyWritten) > 0 { // unless access control hides all cells
		visible, err := r.hasCell(p.recentlyWritten[0], 0)
		p.failing = p.hasHung || visible || timedOut(err)
	}
	if p.failing {
		return nil
	}
	return errNoNewCell
}

// taskRunning is a ServerTask.State.
const taskRunning = 0

// activeCalls are a server's calls in progress that may be writes.
type activeCalls struct {
	count int
	// names has the handler, client and method of each. It is nil before HBase 2.5, which only counts them.
	names []string
}

// listedCalls returns the calls in a server's report.
func listedCalls(load *pb.ClusterWork_Load) activeCalls {
	var names []string
	for _, t := range load.GetTasks() {
		writes := strings.HasSuffix(t.GetStatus(), ": Multi") || strings.HasSuffix(t.GetStatus(), ": Mutate")
		if writes && t.GetState() == taskRunning {
			names = append(names, t.GetDescription()+t.GetStatus())
		}
	}
	return activeCalls{len(names), names}
}

// callBacklog distinguishes writes that hang from writes that are rejected, for example for a wrong column family.
// Neither kind advances a read point, but only hanging writes keep their handlers: the old calls remain, and new writes
// add to them.
type callBacklog struct {
	base, peak int         // the number of calls in the first reading, and the largest since
	remaining  activeCalls // the calls of the first reading that have been in every reading since
	// readings counts the later readings, and additions those with new writes.
	readings, additions int
}

func newCallBacklog(now activeCalls) callBacklog {
	return callBacklog{base: now.count, peak: now.count, remaining: now}
}

// observe adds another reading. written means that the reading has found new writes.
func (p *callBacklog) observe(now activeCalls, written bool) {
	p.readings++
	if written {
		p.additions++
	}
	p.remaining.count, p.peak = min(p.remaining.count, now.count), max(p.peak, now.count)
	if p.remaining.names != nil {
		ended := func(name string) bool { return !slices.Contains(now.names, name) }
		p.remaining.names = slices.DeleteFunc(slices.Clone(p.remaining.names), ended)
		p.remaining.count = len(p.remaining.names)
	} else if now.count < p.peak-1 { // any of them may have ended
		p.remaining.count = 0
	}
}

// remains reports whether at least half of the first calls are left. The others may have been reads.
func (p *callBacklog) remains() bool { return p.base > 0 && 2*p.remaining.count >= p.base }

// persists reports whether the backlog has remained for three readings.
func (p *callBacklog) persists() bool { return p.remains() && p.readings >= 2 }

// hasGrown reports whether the backlog persists, and has gained a call for each reading with new writes. If the server
// lists its calls, a gain of two is enough, because the other writes may be a client's mistakes. If it only counts
// them, the backlog must be observed for twice as long.
func (p *callBacklog) hasGrown(now activeCalls) bool {
	gain := max(p.additions, 1)
	if now.names != nil {
		return p.persists() && now.count >= p.base+min(gain, 2)
	}
	return p.persists() && now.count >= p.base+gain && p.readings >= 4
}

// holdsWriteHandlers reports whether the backlog persists on handlers that the server reserves for writes. It cannot
// grow once all of these are busy.
func (p *callBacklog) holdsWriteHandlers() bool {
	reserved := func(name string) bool { return strings.Contains(name, ".write.handler=") }
	return p.persists() && slices.ContainsFunc(p.remaining.names, reserved)
}
