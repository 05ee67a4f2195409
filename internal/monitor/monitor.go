package monitor

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/regions"
)

// Options of a Monitor. Quorum is required.
type Options struct {
	Quorum hbasemodel.Quorum
	// PeerStatus, if set, completes what the Quorum knows only of one server.
	PeerStatus PeerStatus
	// OwnSession means that all who ask have the rights of the Quorum's session, as with Monitor.Unrestricted.
	OwnSession bool
	// Parents are the clusters' parents; without any they are found.
	Parents []string
	// Events is how many events are held, 4096 if it is 0.
	Events int
	// KeepDepartures and Instance are those of hbasemodel.Options.
	KeepDepartures time.Duration
	Instance       string
	// Thresholds say when something is an anomaly, doctor.DefaultThresholds if nil.
	Thresholds *doctor.Thresholds
	// Silence lists the findings that do not count: see doctor.CheckSilence. A view of the past takes that of Present.
	Silence []string
	// Restore is that of doctor.Input.
	Restore func(zxid int64) string
	// Checks, if set, calls HBase's servers for the doctor until ctx ends. See WantVerdict.
	Checks func(ctx context.Context, l *Monitor)
	Log    zerolog.Logger
	// Now is the clock, time.Now if nil.
	Now func() time.Time
	// Past is set if the Quorum shows a moment of the past. It is the clock, then.
	Past Past
	// Present sees the same quorum as it is, if anybody does. Data that are secret by now are in the past,
	// too.
	Present *Monitor
}

// Monitor keeps watch over a quorum. Make it with New.
type Monitor struct {
	*watch
	// These differ between the views of a Monitor. visitor is set for the Public one.
	o       Options
	model   *hbasemodel.Model
	visitor bool
}

// watch is what the views of a Monitor share.
type watch struct {
	whole *Monitor // the one that New has made
	began time.Time
	// book may be nil. lastDay reads from it, once, the day before a moment of the past.
	book    *incident.FindingLog
	lastDay func() map[string]incident.LogRecord

	parts   atomic.Pointer[supervisor.Supervisor]
	effort  atomic.Int32 // see effortOf
	changes changes
	checkup *checkup
	own     ownCheckup
	live    atomic.Bool   // the model shows the quorum as it is
	dirty   chan struct{} // something changed since it was read last; holds one
	woken   chan struct{} // the quorum is there, ask it; holds one

	atlas    atomic.Pointer[regions.Pool]
	wanted   chan struct{} // closed by WantVerdict
	wantOnce sync.Once

	ancestors ancestors
	quoted    quoted
	wordings  sync.Map // *wording by parent

	mu    sync.Mutex
	state hbasemodel.State
	cause error // why the quorum is away, nil if it is not
}

// The phases.
const (
	// Starting: nothing has been seen yet.
	Starting hbasemodel.Phase = "starting"
	// Watching: what is shown is what is.
	Watching hbasemodel.Phase = "watching"
	// Gone: the quorum is away; what is shown is what was seen last.
	Gone hbasemodel.Phase = "gone"
)

const (
	// pace is the time between two looks at what changed, period that between two
	// looks where nothing changes but the time.
	pace   = 250 * time.Millisecond
	period = time.Second
)

// New makes a Monitor that has seen nothing yet.
func New(o Options) *Monitor {
	switch {
	case o.Past != nil:
		o.Now = o.Past.Now
	case o.Now == nil:
		o.Now = time.Now
	}
	if o.Thresholds == nil {
		t := doctor.DefaultThresholds()
		o.Thresholds = &t
	}
	model := hbasemodel.Options{
		Parents: o.Parents, Events: o.Events, KeepDepartures: o.KeepDepartures, Now: o.Now, Endings: true,
		Instance: o.Instance, RequiresLogin: requiresLogin(o.Quorum) || o.Present != nil && o.Present.requiresLogin(),
	}
	census := o.PeerStatus
	if o.Present != nil {
		census, o.Silence = o.Present.o.PeerStatus, o.Present.o.Silence
	}
	if census != nil {
		model.MemberName = census.MemberName
	}
	if quorum, knows := o.Quorum.(sourceapi.Attributor); knows {
		model.Author = quorum.Author
	}
	l := &Monitor{o: o, model: hbasemodel.New(model)}
	l.watch = &watch{
		whole: l, began: o.Now(), wanted: make(chan struct{}),
		checkup: newCheckup(), changes: changes{next: make(chan struct{})}, dirty: make(chan struct{}, 1),
		woken: make(chan struct{}, 1),
		state: hbasemodel.State{Phase: Starting, Since: o.Now()},
	}
	l.book = logbookOf(o)
	l.lastDay = sync.OnceValue(func() map[string]incident.LogRecord {
		return l.book.Read(l.Now().Add(-maxEndedAge), l.Now())
	})
	l.parts.Store(supervisor.New(o.Log))
	return l
}

