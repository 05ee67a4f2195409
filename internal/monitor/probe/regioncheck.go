package probe

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the region check, which produces the hbasemodel.Census: the number of regions in each state, and the
// regions that are not served.
//
// Each reading is a regionScan. A region that one scan finds unavailable is only a suspect, because it may just be
// moving. It is reported when the next scan finds it unavailable too.

// These limits bound the lists that the members share with each other. The counts are always complete.
const maxGroups, maxNames, maxStrays = 2_000, 10, 10_000

// maxTableChange is how long a table may take to be created, enabled or disabled. Until then that is routine work, and
// says nothing about the other tables.
const maxTableChange = time.Minute

// regionCheck is the state of the region check for one cluster. It belongs to the Prober's goroutine.
type regionCheck struct {
	schedule
	rows     int   // of hbase:meta, at the last complete reading
	metaZxid int64 // of the location of hbase:meta that the last reading has used
	suspects map[regionKey]suspectRegion
	// open and tables are from the last complete reading. tables has only the enabled tables.
	open   map[payload.ServerName][]openRegion
	tables []string
	// changing has the changingTables of the last complete reading, each with the time when it was first seen so. That
	// time is zero if the change may have begun long before.
	changing map[string]time.Time
	// scannedMeta means that the last complete reading has read hbase:meta.
	scannedMeta bool
	// allServed means that the last reading was complete, and found no suspect unavailable and no table stuck.
	allServed bool

	// The results are immutable.
	result       *hbasemodel.Census
	strays       []hbasemodel.ProbedRegion
	unreadReason string
}

// regionKey identifies a region by its encoded name, or a hole in a table by its range of rows.
type regionKey struct{ table, name string }

// suspectRegion is a region that one reading has found unavailable.
type suspectRegion struct {
	fault  hbasemodel.RegionFault
	server payload.ServerName
	state  string // of a region on a dead server
	since  time.Time
}

// regionReading returns the next reading of the regions, or nil if there cannot be one yet.
func (p *Prober) regionReading(c *cluster) reading {
	meta := p.meta(c)
	if meta == nil { // a later start of HBase must not inherit the suspects
		c.regionCheck, c.changed = regionCheck{}, c.changed || c.regionCheck.result != nil
		return nil
	}
	if !c.coprocessors.coversMeta(meta) && c.writes.busy && time.Since(c.writes.lastStartAt) < p.deadline/2 {
		return nil // wait for the servers' reports in flight, which may allow a scan of hbase:meta
	}
	r := &regionScan{
		Prober: p, caller: c.caller, parent: c.parent, meta: meta, mayScanMeta: c.coprocessors.allowMeta(meta),
		callable: c.serversWhere((*target).isResponsive),
	}
	if c.masterAnswers() {
		r.master = c.master.Server
	}
	if t := c.targets[meta.Server]; t != nil && t.lastVisitAt.IsZero() {
		return nil
	} else if t != nil && t.failure != nil && !t.isSilent() {
		r.unreadReason = "the server of hbase:meta cannot be called: " + t.failure.Detail
	}
	// A master lists region servers only after it has loaded its procedures, and scheduled those for dead servers.
	master := c.master
	doubtful := len(c.regionCheck.suspects) > 0 || len(c.regionCheck.changing) > 0
	ask := doubtful && c.masterAnswers() && master.Procedures != nil && c.masterKnows != nil
	return func(ctx context.Context) func() {
		var work *workload
		if ask {
			work = r.workload(ctx, master)
		}
		r.read(ctx)
		return func() {
			if !sameMasterState(master, c.master) {
				work = nil
			}
			c.recordRegionScan(r, work)
		}
	}
}

// meta returns the location of hbase:meta. It returns nil if there is none, or if the quorum does not list the servers.
func (p *Prober) meta(c *cluster) *hbasemodel.MetaLocation {
	locations, err := p.o.Model.MetaLocations(c.parent)
	if err != nil || len(c.targets) == 0 {
		return nil
	}
	for _, m := range locations.Rows {
		if m.Replica == 0 && m.Origin.Err == nil && !m.Origin.Hidden {
			return m
		}
	}
	return nil
}

