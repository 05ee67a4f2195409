package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file has the write check, which finds region servers on which writes hang. A reading fetches the servers'
// reports from the master, and then contacts only the servers whose reports look suspicious.

// writeCheck is the state of the write check for one cluster. It belongs to the Prober's goroutine.
type writeCheck struct {
	schedule
	regions int // in the master's last answer
	// denial is set once a server has denied hquorum a scan.
	denial *cachedError

	// These are immutable.
	servers       map[payload.ServerName]writeProgress
	hung          []hbasemodel.HungWrites
	unknownReason string
}

// serverWrites is the working copy of one region server's state during a reading.
type serverWrites struct {
	writeProgress
	name payload.ServerName
	// web is nil unless the server is responsive. countersSuspicious is copied from its target.
	web                *webPort
	countersSuspicious bool
	// listsCalls means that the server reports its calls in progress, as it does from HBase 2.5 on.
	listsCalls bool
	calls      activeCalls
	// err is the error of the server's scans. inconclusive is why a suspected hang could be neither confirmed nor
	// refuted.
	err, inconclusive error
}

var (
	errNoAnswer          = errors.New("it has not answered")
	errNeedsMoreReadings = errors.New("that takes more readings, which hquorum serve and hquorum dashboard make")
)

// read processes the server's latest report. silent means that the server does not answer calls.
func (s *serverWrites) read(load *pb.ClusterWork_Load, silent bool) {
	s.listsCalls, s.calls = len(load.GetTasks()) > 0, listedCalls(load) // idle handlers are tasks too
	s.updateCounts(load, silent)
	switch {
	case silent && load.GetReportEndTime() != s.lastReportEnd: // a paused server sends no reports
		s.evaluateSilent(s.calls)
	case !s.isSuspect():
		s.evaluate(s.calls, false)
	}
	s.lastReportEnd = load.GetReportEndTime()
}

// isSuspect reports whether writes may hang on the server, as far as its report shows.
func (s *serverWrites) isSuspect() bool {
	return s.calls.count > 0 || s.failedRecently() ||
		!s.listsCalls && (len(s.recentlyWritten) > 0 || s.backlog.remains())
}

// check asks a suspect server for what its report lacks: read points, new cells and, before HBase 2.5, the number of
// calls in progress.
func (s *serverWrites) check(r reader, count func() (counters, error)) {
	piled := s.isBackingUp()
	moved, err := s.readPointsMoved(r)
	if piled && moved { // the WAL may have timed out before the hang was confirmed
		s.lastFailureAt, s.hasHung = time.Now(), true
	}
	var uncounted error
	if !s.listsCalls && !moved {
		var n counters
		n, uncounted = count()
		s.calls.count = int(n.active)
	}
	if uncounted == nil {
		s.evaluate(s.calls, err == nil && !moved)
	}
	if timedOut(err) && s.backlog.remains() { // the handlers may have run out between two visits
		s.lastFailureAt, s.hung = time.Now(), s.hung || s.isBackingUp()
	}
	s.err = err
	if err == nil {
		s.err = s.verifyRecovery(r, moved && (s.hasHung || s.countersSuspicious))
	}
	switch {
	case s.hung:
	case s.err != nil && (s.failedRecently() || s.backlog.persists() || uncounted != nil):
		s.inconclusive = s.err
	case s.stalls > 1 && uncounted != nil:
		s.inconclusive = fmt.Errorf("it stores none of them, and %w", uncounted)
	}
}

// hungSince returns since when writes hang on a server, or zero.
func (w *writeCheck) hungSince(server payload.ServerName) time.Time {
	if i := slices.IndexFunc(w.hung, func(h hbasemodel.HungWrites) bool { return h.Server == server }); i >= 0 {
		return w.hung[i].Since
	}
	return time.Time{}
}

