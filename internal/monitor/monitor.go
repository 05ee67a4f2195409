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

// Options configure a Monitor. Quorum is required.
type Options struct {
	Quorum hbasemodel.Quorum
	// PeerStatus, if set, adds what the other members know. The Quorum itself knows the clients of only one server.
	PeerStatus PeerStatus
	// OwnSession gives every caller the rights of the Quorum's session, as Monitor.Unrestricted does.
	OwnSession bool
	// Parents are the clusters' parent znodes. If it is empty, the clusters are discovered.
	Parents []string
	// Events is how many events are kept. The default is 4096.
	Events int
	// KeepDepartures and Instance are passed on to hbasemodel.Options.
	KeepDepartures time.Duration
	Instance       string
	// Thresholds are the limits of the doctor's rules. The default is doctor.DefaultThresholds.
	Thresholds *doctor.Thresholds
	// Silence lists the findings that do not count: see doctor.CheckSilence. A view of the past uses Present's list.
	Silence []string
	// Restore is passed on to doctor.Input.
	Restore func(zxid int64) string
	// Checks, if set, calls HBase's servers for the doctor until ctx ends. See WantVerdict.
	Checks func(ctx context.Context, l *Monitor)
	Log    zerolog.Logger
	// Now is the clock, time.Now if nil.
	Now func() time.Time
	// Past is set if the Quorum shows a moment of the past. It then replaces Now as the clock.
	Past Past
	// Present, if set, monitors the current state of the same quorum. Data that is protected now is then hidden in the
	// past, too.
	Present *Monitor
}

// Monitor follows a quorum, and evaluates the health of its HBase clusters. Create it with New.
type Monitor struct {
	*shared
	// These differ between the views of a Monitor, and never change once a view is in use. visitor is set in the
	// Public view.
	o       Options
	model   *hbasemodel.Model
	visitor bool
}

// shared is the state that a Monitor shares with its views (see Public and Unrestricted).
type shared struct {
	// base is the Monitor that New returned, and began is when it did. The model of base hides nothing.
	base  *Monitor
	began time.Time
	// findingLog is nil without a history. In a view of the past, lastDay reads the preceding day from it, once.
	findingLog *incident.FindingLog
	lastDay    func() map[string]incident.LogRecord
	// parts is never nil. Run replaces it with the supervisor of its context, except in a view of the past.
	parts       atomic.Pointer[supervisor.Supervisor]
	slowdown    atomic.Int32 // see slowdownFor; 0 until it is first computed
	changes     changes
	evaluations *evaluations
	quorumEval  quorumEvaluation

	// live is true while the model is a complete, current copy of the tree. Only the code that follows the quorum
	// writes it.
	live      atomic.Bool
	dirty     chan struct{} // wakes evaluateLoop after the model has changed; has a buffer of one
	connected chan struct{} // wakes pollLoop after the tree has been loaded; has a buffer of one

	locators      atomic.Pointer[regions.Pool]
	verdictWanted chan struct{} // closed by WantVerdict, through wantOnce
	wantOnce      sync.Once

	// These serve the Public view. Each has its own lock.
	ancestors  ancestors
	quoted     quotedZnodes
	redactions sync.Map // *redaction by parent

	// mu guards state and cause. After New, only enter writes them.
	mu    sync.Mutex
	state hbasemodel.State
	cause error // why the quorum is unreachable, or nil
}

// The phases.
const (
	// Starting means that the tree has not been read yet.
	Starting hbasemodel.Phase = "starting"
	// Watching means that the Monitor is up to date.
	Watching hbasemodel.Phase = "watching"
	// Gone means that the quorum is unreachable, and that the Monitor shows the last known state.
	Gone hbasemodel.Phase = "gone"
)

const (
	// minInterval is the shortest pause between two evaluations. tickInterval is how often the rules are evaluated, and
	// the quorum is polled, when nothing changes.
	minInterval  = 250 * time.Millisecond
	tickInterval = time.Second
)

// New returns a Monitor in the phase Starting.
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
	peers := o.PeerStatus
	if o.Present != nil {
		peers, o.Silence = o.Present.o.PeerStatus, o.Present.o.Silence
	}
	if peers != nil {
		model.MemberName = peers.MemberName
	}
	if quorum, knows := o.Quorum.(sourceapi.Attributor); knows {
		model.Author = quorum.Author
	}
	l := &Monitor{o: o, model: hbasemodel.New(model)}
	l.shared = &shared{
		base: l, began: o.Now(), verdictWanted: make(chan struct{}),
		evaluations: newEvaluations(), changes: changes{next: make(chan struct{})}, dirty: make(chan struct{}, 1),
		connected: make(chan struct{}, 1),
		state:     hbasemodel.State{Phase: Starting, Since: o.Now()},
	}
	l.findingLog = findingLogOf(o)
	l.lastDay = sync.OnceValue(func() map[string]incident.LogRecord {
		return l.findingLog.Read(l.Now().Add(-maxEndedAge), l.Now())
	})
	l.parts.Store(supervisor.New(o.Log))
	return l
}

