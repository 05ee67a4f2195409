package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file inspects a region server: it opens a scanner on some of its regions, to find regions that are open but
// whose reads fail.
//
// Normally an inspection reads a small rotating sample. If the server's counters show failed or slow calls, it sweeps
// all regions. The counters alone prove nothing, because they include the clients' own mistakes. A table whose reads
// are denied is skipped on all servers for a while.

const (
	// inspectionsPerTick bounds how many inspections of a cluster begin in one tick, and maxInspections how many are in
	// flight.
	inspectionsPerTick, maxInspections = 2, 32
	// counterDelay is a little longer than the time for which a server caches its counters.
	counterDelay = 10*time.Second + tickInterval/2
	// inspectionInterval lets a trend show within a minute, even if the first reading comes from that cache.
	inspectionInterval = 20 * time.Second
	// readTimeout is long because a read that has timed out may keep its RPC handler, and a retry would take another
	// one.
	readTimeout = 5 * time.Minute
	// sweepInterval is how often all regions of a server are read while its counters stay suspicious. If calls begin to
	// fail more than twice as often, the next sweep begins early.
	sweepInterval = 5 * time.Minute
)

// inspection is the state of one server's inspections. A reading works on a copy, which replaces the original when the
// result is recorded.
type inspection struct {
	counters                                   counters
	failed, tooBusy, scansBroken, badChecksums trend
	sample                                     sample
	sweep                                      fullSweep
	// timedOutRegion is the region whose read has timed out in the last round.
	timedOutRegion string
	// broken has a region with failing reads for each affected table. overQuota has the tables that exceed a space
	// quota.
	broken    map[string]brokenRead
	overQuota []string
	// omitted is why the counters could not be read although that is allowed, or why Once could not finish. It is empty
	// otherwise.
	omitted string
}

// fullSweep is one read of each region of a server. It can take several inspections.
type fullSweep struct {
	began time.Time
	// rate is the number of failed calls per second when the sweep began.
	rate      float64
	remaining map[regionKey]bool
}

// renew begins a sweep, unless one is in progress or a recent one began at a similar rate of failures. A client can
// repeat a mistake for months, which must not cause constant sweeps.
func (s *fullSweep) renew(regions []openRegion, rate float64) {
	if len(s.remaining) > 0 || time.Since(s.began) < sweepInterval && rate <= 2*s.rate {
		return
	}
	*s = fullSweep{time.Now(), rate, make(map[regionKey]bool, len(regions))}
	for _, r := range regions {
		s.remaining[r.key] = true
	}
}

// brokenRead is a region whose last read has failed.
type brokenRead struct {
	region, exception string
	since             time.Time
	// persistent means that reads have failed for longer than a call may take.
	persistent bool
}

// inspectDue starts the inspections that are due, but no more than most. Suspect servers are inspected ten times as
// often as others.
func (p *Prober) inspectDue(ctx context.Context, c *cluster, most int, due func(*schedule) bool) {
	var waiting []*target
	free, now := maxInspections, time.Now()
	for _, t := range c.targets {
		if t.inspectionSchedule.busy {
			free--
		} else if t.web != nil && t.isResponsive() && c.regionCheck.open != nil && due(&t.inspectionSchedule) {
			waiting = append(waiting, t)
		}
	}
	urgency := func(t *target) float64 {
		if t.countersSuspicious || t.inspectionSchedule.needsRecheck {
			return 10 * now.Sub(t.inspectionSchedule.lastStartAt).Seconds()
		}
		return now.Sub(t.inspectionSchedule.lastStartAt).Seconds()
	}
	for range min(most, free, len(waiting)) {
		t := slices.MaxFunc(waiting, func(a, b *target) int { return cmp.Compare(urgency(a), urgency(b)) })
		waiting = slices.DeleteFunc(waiting, func(other *target) bool { return other == t })
		p.startReading(ctx, &t.inspectionSchedule, p.inspectionReading(c, t))
	}
}

// findOverdue looks for a server whose last read has timed out, or whose inspection has lasted longer than limit. A
// read of a lost block can take half a minute to fail, and until then there is no evidence that the server is healthy.
func (c *cluster) findOverdue(limit time.Duration) {
	var overdue string
	for _, t := range c.targets {
		if t.inspection.timedOutRegion != "" ||
			t.inspectionSchedule.busy && time.Since(t.inspectionSchedule.lastStartAt) > limit {
			overdue = max(overdue, t.name.Address())
		}
	}
	c.changed, c.overdueServer = c.changed || overdue != c.overdueServer, overdue
}

