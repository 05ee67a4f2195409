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

// writes is the survey of the writes that the region servers are working on.
type writes struct {
	survey
	regions int // in the master's last answer
	// denial is set once a server has denied hquorum a scan.
	denial *refusal

	// These are immutable.
	servers map[payload.ServerName]progress
	hung    []hbasemodel.HungWrites
	unknown string
	// requests are shared with the next other change, because they differ in every reading.
	requests map[string]int
}

// writer is a region server during a reading.
type writer struct {
	progress
	name payload.ServerName
	// web is nil unless the server answers calls. suspected is what its counters have shown.
	web       *webPort
	suspected bool
	// listsCalls means that the server reports its calls in progress, as it does from HBase 2.5 on.
	listsCalls bool
	calls      calls
	// err is the error of its scans. unknown says why a suspicion could be neither confirmed nor refuted.
	err, unknown error
}

var (
	errNoAnswer = errors.New("it has not answered")
	errOneLook  = errors.New("that takes more readings, which hquorum serve and hquorum dashboard make")
)

// read takes in the server's latest report. silent means that the server does not answer calls.
func (s *writer) read(load *pb.ClusterWork_Load, silent bool) {
	s.listsCalls, s.calls = len(load.GetTasks()) > 0, listedCalls(load) // idle handlers are tasks too
	s.count(load, silent)
	switch {
	case silent && load.GetReportEndTime() != s.reported: // a paused server sends no reports
		s.weighSilent(s.calls)
	case !s.suspect():
		s.weigh(s.calls, false)
	}
	s.reported = load.GetReportEndTime()
}

// suspect reports whether writes may hang on the server, as far as its report shows.
func (s *writer) suspect() bool {
	return s.calls.count > 0 || s.distrusted() || !s.listsCalls && (len(s.written) > 0 || s.pile.stands())
}

// check asks a suspect for what its report does not show.
func (s *writer) check(r reader, count func() (counters, error)) {
	piled := s.piled()
	moved, err := s.advance(r)
	if piled && moved { // the WAL may have timed out before the hang was confirmed
		s.troubled, s.hasHung = time.Now(), true
	}
	var uncounted error
	if !s.listsCalls && !moved {
		var n counters
		n, uncounted = count()
		s.calls.count = int(n.active)
	}
	if uncounted == nil {
		s.weigh(s.calls, err == nil && !moved)
	}
	if timedOut(err) && s.pile.stands() { // the handlers may have run out between two visits
		s.troubled, s.hung = time.Now(), s.hung || s.piled()
	}
	s.err = err
	if err == nil {
		s.err = s.verify(r, moved && (s.hasHung || s.suspected))
	}
	switch {
	case s.hung:
	case s.err != nil && (s.distrusted() || s.pile.lasts() || uncounted != nil):
		s.unknown = s.err
	case s.stalls > 1 && uncounted != nil:
		s.unknown = fmt.Errorf("it stores none of them, and %w", uncounted)
	}
}

// hungSince returns since when writes hang on a server, or zero.
func (w *writes) hungSince(server payload.ServerName) time.Time {
	if i := slices.IndexFunc(w.hung, func(h hbasemodel.HungWrites) bool { return h.Server == server }); i >= 0 {
		return w.hung[i].Since
	}
	return time.Time{}
}

