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

// These bound what the members share. The counts are always complete.
const maxGroups, maxNames, maxStrays = 2_000, 10, 10_000

// census is the survey of the regions.
type census struct {
	survey
	rows     int   // of hbase:meta, at the last complete reading
	metaZxid int64 // of the location of hbase:meta that the last reading has used
	suspects map[regionKey]suspect
	// open and tables are from the last complete reading. tables are the enabled ones.
	open   map[payload.ServerName][]openRegion
	tables []string
	// scanned means that the last complete reading has read hbase:meta.
	scanned bool
	// well means that the last reading covered all tables, and confirmed no suspect.
	well bool

	// The results are immutable.
	result *hbasemodel.Census
	strays []hbasemodel.ProbedRegion
	unread string
}

// regionKey identifies a region by its encoded name, or a hole by its rows.
type regionKey struct{ table, name string }

// suspect is a region that one reading has found unavailable.
type suspect struct {
	fault  hbasemodel.RegionFault
	server payload.ServerName
	state  string // of a region on a dead server
	since  time.Time
}

// censusReading returns the next reading of the regions, or nil if there cannot be one yet.
func (p *Prober) censusReading(c *cluster) reading {
	meta := p.meta(c)
	if meta == nil { // a later start of HBase must not inherit the suspects
		c.census, c.changed = census{}, c.changed || c.census.result != nil
		return nil
	}
	if !c.coprocessors.cover(meta) && c.writes.busy && time.Since(c.writes.began) < p.deadline/2 {
		return nil // the reports that are under way may allow a scan
	}
	r := &roll{
		Prober: p, caller: c.caller, parent: c.parent, meta: meta, scan: c.coprocessors.allowMeta(meta),
		callable: c.those((*target).answers),
	}
	if c.masterAnswers() {
		r.master = c.master.Server
	}
	if t := c.targets[meta.Server]; t != nil && t.visited.IsZero() {
		return nil
	} else if t != nil && t.failure != nil && !t.silent() {
		r.unread = "the server of hbase:meta cannot be called: " + t.failure.Detail
	}
	// A master lists region servers only after it has loaded its procedures, and scheduled those for dead servers.
	master := c.master
	ask := len(c.census.suspects) > 0 && c.masterAnswers() && master.Procedures != nil && c.known != nil
	return func(ctx context.Context) func() {
		var work *workload
		if ask {
			work = r.workload(ctx, master)
		}
		r.read(ctx)
		return func() {
			if !sameStage(master, c.master) {
				work = nil
			}
			c.recordCensus(r, work)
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

// metaReopened reports whether hbase:meta has opened since the last reading, and the next one may begin early. Until
// then, the census contradicts the znodes.
func (p *Prober) metaReopened(c *cluster) bool {
	if c.census.metaZxid == 0 || time.Since(c.census.began) < c.surveyInterval(time.Second) {
		return false
	}
	meta := p.meta(c)
	return meta != nil && serverstate.Serves(meta) && meta.Origin.Mzxid != c.census.metaZxid
}

// recordCensus compares a reading with the one before. work is what the master did between the two, or nil.
func (c *cluster) recordCensus(r *roll, work *workload) {
	s := &c.census
	s.rows, s.metaZxid = cmp.Or(r.rows, s.rows), r.meta.Origin.Mzxid
	result := &hbasemodel.Census{At: s.began, Expires: time.Now().Add(c.surveyInterval(visitInterval) + visitInterval)}
	var confirmed []regionKey
	// A new suspect has probably just begun to move, but only if a recent reading has found all regions open.
	wasWell := s.well && s.began.Before(s.result.Expires)
	for key, now := range r.suspects {
		was, twice := s.suspects[key]
		if now.since = s.began; twice {
			now.since, confirmed = was.since, append(confirmed, key)
		} else if since := s.reportedSince(key.table, now.fault); !since.IsZero() {
			now.since, confirmed = since, append(confirmed, key)
		} else if !wasWell || now.fault == hbasemodel.RegionOnDeadServer {
			result.Unconfirmed = "some regions were not open, and have not been checked again yet"
		}
		r.suspects[key] = now
		s.doubtful = s.doubtful || s.began.Sub(now.since) < 2*visitInterval
	}
	result.Unconfirmed = cmp.Or(s.gap(r), result.Unconfirmed)
	s.well = r.unread == "" && r.turning == "" && len(confirmed) == 0
	slices.SortFunc(confirmed, func(a, b regionKey) int {
		return cmp.Or(r.suspects[a].since.Compare(r.suspects[b].since), cmp.Compare(a.table, b.table),
			cmp.Compare(a.name, b.name))
	})
	if r.unread == "" {
		result.Counts, result.Servers = r.count(confirmed)
		s.open, s.tables, s.scanned = r.open, r.tables, r.scan
	}
	result.Unavailable, s.strays = group(confirmed, r.suspects, func(key regionKey) bool {
		// While HDFS hangs, a master cannot store the procedure for a dead server, and so does not list it.
		now := r.suspects[key]
		noticed := now.fault == hbasemodel.RegionOnDeadServer && (c.known == nil || c.known[now.server])
		return s.suspects[key] == now && !noticed && work.abandons(key, now)
	})
	s.result, s.suspects, s.unread, c.changed = result, r.suspects, r.unread, true
}

// gap says what a reading has left out, if anything. It asks for another reading if that may soon have changed.
func (s *census) gap(r *roll) string {
	switch {
	case len(r.unheard) > 0:
		first := slices.MinFunc(r.unheard, compareNames)
		s.doubtful = s.doubtful || r.callable[first]
		return first.Address() + " has not confirmed its regions"
	case r.incomplete != "":
		return "hbase:meta has an incomplete row for table " + r.incomplete
	case r.turning != "":
		s.doubtful = s.doubtful || s.well
		return "table " + r.turning + " is being enabled or disabled"
	}
	return ""
}

// reportedSince returns since when the member that led before this one has reported a fault of a table, or zero.
func (s *census) reportedSince(table string, fault hbasemodel.RegionFault) time.Time {
	if s.suspects == nil && s.result != nil {
		for _, g := range s.result.Unavailable {
			if g.Table == table && g.Fault == fault {
				return g.Since
			}
		}
	}
	return time.Time{}
}

// group sums up regions, which are sorted by age.
func group(
	keys []regionKey, suspects map[regionKey]suspect, abandoned func(regionKey) bool,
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

// masterChanged withdraws the claim that regions are abandoned, which rested on the answer of another master.
func (s *census) masterChanged() {
	if s.result == nil {
		return
	}
	result := *s.result
	result.Unavailable = slices.Clone(result.Unavailable)
	for i := range result.Unavailable {
		result.Unavailable[i].Abandoned = false
	}
	s.result, s.strays, s.doubtful = &result, nil, true
}

// count returns the regions by state, and the open ones by server. confirmed are the suspects that were seen twice.
func (r *roll) count(confirmed []regionKey) (n hbasemodel.RegionCounts, servers map[string]int) {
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