func (p *Prober) inspectionReading(c *cluster, t *target) reading {
	i, regions := t.inspection, slices.Clone(c.regionCheck.open[t.name])
	i.broken = maps.Clone(i.broken)
	timeout, size := readTimeout, sampleSize
	skippedNow, moved, readers := c.skippedTables, c.failedElsewhere(t), p.readers(c)
	leftAlone := func(table string) bool {
		return skippedNow[table].isActive() || readers.coprocessors.foreignOn(table) != ""
	}
	if p.quorum == nil {
		timeout, size = p.deadline/2, max(sampleSize, onceSampleSize/len(c.regionCheck.open))
	}
	return func(ctx context.Context) func() {
		took := i.readQuotas(ctx, c.caller, t.name)
		i.keepOnly(regions)
		suspicious, rate := i.readCounters(ctx, c.caller, t.web)
		if suspicious {
			i.sweep.renew(regions, rate)
		}
		suspects, chosen := append(i.suspects(regions), moved...), i.choose(regions, size, leftAlone)
		denials := i.read(readers.of(ctx, t.name, timeout), suspects, chosen, p.deadline)
		return func() {
			c.skipTables(denials)
			for table, b := range i.broken {
				c.failedOn[regionKey{table, b.region}] = t.name
			}
			c.changed = c.changed || i.omitted != t.inspection.omitted
			t.inspection = i
			t.noteLatency(took)
			t.inspectionSchedule.needsRecheck = len(i.broken)+len(i.sweep.remaining) > 0 || i.timedOutRegion != "" ||
				i.tooBusy.rises+i.scansBroken.rises+i.badChecksums.rises > 0
			c.setFaults(t, &t.inspectionFaults, i.faults())
		}
	}
}

// readCounters reads the counters and updates the trends. It returns whether they are suspicious, and the number of
// failed calls per second.
func (i *inspection) readCounters(ctx context.Context, c *caller, web *webPort) (suspicious bool, rate float64) {
	now, err := c.counters(ctx, web)
	var blocked int64
	if err == nil {
		blocked, err = c.blockedWrites(ctx, web)
	}
	if errors.Is(err, errCountersOff) { // let the trends inherited from a member with counters expire
		for _, t := range i.trends() {
			t.record(false)
		}
		return false, 0
	}
	if err != nil {
		i.omitted = fmt.Sprintf("%.300s", err)
		return false, 0
	}
	i.failed.observe(now.failed)
	i.tooBusy.observe(now.tooBusy + blocked)
	i.scansBroken.observe(now.scansBroken)
	i.badChecksums.observe(i.badChecksums.value + now.badChecksums)
	before := i.counters
	i.counters, i.omitted = now, ""
	return now.suspicious(before), float64(now.failed-before.failed) / now.at.Sub(before.at).Seconds()
}

// readQuotas asks on which tables the server enforces a space quota, because no counter shows the batches that it
// rejects for that. It returns how long the call took, or 0 if it failed.
func (i *inspection) readQuotas(ctx context.Context, c *caller, server payload.ServerName) time.Duration {
	began := time.Now()
	var out pb.SpaceQuotas
	_, err := c.rpc.Call(ctx, server.Address(), hbaserpc.AdminService, "GetSpaceQuotaSnapshots", &hbaserpc.Empty{}, nil,
		protoMessage{&out})
	if err != nil {
		return 0
	}
	i.overQuota = nil
	for _, s := range out.Snapshots {
		if s.GetSnapshot().GetQuotaStatus().GetInViolation() {
			i.overQuota = append(i.overQuota, tableName(s.TableName))
		}
	}
	return time.Since(began)
}

// keepOnly forgets the regions and tables that the server does not have.
func (i *inspection) keepOnly(regions []openRegion) {
	left := map[regionKey]bool{}
	for _, r := range regions {
		if i.sweep.remaining[r.key] {
			left[r.key] = true
		}
	}
	i.sweep.remaining = left
	gone := func(table string) bool {
		return !slices.ContainsFunc(regions, func(r openRegion) bool { return r.key.table == table })
	}
	i.overQuota = slices.DeleteFunc(slices.Clone(i.overQuota), gone)
	maps.DeleteFunc(i.broken, func(table string, _ brokenRead) bool { return gone(table) })
}

const (
	// sampleSize is how many regions an inspection reads if the counters are not suspicious.
	sampleSize = 8
	// onceSampleSize is how many regions Once reads in a small cluster, divided among its servers. It is larger because
	// no later inspection follows.
	onceSampleSize = sampleSize * maxInspections
)

// sample rotates through the regions of one server, in the order of their encoded names. Those are hashes, so each
// sample is spread over the tables.
type sample struct {
	// last is the encoded name after which the next sample begins.
	last string
}

// newSample begins at a random region, so that commands and restarted members do not always read the same ones.
func newSample() sample { return sample{last: fmt.Sprintf("%08x", rand.Uint32())} }

// suspects returns the regions whose last read has failed or timed out.
func (i *inspection) suspects(regions []openRegion) (all []openRegion) {
	for table, b := range i.broken {
		at := slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name == b.region })
		if at < 0 { // it has moved, so another one must show whether the table still fails here
			at = slices.IndexFunc(regions, func(r openRegion) bool { return r.key.table == table })
		}
		all = append(all, regions[at]) // keepOnly has dropped the tables without a region
	}
	if at := slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name == i.timedOutRegion }); at >= 0 {
		all = append(all, regions[at])
	}
	return all
}

