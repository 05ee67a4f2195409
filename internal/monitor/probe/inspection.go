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

const (
	// inspectionsPerTick and maxInspections bound the inspections of a cluster that begin, and that are under way.
	inspectionsPerTick, maxInspections = 2, 32
	// counterDelay is a little longer than a server caches its counters.
	counterDelay = 10*time.Second + tickInterval/2
	// inspectionInterval lets a trend show within a minute, even if the first reading comes from that cache.
	inspectionInterval = 20 * time.Second
	// readTimeout is long because a read that has timed out may keep its handler, and the next one takes another.
	readTimeout = 5 * time.Minute
	// sweepInterval is how often all regions of a server are read while a suspicion lasts, unless it grows.
	sweepInterval = 5 * time.Minute
)

// inspection finds the errors with which the open regions of one server answer. It reads a few regions each time,
// and all of them if the counters raise a suspicion. Those include the clients' own mistakes, so they prove nothing.
type inspection struct {
	counters                                   counters
	failed, tooBusy, scansBroken, badChecksums trend
	sample                                     sample
	sweep                                      sweep
	// slow is the region whose read has timed out in the last round.
	slow string
	// These are by table.
	broken    map[string]brokenRead
	overQuota []string
	// omitted says why the counters could not be read, although that is allowed, or that there was no time.
	omitted string
}

// sweep is one read of each region of a server. It can take several inspections.
type sweep struct {
	began time.Time
	// rate is how many calls failed in a second when it began.
	rate float64
	left map[regionKey]bool
}

// renew begins a sweep, unless a recent one has answered a similar suspicion. A client can repeat a mistake for months.
func (s *sweep) renew(regions []openRegion, rate float64) {
	if len(s.left) > 0 || time.Since(s.began) < sweepInterval && rate <= 2*s.rate {
		return
	}
	*s = sweep{time.Now(), rate, make(map[regionKey]bool, len(regions))}
	for _, r := range regions {
		s.left[r.key] = true
	}
}

// brokenRead is a region whose last read has failed.
type brokenRead struct {
	region, exception string
	since             time.Time
	// lasting means that reads have failed for longer than a call may take.
	lasting bool
}

// inspectDue starts up to most of the inspections that are due. Suspects get their turn ten times as often as others.
func (p *Prober) inspectDue(ctx context.Context, c *cluster, most int, due func(*survey) bool) {
	var waiting []*target
	free, now := maxInspections, time.Now()
	for _, t := range c.targets {
		if t.inspected.busy {
			free--
		} else if t.web != nil && t.answers() && c.census.open != nil && due(&t.inspected) {
			waiting = append(waiting, t)
		}
	}
	urgency := func(t *target) float64 {
		if t.suspected || t.inspected.doubtful {
			return 10 * now.Sub(t.inspected.began).Seconds()
		}
		return now.Sub(t.inspected.began).Seconds()
	}
	for range min(most, free, len(waiting)) {
		t := slices.MaxFunc(waiting, func(a, b *target) int { return cmp.Compare(urgency(a), urgency(b)) })
		waiting = slices.DeleteFunc(waiting, func(other *target) bool { return other == t })
		p.startReading(ctx, &t.inspected, p.inspectionReading(c, t))
	}
}

// findOverdue looks for a server whose last read has timed out, or whose inspection has lasted longer than limit. A
// read of a lost block can take half a minute to fail, and until then there is no evidence that the server is healthy.
func (c *cluster) findOverdue(limit time.Duration) {
	var overdue string
	for _, t := range c.targets {
		if t.inspection.slow != "" || t.inspected.busy && time.Since(t.inspected.began) > limit {
			overdue = max(overdue, t.name.Address())
		}
	}
	c.changed, c.overdue = c.changed || overdue != c.overdue, overdue
}

