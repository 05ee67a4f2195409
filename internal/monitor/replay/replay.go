package replay

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
)

// This file implements Follow. It loads a snapshot from before the point in time, applies the transaction log up to
// that point, and sends each change to the sink, with a simulated clock.

const (
	// LookBack is the period before the point that is replayed, to find departures and events.
	LookBack = 24 * time.Hour
	// maxReplayBytes limits how much is replayed, so that Follow reaches the point within seconds. The log that exceeds
	// the limit is the oldest one that is read.
	maxReplayBytes = 64 << 20
)

// Events is how many events a model of the past should hold. A large cluster produces thousands when it starts.
const Events = 1 << 15

// Follow implements hbasemodel.Source. It replays the changes that led to the point in time, and then waits
// until ctx ends. The sink can call Now to learn when each change happened.
func (q *Quorum) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	err := q.o.readPoint(ctx, func(r *reading) error {
		q.set(func() { q.end, q.last, q.reachedPoint, q.completeSince = r.end, r.last, false, time.Time{} })
		since := r.end.Add(-LookBack)
		if !q.o.Since.IsZero() && q.o.Since.Before(since) {
			since = q.o.Since
		}
		r.eachEarlier(since, func(earlier *reading) error {
			_, err := q.replaySince(ctx, earlier, since, sink)
			return err
		})
		played, err := q.replaySince(ctx, r, since, sink)
		if err == nil {
			played.finish()
		}
		return err
	})
	if err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

// replaySince publishes the changes of one branch from since on. It skips the oldest ones if the logs exceed
// maxReplayBytes.
func (q *Quorum) replaySince(
	ctx context.Context, r *reading, since time.Time, sink hbasemodel.Sink,
) (played *replay, err error) {
	from, err := r.files.LogAt(since)
	if err != nil {
		return nil, err
	}
	if within := r.files.Within(from, r.last, maxReplayBytes); within > from {
		if r.skippedFrom = timeOfFirstTxn(r.files, max(from, r.files.Oldest())); r.skippedFrom.Before(since) {
			r.skippedFrom = since
		}
		from = within
	}
	keptSince := slices.MinFunc([]time.Time{since, r.end.Add(-cmp.Or(q.o.KeepDepartures, record.DepartureRetention))},
		time.Time.Compare)
	left := r.departures(keptSince)
	var failed error // the error with the previous snapshot
	scope := newClusterScope(ctx, &q.o)
	err = r.fromSnapshot(from, scope.loader(r), func(tree *datatree.Tree) error {
		played = &replay{
			q: q, publisher: newPublisher(tree, scope, sink), outages: outagesOf(r.runs), keptSince: keptSince,
			skippedFrom: r.skippedFrom,
			partial:     r.hasUnexplainedGap(failed, tree) || failed == nil && !r.skippedFrom.IsZero(),
		}
		if played.departures = left; len(r.runs) > 0 { // in ZooKeeper's files, only the logs record earlier departures
			played.since = since
		}
		failed = played.play(ctx, r)
		return failed
	})
	return played, err
}

// play publishes the tree, and the changes from there up to files.last.
func (r *replay) play(ctx context.Context, files *reading) error {
	q, tree := r.q, r.tree
	q.set(func() { q.tree, q.scope, q.children, q.revision = tree, r.scope, nil, q.revision+1 })
	r.sink.Reset()
	if tree.Whole() {
		made, err := files.treeTime(tree)
		if err != nil {
			return err
		}
		if !made.Before(files.end) { // the clock may have been ahead
			made = files.firstTimeAfter(tree.Zxid)
		}
		if !made.Before(r.since) {
			r.begin(made)
		}
	}
	err := files.apply(ctx, tree, r.apply)
	r.publishPositions()
	if !r.begun && tree.Whole() { // nothing has changed since then
		r.begin(r.since)
	}
	return err
}

// finish advances the clock from the last change to the point in time, and marks that point as reached.
func (r *replay) finish() {
	r.advance(r.q.end)
	r.publishOutages(r.q.end)
	r.q.set(func() { r.q.reachedPoint = true })
	r.ready(r.q.end)
}

// replay advances a Quorum's clock and publishes its changes. It belongs to the goroutine of Follow.
type replay struct {
	*publisher
	q           *Quorum
	outages     []hbasemodel.Outage // not published yet
	skippedFrom time.Time           // see reading.skippedFrom
	partial     bool                // changes before the tree are left out
	// Changes before since are applied without being published. Their departures are still published, but only from
	// keptSince on.
	since, keptSince time.Time

	begun    bool // the tree was published
	schedule readySchedule
}

