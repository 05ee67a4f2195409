package liveness

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
)

// WatchOptions of a Watcher.
type WatchOptions struct {
	// Parent is the cluster's (zookeeper.znode.parent): /hbase.
	Parent string
	// Hold is how long a server that expired, or went for an unknown cause, is held
	// back to see whether others follow: 1 s; negative: not at all. Each that
	// expires prolongs it for the others, up to a session timeout in all.
	Hold time.Duration
	Log  zerolog.Logger
}

const (
	defaultHold = time.Second
	// poll is the time between two looks whether a model has begun to know.
	poll = 100 * time.Millisecond
	// mostQueued bounds the events that are held. Beyond it they stay in the model,
	// which forgets the oldest; what that hides is found by comparing.
	mostQueued = 4096
)

// Watcher tells how the region servers of a cluster come and go.
type Watcher struct {
	o     WatchOptions
	model *hbasemodel.Model
	sub   *hbasemodel.Subscription

	begun    bool // what is there was told
	viewLost bool // ViewLost was queued, and no ViewRestored since
	up       servers
	draining servers
	queue    queue

	stop  context.CancelFunc
	group sync.WaitGroup
}

// Watch watches the servers that a model shows, which somebody else keeps up to
// date. It begins with an Online for each server that is there. Names below rs that
// are no server's are left out. During an outage it begins with ViewLost.
func Watch(m *hbasemodel.Model, o WatchOptions) *Watcher {
	o.Parent = znodepaths.Parent(o.Parent)
	o.Hold = max(cmp.Or(o.Hold, defaultHold), 0)
	w := &Watcher{
		o: o, model: m, sub: m.Subscribe(m.LastEvent()),
		up: servers{}, draining: servers{},
		queue: queue{hold: o.Hold}, stop: func() {},
	}
	w.surveyView(Occurrence{Before: true})
	return w
}

// WatchSource is Watch for a model that follows a source, again and again, until
// Close. Of a zksource, pass WithoutQueues, unless you need the queues in Model.
func WatchSource(source hbasemodel.Source, o WatchOptions) *Watcher {
	w := Watch(hbasemodel.New(hbasemodel.Options{Parents: []string{znodepaths.Parent(o.Parent)}}), o)
	ctx, cancel := context.WithCancel(context.Background())
	w.stop = cancel
	w.group.Go(func() {
		hbasemodel.Pursue(ctx, source, w.model, func(why error) {
			w.o.Log.Warn().Err(why).Msg("the quorum is away: cannot watch the region servers")
		})
	})
	return w
}

// Model is what is watched.
func (w *Watcher) Model() *hbasemodel.Model { return w.model }

// Close ends what WatchSource started, and waits for it. Next goes on with what is
// known.
func (w *Watcher) Close() {
	w.stop()
	w.group.Wait()
}

// Next waits for an event. The error is ctx's; what is held then is not lost. A
// reader that is slower than the model's log is long is told what it missed as Late
// differences.
func (w *Watcher) Next(ctx context.Context) (Event, error) {
	for {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		w.drain()
		if e := w.queue.take(time.Now()); e != nil {
			return e, nil
		}
		wait, cancel := ctx, context.CancelFunc(func() {})
		if due, ok := w.due(); ok {
			wait, cancel = context.WithDeadline(ctx, due)
		}
		batch, err := w.sub.Next(wait)
		cancel()
		if err == nil {
			w.read(batch)
		}
	}
}

// due is when there is something to do even if nothing happens.
func (w *Watcher) due() (time.Time, bool) {
	due, ok := w.queue.due()
	if next := time.Now().Add(poll); !w.begun && (!ok || next.Before(due)) {
		due, ok = next, true
	}
	return due, ok
}

// begin queues the servers that are there, once the model has been loaded.
func (w *Watcher) begin() {
	if _, ready := w.model.Observed(); ready && !w.begun {
		w.begun = true
		w.survey(true)
	}
}

// drain takes in what is there already, so that what belongs together is.
func (w *Watcher) drain() {
	w.begin()
	over, cancel := context.WithCancel(context.Background())
	cancel()
	for w.queue.room() {
		batch, err := w.sub.Next(over)
		if err != nil {
			return
		}
		w.read(batch)
	}
}
