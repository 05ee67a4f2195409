package incident

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file recognizes routine work. It folds the many events of a cluster's start, or of a rolling restart, into one
// event.

// maxRestartStep is how long a server may take to come back in a rolling restart, and the next one to follow.
const maxRestartStep = 15 * time.Minute

// belongsToStart reports whether HBase causes such an event when it starts.
func (e event) belongsToStart() bool {
	if e.is(hbasemodel.TableState, hbasemodel.SwitchFlip, hbasemodel.PeerState) {
		return e.row.Old == "" && !e.row.TableCreated
	}
	return e.row != nil && e.recovery() || e.is(hbasemodel.ClusterFound, hbasemodel.ClusterUp,
		hbasemodel.NamespaceAdded, hbasemodel.PeerAdded, hbasemodel.QueueClaimed)
}

// foldStarts makes one event of each start of the cluster. A start ends at a long pause, or when a server leaves.
func foldStarts(events []event) (all []event) {
	var run []event
	end := func() {
		if slices.ContainsFunc(run, func(e event) bool { return e.is(hbasemodel.ClusterUp) }) {
			run = []event{{from: run[0].from, until: run[len(run)-1].until, start: run}}
		}
		all, run = append(all, run...), nil
	}
	for _, e := range events {
		if e.left != nil || len(run) > 0 && e.from.Sub(run[len(run)-1].from) > burstInterval {
			end()
		}
		if e.belongsToStart() {
			run = append(run, e)
		} else {
			all = append(all, e)
		}
	}
	end()
	return sorted(all)
}

// stopped returns the name of the server or member that may have been stopped on purpose, or "".
func (e event) stopped() string {
	switch {
	case e.member != nil && e.member.Stopped:
		return e.member.Member
	case e.left != nil && !serverstate.Unplanned(e.left):
		return address(e.left)
	}
	return ""
}

// arrived returns the name of the server or member that has joined, or "".
func (e event) arrived() string {
	switch {
	case e.member != nil && e.member.Kind == membership.MemberUp && !e.failure():
		return e.member.Member
	case e.row != nil && e.recovery() && !e.is(hbasemodel.MetaMoved):
		return e.row.Server.Address()
	}
	return ""
}

// foldRestarts makes one event of each series of restarts, for HBase and for the quorum.
func foldRestarts(events []event) []event {
	quorum, hbase := split(events, func(e event) bool { return e.member != nil })
	return sorted(append(foldSeries(hbase), foldSeries(quorum)...))
}

// matchReturns maps the index of each stop to that of the server's return, if that came soon and no failure came
// between.
func matchReturns(events []event) map[int]int {
	back, away := map[int]int{}, map[string]int{}
	for n, e := range events {
		stop, awaited := away[e.arrived()]
		switch {
		case e.breaksRoutine():
			clear(away)
		case e.stopped() != "":
			away[e.stopped()] = n
		case awaited && e.from.Sub(events[stop].from) <= maxRestartStep:
			back[stop] = n
			delete(away, e.arrived())
		}
	}
	return back
}

// breaksRoutine reports whether the event is a failure, other than a warning of the doctor or a possible stop.
func (e event) breaksRoutine() bool {
	return e.severity() == doctor.Critical || e.failure() && e.finding() == nil && e.stopped() == ""
}

func foldSeries(events []event) (all []event) {
	back := matchReturns(events)
	for first := 0; first < len(events); {
		last, servers := seriesAt(events, first, back)
		series := event{from: events[first].from, until: events[last].from}
		for n, e := range events[first : last+1] {
			step := back[first+n] > 0 || e.recovery() || e.gap != "" && !e.until.After(series.until) ||
				e.is(hbasemodel.DrainStart, hbasemodel.DrainStop, hbasemodel.QueueClaimed)
			if step && servers > 1 {
				series.restart = append(series.restart, e)
			} else {
				all = append(all, e)
			}
		}
		if servers > 1 {
			all = append(all, series)
		}
		first = last + 1
	}
	return all
}

// seriesAt returns the index of the last event of the restarts that begin at first, and counts their servers.
func seriesAt(events []event, first int, back map[int]int) (last, servers int) {
	names := map[string]bool{}
	last = first
	for n := first; back[first] > 0 && n < len(events) && !events[n].breaksRoutine(); n++ {
		switch pause := events[n].from.Sub(events[last].from); {
		case pause > maxRestartStep:
			return last, len(names)
		case back[n] > 0:
			last, names[events[n].stopped()] = max(last, back[n]), true
		case pause <= burstInterval && events[n].recovery():
			last = max(last, n)
		}
	}
	return last, len(names)
}