// begin publishes the tree.
func (r *replay) begin(at time.Time) {
	at = r.clamp(at)
	r.q.set(func() {
		if r.q.now = at; r.partial {
			r.q.completeSince = at
		}
	})
	r.publishAll()
	r.publishEarlierDepartures(r.keptSince, at)
	r.begun, r.schedule = true, readySchedule{began: at, end: r.q.end, lastReadyAt: at, lastChangeAt: at}
	r.outages = slices.DeleteFunc(r.outages, func(o hbasemodel.Outage) bool {
		return !o.Until.IsZero() && o.Until.Before(at)
	})
	r.ready(at)
	if sink, wants := r.sink.(hbasemodel.OutageSink); wants && r.skippedFrom.Before(at) && !r.skippedFrom.IsZero() {
		sink.Outage(hbasemodel.Outage{From: r.skippedFrom, Until: at, Skipped: true})
		r.skippedFrom = time.Time{}
	}
}

// ready advances the clock to at, and signals to the sink that it has a consistent state.
func (r *replay) ready(at time.Time) {
	r.q.set(func() { r.q.now = at })
	r.publishPositions()
	r.sink.Ready(int64(r.tree.Zxid), at)
	r.schedule.lastReadyAt = at
	r.publishOutages(at)
}

// publishOutages publishes the outages that began before at.
func (r *replay) publishOutages(at time.Time) {
	for len(r.outages) > 0 && r.outages[0].From.Before(at) {
		if sink, wants := r.sink.(hbasemodel.OutageSink); wants {
			sink.Outage(r.outages[0])
		}
		r.outages = r.outages[1:]
	}
}

// clamp returns the time closest to at that can be shown. The clock may have been set back since, or may never
// have been right.
func (r *replay) clamp(at time.Time) time.Time {
	if first := r.q.end.Add(-maxAgo); at.Before(first) {
		return first
	}
	if at.After(r.q.end) {
		return r.q.end
	}
	return at
}

// advance moves the clock towards until, through a period without changes.
func (r *replay) advance(until time.Time) {
	for r.begun && !r.q.o.PointOnly {
		next, changed := r.schedule.next()
		if !next.Before(until) {
			return
		}
		if changed {
			r.schedule.calls++
		}
		r.ready(next)
	}
}

// apply applies a transaction, and publishes what it has changed.
func (r *replay) apply(txn *datatree.Txn) {
	at := time.UnixMilli(txn.Time)
	if !r.begun && r.tree.Whole() && !at.Before(r.since) {
		r.begin(r.since)
	}
	if r.begun && at.After(r.q.end) { // its clock was ahead; going to the end would skip the time of all that follows
		at = r.q.Now()
	}
	at = r.clamp(at)
	r.advance(at)
	var changes []datatree.Change
	r.q.set(func() {
		r.q.author = hbasemodel.Author{Session: hbasemodel.SessionID(txn.Session), Address: r.tree.Client(txn).Address}
		r.q.now, changes = at, r.tree.Apply(txn)
		if !r.begun || len(txn.Clients) > 0 || !r.onlyWALs(changes) {
			r.q.revision++
		}
	})
	switch {
	case r.begun:
		r.publishOutages(at)
		if r.publish(changes); len(changes) > 0 {
			r.schedule.lastChangeAt = at
		}
	case r.tree.Whole() && !at.Before(r.since):
		r.begin(at)
	}
}

// set calls change with q locked.
func (q *Quorum) set(change func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	change()
}

const (
	// While nothing changes, each call of the sink's Ready advances the clock by 1/idleSteps of the remaining time.
	idleSteps = 30
	// minReadyInterval is the shortest replayed time between two calls of Ready.
	minReadyInterval = time.Second
	// maxReadyCalls limits the calls of Ready that follow changes, because each one evaluates all clusters. They
	// are spread over the replayed time. initialReadyCalls more are available from the start.
	maxReadyCalls, initialReadyCalls = 1000, 100
)

// readySchedule decides when a replay next calls the sink's Ready, which marks a consistent state. The calls come one
// second after a change, then after two, four and so on, so that the sink sees which states last, and for how
// long.
type readySchedule struct {
	began, end   time.Time // the replayed period
	lastReadyAt  time.Time // when Ready was last called
	lastChangeAt time.Time // when the tree last changed
	calls        int       // number of calls that followed changes
}

// next returns the time of the next call, and whether a change is the reason for it.
func (p *readySchedule) next() (at time.Time, changed bool) {
	usual := p.lastReadyAt.Add(max(minReadyInterval, p.end.Sub(p.lastReadyAt)/idleSteps))
	from := p.lastReadyAt
	if p.lastChangeAt.After(from) {
		from = p.lastChangeAt
	}
	soon := from.Add(max(minReadyInterval, from.Sub(p.lastChangeAt)))
	played := float64(from.Sub(p.began)) / float64(max(p.end.Sub(p.began), 1))
	if p.calls < initialReadyCalls+int(maxReadyCalls*played) && soon.Before(usual) {
		return soon, true
	}
	return usual, false
}