// metaReopened reports whether hbase:meta has opened since the last reading, so that the next one should begin early.
// Until that reading, the published result contradicts the znodes.
func (p *Prober) metaReopened(c *cluster) bool {
	if c.regionCheck.metaZxid == 0 || time.Since(c.regionCheck.lastStartAt) < c.checkInterval(time.Second) {
		return false
	}
	meta := p.meta(c)
	return meta != nil && serverstate.Serves(meta) && meta.Origin.Mzxid != c.regionCheck.metaZxid
}

// recordRegionScan compares a scan with the previous one, and updates the results. work is what the master was working
// on between the two, or nil.
func (c *cluster) recordRegionScan(r *regionScan, work *workload) {
	s := &c.regionCheck
	s.rows, s.metaZxid = cmp.Or(r.rows, s.rows), r.meta.Origin.Mzxid
	result := &hbasemodel.Census{
		At: s.lastStartAt, Expires: time.Now().Add(c.checkInterval(visitInterval) + visitInterval),
	}
	var confirmed []regionKey
	// A new suspect has probably just begun to move, but only if a recent reading has found all regions open.
	wasWell := s.allServed && s.lastStartAt.Before(s.result.Expires)
	for key, now := range r.suspects {
		was, twice := s.suspects[key]
		if now.since = s.lastStartAt; twice {
			now.since, confirmed = was.since, append(confirmed, key)
		} else if since := s.reportedSince(key.table, now.fault); !since.IsZero() {
			now.since, confirmed = since, append(confirmed, key)
		} else if !wasWell || now.fault == hbasemodel.RegionOnDeadServer {
			result.Unconfirmed = "some regions were not open, and have not been checked again yet"
		}
		r.suspects[key] = now
		s.needsRecheck = s.needsRecheck || s.lastStartAt.Sub(now.since) < 2*visitInterval
	}
	stuckTable := s.trackChanges(r, work)
	result.Unconfirmed = cmp.Or(s.describeGap(r, stuckTable), result.Unconfirmed)
	s.allServed = r.unreadReason == "" && stuckTable == "" && len(confirmed) == 0
	slices.SortFunc(confirmed, func(a, b regionKey) int {
		return cmp.Or(r.suspects[a].since.Compare(r.suspects[b].since), cmp.Compare(a.table, b.table),
			cmp.Compare(a.name, b.name))
	})
	if r.unreadReason == "" {
		result.Counts, result.Servers = r.count(confirmed)
		s.open, s.tables, s.scannedMeta = r.open, r.tables, r.mayScanMeta
	}
	result.Unavailable, s.strays = groupRegions(confirmed, r.suspects, func(key regionKey) bool {
		// While HDFS hangs, a master cannot store the procedure for a dead server, and so does not list it.
		now := r.suspects[key]
		noticed := now.fault == hbasemodel.RegionOnDeadServer && (c.masterKnows == nil || c.masterKnows[now.server])
		return s.suspects[key] == now && !noticed && work.abandons(key, now)
	})
	s.result, s.suspects, s.unreadReason, c.changed = result, r.suspects, r.unreadReason, true
}

// trackChanges updates s.changing. It returns a table whose change is not known to be recent, or that the master has
// abandoned, or "".
func (s *regionCheck) trackChanges(r *regionScan, work *workload) (stuck string) {
	if r.unreadReason != "" {
		return ""
	}
	changing := map[string]time.Time{}
	for _, table := range r.changingTables {
		since, known := s.changing[table]
		if !known && s.changing != nil && s.lastStartAt.Before(s.result.Expires) {
			since = s.lastStartAt
		}
		changing[table], s.needsRecheck = since, s.needsRecheck || !known
		abandoned := known && work.abandons(regionKey{table: table}, suspectRegion{})
		if abandoned || s.lastStartAt.Sub(since) >= maxTableChange {
			stuck = max(stuck, table)
		}
	}
	s.changing = changing
	return stuck
}