// failedElsewhere returns the regions of a server whose reads have failed on another server, and forgets them. A move
// or a restart repairs no file, and the sample may not reach them for hours.
func (c *cluster) failedElsewhere(t *target) (all []openRegion) {
	for _, r := range c.regionCheck.open[t.name] {
		if on, failed := c.failedOn[r.key]; failed && on != t.name {
			delete(c.failedOn, r.key)
			all = append(all, r)
		}
	}
	return all
}

// choose returns the rest of the sweep. Between sweeps it returns the next size regions.
func (i *inspection) choose(regions []openRegion, size int, leftAlone func(table string) bool) (chosen []openRegion) {
	slices.SortFunc(regions, func(a, b openRegion) int { return cmp.Compare(a.key.name, b.key.name) })
	next := max(0, slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name > i.sample.last }))
	sampling := len(i.sweep.remaining) == 0
	for _, r := range slices.Concat(regions[next:], regions[:next]) {
		if leftAlone(r.key.table) {
			delete(i.sweep.remaining, r.key)
		} else if i.sweep.remaining[r.key] || sampling && len(chosen) < size {
			chosen = append(chosen, r)
		}
	}
	return chosen
}

// read tries the suspects and then the chosen regions, one after the other, so that it occupies at most one RPC
// handler. It starts no read after half of limit. It returns the tables whose reads were denied, each with the error.
func (i *inspection) read(r reader, suspects, chosen []openRegion, limit time.Duration) (denials map[string]error) {
	start, failed, denials := time.Now(), map[string]bool{}, map[string]error{}
	i.timedOutRegion = ""
	for n, region := range slices.Concat(suspects, chosen) {
		table, began := region.key.table, time.Now()
		if began.Sub(start) >= limit/2 {
			break
		}
		suspected := n < len(suspects) || i.sweep.remaining[region.key]
		if delete(i.sweep.remaining, region.key); n >= len(suspects) {
			i.sample.last = region.key.name
		}
		if failed[table] || denials[table] != nil {
			continue
		}
		var remote *hbaserpc.RemoteError
		switch err := r.openScanner(string(region.full)); {
		case err == nil, errors.Is(err, errCoprocessor):
			delete(i.broken, table)
		case errors.Is(err, errReopened), errors.Is(err, errUnreported):
			if suspected { // try it again after the server's next report
				i.sweep.remaining[region.key] = true
			}
		case hbaserpc.Elsewhere(err),
			hbaserpc.HasClass(err, hbaserpc.RegionOpening, hbaserpc.CallQueueTooBig, hbaserpc.CallDropped):
		case timedOut(err):
			i.timedOutRegion = region.key.name
			return denials
		case !errors.As(err, &remote), errors.Is(err, hbaserpc.ErrAuthentication): // left to the next visit
			return denials
		case isDenial(remote):
			delete(i.broken, table)
			denials[table] = errors.New(exceptionName(remote))
		default:
			since := cmp.Or(i.broken[table].since, began)
			i.broken[table] = brokenRead{region.key.name, exceptionName(remote), since, time.Since(since) >= limit}
			failed[table] = true
		}
	}
	return denials
}

const (
	throttled    hbaserpc.Class = "org.apache.hadoop.hbase.quotas.RpcThrottlingException"
	corruptFile  hbaserpc.Class = "org.apache.hadoop.hbase.io.hfile.CorruptHFileException"
	scannerReset hbaserpc.Class = "org.apache.hadoop.hbase.exceptions.ScannerResetException"
	// coprocessorHost is in the stack trace of whatever a coprocessor's hook throws.
	coprocessorHost = "org.apache.hadoop.hbase.coprocessor.CoprocessorHost"

	// A denied table is skipped for as many minutes as there are skipped tables, within these bounds. So even thousands
	// of such tables cost about one denied read a minute.
	minSkipTime, maxSkipTime = time.Hour, 24 * time.Hour
)

// isDenial reports whether an exception rejects hquorum's read, and so is no evidence about the region's health. Access
// control, quotas and coprocessors reject a read with an exception that must not be retried. HBase uses those for
// damaged files too, but then the class names the damage, or the trace has a cause.
func isDenial(e *hbaserpc.RemoteError) bool {
	switch {
	case hbaserpc.HasClass(e, hbaserpc.AccessDenied, throttled):
		return true
	case hbaserpc.Passing(e), hbaserpc.HasClass(e, corruptFile, scannerReset, hbaserpc.UnknownScanner):
		return false
	}
	return strings.Contains(e.Trace, coprocessorHost) || !strings.Contains(e.Trace, "\nCaused by: ")
}

// skippedTables has the tables that are not read on any server for a while, by name. It is immutable.
type skippedTables map[string]*cachedError

// skipTables adds the denied tables to c.skippedTables, and removes the entries that have expired.
func (c *cluster) skipTables(denials map[string]error) {
	all := skippedTables{}
	maps.Copy(all, c.skippedTables)
	maps.DeleteFunc(all, func(_ string, r *cachedError) bool { return !r.isActive() })
	for table, why := range denials {
		pause := min(max(time.Duration(len(all))*time.Minute, minSkipTime), maxSkipTime)
		all[table] = &cachedError{why, time.Now().Add(pause)}
	}
	c.changed, c.skippedTables = c.changed || !maps.Equal(all, c.skippedTables), all
}