// writesReading returns the next reading of the writes, or nil if the master cannot provide one now. The same reports
// show the coprocessors.
func (p *Prober) writesReading(c *cluster) reading {
	if !c.masterAnswers() || c.master.Version == "" && c.master.Readiness.State != hbasemodel.MasterReady {
		return nil
	}
	was, master, silent, readers := c.writes, c.master, c.those((*target).silent), p.readers(c)
	all := map[payload.ServerName]*writer{}
	for name, t := range c.targets {
		if t.web != nil {
			all[name] = was.writer(t)
		}
	}
	option := hbaserpc.StatusLiveServers
	if isAtLeast(master.Version, 2, 5) {
		option = hbaserpc.StatusTasks
	}
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{option}}
	if !c.budget.allows("GetClusterStatus", in) {
		return nil
	}
	return func(ctx context.Context) func() {
		var out pb.ClusterWork
		if err := c.callMaster(ctx, master.Server, "GetClusterStatus", in, generated{&out}); err != nil {
			return func() {
				c.writes.requests = nil
				c.setHung(nil, fmt.Sprintf("the master does not report the servers' writes: %.200s", err))
			}
		}
		reports := out.GetClusterStatus().GetLiveServers()
		readers.coprocessors = readers.coprocessors.update(reports,
			func() descriptors { return c.describeTables(ctx, master) },
			func(servers []payload.ServerName) []settings { return p.askSettings(ctx, c.caller, all, servers) })
		var reported, suspects []*writer
		regions, requests := 0, map[string]int{}
		for _, report := range reports {
			load, s := report.ServerLoad, all[serverName(report.Server)]
			regions += len(load.GetRegionLoads())
			if s == nil {
				continue
			}
			delete(all, s.name)
			requests[s.name.String()] = int(load.GetNumberOfRequests())
			reported = append(reported, s)
			s.read(load, silent[s.name])
			if s.suspect() {
				suspects = append(suspects, s)
			}
		}
		p.checkWriters(ctx, readers, suspects, was.denial)
		for _, s := range reported {
			if p.quorum == nil && (!s.listsCalls || s.pile.stands() && s.pile.readings > 0) {
				s.unknown = errOneLook
			}
		}
		return func() {
			c.writes.regions, c.writes.requests = regions, requests
			c.recordWrites(reported)
			c.recordCoprocessors(readers.coprocessors, p.meta(c))
		}
	}
}

func (p *Prober) checkWriters(ctx context.Context, c readers, suspects []*writer, denial *refusal) {
	for _, s := range suspects {
		s.unknown = errNoAnswer // unless it gets its turn
	}
	p.inTurns(ctx, len(suspects), func(i int) {
		s, r := suspects[i], c.of(ctx, suspects[i].name, p.deadline)
		if s.web == nil {
			return
		}
		if denial.holds() {
			r = refusing(denial.err)
		}
		s.unknown = nil
		s.check(r, func() (counters, error) { return c.counters(ctx, s.web) })
	})
}

// writer returns a copy of what is known of a server.
func (w *writes) writer(t *target) *writer {
	p, known := w.servers[t.name]
	if !known && !w.hungSince(t.name).IsZero() { // another member has found that
		p = progress{hung: true, failing: true}
	}
	s := &writer{progress: p, name: t.name, suspected: t.suspected}
	if t.answers() {
		s.web = t.web
	}
	return s
}

func (c *cluster) recordWrites(all []*writer) {
	w, unknown := &c.writes, ""
	var hung []hbasemodel.HungWrites
	slices.SortFunc(all, func(a, b *writer) int { return compareNames(a.name, b.name) })
	w.servers = make(map[payload.ServerName]progress, len(all))
	for _, s := range all {
		w.servers[s.name], w.doubtful = s.progress, w.doubtful || s.suspect() || len(s.written) > 0
		if s.hung || s.failing {
			since := cmp.Or(w.hungSince(s.name), w.began)
			hung = append(hung, hbasemodel.HungWrites{Server: s.name, Since: since, Seen: w.began})
		}
		if s.unknown != nil && unknown == "" {
			unknown = fmt.Sprintf("%s does not show whether writes hang: %.200s", s.name.Address(), s.unknown)
		}
		if hbaserpc.HasClass(s.err, hbaserpc.AccessDenied) && !w.denial.holds() {
			w.denial = &refusal{s.err, time.Now().Add(loginRetryDelay)}
		}
	}
	c.setHung(hung, unknown)
}

func (c *cluster) setHung(hung []hbasemodel.HungWrites, unknown string) {
	c.changed = c.changed || unknown != c.writes.unknown || !slices.Equal(hung, c.writes.hung)
	c.writes.hung, c.writes.unknown = hung, unknown
}
