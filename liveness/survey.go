package liveness

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// survey queues how the model's views differ from what was queued; first says that
// nothing was.
func (w *Watcher) survey(first bool) {
	at := Occurrence{Late: !first, Before: first}
	var rows []*hbasemodel.RegionServer
	if v, err := w.model.RegionServers(w.o.Parent); err == nil {
		rows = v.Rows
	}
	now := servers{}
	for _, r := range rows {
		now.add(r.Server)
	}
	before := map[string]payload.ServerName{} // the latest by address
	for _, s := range slices.SortedFunc(maps.Keys(w.up), byName) {
		if was, ok := before[address(s)]; !ok || was.StartCode < s.StartCode {
			before[address(s)] = s
		}
		if _, there := now[s]; !there {
			w.up.remove(s)
			w.queue.addDeparture(&item{off: w.missed(at, s), others: len(w.up)})
		}
	}
	for _, r := range rows {
		if r.Server == (payload.ServerName{}) || !w.up.add(r.Server) {
			continue
		}
		at.Time, at.Zxid = r.Since, r.Origin.Czxid
		if old, ok := before[address(r.Server)]; ok && old.StartCode < r.Server.StartCode {
			w.queue.add(Restarted{at, old, r.Server})
		} else {
			w.queue.add(Online{at, r.Server})
		}
	}
	w.surveyDraining(at)
}

// surveyView queues whether the model sees the quorum now, in case the Watcher has missed that event.
func (w *Watcher) surveyView(at Occurrence) {
	at.Time = time.Now()
	if why := w.model.Away(); why != nil {
		w.setView(true, ViewLost{at, why.Error()})
	} else {
		w.setView(false, ViewRestored{at})
	}
}

func (w *Watcher) surveyDraining(at Occurrence) {
	now := servers{}
	if v, err := w.model.Draining(w.o.Parent); err == nil {
		for _, r := range v.Rows {
			now.add(r.Server)
			at.Time, at.Zxid = r.Since, r.Origin.Czxid
			if r.Server != (payload.ServerName{}) && w.draining.add(r.Server) {
				w.queue.add(DrainStarted{at, r.Server})
			}
		}
	}
	observed, _ := w.model.Observed()
	at.Time, at.Zxid = observed.At, 0
	for _, s := range slices.SortedFunc(maps.Keys(w.draining), byName) {
		if _, there := now[s]; !there {
			w.draining.remove(s)
			w.queue.add(DrainStopped{at, s})
		}
	}
}

// missed is the departure of a server that was found to be gone.
func (w *Watcher) missed(at Occurrence, s payload.ServerName) Offline {
	for _, l := range w.leavers() {
		if l.Role == hbasemodel.RoleRegionServer && l.Server == s {
			at.Time = l.Left
			return Offline{Occurrence: at, Server: s, Cause: l.Cause, Explanation: l.Explanation, Departure: l.Departure}
		}
	}
	observed, _ := w.model.Observed()
	at.Time = observed.At
	return Offline{
		Occurrence: at, Server: s, Cause: hbasemodel.CauseUnknown, Explanation: "it was not there any more when its cluster was looked at again",
		Departure: hbasemodel.Departure{Path: w.o.Parent + "/rs/" + s.String(), Left: at.Time, Cause: hbasemodel.CauseUnknown},
	}
}

func byName(a, b payload.ServerName) int { return cmp.Compare(a.String(), b.String()) }

func address(s payload.ServerName) string { return strings.ToLower(s.Address()) }