func (p *Prober) inspectionReading(c *cluster, t *target) reading {
	i, regions := t.inspection, slices.Clone(c.census.open[t.name])
	i.broken = maps.Clone(i.broken)
	timeout, size, spared, moved, readers := readTimeout, sampleSize, c.spared, c.failedElsewhere(t), p.readers(c)
	leftAlone := func(table string) bool { return spared[table].holds() || readers.coprocessors.on(table) != "" }
	if p.quorum == nil {
		timeout, size = p.deadline/2, max(sampleSize, oneLookSize/len(c.census.open))
	}
	return func(ctx context.Context) func() {
		took := i.askQuotas(ctx, c.caller, t.name)
		i.keepOnly(regions)
		suspicious, rate := i.count(ctx, c.caller, t.web)
		if suspicious {
			i.sweep.renew(regions, rate)
		}
		suspects, chosen := append(i.suspects(regions), moved...), i.choose(regions, size, leftAlone)
		denials := i.read(readers.of(ctx, t.name, timeout), suspects, chosen, p.deadline)
		return func() {
			c.spare(denials)
			for table, b := range i.broken {
				c.failedOn[regionKey{table, b.region}] = t.name
			}
			c.changed = c.changed || i.omitted != t.inspection.omitted
			t.inspection = i
			t.answeredAfter(took)
			t.inspected.doubtful = len(i.broken)+len(i.sweep.left) > 0 || i.slow != "" ||
				i.tooBusy.rises+i.scansBroken.rises+i.badChecksums.rises > 0
			c.setFaults(t, &t.inspectionFaults, i.faults())
		}
	}
}

// count reads the counters, and reports whether they raise a suspicion, and how many calls fail in a second.
func (i *inspection) count(ctx context.Context, c *caller, web *webPort) (suspicious bool, rate float64) {
	now, err := c.counters(ctx, web)
	var blocked int64
	if err == nil {
		blocked, err = c.blocked(ctx, web)
	}
	if errors.Is(err, errNotAllowed) { // nothing else would end what a member with counters has found
		for _, t := range i.trends() {
			t.note(false)
		}
		return false, 0
	}
	if err != nil {
		i.omitted = fmt.Sprintf("%.300s", err)
		return false, 0
	}
	i.failed.follow(now.failed)
	i.tooBusy.follow(now.tooBusy + blocked)
	i.scansBroken.follow(now.scansBroken)
	i.badChecksums.follow(i.badChecksums.value + now.badChecksums)
	before := i.counters
	i.counters, i.omitted = now, ""
	return now.suspicious(before), float64(now.failed-before.failed) / now.at.Sub(before.at).Seconds()
}

// askQuotas asks on which tables the server enforces a space quota. No counter shows the batches that it rejects.
// It returns how long the answer took, or 0 if there was none.
func (i *inspection) askQuotas(ctx context.Context, c *caller, server payload.ServerName) time.Duration {
	began := time.Now()
	var out pb.SpaceQuotas
	_, err := c.rpc.Call(ctx, server.Address(), hbaserpc.AdminService, "GetSpaceQuotaSnapshots", &hbaserpc.Empty{}, nil,
		generated{&out})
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
		if i.sweep.left[r.key] {
			left[r.key] = true
		}
	}
	i.sweep.left = left
	gone := func(table string) bool {
		return !slices.ContainsFunc(regions, func(r openRegion) bool { return r.key.table == table })
	}
	i.overQuota = slices.DeleteFunc(slices.Clone(i.overQuota), gone)
	maps.DeleteFunc(i.broken, func(table string, _ brokenRead) bool { return gone(table) })
}

const (
	// sampleSize is how many regions an inspection reads without a suspicion.
	sampleSize = 8
	// oneLookSize is how many the servers of a small cluster share during Once, which gets no next turn.
	oneLookSize = sampleSize * maxInspections
)

// sample takes the regions of one server in turn, in the order of their encoded names. Those are hashes, so each
// sample is spread over the tables.
type sample struct {
	// last is the encoded name after which the next sample begins.
	last string
}

