package incident

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file defines the event, the unit from which outages and routine work are built, and the predicates that classify
// events. It also derives the gaps: periods without an active master or without hbase:meta.

// forever is the end time of something that has not ended.
var forever = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// event is anything that appears in the event log. Exactly one of the fields after until is set.
type event struct {
	from, until time.Time

	row    *apitypes.DescribedEvent
	left   *hbasemodel.Leaver
	member *membership.MemberEvent
	gap    gap
	// start has the steps by which a cluster started, and restart those by which several servers restarted.
	start, restart []event
}

// events returns the events in chronological order.
func (f *Facts) events(rows []apitypes.DescribedEvent) (all []event) {
	all = f.departures(rows)
	for n := range rows {
		switch h := &rows[n]; {
		case h.Cause != "", h.Kind == hbasemodel.MetaOpening, h.Kind == hbasemodel.MetaState,
			h.Kind == hbasemodel.ProcedureEnded: // a departure, a gap or a procedure's start stands for these
		case h.Finding != nil:
			all = append(all, event{from: h.Time, until: cmp.Or(h.Over, forever), row: h})
		default:
			all = append(all, event{from: h.Time, until: h.Time, row: h})
		}
	}
	for n, m := range f.Members {
		all = append(all, event{from: m.Time, until: endOf(m, f.Members[n+1:]), member: &m})
	}
	for _, g := range append(masterGaps(f.Snapshot), alignMeta(metaGaps(f.Snapshot, rows), all)...) {
		if !g.until.Before(f.From) {
			all = append(all, g)
		}
	}
	return sorted(all)
}

// departures returns an event for each server that left. A region server's event lasts until the server is back.
func (f *Facts) departures(rows []apitypes.DescribedEvent) (all []event) {
	missing, joined := serverstate.Missing(f.Snapshot, f.To), map[string][]time.Time{}
	for _, h := range rows {
		if h.Kind == hbasemodel.RegionServerOnline || h.Kind == hbasemodel.RegionServerRestarted {
			joined[h.Server.Address()] = append(joined[h.Server.Address()], h.Time)
		}
	}
	for _, l := range slices.Backward(f.departed()) {
		e := event{from: earlier(stoppedWorking(l, rows), l.Left), until: l.Left, left: l}
		if back := slices.IndexFunc(joined[address(l)], e.from.Before); back >= 0 {
			e.until = later(l.Left, joined[address(l)][back])
		} else if slices.Contains(missing, l) {
			e.until = forever
		}
		all = append(all, e)
	}
	return all
}

// stoppedWorking is like lastSignOfLife. If the quorum does not report why the server left, it returns the start of the
// finding that the server did not answer.
func stoppedWorking(l *hbasemodel.Leaver, rows []apitypes.DescribedEvent) time.Time {
	if l.Cause != hbasemodel.CauseUnknown {
		return lastSignOfLife(l)
	}
	for _, h := range rows { // the earliest first
		silent := h.Finding != nil && h.Finding.Rule == "C1" && h.Finding.Subject == l.Server.String()
		if silent && (h.Over.IsZero() || h.Over.After(l.Left.Add(-slack))) {
			return h.Time
		}
	}
	return l.Left
}

// departed returns the servers that left during the incident, the latest first.
func (f *Facts) departed() []*hbasemodel.Leaver {
	before := func(l *hbasemodel.Leaver) bool { return l.Left.Before(f.From) }
	return slices.DeleteFunc(slices.Clone(f.Snapshot.Departures.Rows), before)
}

// endOf returns when the quorum took writes again, or when a member that failed was back.
func endOf(m membership.MemberEvent, next []membership.MemberEvent) time.Time {
	if m.Kind == membership.MemberOutage {
		return m.Time.Add(time.Duration(m.LastedMs) * time.Millisecond)
	}
	if m.Kind != membership.MemberDown || m.Stopped {
		return m.Time
	}
	for _, e := range next {
		if e.Kind == membership.MemberUp && e.Member == m.Member {
			return e.Time
		}
	}
	return forever
}

// sorted sorts events by their start, in place.
func sorted(events []event) []event {
	slices.SortStableFunc(events, func(a, b event) int { return a.from.Compare(b.from) })
	return events
}

// split separates the events that have a property from the others.
func split(events []event, has func(event) bool) (with, without []event) {
	for _, e := range events {
		if has(e) {
			with = append(with, e)
		} else {
			without = append(without, e)
		}
	}
	return with, without
}

func within(t, from, until time.Time) bool { return !t.Before(from) && !t.After(until) }

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

func worse(a, b doctor.Severity) doctor.Severity {
	if b.Rank() < a.Rank() {
		return b
	}
	return a
}

func (e event) is(kinds ...hbasemodel.EventKind) bool {
	return e.row != nil && slices.Contains(kinds, e.row.Kind)
}

// finding returns the doctor's finding, or nil if the event is something else.
func (e event) finding() *doctor.Anomaly {
	if e.row == nil {
		return nil
	}
	return e.row.Finding
}

// rule returns the rule of the doctor's finding, or "" if the event is something else.
func (e event) rule() string {
	if a := e.finding(); a != nil {
		return a.Rule
	}
	return ""
}

// same reports whether both are copies of one event.
func (e event) same(other event) bool {
	return e.row == other.row && e.left == other.left && e.member == other.member && e.gap == other.gap &&
		e.from.Equal(other.from)
}

func (e event) consequence() bool { return e.finding() != nil && e.finding().Cause != "" }

// harmless reports whether the event is a warning that cannot cause an outage, and that no other finding explains.
func (e event) harmless() bool {
	a := e.finding()
	return a != nil && a.Severity != doctor.Critical && a.Cause == "" && !doctor.CanCauseOutage(a.Rule)
}