// writesReading returns the next reading of the writes, or nil if the master cannot provide one now. The same reports
// show the coprocessors, the load and the lag of replication.
func (p *Prober) writesReading(c *cluster) reading {
	in, before := c.reportsRequest(), c.digest
	if in == nil {
		return nil
	}
	was, master, silent, readers := c.writes, c.master, c.serversWhere((*target).isSilent), p.readers(c)
	all := map[payload.ServerName]*serverWrites{}
	for name, t := range c.targets {
		if t.web != nil {
			all[name] = was.serverWrites(t)
		}
	}
	return func(ctx context.Context) func() {
		reports, summary, err := p.fetchReports(ctx, c, master, in, before)
		if err != nil {
			return func() {
				c.recordDigest(summary)
				c.setHung(nil, fmt.Sprintf("the master does not report the servers' writes: %.200s", err))
			}
		}
		readers.coprocessors = readers.coprocessors.update(reports,
			func() tableCoprocessors { return c.describeTables(ctx, master) },
			func(servers []payload.ServerName) []serverConfig { return p.readConfigs(ctx, c.caller, all, servers) })
		var reported, suspects []*serverWrites
		regions := 0
		for _, report := range reports {
			load, s := report.ServerLoad, all[serverName(report.Server)]
			regions += len(load.GetRegionLoads())
			if s == nil {
				continue
			}
			delete(all, s.name)
			reported = append(reported, s)
			s.read(load, silent[s.name])
			if s.isSuspect() {
				suspects = append(suspects, s)
			}
		}
		p.checkSuspects(ctx, readers, suspects, was.denial)
		for _, s := range reported {
			if p.quorum == nil && (!s.listsCalls || s.backlog.remains() && s.backlog.readings > 0) {
				s.inconclusive = errNeedsMoreReadings
			}
		}
		return func() {
			c.writes.regions = regions
			c.recordDigest(summary)
			c.recordWrites(reported)
			c.recordCoprocessors(readers.coprocessors, p.meta(c))
		}
	}
}

func (p *Prober) checkSuspects(ctx context.Context, c readers, suspects []*serverWrites, denial *cachedError) {
	for _, s := range suspects {
		s.inconclusive = errNoAnswer // stays if the server is skipped
	}
	p.forEachServer(ctx, len(suspects), func(i int) {
		s, r := suspects[i], c.of(ctx, suspects[i].name, p.deadline)
		if s.web == nil {
			return
		}
		if denial.isActive() {
			r = failingReader(denial.err)
		}
		s.inconclusive = nil
		s.check(r, func() (counters, error) { return c.counters(ctx, s.web) })
	})
}

// serverWrites returns a copy of what is known of a server.
func (w *writeCheck) serverWrites(t *target) *serverWrites {
	p, known := w.servers[t.name]
	if !known && !w.hungSince(t.name).IsZero() { // the previous leader has found a hang
		p = writeProgress{hung: true, failing: true}
	}
	s := &serverWrites{writeProgress: p, name: t.name, countersSuspicious: t.countersSuspicious}
	if t.isResponsive() {
		s.web = t.web
	}
	return s
}

func (c *cluster) recordWrites(all []*serverWrites) {
	w, unknown := &c.writes, ""
	var hung []hbasemodel.HungWrites
	slices.SortFunc(all, func(a, b *serverWrites) int { return compareNames(a.name, b.name) })
	w.servers = make(map[payload.ServerName]writeProgress, len(all))
	for _, s := range all {
		w.servers[s.name] = s.writeProgress
		w.needsRecheck = w.needsRecheck || s.isSuspect() || len(s.recentlyWritten) > 0
		if s.hung || s.failing {
			since := cmp.Or(w.hungSince(s.name), w.lastStartAt)
			hung = append(hung, hbasemodel.HungWrites{Server: s.name, Since: since, Seen: w.lastStartAt})
		}
		if s.inconclusive != nil && unknown == "" {
			unknown = fmt.Sprintf("%s does not show whether writes hang: %.200s", s.name.Address(), s.inconclusive)
		}
		if hbaserpc.HasClass(s.err, hbaserpc.AccessDenied) && !w.denial.isActive() {
			w.denial = &cachedError{s.err, time.Now().Add(loginRetryDelay)}
		}
	}
	c.setHung(hung, unknown)
}

func (c *cluster) setHung(hung []hbasemodel.HungWrites, unknown string) {
	c.changed = c.changed || unknown != c.writes.unknownReason || !slices.Equal(hung, c.writes.hung)
	c.writes.hung, c.writes.unknownReason = hung, unknown
}