// newSample begins anywhere, so that commands and members that restart do not always read the same regions.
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
	if at := slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name == i.slow }); at >= 0 {
		all = append(all, regions[at])
	}
	return all
}

// failedElsewhere returns, once, the regions of a server whose reads have failed on another one. A move or a restart
// repairs no file, and the sample may not reach them for hours.
func (c *cluster) failedElsewhere(t *target) (all []openRegion) {
	for _, r := range c.census.open[t.name] {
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
	sampling := len(i.sweep.left) == 0
	for _, r := range slices.Concat(regions[next:], regions[:next]) {
		if leftAlone(r.key.table) {
			delete(i.sweep.left, r.key)
		} else if i.sweep.left[r.key] || sampling && len(chosen) < size {
			chosen = append(chosen, r)
		}
	}
	return chosen
}

// read tries the suspects and then the chosen regions, one after the other, so that it holds at most one handler. It
// starts no read after half of limit. It returns why tables must be spared, by table.
func (i *inspection) read(r reader, suspects, chosen []openRegion, limit time.Duration) (denials map[string]error) {
	start, failed, denials := time.Now(), map[string]bool{}, map[string]error{}
	i.slow = ""
	for n, region := range slices.Concat(suspects, chosen) {
		table, began := region.key.table, time.Now()
		if began.Sub(start) >= limit/2 {
			break
		}
		suspected := n < len(suspects) || i.sweep.left[region.key]
		if delete(i.sweep.left, region.key); n >= len(suspects) {
			i.sample.last = region.key.name
		}
		if failed[table] || denials[table] != nil {
			continue
		}
		var remote *hbaserpc.RemoteError
		switch err := r.try(string(region.full)); {
		case err == nil, errors.Is(err, errCoprocessor):
			delete(i.broken, table)
		case errors.Is(err, errReopened), errors.Is(err, errUnreported):
			if suspected { // it keeps its turn until the next report
				i.sweep.left[region.key] = true
			}
		case hbaserpc.Elsewhere(err),
			hbaserpc.HasClass(err, hbaserpc.RegionOpening, hbaserpc.CallQueueTooBig, hbaserpc.CallDropped):
		case timedOut(err):
			i.slow = region.key.name
			return denials
		case !errors.As(err, &remote), errors.Is(err, hbaserpc.ErrAuthentication): // the next visit judges that
			return denials
		case denies(remote):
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

	// A table is spared for a minute for each table that is spared, within these bounds. So even thousands of tables
	// cost about one denial a minute.
	minSpareTime, maxSpareTime = time.Hour, 24 * time.Hour
)

// denies reports whether an exception turns down hquorum's read, and so says nothing about the region's health. Access
// control, quotas and coprocessors do that by telling the client not to try again. HBase says the same of damaged
// files, but then names the damage, or gives it as the cause.
func denies(e *hbaserpc.RemoteError) bool {
	switch {
	case hbaserpc.HasClass(e, hbaserpc.AccessDenied, throttled):
		return true
	case hbaserpc.Passing(e), hbaserpc.HasClass(e, corruptFile, scannerReset, hbaserpc.UnknownScanner):
		return false
	}
	return strings.Contains(e.Trace, coprocessorHost) || !strings.Contains(e.Trace, "\nCaused by: ")
}

// spared has the tables that are not read on any server for a while, by name. It is immutable.
type spared map[string]*refusal

// spare adds tables, each with its reason, to those that are spared, and removes those whose time is over.
func (c *cluster) spare(denials map[string]error) {
	all := spared{}
	maps.Copy(all, c.spared)
	maps.DeleteFunc(all, func(_ string, r *refusal) bool { return !r.holds() })
	for table, why := range denials {
		pause := min(max(time.Duration(len(all))*time.Minute, minSpareTime), maxSpareTime)
		all[table] = &refusal{why, time.Now().Add(pause)}
	}
	c.changed, c.spared = c.changed || !maps.Equal(all, c.spared), all
}
