package cli

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/config"
)

// TestLogTimes checks that timestamps have milliseconds, and that durations have a unit in the text format.
func TestLogTimes(t *testing.T) {
	for format, want := range map[string][]string{
		"text": {":00.123", "silence=4.5s"}, "json": {`:00.123`, `"silence":4500`},
	} {
		var text strings.Builder
		synctest.Test(t, func(*testing.T) {
			time.Sleep(123 * time.Millisecond)
			log := newLog(&text, config.Options{LogLevel: "info", LogFormat: format})
			log.Info().Dur("silence", 4500*time.Millisecond).Msg("x")
		})
		for _, w := range want {
			if !strings.Contains(text.String(), w) {
				t.Errorf("%s: %q is missing in %s", format, w, &text)
			}
		}
	}
}

// hangingOutput records the lines that its function lets through.
type hangingOutput struct {
	before func() error
	lines  []string
}

func (o *hangingOutput) Write(line []byte) (int, error) {
	if err := o.before(); err != nil {
		return 0, err
	}
	o.lines = append(o.lines, strings.TrimSpace(string(line)))
	return len(line), nil
}

func startLogBuffer(before func() error) (*logBuffer, *hangingOutput) {
	out := &hangingOutput{before: before}
	return newLogBuffer(out, func(lost int64) []byte { return fmt.Appendf(nil, "%d lost", lost) }), out
}

// writeNumbers writes the numbers below n as lines of the given width, and returns them.
func writeNumbers(w *logBuffer, n, width int) (all []string) {
	for i := range n {
		fmt.Fprintf(w, "%*d", width, i) // it reuses its buffer, as zerolog does
		synctest.Wait()
		all = append(all, fmt.Sprint(i))
	}
	return all
}

func TestLogBufferDropsOldestLinesWhileOutputHangs(t *testing.T) {
	const width = maxQueuedLogBytes / 8
	for n, want := range map[int]string{
		9:  "0,1,2,3,4,5,6,7,8",
		12: "0,3 lost,4,5,6,7,8,9,10,11",
	} {
		synctest.Test(t, func(t *testing.T) {
			moves, began := make(chan error), time.Now()
			w, out := startLogBuffer(func() error { return <-moves })
			writeNumbers(w, n, width)
			if got, want := w.Lost(), int64(n-9); got != want || time.Since(began) > 0 {
				t.Errorf("%d lines took %v, and Lost() = %d; want no time, and %d", n, time.Since(began), got, want)
			}
			close(moves)
			w.Flush()
			if got := strings.Join(out.lines, ","); got != want {
				t.Errorf("the output of %d lines is %s; want %s", n, got, want)
			}
		})
	}
}

func TestRefusedLinesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var err error = syscall.ENOSPC
		w, out := startLogBuffer(func() error { return err })
		writeNumbers(w, 3, 1)
		err = nil
		writeNumbers(w, 2, 1)
		if want := []string{"3 lost", "0", "1"}; !slices.Equal(out.lines, want) || w.Lost() != 3 {
			t.Errorf("the output is %q, and Lost() = %d; want %q and 3", out.lines, w.Lost(), want)
		}
	})
}

func TestFlushWaitsOnlyUpToItsTimeouts(t *testing.T) {
	for _, c := range []struct {
		name               string
		lines              int
		each, before, want time.Duration
	}{
		{"nothing to write", 0, time.Hour, 0, 0},
		{"a slow output", 8, time.Second, 0, 8 * time.Second},
		{"too slow an output", 20, time.Second, 0, logFlushTimeout},
		{"an output that begins to hang", 2, time.Hour, 0, logStallTimeout},
		{"an output that has hung for long", 2, time.Hour, time.Minute, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, out := startLogBuffer(func() error { time.Sleep(c.each); return nil })
			want := writeNumbers(w, c.lines, 1)
			time.Sleep(c.before)
			began := time.Now()
			if w.Flush(); time.Since(began) != c.want {
				t.Errorf("%s: Flush took %v; want %v", c.name, time.Since(began), c.want)
			}
			time.Sleep(24 * time.Hour)
			if w.Flush(); !slices.Equal(out.lines, want) {
				t.Errorf("%s: in the end the output is %q; want %q", c.name, out.lines, want)
			}
		})
	}
}
