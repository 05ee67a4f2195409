package liveness

import (
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// servers is a set of them.
type servers map[payload.ServerName]struct{}

// add says whether s was not there.
func (all servers) add(s payload.ServerName) bool {
	_, there := all[s]
	all[s] = struct{}{}
	return !there
}

// remove says whether s was there.
func (all servers) remove(s payload.ServerName) bool {
	_, there := all[s]
	delete(all, s)
	return there
}

// read queues the model's events, but for what a survey has shown already.
func (w *Watcher) read(b hbasemodel.Batch) {
	if b.Missed {
		w.survey(false)
		w.surveyView(Occurrence{Late: true})
	}
	var rows []*hbasemodel.Leaver // read when they are needed
	for i := range b.Events {
		e := &b.Events[i]
		switch {
		case e.Kind == hbasemodel.ViewLost:
			w.setView(true, ViewLost{Occurrence{Time: e.Time}, e.Note})
		case e.Kind == hbasemodel.ViewRestored:
			w.begin()
			w.setView(false, ViewRestored{Occurrence{Time: e.Time}})
		case e.Cluster != w.o.Parent:
		case e.Kind == hbasemodel.ClusterLost: // nothing tells what it held
			w.survey(false)
		case e.Server != (payload.ServerName{}):
			if e.Cause != "" && rows == nil {
				rows = w.leavers()
			}
			w.translate(e, rows)
		}
	}
}

// setView queues e if the view has been lost or restored since the last such event.
func (w *Watcher) setView(lost bool, e Event) {
	if w.viewLost != lost {
		w.viewLost = lost
		w.queue.add(e)
	}
}

// translate queues what an event of the model says of region servers.
func (w *Watcher) translate(e *hbasemodel.Event, rows []*hbasemodel.Leaver) {
	at := Occurrence{Time: e.Time, Zxid: e.Zxid, Late: e.Late}
	switch e.Kind {
	case hbasemodel.RegionServerOnline:
		if w.up.add(e.Server) {
			w.queue.add(Online{at, e.Server})
		}
	case hbasemodel.RegionServerRestarted:
		if w.up.add(e.Server) {
			old, _ := payload.ParseServerName(e.Old) // the model has parsed it
			w.queue.add(Restarted{at, old, e.Server})
		}
	case hbasemodel.RegionServerOffline:
		if w.up.remove(e.Server) {
			w.queue.addDeparture(&item{off: offline(at, e, rows), others: len(w.up)})
		}
	case hbasemodel.DepartureExplained:
		if e.Origin.Path == w.o.Parent+"/rs/"+e.Server.String() {
			w.queue.addCause(offline(at, e, rows), len(w.up))
		}
	case hbasemodel.DrainStart:
		if w.draining.add(e.Server) {
			w.queue.add(DrainStarted{at, e.Server})
		}
	case hbasemodel.DrainStop:
		if w.draining.remove(e.Server) {
			w.queue.add(DrainStopped{at, e.Server})
		}
	}
}

// offline is what an event of the model says, with the figures of its row, which
// may have come to know the cause since.
func offline(at Occurrence, e *hbasemodel.Event, rows []*hbasemodel.Leaver) Offline {
	o := Offline{Occurrence: at, Server: e.Server, Explanation: e.Note}
	o.Departure = hbasemodel.Departure{Path: e.Origin.Path, Session: e.Origin.Session, Since: e.Origin.Ctime, Left: e.Time, Czxid: e.Origin.Czxid}
	for _, l := range rows {
		same := l.Session == e.Origin.Session && l.Czxid == e.Origin.Czxid
		if l.Path == e.Origin.Path && (same || e.Origin.Hidden) {
			o.Departure = l.Departure
			break
		}
	}
	o.Cause, o.Departure.Cause = e.Cause, e.Cause
	return o
}

// leavers are the model's, those that left last first.
func (w *Watcher) leavers() []*hbasemodel.Leaver {
	v, err := w.model.Departures(w.o.Parent)
	if err != nil {
		return []*hbasemodel.Leaver{} // the cluster is gone
	}
	return v.Rows
}
