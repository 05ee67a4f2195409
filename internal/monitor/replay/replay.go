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
		q.set(func() { q.end, q.last, q.there, q.complete = r.end, r.last, false, time.Time{} })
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
			played.arrive()
		}
		return err
	})
	if err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

// replaySince publishes the changes of one branch from since on, unless they are too many.
func (q *Quorum) replaySince(
	ctx context.Context, r *reading, since time.Time, sink hbasemodel.Sink,
) (played *replay, err error) {
	from, err := r.files.LogAt(since)
	if err != nil {
		return nil, err
	}
	if within := r.files.Within(from, r.last, maxReplayBytes); within > from {
		if r.skipped = firstFrom(r.files, max(from, r.files.Oldest())); r.skipped.Before(since) {
			r.skipped = since
		}
		from = within
	}
	keptSince := slices.MinFunc([]time.Time{since, r.end.Add(-cmp.Or(q.o.KeepDepartures, record.KeepDepartures))},
		time.Time.Compare)
	left := r.departures(keptSince)
	var failed error // with the previous tree
	scope := newClusters(ctx, &q.o)
	err = r.fromSnapshot(from, scope.loader(r), func(tree *datatree.Tree) error {
		played = &replay{
			q: q, publisher: newPublisher(tree, scope, sink), outages: outagesOf(r.runs), keptSince: keptSince,
			skipped: r.skipped, partial: r.unexplained(failed, tree) || failed == nil && !r.skipped.IsZero(),
		}
		if played.left = left; len(r.runs) > 0 { // in ZooKeeper's files, only the logs tell of earlier departures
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
	q.set(func() { q.tree, q.scope, q.children = tree, r.scope, nil })
	r.sink.Reset()
	if tree.Whole() {
		made, err := files.treeTime(tree)
		if err != nil {
			return err
		}
		if !made.Before(files.end) { // the clock may have been ahead
			made = files.firstBy(tree.Zxid)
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

// arrive moves on from the last change to the point in time.
func (r *replay) arrive() {
	r.advance(r.q.end)
	r.publishOutages(r.q.end)
	r.q.set(func() { r.q.there = true })
	r.ready(r.q.end)
}

// replay advances a Quorum's clock and publishes its changes.
type replay struct {
	*publisher
	q       *Quorum
	outages []hbasemodel.Outage // not published yet
	skipped time.Time           // reading.skipped
	partial bool                // changes before the tree are left out
	// The changes before since are applied without being published. Of their departures, those before keptSince are
	// forgotten.
	since, keptSince time.Time

	begun bool // the tree was published
	pace  pace
}

// begin publishes the tree.
func (r *replay) begin(at time.Time) {
	at = r.clamp(at)
	r.q.set(func() {
		if r.q.now = at; r.partial {
			r.q.complete = at
		}
	})
	r.publishAll()
	r.publishLeft(r.keptSince, at)
	r.begun, r.pace = true, pace{began: at, end: r.q.end, readyAt: at, changed: at}
	r.outages = slices.DeleteFunc(r.outages, func(o hbasemodel.Outage) bool {
		return !o.Until.IsZero() && o.Until.Before(at)
	})
	r.ready(at)
	if sink, wants := r.sink.(hbasemodel.OutageSink); wants && r.skipped.Before(at) && !r.skipped.IsZero() {
		sink.Outage(hbasemodel.Outage{From: r.skipped, Until: at, Skipped: true})
		r.skipped = time.Time{}
	}
}

// ready advances the clock to at, and signals to the sink that it has a consistent state.
func (r *replay) ready(at time.Time) {
	r.q.set(func() { r.q.now = at })
	r.publishPositions()
	r.sink.Ready(int64(r.tree.Zxid), at)
	r.pace.readyAt = at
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
	for r.begun {
		next, changed := r.pace.next()
		if !next.Before(until) {
			return
		}
		if changed {
			r.pace.calls++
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
	})
	switch {
	case r.begun:
		r.publishOutages(at)
		if r.publish(changes); len(changes) > 0 {
			r.pace.changed = at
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
	// maxReadyCalls limits the calls of Ready that follow changes, because each one examines all clusters. They
	// are spread over the replayed time. initialReadyCalls more are available from the start.
	maxReadyCalls, initialReadyCalls = 1000, 100
)

// pace decides when a replay next calls the sink's Ready, which marks a consistent state. The calls come one
// second after a change, then after two, four and so on, so that the sink sees which states last, and for how
// long.
type pace struct {
	began, end time.Time // the replayed period
	readyAt    time.Time // when Ready was last called
	changed    time.Time // when the tree last changed
	calls      int       // number of calls that followed changes
}

// next returns the time of the next call, and whether a change is the reason for it.
func (p *pace) next() (at time.Time, changed bool) {
	usual := p.readyAt.Add(max(minReadyInterval, p.end.Sub(p.readyAt)/idleSteps))
	from := p.readyAt
	if p.changed.After(from) {
		from = p.changed
	}
	soon := from.Add(max(minReadyInterval, from.Sub(p.changed)))
	played := float64(from.Sub(p.began)) / float64(max(p.end.Sub(p.began), 1))
	if p.calls < initialReadyCalls+int(maxReadyCalls*played) && soon.Before(usual) {
		return soon, true
	}
	return usual, false
}
