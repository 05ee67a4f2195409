//go:build linux

package availability

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// outcome is what a trouble has cost.
type outcome struct {
	began, repaired time.Time

	write, read time.Duration // the longest waits
	followers   time.Duration // the longest wait of the writers that began on a follower
	slow        time.Duration // from the start of the trouble until the last slow answer
	whole       time.Duration // from the end of the trouble until each server had taken a new session's write

	writes int // those that the writers have finished during the trouble

	disconnects, expired, elections, exits int
	deposed                                error // why the Go master has lost its office

	pinned          pinned
	silent          []silentSession
	victims, others []*server
	status          string // what a server said shortly before the repair; a good one, if there is one
	ownStatus       string // what a victim said then
	ownStatusLate   bool   // it answered only after the trouble: status waits for a server that is starting
	writable        int    // how many servers took a write once the trouble had settled
}

// usual is the longest wait that counts as the usual speed.
const usual = 500 * ms

// noteWait takes a request into account, unless it began after the repair.
func (o *outcome) noteWait(ended time.Time, waited time.Duration) {
	if waited > usual && ended.Add(-waited).Before(o.repaired) {
		o.slow = max(o.slow, ended.Sub(o.began))
	}
}

const columns = "  write  on followers    read  slow for  overdue  disconnects  expired  elections  exits" +
	"  whole after  pinned lost  writes"

// String returns a row under columns.
func (o *outcome) String() string {
	var overdue time.Duration
	for _, s := range o.silent {
		overdue = max(overdue, s.overdue)
	}
	return fmt.Sprintf("%7.2f %13.2f %7.2f %9.1f %8.1f %12d %8d %10d %6d %12.1f %10d+%d %7d", o.write.Seconds(),
		o.followers.Seconds(), o.read.Seconds(), o.slow.Seconds(), overdue.Seconds(), o.disconnects, o.expired,
		o.elections, o.exits, o.whole.Seconds(), o.pinned.writers, o.pinned.idlers, o.writes)
}

// suffer causes the trouble of a cell, and waits until the quorum and the clients have recovered. It fails if the
// clients have been told anything wrong.
func (c *clients) suffer(what cell) (o *outcome, err error) {
	const calm = 3 * time.Second // for a start to finish, and for late effects to show
	w := newWorld(c.site, suite.Seed())
	defer w.close()
	w.beginFew()
	programs, err := c.startGo()
	defer programs.close()
	if err != nil {
		return new(outcome), err
	}
	time.Sleep(calm)
	o = &outcome{}
	before, err := c.findLeader()
	if err != nil {
		return o, err
	}
	o.victims = what.victims.of(c.site)
	o.others = without(c.all(), o.victims...)
	term, err := w.elect(o.victims[len(o.victims)-1].index)
	err = errors.Join(err, c.settle(new(outcome)))
	ended, silenceErr := w.fallSilent() // last, because the promise counts from the start of the trouble
	err = errors.Join(err, silenceErr)
	if err != nil {
		return o, err
	}
	var asking sync.WaitGroup
	asking.Go(func() { o.status = c.statusAfter(what.length-calm, o.victims) })
	var answered time.Time
	asking.Go(func() {
		o.ownStatus = c.statusAfter(what.length-calm, o.others)
		answered = time.Now()
	})
	if what.length >= settled {
		asking.Go(func() { o.writable = c.countWritable(what.length) })
	}
	programs.start("late", what.length/2)
	o.began = time.Now()
	err = troubles[what.trouble](c.site, o.victims, what.length)
	o.repaired = time.Now()
	err = errors.Join(err, each(c.all(), (*server).ready))
	o.whole = time.Since(o.repaired)
	time.Sleep(calm)
	asking.Wait()
	o.ownStatusLate = answered.After(o.repaired)
	_, after, leaderErr := c.leading()
	err = errors.Join(err, leaderErr, c.settle(o))
	o.elections, o.deposed, o.silent = after-before, term.Reason(), ended()
	for _, s := range c.servers {
		o.exits += int(s.exits.Load())
	}
	return o, errors.Join(err, programs.judge(o), w.judgeFew())
}

// statusAfter waits, and returns the output of hquorum status. It prefers the leader, and asks a server in avoid
// only if there is no other.
func (q *site) statusAfter(d time.Duration, avoid []*server) string {
	time.Sleep(d)
	good := without(append([]*server{q.leader}, q.servers...), avoid...)
	for _, s := range append(good, avoid...) {
		if s.hquorum != nil {
			return s.ask("status")
		}
	}
	return ""
}
