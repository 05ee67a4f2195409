package incident

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file writes the finding log. Once a second it appends the new spans, and overwrites the end times of the open
// ones. It also rotates and deletes the files.

// flushInterval is the time between two flushes, and so how much a killed process may lose.
const flushInterval = time.Second

// Run writes the files until ctx ends.
func (b *FindingLog) Run(ctx context.Context) {
	defer b.writer.close()
	for failed := false; ctx.Err() == nil; {
		_ = timeouts.Sleep(ctx, flushInterval) // a last flush follows the end of ctx
		err := cmp.Or(b.flush(ctx), b.writer.expire())
		if err != nil && !failed {
			b.o.Log.Warn().Err(err).Msg("the doctor's findings cannot be written; clients are still served")
		}
		failed = err != nil
	}
}

// flush brings the files up to date. What it cannot write keeps waiting.
func (b *FindingLog) flush(ctx context.Context) error {
	defer supervisor.Step(ctx)()
	b.writer.mu.Lock()
	defer b.writer.mu.Unlock()
	spans, states := b.pending()
	done := map[*span]bool{}
	defer b.forget(done)
	b.writer.checkFile()
	b.writer.countOpen(states)
	for n, s := range spans {
		err := b.writer.write(s, states[n])
		if err != nil {
			return err
		}
		done[s] = states[n].over
	}
	return nil
}

// pending extends all series to now, and returns the waiting spans with a copy of each.
func (b *FindingLog) pending() (spans []*span, states []span) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	for cluster := range b.series {
		b.extend(cluster, now)
	}
	for _, s := range b.waiting {
		states = append(states, *s)
	}
	return slices.Clone(b.waiting), states
}

func (b *FindingLog) forget(done map[*span]bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiting, b.bytes = slices.DeleteFunc(b.waiting, func(s *span) bool { return done[s] }), 0
	for _, s := range b.waiting {
		b.bytes += len(s.text)
	}
}

const (
	// folder holds the files. Each is named after the time at which it was begun, in milliseconds.
	folder = "findings"
	// A file holds at most a quarter of the age and the size in LogOptions, and at most maxFileBytes. It has more
	// room if the open spans, which each file repeats, would take over half of that.
	fileShare, maxFileBytes = 4, 4 << 20
	// minFileBytes is the space that even the shortest file takes.
	minFileBytes = 4096
)

// writer puts spans into files. It never continues the file of an earlier process, whose end may be torn.
type writer struct {
	o LogOptions

	// mu is held during a flush, and guards the remaining fields.
	mu           sync.Mutex
	out          *os.File  // the current file, or nil
	began        time.Time // when out was created
	lastExpiryAt time.Time // when expire last looked for old files
	size         int64     // the end of the last complete line in out
	limit        int64     // the size that out may reach
	open         int64     // the bytes of the spans that are not over
	positions    map[*span]linePosition
}

// linePosition is the position of a span's latest line, and the period which that line covers.
type linePosition struct {
	file        *os.File
	offset      int64
	from, until time.Time
}

// countOpen computes w.open from the spans of a flush.
func (w *writer) countOpen(states []span) {
	w.open = 0
	for _, s := range states {
		if !s.over {
			w.open += int64(textColumn + len(s.text) + len("\n"))
		}
	}
}

// write records the state of a span. If its line is in an earlier file, a new line continues it.
func (w *writer) write(s *span, state span) error {
	p, known := w.positions[s]
	var err error
	if known && p.file == w.out {
		_, err = w.out.WriteAt(line{p.from, state.until, state.text}.encode()[:textColumn], p.offset)
	} else {
		if known {
			state.from = p.until
		}
		p, err = w.append(state.line)
	}
	if err != nil {
		return err
	}
	p.until = state.until
	w.positions[s] = p
	if state.over {
		delete(w.positions, s)
	}
	return nil
}

// append adds a line. After a failure, the next attempt overwrites what this one has left.
func (w *writer) append(l line) (linePosition, error) {
	text := l.encode()
	if w.out == nil || w.size+int64(len(text)) > w.limit {
		usual := min(w.o.Size/fileShare, maxFileBytes)
		w.limit = max(usual, min(w.open+usual/2, w.o.Size), int64(len(text)))
		err := w.begin(w.limit)
		if err != nil {
			return linePosition{}, err
		}
	}
	p := linePosition{file: w.out, offset: w.size, from: l.from}
	_, err := w.out.WriteAt(text, w.size)
	if err == nil {
		w.size += int64(len(text))
	}
	return p, err
}

// begin starts a new file, and deletes old ones so that the new one can grow to room bytes.
func (w *writer) begin(room int64) error {
	w.closeFile()
	dir := filepath.Join(w.o.Dir, folder)
	err := os.MkdirAll(dir, 0o700)
	if err != nil {
		return err
	}
	old, err := files(dir)
	if err != nil {
		return err
	}
	w.began, w.size = time.Now(), 0
	number := w.began.UnixMilli()
	if len(old) > 0 { // the clock may have been set back
		number = max(number, old[len(old)-1].began.UnixMilli()+1)
	}
	err = purge(old, w.began.Add(-w.o.Age), w.o.Size-room)
	if err != nil {
		return err
	}
	w.out, err = os.OpenFile(filepath.Join(dir, fmt.Sprintf("%013d", number)), os.O_CREATE|os.O_WRONLY, 0o600)
	return err
}

// expire deletes old files while nothing is written, as after the last cluster is gone. Otherwise begin does that.
func (w *writer) expire() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.out != nil || time.Since(w.lastExpiryAt) < w.o.Age/fileShare {
		return nil
	}
	w.lastExpiryAt = time.Now()
	all, _ := files(filepath.Join(w.o.Dir, folder)) // there may be none yet
	var err error
	for _, f := range all {
		if time.Since(f.began) > w.o.Age+w.o.Age/fileShare { // a file is written for a share of the age
			err = errors.Join(err, os.Remove(f.path))
		}
	}
	return err
}

// checkFile closes the current file if it is old, or if somebody has deleted or shortened it.
func (w *writer) checkFile() {
	if w.out == nil {
		return
	}
	info, err := os.Stat(w.out.Name())
	if err != nil || info.Size() < w.size || time.Since(w.began) > w.o.Age/fileShare {
		w.closeFile()
	}
}

func (w *writer) closeFile() {
	if w.out != nil {
		w.out.Close()
		w.out = nil
	}
}

func (w *writer) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closeFile()
}

type file struct {
	path  string
	began time.Time
	size  int64
}

// files lists the files in dir, the oldest first.
func files(dir string) (all []file, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		ms, badName := strconv.ParseInt(e.Name(), 10, 64)
		info, gone := e.Info()
		if badName == nil && gone == nil && info.Mode().IsRegular() {
			all = append(all, file{filepath.Join(dir, e.Name()), time.UnixMilli(ms), info.Size()})
		}
	}
	return all, err
}

// purge deletes the files that ended before oldest, and those for which the later ones leave no room.
func purge(all []file, oldest time.Time, room int64) error {
	for n, f := range slices.Backward(all) {
		room -= max(f.size, minFileBytes)
		if room >= 0 && (n == len(all)-1 || !all[n+1].began.Before(oldest)) {
			continue
		}
		err := os.Remove(f.path)
		if err != nil {
			return err
		}
	}
	return nil
}
