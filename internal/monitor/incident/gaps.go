package incident

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// gap is something that clients had to do without.
type gap string

const (
	noMaster gap = "no master was active"
	noMeta   gap = "hbase:meta was unavailable"
)

// masterGaps returns the periods without a working master. A master that fell silent stopped working at its last sign
// of life, not when its session expired.
func masterGaps(s *hbasemodel.Snapshot) (gaps []event) {
	for _, l := range slices.Backward(s.Departures.Rows) {
		if l.Role != hbasemodel.RoleMaster {
			continue
		}
		g := event{from: lastSign(l), until: forever, gap: noMaster}
		for _, t := range s.Terms.Rows { // the latest first
			if t.Since.After(l.Since) || t.Since.Equal(l.Since) && t.Epoch > l.Czxid {
				g.until = t.Since
			}
		}
		gaps = append(gaps, g)
	}
	return gaps
}

// metaGaps returns the periods in which hbase:meta was not open on a working server.
func metaGaps(s *hbasemodel.Snapshot, rows []apitypes.DescribedEvent) (gaps []event) {
	left := map[string]time.Time{}
	for _, l := range s.Departures.Rows {
		if l.Role == hbasemodel.RoleRegionServer {
			left[l.Server.String()] = lastSign(l)
		}
	}
	var closed time.Time // when it last left the state OPEN; zero if it is open
	add := func(server string, until time.Time) {
		from := closed
		at, gone := left[server]
		if gone && at.Before(until) && (from.IsZero() || at.Before(from)) {
			from = at
		}
		if !from.IsZero() {
			gaps = append(gaps, event{from: metaFailed(rows, from), until: until, gap: noMeta})
		}
	}
	host := "" // the server on which it was last open
	for _, h := range rows {
		switch {
		case h.Topic != apitypes.TopicMeta || h.Replica != 0:
		case h.Kind == hbasemodel.MetaMoved:
			if h.Old != "" { // otherwise the cluster is new
				add(h.Old, h.Time)
			}
			closed, host = time.Time{}, h.New
		case closed.IsZero():
			closed = h.Time
		}
	}
	if meta := serverstate.Meta(s); meta != nil && !serverstate.Serves(meta) {
		if meta.State == payload.RegionOpen {
			host = meta.Server.String()
		} else if closed.IsZero() {
			closed = meta.Since
		}
		add(host, forever)
	}
	return gaps
}

// metaFailed returns when an outage of hbase:meta began that its znodes show from a time on. The doctor's calls may
// have failed earlier, because a server that aborts stops serving long before it leaves.
func metaFailed(rows []apitypes.DescribedEvent, from time.Time) time.Time {
	for _, h := range rows { // the earliest first
		aboutMeta := h.Finding != nil && slices.Contains(h.Finding.Znodes, h.Cluster+"/meta-region-server")
		if aboutMeta && h.Time.Before(from) && (h.Over.IsZero() || !h.Over.Before(from)) {
			return h.Time
		}
	}
	return from
}

// maxCensusDelay is how long the doctor may need to see that a region has opened.
const maxCensusDelay = 30 * time.Second

// alignMeta gives a gap, and the finding among the events that hbase:meta is offline, the same start and end. The
// znodes have the exact times, unless hbase:meta did not serve although they called it open. It returns the gaps.
func alignMeta(gaps, events []event) []event {
	for n := range events {
		e := &events[n]
		if e.rule() != "A5" || e.problem().Subject != "hbase:meta" || e.row.EndUnseen {
			continue
		}
		overlaps := func(g event) bool { return g.from.Before(e.until) && e.from.Before(g.until) }
		at := slices.IndexFunc(gaps, overlaps)
		if at < 0 || slices.ContainsFunc(gaps[at+1:], overlaps) || e.until.Equal(forever) {
			continue
		}
		g := &gaps[at]
		if e.until.Sub(g.until) > maxCensusDelay {
			g.until = e.until
		}
		if g.until.Sub(e.until) <= maxCensusDelay {
			e.from, e.until, e.row = g.from, g.until, new(*e.row)
			e.row.Time, e.row.Over = e.from, e.until
		}
	}
	return gaps
}