// Run follows the quorum until ctx ends, and returns ctx's error. Only one call may be running at a time.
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
	group.Go(ctx, func() { parts.Part("doctor").Run(ctx, l.evaluateLoop) })
	group.Go(ctx, func() { parts.Part("doctor").Run(ctx, l.pollLoop) })
	if l.findingLog != nil {
		group.Go(ctx, func() { parts.Part("history").Run(ctx, l.findingLog.Run) })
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
		if l.findingLog != nil {
			l.findingLog.Interrupt(l.Now())
		}
		if began {
			l.o.Log.Warn().Err(why).Msg("the quorum is away")
		}
	})
}

// evaluateLoop evaluates the clusters after each change, and every tickInterval.
func (l *Monitor) evaluateLoop(ctx context.Context) {
	tick := time.NewTicker(tickInterval)
	defer tick.Stop()
	for {
		select {
		case <-l.dirty:
			l.changes.broadcast()
		case <-tick.C:
			l.Members() // so that their findings get a start time even if nobody asks
		case <-ctx.Done():
			return
		}
		l.evaluate(ctx)
		l.slowdown.Store(int32(slowdownFor(l.model.Clusters())))
		if timeouts.Sleep(ctx, l.evaluationPause()) != nil {
			return
		}
	}
}

// sink passes changes of the tree on to the model, and wakes the evaluation loop.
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
		notify(s.l.connected)
		time.AfterFunc(firstPollWait, s.l.evaluations.markFactsReady)
		s.l.changed()
	}
}

// changed wakes the evaluation loop, unless the model is being reloaded.
func (l *Monitor) changed() {
	if l.live.Load() {
		notify(l.dirty)
	}
}

// notify signals a channel with a buffer of one, without blocking.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// enter starts a phase. If the Monitor is already in it, only the reason is updated: the error of an unreachable quorum
// can differ between attempts.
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
		l.changes.broadcast()
	}
}

// State returns the state of the Monitor's connection to its quorum.
func (l *Monitor) State() hbasemodel.State {
	state := l.ownState()
	state.Hidden = l.hiddenNote()
	return state
}

func (l *Monitor) ownState() hbasemodel.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	state, failed := l.state, l.failedParts()
	state.Problem, state.Stale = cmp.Or(state.Problem, failed, l.slowdownNote()), failed != ""
	return state
}

// Model returns the model that holds the clusters' views and events.
func (l *Monitor) Model() *hbasemodel.Model { return l.model }

// Now returns the current time or, in a view of the past, the moment that is shown.
func (l *Monitor) Now() time.Time { return l.o.Now() }

// IsPast reports whether l shows a moment of the past. Now then stays at that moment.
func (l *Monitor) IsPast() bool { return l.o.Past != nil }

// Latest returns the Monitor with the most recent state of the same quorum: Options.Present, or else l itself.
func (l *Monitor) Latest() *Monitor {
	if l.o.Present != nil {
		return l.o.Present
	}
	return l
}

// Quorum returns the monitored quorum, or nil for a Public view.
func (l *Monitor) Quorum() hbasemodel.Quorum {
	if l.visitor {
		return nil
	}
	return l.o.Quorum
}

// changes wakes all goroutines that wait for a change in what a Monitor shows.
type changes struct {
	mu   sync.Mutex
	next chan struct{} // closed by the next change
}

// broadcast wakes all waiters.
func (c *changes) broadcast() {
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

// Changes is a subscription to changes in what a Monitor shows. Only one goroutine may use it at a time. It need not be
// closed.
type Changes struct {
	all  *changes
	next <-chan struct{}
}

// Changes subscribes to all future changes of the views, the findings and the phase.
func (l *Monitor) Changes() *Changes { return &Changes{&l.changes, l.changes.wait()} }

// Next waits until something has changed since the subscription, or since the last call. Changes are coalesced: views
// and findings change at most about four times a second. The only error is ctx's.
func (c *Changes) Next(ctx context.Context) error {
	select {
	case <-c.next:
		c.next = c.all.wait()
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
