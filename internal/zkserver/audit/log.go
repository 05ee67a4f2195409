package audit

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	// maxWaiting is how many bytes of lines may wait for the writer.
	maxWaiting = 16 << 20
	// keep is the largest buffer that is kept for reuse.
	keep = 1 << 20
	// retry is the time between two attempts to write.
	retry = time.Second
	// farewell is how long Close waits for the writer.
	farewell = 5 * time.Second
)

// Log writes an audit log.
type Log struct {
	to   io.Writer
	user string
	log  zerolog.Logger
	most int // maxWaiting

	mu      sync.Mutex
	waiting []byte
	lost    int // lines, since waiting was full
	started bool

	more   chan struct{} // size 1: there are lines
	ctx    context.Context
	cancel context.CancelFunc
	done   chan struct{}
	left   int // lines that were not written; set before done is closed
}

// New returns a Log that writes whole lines, several at once, to a writer which may
// take its time. user is who the server runs as, log is for the writer's errors.
func New(to io.Writer, user string, log zerolog.Logger) *Log {
	l := &Log{to: to, user: user, log: log, most: maxWaiting, more: make(chan struct{}, 1), done: make(chan struct{})}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	go l.run()
	return l
}

// Close writes what waits, and gives up after five seconds. Without Started before, it
// tells that the server did not start.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	started := l.started
	l.mu.Unlock()
	if !started {
		l.Tell(Entry{User: l.user, Operation: "serverStart", Result: Failure})
	}
	l.cancel()
	select {
	case <-l.done:
	case <-time.After(farewell):
		return fmt.Errorf("the end of the audit log was not written within %v", farewell)
	}
	if l.left > 0 {
		return fmt.Errorf("the last %d lines of the audit log were not written", l.left)
	}
	return nil
}

// User returns who the server runs as.
func (l *Log) User() string {
	if l == nil {
		return ""
	}
	return l.user
}

// Started tells that the server serves.
func (l *Log) Started() {
	if l == nil {
		return
	}
	l.mu.Lock()
	l.started = true
	l.mu.Unlock()
	l.Tell(Entry{User: l.user, Operation: "serverStart", Result: Success})
}

// Stopping tells that the server is about to end.
func (l *Log) Stopping() {
	l.Tell(Entry{User: l.User(), Operation: "serverStop", Result: Invoked})
}

// Tell adds a line, which is written later. Where too many wait already, the line is lost, and
// counted.
func (l *Log) Tell(e Entry) {
	if l == nil {
		return
	}
	fields := e.fields()
	l.mu.Lock()
	if len(l.waiting) >= l.most {
		l.lost++
	} else {
		l.waiting = appendLine(l.waiting, time.Now(), e.Result, fields[:])
	}
	l.mu.Unlock()
	select {
	case l.more <- struct{}{}:
	default:
	}
}

// take returns the lines that wait, with one for those that are lost, and leaves spare
// for others.
func (l *Log) take(spare []byte) []byte {
	l.mu.Lock()
	lines, lost := l.waiting, l.lost
	l.waiting, l.lost = spare[:0], 0
	l.mu.Unlock()
	if lost > 0 {
		l.log.Error().Int("lines", lost).Msg("lines of the audit log are lost: it could not be written fast enough")
		lines = appendLine(lines, time.Now(), Failure, []field{{"user", l.user}, {"operation", "auditLinesLost"}, {"lines", strconv.Itoa(lost)}})
	}
	return lines
}

func (l *Log) run() {
	defer close(l.done)
	var spare []byte
	for last := false; !last; {
		select {
		case <-l.more:
		case <-l.ctx.Done():
			last = true
		}
		lines := l.take(spare)
		l.left += bytes.Count(l.write(lines), []byte("\n"))
		if spare = lines; cap(spare) > keep {
			spare = nil
		}
	}
}

// write writes lines, and returns what is left of them when the Log is closed.
func (l *Log) write(lines []byte) []byte {
	for failed := false; len(lines) > 0; {
		n, err := l.to.Write(lines)
		if lines = lines[n:]; err == nil {
			continue
		}
		if !failed {
			l.log.Error().Err(err).Msg("the audit log cannot be written; its lines are queued")
			failed = true
		}
		select {
		case <-time.After(retry):
		case <-l.ctx.Done():
			return lines
		}
	}
	return nil
}