// Run follows the quorum until ctx ends; its error is ctx's. It runs once at a time.
func (l *Monitor) Run(ctx context.Context) error {
	parts := supervisor.Of(ctx, l.o.Log)
	if l.IsPast() { // the same files would cause the same panic again
		err := parts.Part("past").Do(ctx, l.follow)
		if err != nil {
			l.enter(Gone, err.Error(), err)
		}
		<-ctx.Done()
		return ctx.Err()
	}
	l.parts.Store(parts)
	var group supervisor.Group
	if l.o.Checks != nil {
		prober := parts.Part("prober") // before the doctor asks whether there is one
		group.Go(ctx, func() { prober.Run(ctx, l.checkIfWanted) })
	}
	group.Go(ctx, func() { parts.Part("doctor").Run(ctx, l.examineOften) })
	group.Go(ctx, func() { parts.Part("doctor").Run(ctx, l.askOften) })
	if l.book != nil {
		group.Go(ctx, func() { parts.Part("history").Run(ctx, l.book.Run) })
	}
	parts.Part("model").Run(ctx, l.follow)
	group.Wait()
	return ctx.Err()
}

// follow keeps the model up to date until ctx ends.
func (l *Monitor) follow(ctx context.Context) {
	hbasemodel.Follow(ctx, l.o.Quorum, l.sink(ctx), func(why error, began bool) {
		l.live.Store(false)
		l.enter(Gone, why.Error(), why)
		if l.book != nil {
			l.book.Interrupt(l.Now())
		}
		if began {
			l.o.Log.Warn().Err(why).Msg("the quorum is away")
		}
	})
}

// examineOften examines the clusters when something changed, and as time goes by.
func (l *Monitor) examineOften(ctx context.Context) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		select {
		case <-l.dirty:
			l.changes.add()
		case <-tick.C:
			l.Members() // so that their problems are dated even if nobody asks
		case <-ctx.Done():
			return
		}
		l.examine(ctx)
		l.effort.Store(int32(effortOf(l.model.Clusters())))
		if timeouts.Sleep(ctx, l.rest()) != nil {
			return
		}
	}
}

// sink hands the tree on to the model, and notices that it changes.
type sink struct {
	*hbasemodel.Model
	l *Monitor
}

func (s sink) Reset() {
	s.l.live.Store(false)
	s.Model.Reset()
}

func (s sink) Put(n hbasemodel.Znode) {
	s.Model.Put(n)
	s.l.changed()
}

func (s sink) Delete(path string, zxid int64) {
	s.Model.Delete(path, zxid)
	s.l.changed()
}

func (s sink) Departed(d hbasemodel.Departure) {
	s.Model.Departed(d)
	s.l.changed()
}

func (s sink) Ready(zxid int64, at time.Time) {
	s.Model.Ready(zxid, at)
	if !s.l.live.Swap(true) {
		s.l.enter(Watching, "", nil)
		notify(s.l.woken)
		time.AfterFunc(firstAnswers, s.l.checkup.proceed)
		s.l.changed()
	}
}

// changed says that the model shows something else, unless it is being told anew.
func (l *Monitor) changed() {
	if l.live.Load() {
		notify(l.dirty)
	}
}

// notify wakes who reads a channel that holds one element, now or the next time.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// enter begins a phase, or goes on with it: why the quorum is away may read differently each
// time.
func (l *Monitor) enter(p hbasemodel.Phase, problem string, cause error) {
	l.mu.Lock()
	was := l.state
	if was.Phase != p {
		l.state = hbasemodel.State{Phase: p, Since: l.o.Now()}
	}
	l.state.Problem, l.state.Aside, l.cause = problem, errors.Is(cause, memberstatus.ErrAside), cause
	is := l.state
	l.mu.Unlock()
	if was != is {
		l.changes.add()
	}
}

// State says how the Monitor stands with its quorum.
func (l *Monitor) State() hbasemodel.State {
	state := l.ownState()
	state.Hidden = l.hiddenNote()
	return state
}

func (l *Monitor) ownState() hbasemodel.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	state, failed := l.state, l.failed()
	state.Problem, state.Stale = cmp.Or(state.Problem, failed, l.slowed()), failed != ""
	return state
}

// Model gives the clusters' views and events.
func (l *Monitor) Model() *hbasemodel.Model { return l.model }

// Now is the time at the quorum: the present, or the moment of the past that is shown.
func (l *Monitor) Now() time.Time { return l.o.Now() }

// IsPast says that a moment of the past is shown, at which Now stands still.
func (l *Monitor) IsPast() bool { return l.o.Past != nil }

// Latest is who sees the same quorum as it is, or as it was last.
func (l *Monitor) Latest() *Monitor {
	if l.o.Present != nil {
		return l.o.Present
	}
	return l
}

// Quorum returns what is watched, or nil for a Public view.
func (l *Monitor) Quorum() hbasemodel.Quorum {
	if l.visitor {
		return nil
	}
	return l.o.Quorum
}

// changes wakes those who wait for something to become visible.
type changes struct {
	mu   sync.Mutex
	next chan struct{} // closed by the next change
}

// add says that something became visible.
func (c *changes) add() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.next)
	c.next = make(chan struct{})
}

func (c *changes) wait() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.next
}

// Changes is a place in the changes of what a Monitor shows. It is for one
// goroutine at a time and needs no closing.
type Changes struct {
	all  *changes
	next <-chan struct{}
}

// Changes waits for what becomes visible from now on: views, anomalies, the phase.
func (l *Monitor) Changes() *Changes { return &Changes{&l.changes, l.changes.wait()} }

// Next waits until something changed since Changes or the last Next. Many changes
// are one: views and anomalies change at most about four times a second. The error
// is ctx's.
func (c *Changes) Next(ctx context.Context) error {
	select {
	case <-c.next:
		c.next = c.all.wait()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
