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
	// denial is the error with which a server has denied hquorum a scan, and denied is when.
	denial error
	denied time.Time

	// These are immutable.
	servers map[payload.ServerName]progress
	hung    []hbasemodel.HungWrites
	unknown string
}

// writer is a region server during a reading.
type writer struct {
	progress
	name payload.ServerName
	err  error // of its scans
}

var errNoAnswer = errors.New("it has not answered")

// hungSince returns since when writes hang on a server, or zero.
func (w *writes) hungSince(server payload.ServerName) time.Time {
	if i := slices.IndexFunc(w.hung, func(h hbasemodel.HungWrites) bool { return h.Server == server }); i >= 0 {
		return w.hung[i].Since
	}
	return time.Time{}
}

// writesReading returns the next reading of the writes, or nil if the master cannot provide one now.
func (p *Prober) writesReading(c *cluster) reading {
	if !c.masterAnswers() || c.master.Version == "" && c.master.Readiness.State != hbasemodel.MasterReady {
		return nil
	}
	was, master, callable, silent := c.writes, c.master, c.those((*target).answers), c.those((*target).silent)
	listsCalls, option := isAtLeast(master.Version, 2, 5), hbaserpc.StatusLiveServers
	if listsCalls {
		option = hbaserpc.StatusTasks
	}
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{option}}
	if !c.budget.allows("GetClusterStatus", in) {
		return nil
	}
	return func(ctx context.Context) func() {
		if !listsCalls && p.quorum == nil {
			const why = "before HBase 2.5, only hquorum serve and hquorum dashboard see whether writes hang"
			return func() { c.setHung(nil, why) }
		}
		var out pb.ClusterWork
		if err := c.callMaster(ctx, master.Server, "GetClusterStatus", in, generated{&out}); err != nil {
			return func() { c.setHung(nil, fmt.Sprintf("the master does not report the servers' writes: %.200s", err)) }
		}
		var all, toScan []*writer
		regions := 0
		for _, report := range out.GetClusterStatus().GetLiveServers() {
			s := was.writer(serverName(report.Server), listsCalls)
			s.read(report.ServerLoad, silent[s.name])
			all, regions = append(all, s), regions+len(report.ServerLoad.GetRegionLoads())
			if s.needsScans() && (silent[s.name] || callable[s.name]) { // the census accounts for the others
				s.err, toScan = errNoAnswer, append(toScan, s)
			}
		}
		p.inTurns(ctx, len(toScan), func(i int) {
			if s := toScan[i]; was.barred() {
				s.err = s.scan(refusing(was.denial))
			} else if callable[s.name] {
				s.err = s.scan(c.scanner(ctx, s.name))
			}
		})
		return func() {
			c.writes.regions = regions
			c.recordWrites(all)
		}
	}
}

// barred reports whether a scan was denied recently. Each denial appears in HBase's audit log.
func (w *writes) barred() bool { return time.Since(w.denied) < loginRetryDelay }

// writer returns a copy of what is known of a server.
func (w *writes) writer(name payload.ServerName, listsCalls bool) *writer {
	p, known := w.servers[name]
	if !known && !w.hungSince(name).IsZero() {
		p = inheritedHang()
	}
	p.listsCalls = listsCalls
	return &writer{progress: p, name: name}
}

func (c *cluster) recordWrites(all []*writer) {
	w, unknown := &c.writes, ""
	var hung []hbasemodel.HungWrites
	slices.SortFunc(all, func(a, b *writer) int { return compareNames(a.name, b.name) })
	w.servers = make(map[payload.ServerName]progress, len(all))
	for _, s := range all {
		w.servers[s.name], w.doubtful = s.progress, w.doubtful || s.doubtful()
		if s.hung || s.failing {
			since := cmp.Or(w.hungSince(s.name), w.began)
			hung = append(hung, hbasemodel.HungWrites{Server: s.name, Since: since, Seen: w.began})
		}
		if s.err != nil && unknown == "" {
			unknown = fmt.Sprintf("%s does not show whether writes hang: %.200s", s.name.Address(), s.err)
		}
		if hbaserpc.HasClass(s.err, hbaserpc.AccessDenied) && !w.barred() {
			w.denial, w.denied = s.err, time.Now()
		}
	}
	c.setHung(hung, unknown)
}

func (c *cluster) setHung(hung []hbasemodel.HungWrites, unknown string) {
	c.changed = c.changed || unknown != c.writes.unknown || !slices.Equal(hung, c.writes.hung)
	c.writes.hung, c.writes.unknown = hung, unknown
}
