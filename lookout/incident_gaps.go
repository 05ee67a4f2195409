package lookout

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/duration"
	"github.com/hquorum/hquorum/internal/base/english"
	"github.com/hquorum/hquorum/internal/hbase/condition"
)

// gap is a period in which something was unavailable. until is zero if it still is.
type gap struct{ from, until time.Time }

// describeGaps completes a sentence such as "There was no active master" with the gaps that touch the incident.
func (i *Incident) describeGaps(sentence string, gaps []gap) string {
	var lengths []string
	var total, longest time.Duration
	var last gap
	for _, g := range gaps {
		until := g.until
		if until.IsZero() {
			until = i.To
		}
		if d := max(until.Sub(g.from), 0); !until.Before(i.From) {
			lengths, total, longest, last = append(lengths, duration.Text(d)), total+d, max(longest, d), g
		}
	}
	switch n := len(lengths); {
	case n == 0:
		return ""
	case n == 1 && last.until.IsZero():
		return sentence + " for the last " + lengths[0] + ", since " + stamp(last.from) + "."
	case n == 1:
		sentence += " for " + lengths[0] + ", from " + stamp(last.from)
	case n <= maxNames:
		sentence += " " + english.Times(n) + ", for " + list(lengths)
	default:
		sentence += fmt.Sprintf(" %s, for %s in all and %s at most",
			english.Times(n), duration.Text(total), duration.Text(longest))
	}
	if last.until.IsZero() {
		sentence += ", the last time since " + stamp(last.from)
	}
	return sentence + "."
}

// describeMasterGaps says how long there was no working master. A master that fell silent stopped working at its last
// sign of life, not when its session expired.
func (i *Incident) describeMasterGaps(s *hbasemodel.Snapshot) string {
	var gaps []gap
	for _, l := range slices.Backward(s.Departures.Rows) {
		if l.Role != hbasemodel.RoleMaster {
			continue
		}
		g := gap{from: lastSign(l)}
		for _, t := range s.Terms.Rows { // the latest first
			if t.Since.After(l.Since) || t.Since.Equal(l.Since) && t.Epoch > l.Czxid {
				g.until = t.Since
			}
		}
		gaps = append(gaps, g)
	}
	text := i.describeGaps("There was no active master", gaps)
	if active := s.Masters.Active; text != "" && active != nil && active.Server.Host != "" {
		text += " Master " + active.Server.Address() + " took over at " + stamp(active.Since)
		if ready := describeReadiness(i.readiness[active.Epoch], active.Since); ready != "" {
			text += " and was " + ready
		}
		text += "."
	}
	return text
}

// describeMetaGaps says how long hbase:meta was not open on a working server.
func (i *Incident) describeMetaGaps(s *hbasemodel.Snapshot) string {
	left := map[string]time.Time{}
	for _, l := range s.Departures.Rows {
		if l.Role == hbasemodel.RoleRegionServer {
			left[l.Server.String()] = lastSign(l)
		}
	}
	var gaps []gap
	var closed time.Time // when it last left the state OPEN; zero if it is open
	add := func(server string, until time.Time) {
		from := closed
		at, gone := left[server]
		if gone && (until.IsZero() || at.Before(until)) && (from.IsZero() || at.Before(from)) {
			from = at
		}
		if !from.IsZero() {
			gaps = append(gaps, gap{i.metaFailed(from), until})
		}
	}
	host := "" // the server on which it was last open
	for _, h := range i.Rows {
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
	if meta := condition.Meta(s); meta != nil && !serves(meta) {
		if meta.State == payload.RegionOpen {
			host = meta.Server.String()
		} else if closed.IsZero() {
			closed = meta.Since
		}
		add(host, time.Time{})
	}
	return i.describeGaps("hbase:meta was unavailable", gaps)
}

// metaFailed returns when an outage of hbase:meta began that its znodes show from a time on. The doctor's calls may
// have failed earlier, because a server that aborts stops serving long before it leaves.
func (i *Incident) metaFailed(from time.Time) time.Time {
	for _, h := range i.Rows { // the earliest first
		aboutMeta := h.problem != nil && slices.Contains(h.problem.Znodes, i.Cluster+"/meta-region-server")
		if aboutMeta && h.Time.Before(from) && (h.Over.IsZero() || !h.Over.Before(from)) {
			return h.Time
		}
	}
	return from
}
