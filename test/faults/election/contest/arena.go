package contest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/storage/journal/journaltest"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// Options of a contest.
type Options struct {
	Seed               uint64
	Queuers, Javalikes int
	Hosts              int
	// Jobs is the number of copies that call election.Run. Among them, no third party deletes the master's znode.
	Jobs int
	// Journal has one host, which answers writes before the store has them.
	Journal bool
	// Terms and For end the contest, whichever comes first.
	Terms int
	For   time.Duration
	// Timeout is the sessions', Office the longest time in office, Pause the longest
	// time between two faults, Latency that of a candidate's network.
	Timeout, Office, Pause, Latency time.Duration
	// TTL is how much longer a lease may live than a session, Slack what the
	// machine may be late by.
	TTL, Slack time.Duration
	Mutant     Mutant
	Log        zerolog.Logger
	// AwaitOthers, if set, waits until the other contests on this ground have stopped disturbing it.
	AwaitOthers func()
}

// Arena is a contest that runs.
type Arena struct {
	o           Options
	ground      Ground
	prefix, app string
	rng         *rand.Rand
	rec         *record
	hosts       []*host
	observer    *host
	disk        journaltest.Disk // of the journal
	candidates  []*candidate

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	resting atomic.Bool  // who is in office stays there
	working atomic.Int32 // copies of the job

	follow    context.CancelFunc // ends what writes down the store's changes
	following sync.WaitGroup
}

// Result is how a contest went.
type Result struct {
	Violations []judge.Violation
	Figures    judge.Figures
	Took       time.Duration // by the contest's own clock
	History    *judge.History
}

// Run runs a contest.
func Run(o Options, ground Ground) (Result, error) {
	a := &Arena{
		o: o, ground: ground, prefix: fmt.Sprintf("/contest-%d/q/", o.Seed), app: fmt.Sprintf("/contest-%d/app/", o.Seed),
		rng: rand.New(rand.NewPCG(o.Seed, 1)), rec: &record{began: time.Now(), bites: judge.Figures{}},
	}
	a.rec.h = judge.History{Prefix: a.prefix, Parent: parent, Timeout: o.Timeout, TTL: o.TTL, Slack: o.Slack, Unobserved: o.Journal}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	defer a.close()
	if err := a.open(); err != nil {
		return Result{}, err
	}
	for began := time.Now(); a.rec.terms() < o.Terms && time.Since(began) < o.For; {
		a.step()
		_ = timeouts.Sleep(a.ctx, time.Duration(a.rng.Int64N(int64(o.Pause))))
	}
	a.heal()
	a.close()
	violations, figures := judge.Check(&a.rec.h)
	violations = append(violations, a.rec.problems...)
	figures.Add(a.rec.bites)
	return Result{Violations: violations, Figures: figures, Took: time.Since(a.rec.began), History: &a.rec.h}, nil
}

func (a *Arena) open() error {
	ready := make(chan struct{})
	followed := make(chan error, 1)
	var ctx context.Context
	ctx, a.follow = context.WithCancel(context.Background())
	a.following.Go(func() {
		followed <- a.ground.Follow(ctx, fmt.Sprintf("/contest-%d/", a.o.Seed), ready, a.rec.revision)
	})
	select {
	case <-ready:
	case err := <-followed:
		return err
	}
	for i := range a.o.Hosts {
		h := &host{a: a, name: fmt.Sprintf("shim%d", i+1)}
		a.hosts = append(a.hosts, h)
		if err := h.start(true); err != nil {
			return err
		}
	}
	starting, cancel := context.WithTimeout(a.ctx, time.Minute)
	defer cancel()
	for _, h := range a.hosts {
		if !h.await(starting) {
			return errors.New("contest: a shim does not start")
		}
	}
	if !a.o.Journal { // with one nobody else can read the store
		if err := a.openObserver(starting); err != nil {
			return err
		}
	}
	for i := range a.o.Queuers + a.o.Javalikes + a.o.Jobs {
		c := &candidate{a: a, host: fmt.Sprintf("go%d", i+1), live: a.queuer, port: 16000, rng: rand.New(rand.NewPCG(a.rng.Uint64(), a.rng.Uint64()))}
		if i >= a.o.Queuers+a.o.Javalikes {
			c.host, c.live = fmt.Sprintf("job%d", i+1), func(_ context.Context, b *body) { a.job(b, uint16(17000+i)) }
		} else if i >= a.o.Queuers {
			c.host, c.live = fmt.Sprintf("java%d", i+1-a.o.Queuers), a.javalike
		}
		a.candidates = append(a.candidates, c)
		a.running.Go(func() { c.run(a.ctx) })
	}
	return nil
}

