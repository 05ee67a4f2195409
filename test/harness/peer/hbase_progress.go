package peer

// This file decides how long to wait for a starting HBase. No fixed time suits both an idle and an overloaded machine,
// so the wait lasts while HBase makes progress: while one of its logs gets a kind of line that it has not had before.
// A retry differs from the last one only in its numbers, so it counts once.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// patience is how long HBase may make no progress. It outlasts a session of 90 s, and a client's call of 2 minutes.
	patience = 3 * time.Minute
	// noLimit is the limit of a wait that whileProgressing ends.
	noLimit = time.Duration(math.MaxInt64)
)

var errNoProgress = errors.New("HBase has made no progress")

// whileProgressing calls start, and cancels it when the logs in dir have shown no progress for too long.
func whileProgressing(ctx context.Context, dir string, progress Progress, start func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- start(ctx) }()
	logs := startLogs{dir: os.DirFS(dir), read: map[string]int{}, seen: map[string]bool{}, news: "none", at: time.Now()}
	look, report := time.Tick(5*time.Second), time.Tick(time.Minute)
	for time.Since(logs.at) < patience {
		select {
		case err := <-done:
			return err
		case <-look:
			logs.readOn()
		case <-report:
			quiet := time.Since(logs.at).Round(time.Second)
			progress.say("HBase is still starting; its last progress was %v ago", quiet)
		}
	}
	cancel()
	if err := <-done; err != nil {
		return fmt.Errorf("%w for %v: its logs are silent, or repeat themselves. The last new line: %.300s\n%w",
			errNoProgress, patience, logs.news, err)
	}
	return nil
}

// startLogs follows the logs of a cluster's processes.
type startLogs struct {
	dir  fs.FS
	read map[string]int  // for each log, the bytes that have been looked at
	seen map[string]bool // a log's name, and a kind of line that it has had
	news string          // the last line of a new kind
	at   time.Time       // when that was found
}

// readOn looks at the complete lines that the logs have gained.
func (l *startLogs) readOn() {
	names, _ := fs.Glob(l.dir, "*.log") // the pattern is valid
	for _, name := range names {
		text, _ := fs.ReadFile(l.dir, name) // an unreadable log shows no progress
		for line := range strings.Lines(string(text[min(l.read[name], len(text)):])) {
			if !strings.HasSuffix(line, "\n") {
				break
			}
			l.read[name] += len(line)
			if kind := name + " " + lineKind(line); line[0] != '\t' && !l.seen[kind] { // a tab begins a stack's frame
				l.seen[kind], l.news, l.at = true, name+": "+strings.TrimSpace(line), time.Now()
			}
		}
	}
}

// lineKind returns the first words of a line, without those that have a digit: times, counters, ids and addresses.
func lineKind(line string) string {
	hasDigit := func(word string) bool { return strings.ContainsAny(word, "0123456789") }
	words := slices.DeleteFunc(strings.Fields(line), hasDigit)
	return strings.Join(words[:min(len(words), 10)], " ")
}
