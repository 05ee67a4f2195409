package hbase

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// operation is what the load does over and over.
type operation string

const (
	put     operation = "put"
	get     operation = "get"
	getAnew operation = "get over a new connection"
)

const (
	writers = 2
	pace    = 5 * time.Millisecond   // between two operations of a writer
	visits  = 200 * time.Millisecond // between two new connections
)

// tally is what came of an operation during one window.
type tally struct {
	done, failed int
	longest      time.Duration // what one of them took, retries of the client included
}

// load puts and gets rows through HBase's Java client until it is stopped. Its writers put one row after the other
// over the connection that the client has for life and get the ones that were acknowledged; its visitor gets such a
// row over a new connection each time, whose look-ups start at the quorum.
type load struct {
	client  *peer.Driver
	ctx     context.Context
	end     chan struct{}
	working sync.WaitGroup

	mu       sync.Mutex
	acked    []string // rows in the order of their acknowledgement; value tells what is in them
	window   map[operation]tally
	finished []time.Time // by worker: when its latest operation that succeeded had begun
	problems []error     // values that are not what was acknowledged, and failures
}

func value(row string) string { return "value of " + row }

// startLoad returns when every worker has finished an operation.
func (s *scenario) startLoad() (*load, error) {
	l := &load{client: s.client, ctx: s.ctx, end: make(chan struct{}), window: map[operation]tally{}, finished: make([]time.Time, writers+1)}
	for w := range writers {
		l.working.Go(func() { l.write(w) })
	}
	l.working.Go(func() { l.visit(writers) })
	s.t.Cleanup(l.working.Wait) // the test's context has ended by then
	return l, s.resumed(l)
}

// stop waits for the operations that are under way.
func (l *load) stop() {
	close(l.end)
	l.working.Wait()
}

// resumed waits until every worker has finished an operation that it began after now.
func (s *scenario) resumed(l *load) error {
	now := time.Now()
	return s.await(spare, "every worker of the load to go on", func(context.Context) (bool, error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, at := range l.finished {
			if !at.After(now) {
				return false, errors.Join(l.problems...)
			}
		}
		return true, nil
	})
}

// cut ends the window and begins the next.
func (l *load) cut() map[operation]tally {
	l.mu.Lock()
	defer l.mu.Unlock()
	window := l.window
	l.window = map[operation]tally{}
	return window
}

// count returns how often an operation has succeeded in this window.
func (l *load) count(what operation) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.window[what].done
}

func (l *load) write(worker int) {
	for i := 0; l.wait(pace); i++ {
		row := fmt.Sprintf("load%d-%07d", worker, i)
		if !l.do(worker, put, row, func() error { return l.client.Put(l.ctx, table, row, column, value(row)) }) {
			continue
		}
		l.mu.Lock()
		l.acked = append(l.acked, row)
		l.mu.Unlock()
		l.look(worker, get, row, l.client.Get)
		l.look(worker, get, l.anyAcked(), l.client.Get)
	}
}

func (l *load) visit(worker int) {
	for l.wait(visits) {
		if row := l.anyAcked(); row != "" {
			l.look(worker, getAnew, row, l.client.GetAnew)
		}
	}
}

// look gets a row that was acknowledged.
func (l *load) look(worker int, what operation, row string, ask func(ctx context.Context, table, row, column string) (string, error)) {
	var found string
	if l.do(worker, what, row, func() (err error) { found, err = ask(l.ctx, table, row, column); return err }) && found != value(row) {
		l.finding(fmt.Errorf("%s of %s, which was acknowledged: %q", what, row, found))
	}
}

func (l *load) do(worker int, what operation, row string, ask func() error) bool {
	begun := time.Now()
	err := ask()
	if l.ctx.Err() != nil {
		return false // the test is over
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.window[what]
	t.longest = max(t.longest, time.Since(begun))
	if err != nil {
		t.failed++
		l.problems = append(l.problems, fmt.Errorf("%s of %s after %s: %w", what, row, time.Since(begun), err))
	} else {
		t.done++
		l.finished[worker] = begun
	}
	l.window[what] = t
	return err == nil
}

func (l *load) finding(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.problems = append(l.problems, err)
}

// anyAcked is "" while there is none.
func (l *load) anyAcked() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.acked) == 0 {
		return ""
	}
	return l.acked[rand.IntN(len(l.acked))]
}

// wait reports whether to go on.
func (l *load) wait(d time.Duration) bool {
	select {
	case <-l.end:
		return false
	case <-l.ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// verdict reads everything that was acknowledged back, after stop.
func (l *load) verdict() error {
	found, err := l.client.Scan(l.ctx, table)
	if err != nil {
		return err
	}
	problems := l.problems
	for _, row := range l.acked {
		if got, ok := found[row]; !ok {
			problems = append(problems, fmt.Errorf("%s was acknowledged and is lost", row))
		} else if got != value(row) {
			problems = append(problems, fmt.Errorf("%s was acknowledged and is %q", row, got))
		}
	}
	if len(problems) > 10 {
		problems = append(problems[:10:10], fmt.Errorf("and %d more", len(problems)-10))
	}
	return errors.Join(problems...)
}
