package cli

import (
	"bytes"
	"io"
	stdlog "log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/grpclog"

	"github.com/hquorum/hquorum/internal/config"
)

// This file sets up the log of the commands that serve, and has the buffer that keeps logging from blocking.

// newLog returns a logger that writes to out, which is stderr or a buffer in front of it.
func newLog(out io.Writer, o config.Options) zerolog.Logger {
	level, _ := zerolog.ParseLevel(o.LogLevel) // Check has validated it
	const times = "2006-01-02T15:04:05.000Z07:00"
	zerolog.TimeFieldFormat = times
	zerolog.DurationFieldFormat = zerolog.DurationFormatFloat // in milliseconds
	if o.LogFormat != "json" {
		zerolog.DurationFieldFormat = zerolog.DurationFormatString
		out = zerolog.ConsoleWriter{Out: out, TimeFormat: times, NoColor: !Colours(os.Stderr, os.LookupEnv)}
	}
	return zerolog.New(out).Level(level).With().Timestamp().Logger()
}

// startLog returns the non-blocking logger of a command that serves. It takes over stderr for the rest of the process:
// the libraries' logs and the command's final error go through the same buffer. Call flush before the process exits.
func startLog(cmd *cobra.Command, o config.Options) (log zerolog.Logger, flush func()) {
	var notice bytes.Buffer
	notices := newLog(&notice, o)
	out := newLogBuffer(os.Stderr, func(lost int64) []byte {
		notice.Reset()
		notices.WithLevel(max(notices.GetLevel(), zerolog.WarnLevel)).Int64("lines", lost).
			Msg("lines are missing here, because the log could not be written")
		return notice.Bytes()
	})
	stdlog.SetOutput(out)
	grpclog.SetLoggerV2(grpcLog(out))
	cmd.Root().SetErr(flushingWriter{out})
	_ = prometheus.Register(prometheus.NewCounterFunc(prometheus.CounterOpts{ // a process has only one such log
		Name: "hquorum_log_lines_lost_total", Help: "Lines that were dropped because the log could not be written.",
	}, func() float64 { return float64(out.Lost()) }))
	return newLog(out, o), out.Flush
}

// grpcLog returns a logger like gRPC's own, which writes to out instead of stderr.
func grpcLog(out io.Writer) grpclog.LoggerV2 {
	switch strings.ToLower(os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL")) {
	case "info":
		return grpclog.NewLoggerV2(out, io.Discard, io.Discard)
	case "warning":
		return grpclog.NewLoggerV2(io.Discard, out, io.Discard)
	}
	return grpclog.NewLoggerV2(io.Discard, io.Discard, out)
}

// flushingWriter waits until each line is written, unless the output hangs. It is meant for the last messages of a
// process.
type flushingWriter struct{ out *logBuffer }

// nonBlockingWriter returns a writer that stops waiting for out when out hangs, and ignores its errors.
func nonBlockingWriter(out io.Writer) io.Writer {
	return flushingWriter{newLogBuffer(out, func(int64) []byte { return nil })}
}

// Write implements io.Writer.
func (f flushingWriter) Write(line []byte) (int, error) {
	defer f.out.Flush()
	return f.out.Write(line)
}

const (
	// maxQueuedLogBytes is how many bytes may be queued.
	maxQueuedLogBytes = 4 << 20
	// logStallTimeout is how long one write may take before Flush gives up.
	logStallTimeout = 3 * time.Second
	// logFlushTimeout is how long Flush waits for an output that is slow, but works.
	logFlushTimeout = 10 * time.Second
)

// logBuffer is an io.Writer for log lines that never blocks and never fails, so that a goroutine that logs never waits
// for a pipe or a disk.
//
// Lines are written whole and in order, without delay. While the output hangs, they are queued in memory, and if the
// queue grows too large the oldest are dropped. Dropped lines and failed writes are counted, and a notice with their
// number takes their place in the output.
//
// All methods are safe for concurrent use. A goroutine runs only while lines are queued. It cannot be stopped while the
// output hangs, so there is no Close: call Flush before the process exits.
type logBuffer struct {
	out    io.Writer
	notice func(lost int64) []byte

	mu             sync.Mutex    // guards the following fields; it is never held during a write to out
	lines          [][]byte      // the queue, oldest first
	size           int           // the total length of lines; at most maxQueuedLogBytes, unless there is only one line
	lost           int64         // the number of lines that were dropped or could not be written; it never decreases
	writeStartedAt time.Time     // when the current write began
	drained        chan struct{} // closed when drain ends; nil unless it runs. At most one drain runs

	reportedLost int64 // how many of the lost lines a notice has reported; only drain uses it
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
	for w.size > maxQueuedLogBytes && len(w.lines) > 1 {
		w.takeOldest()
		w.lost++
	}
	if w.drained == nil {
		w.drained, w.writeStartedAt = make(chan struct{}), time.Now()
		go w.drain()
	}
	return len(line), nil
}

// Lost returns how many lines were dropped or could not be written.
func (w *logBuffer) Lost() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost
}

// Flush waits until the queue is empty. It gives up once the current write has hung for logStallTimeout, which includes
// time before the call, and in any case after logFlushTimeout.
func (w *logBuffer) Flush() {
	for deadline := time.Now().Add(logFlushTimeout); ; {
		w.mu.Lock()
		drained, timeout := w.drained, min(logStallTimeout-time.Since(w.writeStartedAt), time.Until(deadline))
		w.mu.Unlock()
		if drained == nil || timeout <= 0 {
			return
		}
		select {
		case <-drained:
		case <-time.After(timeout):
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
		w.writeStartedAt = time.Now()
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

// write writes a line. It first writes a notice if some of the lines lost so far have not been reported yet.
func (w *logBuffer) write(line []byte, lost int64) error {
	if lost > w.reportedLost {
		if _, err := w.out.Write(w.notice(lost - w.reportedLost)); err != nil {
			return err
		}
		w.reportedLost = lost
	}
	_, err := w.out.Write(line)
	return err
}
