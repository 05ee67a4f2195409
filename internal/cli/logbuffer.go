// Package spool stands between a log and its output, so that nobody who logs waits for a pipe or a disk.
//
// Lines are written whole and in order, without delay. While the output hangs, they wait in memory. If too many wait,
// the oldest are dropped. Those, and the lines that the output refuses, are counted, and a notice takes their place.
//
// All methods are safe for concurrent use. A goroutine runs only while lines wait. Nothing can end it while the output
// hangs, so there is no Close: call Flush before the process ends.
package cli

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// backlog is how many bytes may wait.
	backlog = 4 << 20
	// stall is how long one write may take before Flush gives up.
	stall = 3 * time.Second
	// farewell is how long Flush waits for an output that is slow, but works.
	farewell = 10 * time.Second
)

// logBuffer is an io.Writer for lines, which never blocks and never fails.
type logBuffer struct {
	out    io.Writer
	notice func(lost int64) []byte

	mu      sync.Mutex
	lines   [][]byte
	size    int           // of lines, in bytes
	lost    int64         // lines, since newLogBuffer
	began   time.Time     // when the current write began
	drained chan struct{} // closed when drain ends; nil unless it runs

	noticed int64 // how many of the lost lines the output knows about; only drain uses it
}

// newLogBuffer returns a logBuffer that writes to out. notice returns the line that reports a number of lost lines.
func newLogBuffer(out io.Writer, notice func(lost int64) []byte) *logBuffer {
	return &logBuffer{out: out, notice: notice}
}

// Write queues a line.
func (w *logBuffer) Write(line []byte) (int, error) {
	line = bytes.Clone(line)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lines, w.size = append(w.lines, line), w.size+len(line)
	for w.size > backlog && len(w.lines) > 1 {
		w.takeOldest()
		w.lost++
	}
	if w.drained == nil {
		w.drained, w.began = make(chan struct{}), time.Now()
		go w.drain()
	}
	return len(line), nil
}

// Lost returns how many lines were dropped or refused.
func (w *logBuffer) Lost() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost
}

// Flush waits until no line is left. It gives up when the output has hung for 3 s, which it may have done before the
// call, and in any case after 10 s.
func (w *logBuffer) Flush() {
	for deadline := time.Now().Add(farewell); ; {
		w.mu.Lock()
		drained, patience := w.drained, min(stall-time.Since(w.began), time.Until(deadline))
		w.mu.Unlock()
		if drained == nil || patience <= 0 {
			return
		}
		select {
		case <-drained:
		case <-time.After(patience):
		}
	}
}

// takeOldest removes the first line and returns it. The caller holds w.mu.
func (w *logBuffer) takeOldest() []byte {
	line := w.lines[0]
	w.lines[0] = nil
	w.lines, w.size = w.lines[1:], w.size-len(line)
	return line
}

// drain writes lines until none is left.
func (w *logBuffer) drain() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.lines) > 0 {
		line, lost := w.takeOldest(), w.lost
		w.began = time.Now()
		w.mu.Unlock()
		err := w.write(line, lost)
		w.mu.Lock()
		if err != nil {
			w.lost++
		}
	}
	close(w.drained)
	w.drained = nil
}

// write writes a line, after a notice if the output does not know about all the lines that were lost before it.
func (w *logBuffer) write(line []byte, lost int64) error {
	if lost > w.noticed {
		if _, err := w.out.Write(w.notice(lost - w.noticed)); err != nil {
			return err
		}
		w.noticed = lost
	}
	_, err := w.out.Write(line)
	return err
}
