//go:build linux

package availability

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// outcome holds what was measured during one trouble.
type outcome struct {
	began, repaired time.Time

	write, read time.Duration // the longest waits
	followers   time.Duration // the longest wait of the writers that began on a follower
	slowFor     time.Duration // from the start of the trouble until the last slow answer
	recovery    time.Duration // from the end of the trouble until each server accepted a new session's write

	writes int // how many writes finished during the trouble

	disconnects, expired, elections, exits int
	masterLost                             error // why the Go master has lost its leadership

	pinned           pinnedCosts
	silent           []silentSession
	victims, others  []*server
	status           string // the status shortly before the repair, from a healthy server if there is one
	victimStatus     string // a victim's status at that time
	victimStatusLate bool   // the victim answered only after the repair: status waits for a starting server
	writable         int    // how many servers accepted a write in the second half of the trouble
}

// usualWait is the longest wait that counts as the usual speed.
const usualWait = 500 * ms

// noteWait records how long a request waited, unless the request began after the repair.
func (o *outcome) noteWait(ended time.Time, waited time.Duration) {
	if waited > usualWait && ended.Add(-waited).Before(o.repaired) {
		o.slowFor = max(o.slowFor, ended.Sub(o.began))
	}
}

const columns = "  write  on followers    read  slow for  overdue  disconnects  expired  elections  exits" +
	"  whole after  pinned lost  writes"

// String formats the outcome as a row for the headings in columns.
func (o *outcome) String() string {
	var overdue time.Duration
	for _, s := range o.silent {
		overdue = max(overdue, s.overdue)
	}
	return fmt.Sprintf("%7.2f %13.2f %7.2f %9.1f %8.1f %12d %8d %10d %6d %12.1f %10d+%d %7d", o.write.Seconds(),
		o.followers.Seconds(), o.read.Seconds(), o.slowFor.Seconds(), overdue.Seconds(), o.disconnects, o.expired,
		o.elections, o.exits, o.recovery.Seconds(), o.pinned.writers, o.pinned.idlers, o.writes)
}

// measure injects the trouble of a cell, and waits until the quorum and the clients have recovered. It fails if a
// client has received a wrong response.
func (c *clients) measure(what cell) (o *outcome, err error) {
	const calm = 3 * time.Second // for a start to finish, and for late effects to show
	w := newWorld(c.site, suite.Seed())
	defer w.close()
	w.startLightLoad()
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
	err = errors.Join(err, c.awaitServed(new(outcome)))
	ended, silenceErr := w.startSilentClients() // last, because the promise counts from the start of the trouble
	err = errors.Join(err, silenceErr)
	if err != nil {
		return o, err
	}
	var asking sync.WaitGroup
	asking.Go(func() { o.status = c.statusAfter(what.length-calm, o.victims) })
	var answered time.Time
	asking.Go(func() {
		o.victimStatus = c.statusAfter(what.length-calm, o.others)
		answered = time.Now()
	})
	if what.length >= minLengthToCount {
		asking.Go(func() { o.writable = c.countWritable(what.length) })
	}
	programs.start("late", what.length/2)
	o.began = time.Now()
	err = troubles[what.trouble](c.site, o.victims, what.length)
	o.repaired = time.Now()
	err = errors.Join(err, each(c.all(), (*server).ready))
	o.recovery = time.Since(o.repaired)
	time.Sleep(calm)
	asking.Wait()
	o.victimStatusLate = answered.After(o.repaired)
	_, after, leaderErr := c.currentLeader()
	err = errors.Join(err, leaderErr, c.awaitServed(o))
	o.elections, o.masterLost, o.silent = after-before, term.Reason(), ended()
	for _, s := range c.servers {
		o.exits += int(s.exits.Load())
	}
	return o, errors.Join(err, programs.compareWithJava(o), w.checkLightLoad())
}

// statusAfter waits, and returns the output of hquorum status. It prefers the leader, and asks a server in avoid
// only if there is no other.
func (q *site) statusAfter(d time.Duration, avoid []*server) string {
	time.Sleep(d)
	good := without(append([]*server{q.leader}, q.servers...), avoid...)
	for _, s := range append(good, avoid...) {
		if s.hquorum != nil {
			return s.runCommand("status")
		}
	}
	return ""
}