// killed reports whether the event is the death of a process that gave no reason.
func (e event) killed() bool { return e.left != nil && e.left.Crashed && e.left.Exit == "" }

// hang reports whether the event is a server's silence, or its departure after a pause.
func (e event) hang() bool { return e.rule() == "R6" || e.left != nil && e.left.Paused }

// restored reports whether the event is a departure that a restore has caused.
func (e event) restored() bool { return e.left != nil && serverstate.Restored(e.left) }

// foreshadowedBy reports whether a departure follows a finding about the same server, or the loss of one like it.
func (e event) foreshadowedBy(before event) bool {
	if a := before.finding(); a != nil {
		return slices.Contains(a.Znodes, e.left.Path)
	}
	return before.left != nil && (before.left.Role == hbasemodel.RoleRegionServer) ==
		(e.left.Role == hbasemodel.RoleRegionServer)
}

// severity returns "" unless the event is a failure.
func (e event) severity() doctor.Severity {
	switch m := e.member; {
	case e.finding() != nil:
		return e.finding().Severity
	case e.left != nil && e.left.Failed(): // outside a rolling restart, a master may well have crashed
		return doctor.Warning
	case m == nil || memberTone(*m) != apitypes.Bad || m.Kind == membership.MemberRestored:
		return ""
	case m.Kind == membership.MemberOutage, m.Kind == membership.MemberLost:
		return doctor.Critical
	}
	return doctor.Warning
}

// stopsQuorum reports whether the event is a failure of the whole quorum.
func (e event) stopsQuorum() bool { return e.member != nil && e.severity() == doctor.Critical }

func (e event) failure() bool { return e.severity() != "" }

// unusual reports whether the event is bad news, but not a failure.
func (e event) unusual() bool {
	return !e.failure() &&
		(e.row != nil && e.row.Tone == apitypes.Bad || e.member != nil && memberTone(*e.member) == apitypes.Bad)
}

// recovery reports whether a server has taken up work.
func (e event) recovery() bool {
	if e.member != nil {
		return e.member.Kind == membership.MemberUp || e.member.Kind == membership.MemberLeads
	}
	return e.start != nil || e.is(hbasemodel.MasterElected, hbasemodel.BackupJoined, hbasemodel.RegionServerOnline,
		hbasemodel.RegionServerRestarted, hbasemodel.MetaMoved)
}

// change reports whether somebody has altered the cluster.
func (e event) change() bool {
	return e.restart != nil || e.is(hbasemodel.TableState, hbasemodel.SwitchFlip, hbasemodel.PeerAdded,
		hbasemodel.PeerRemoved, hbasemodel.PeerState, hbasemodel.ClusterDown)
}

// touches reports whether the event is a client's change of a znode that a finding names, or of an ancestor.
func (e event) touches(finding event) bool {
	a := finding.finding()
	return a != nil && e.is(hbasemodel.ZnodeChanged) && slices.ContainsFunc(a.Znodes, func(znode string) bool {
		return strings.HasPrefix(znode+"/", e.row.Origin.Path+"/")
	})
}

// sharesZnode reports whether the event, or one of its steps, is about a znode that a finding names, or one above or
// below it.
func (e event) sharesZnode(finding event) bool {
	if e.row == nil {
		shares := func(step event) bool { return step.sharesZnode(finding) }
		return slices.ContainsFunc(e.start, shares) || slices.ContainsFunc(e.restart, shares)
	}
	own := e.row.Origin.Path + "/"
	return own != "/" && slices.ContainsFunc(finding.finding().Znodes, func(znode string) bool {
		return strings.HasPrefix(znode+"/", own) || strings.HasPrefix(own, znode+"/")
	})
}

// gap is a service that was unavailable to clients for a while.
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
		g := event{from: lastSignOfLife(l), until: forever, gap: noMaster}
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
			left[l.Server.String()] = lastSignOfLife(l)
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

// metaFailed returns the real start of an outage of hbase:meta, which according to the znodes began at from. The
// doctor's probes may have failed earlier, because a server that aborts stops serving long before it leaves.
func metaFailed(rows []apitypes.DescribedEvent, from time.Time) time.Time {
	for _, h := range rows { // the earliest first
		aboutMeta := h.Finding != nil && slices.Contains(h.Finding.Znodes, h.Cluster+"/meta-region-server")
		if aboutMeta && h.Time.Before(from) && (h.Over.IsZero() || !h.Over.Before(from)) {
			return h.Time
		}
	}
	return from
}

// maxRegionCountDelay is how long the doctor may need to see that a region has opened.
const maxRegionCountDelay = 30 * time.Second

// alignMeta gives each gap of hbase:meta and the matching finding (A5) the same start and end, and returns the gaps.
// The times from the znodes are exact, unless hbase:meta was not serving while its znode showed it as open.
func alignMeta(gaps, events []event) []event {
	for n := range events {
		e := &events[n]
		if e.rule() != "A5" || e.finding().Subject != "hbase:meta" || e.row.EndUnseen {
			continue
		}
		overlaps := func(g event) bool { return g.from.Before(e.until) && e.from.Before(g.until) }
		at := slices.IndexFunc(gaps, overlaps)
		if at < 0 || slices.ContainsFunc(gaps[at+1:], overlaps) || e.until.Equal(forever) {
			continue
		}
		g := &gaps[at]
		if e.until.Sub(g.until) > maxRegionCountDelay {
			g.until = e.until
		}
		if g.until.Sub(e.until) <= maxRegionCountDelay {
			e.from, e.until, e.row = g.from, g.until, new(*e.row)
			e.row.Time, e.row.Over = e.from, e.until
		}
	}
	return gaps
}
