package probe

import (
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

const (
	// maxWatched bounds the regions of a server that one reading scans.
	maxWatched = 8
	// reportDelay is how old the master's counts can be.
	reportDelay = 5 * time.Second
	// hungStalls is how many stalls prove a hang. One does not, because of reportDelay.
	hungStalls = 2
	// stallMemory is a little longer than a client waits before it sends a write again (hbase.rpc.timeout).
	stallMemory = 75 * time.Second
	// maxDistrust outlasts a server's attempt to replace a broken WAL. It is bounded, because clients that set their
	// own timestamps never store a cell that looks new.
	maxDistrust = 2 * time.Minute
)

// progress follows the writes of one region server from reading to reading. Regions are named by their serialized
// RegionSpecifier. A copy shares the maps, so methods replace them.
type progress struct {
	// listsCalls means that the server reports its calls in progress, as it does from HBase 2.5 on.
	listsCalls bool
	last       sample

	begun map[string]uint64
	// written are some of the regions that have begun a write between the last two counts.
	written         []string
	counted, before time.Time

	points map[string]uint64
	// stalls counts the readings that have found new writes since one last ended.
	stalls int
	// active is when a watched region last began or ended a write.
	active time.Time

	// hung means that writes do not end, and failing that they have stored nothing since they hung.
	hung, failing bool
	// troubled is when the server last hung, unless it has stored a cell since.
	troubled time.Time
}

// inheritedHang returns the progress of a server on which another member has found hanging writes.
func inheritedHang() progress {
	return progress{hung: true, failing: true, stalls: hungStalls, active: time.Now()}
}

func (p *progress) distrusted() bool { return time.Since(p.troubled) < maxDistrust }

// doubtful reports whether the next reading should come soon.
func (p *progress) doubtful() bool { return len(p.last.calls)+len(p.points) > 0 || p.distrusted() }

// needsScans reports whether the server's report is not enough.
func (p *progress) needsScans() bool { return !p.listsCalls || p.distrusted() && !p.hung }

// read takes in the server's latest report. silent means that the server does not answer calls.
func (p *progress) read(load *pb.ClusterWork_Load, silent bool) {
	if p.hung || silent {
		p.troubled = time.Now()
	}
	if p.listsCalls {
		now := newSample(load)
		if len(now.calls) == 0 || p.last.calls != nil && now.at.Sub(p.last.at) >= hungLatency { // new evidence
			p.hung = now.hungSince(p.last)
		}
		p.last = now
	}
	if p.failing = p.failing && p.distrusted(); p.hung || p.needsScans() {
		p.count(load)
	} else {
		p.begun = nil
	}
}

// count takes the number of writes that each region has begun from a report.
func (p *progress) count(load *pb.ClusterWork_Load) {
	was := p.begun
	p.begun, p.written, p.before, p.counted = map[string]uint64{}, nil, p.counted, time.Now()
	for _, r := range load.GetRegionLoads() {
		region, n := string(r.RegionSpecifier), r.GetWriteRequestsCount()
		_, watched := p.points[region]
		if p.begun[region] = n; was != nil && n > was[region] && (watched || len(p.written) < maxWatched) {
			p.written = append(p.written, region)
		}
	}
}

// scan asks the server for what its report does not show.
func (p *progress) scan(s scanner) error {
	if !p.listsCalls {
		if err := p.comparePoints(s); err != nil {
			p.troubled = time.Now()
			return err
		}
		p.hung = p.stalls >= hungStalls
	}
	if p.hung || !p.distrusted() {
		return nil
	}
	// When a WAL has timed out, writes fail at once. They look like progress, except that they store nothing.
	for _, region := range p.written {
		switch stored, err := s.hasCellSince(region, p.before.Add(-reportDelay)); {
		case hbaserpc.Elsewhere(err):
		case err != nil:
			return err
		case stored:
			p.troubled, p.failing = time.Time{}, false
			return nil
		default:
			p.failing = true
		}
	}
	return nil
}

// comparePoints updates the stalls. A region counts a write when it begins, and advances its MVCC read point when it
// ends. So writes stall if a count grows while all read points stay.
func (p *progress) comparePoints(s scanner) error {
	if time.Since(p.active) > stallMemory {
		p.points, p.stalls, p.active = nil, 0, time.Now()
	}
	points, stalled := map[string]uint64{}, false
	for _, region := range append(slices.Collect(maps.Keys(p.points)), p.written...) {
		if _, done := points[region]; done || len(points) == maxWatched {
			continue
		}
		point, err := s.readPoint(region)
		switch before, watched := p.points[region]; {
		case hbaserpc.Elsewhere(err):
		case err != nil:
			return err
		case watched && point != before:
			p.points, p.stalls, p.active = map[string]uint64{region: point}, 0, time.Now()
			return nil
		default:
			points[region], stalled = point, stalled || watched && slices.Contains(p.written, region)
		}
	}
	if p.points = points; stalled {
		p.stalls, p.active = p.stalls+1, time.Now()
	}
	return nil
}