func (a *Arena) openObserver(ctx context.Context) error {
	a.observer = &host{a: a, name: "observer"}
	if err := a.observer.start(false); err != nil {
		return err
	}
	if !a.observer.await(ctx) {
		return errors.New("contest: the observer does not start")
	}
	a.running.Go(a.observe)
	return nil
}

// observe writes down what a model of a shim that nothing happens to tells.
func (a *Arena) observe() {
	err := Observe(a.ctx, a.observer.server(), parent, func(epoch int64) {
		a.rec.do(func(h *judge.History, at time.Duration) {
			h.Elected = append(h.Elected, judge.Elected{Epoch: epoch, At: at})
		})
	})
	if err != nil {
		a.rec.problem(err.Error())
	}
}

// Observe tells the epochs of hbasemodel's MasterElected events, until ctx ends.
func Observe(ctx context.Context, server *zkserver.Server, parent string, tell func(epoch int64)) error {
	source, err := shimsource.New(server, parent)
	if err != nil {
		return err
	}
	model := hbasemodel.New(hbasemodel.Options{Parents: []string{parent}, Events: 1 << 16})
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() {
		for subscription := model.Subscribe(0); ; {
			batch, err := subscription.Next(ctx)
			if err != nil {
				return
			}
			for _, e := range batch.Events {
				if e.Kind == hbasemodel.MasterElected {
					tell(e.Origin.Czxid)
				}
			}
		}
	})
	for ctx.Err() == nil {
		_ = source.Follow(ctx, model)
		_ = timeouts.Sleep(ctx, 10*time.Millisecond)
	}
	return nil
}

// later does something after a while, whatever happens meanwhile.
func (a *Arena) later(d time.Duration, f func()) {
	a.running.Go(func() {
		_ = timeouts.Sleep(a.ctx, d)
		f()
	})
}

// heal ends all faults, and waits until candidates have had the time that the
// judge grants them.
func (a *Arena) heal() {
	a.resting.Store(true)
	if a.o.AwaitOthers != nil {
		a.o.AwaitOthers()
	}
	a.ground.Rough(0, a.o.Latency)
	_ = timeouts.Sleep(a.ctx, 2*a.o.Timeout+a.o.TTL) // what was to end later has ended, sessions of the dead included
	for _, h := range a.hosts {
		h.await(a.ctx)
	}
	a.rec.do(func(h *judge.History, at time.Duration) { h.Healed = at })
	a.settle()
	if a.o.Journal {
		_ = timeouts.Sleep(a.ctx, 2*time.Second) // the store has by then what was answered
	}
	a.rec.do(func(h *judge.History, at time.Duration) { h.End = at })
}

// settle waits for a moment in which somebody is in office and everybody else
// waits, and has done so for long enough to be seen.
func (a *Arena) settle() {
	calm := func() (names []string, calm bool) {
		calm = true
		holders := 0
		for _, c := range a.candidates {
			b := c.body()
			if b == nil {
				return nil, false
			}
			l, waiting, office := b.session()
			switch {
			case l == nil || waiting == office:
				calm = false
			case office && !a.rec.inOffice(l.Session):
				calm = false
				if l.Java { // it will never know: an operator has to restart it
					b.quit()
				}
			case office:
				holders++
			default:
				names = append(names, l.Name)
			}
		}
		return names, calm && holders == 1
	}
	same := func(a, b []string) bool { return fmt.Sprint(a) == fmt.Sprint(b) }
	for began := time.Now(); time.Since(began) < 20*a.o.Timeout+a.o.TTL; {
		names, ok := calm()
		_ = timeouts.Sleep(a.ctx, a.o.Timeout/10+a.o.Slack/4)
		if again, still := calm(); ok && still && same(names, again) {
			a.rec.do(func(h *judge.History, _ time.Duration) { h.Waiting = names })
			return
		}
	}
	for _, c := range a.candidates {
		b := c.body()
		if b == nil {
			a.rec.problem("no life of " + c.host)
			continue
		}
		l, waiting, office := b.session()
		a.rec.problem(fmt.Sprintf("candidates do not come to rest: %v, session %v, waiting %v, in office %v", b.server, l, waiting, office))
	}
}

// close ends everything.
func (a *Arena) close() {
	a.cancel()
	a.running.Wait()
	for _, h := range a.hosts {
		h.kill()
	}
	if a.observer != nil {
		a.observer.kill()
	}
	if a.follow != nil {
		a.catchUp()
		a.follow()
	}
	a.following.Wait()
}

// catchUp waits until the judge has seen what the candidates know to be written.
func (a *Arena) catchUp() {
	for range 1000 {
		behind := false
		a.rec.do(func(h *judge.History, _ time.Duration) { behind = h.Behind() })
		if !behind {
			return
		}
		_ = timeouts.Sleep(context.Background(), 10*time.Millisecond)
	}
}
