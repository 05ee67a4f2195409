package incident

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/condition"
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
func metaGaps(s *hbasemodel.Snapshot, rows []Happening) (gaps []event) {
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
		case h.Topic != TopicMeta || h.Replica != 0:
		case h.Kind == hbasemodel.MetaMoved:
			if h.Old != "" { // otherwise the cluster is new
				add(h.Old, h.Time)
			}
			closed, host = time.Time{}, h.New
		case closed.IsZero():
			closed = h.Time
		}
	}
	if meta := condition.Meta(s); meta != nil && !condition.Serves(meta) {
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
func metaFailed(rows []Happening, from time.Time) time.Time {
	for _, h := range rows { // the earliest first
		aboutMeta := h.problem != nil && slices.Contains(h.problem.Znodes, h.Cluster+"/meta-region-server")
		if aboutMeta && h.Time.Before(from) && (h.Over.IsZero() || !h.Over.Before(from)) {
			return h.Time
		}
	}
	return from
}