// describeGap describes what a scan could not check, or returns "". It requests an early recheck if the gap may close
// soon.
func (s *regionCheck) describeGap(r *regionScan, stuckTable string) string {
	switch {
	case len(r.unconfirmedServers) > 0:
		first := slices.MinFunc(r.unconfirmedServers, compareNames)
		s.needsRecheck = s.needsRecheck || r.callable[first]
		return first.Address() + " has not confirmed its regions"
	case r.incompleteTable != "":
		return "hbase:meta has an incomplete row for table " + r.incompleteTable
	case stuckTable != "":
		return "table " + stuckTable + " is being enabled or disabled"
	}
	return ""
}

// reportedSince returns since when a table has had a fault, according to the member that ran the checks before this
// one. It returns zero if that member reported no such fault, or if this one has made a reading since.
func (s *regionCheck) reportedSince(table string, fault hbasemodel.RegionFault) time.Time {
	if s.suspects == nil && s.result != nil {
		for _, g := range s.result.Unavailable {
			if g.Table == table && g.Fault == fault {
				return g.Since
			}
		}
	}
	return time.Time{}
}

// groupRegions groups unavailable regions by table and fault. keys must be sorted by age. strays are the regions on
// dead servers that the master is not recovering.
func groupRegions(
	keys []regionKey, suspects map[regionKey]suspectRegion, abandoned func(regionKey) bool,
) (groups []hbasemodel.RegionGroup, strays []hbasemodel.ProbedRegion) {
	type kind struct {
		table     string
		fault     hbasemodel.RegionFault
		abandoned bool
	}
	index := map[kind]int{}
	for _, key := range keys {
		s := suspects[key]
		k := kind{key.table, s.fault, abandoned(key)}
		if _, known := index[k]; !known {
			index[k] = len(groups)
			groups = append(groups, hbasemodel.RegionGroup{
				Table: k.table, Fault: k.fault, Abandoned: k.abandoned, Server: s.server, Since: s.since,
			})
		}
		g := &groups[index[k]]
		if g.Count++; g.Count <= maxNames {
			g.Names = append(g.Names, key.name)
		}
		if k.abandoned && k.fault == hbasemodel.RegionOnDeadServer && len(strays) < maxStrays {
			strays = append(strays, hbasemodel.ProbedRegion{
				Table: key.table, Encoded: key.name, State: s.state, Server: s.server,
			})
		}
	}
	return groups[:min(len(groups), maxGroups)], strays
}

// masterChanged clears the Abandoned flags, because they were based on the procedures of another master.
func (s *regionCheck) masterChanged() {
	if s.result == nil {
		return
	}
	result := *s.result
	result.Unavailable = slices.Clone(result.Unavailable)
	for i := range result.Unavailable {
		result.Unavailable[i].Abandoned = false
	}
	s.result, s.strays, s.needsRecheck = &result, nil, true
}

// count returns the regions by state, and the open ones by server. confirmed are the suspects that were seen twice.
func (r *regionScan) count(confirmed []regionKey) (n hbasemodel.RegionCounts, servers map[string]int) {
	servers = make(map[string]int, len(r.open))
	for server, regions := range r.open {
		n.Open += len(regions)
		servers[server.String()] = len(regions)
	}
	maps.DeleteFunc(servers, func(_ string, n int) bool { return n == 0 })
	n.InTransition = len(r.suspects) - len(confirmed)
	for _, key := range confirmed {
		switch r.suspects[key].fault {
		case hbasemodel.RegionInTransition:
			n.InTransition++
		case hbasemodel.RegionMissing:
			n.Missing++
		case hbasemodel.RegionOverlapping:
			n.Overlapping++
		default:
			n.Offline++
		}
	}
	return n, servers
}
