package member

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
)

// This file measures how long a disk takes to flush a write, and reports a disk that is slow, hangs, fails or is full.

const (
	flushInterval = time.Second
	// A disk is slow if most of the last flushSamples flushes took timeouts.Slow or longer. It stays slow until most
	// take less than half of that.
	flushSamples = 5
)

// DiskState is the state of a disk.
type DiskState struct {
	Dir     string
	Flush   time.Duration // the median of the last flushes, or how long the disk has been hung
	Problem error         // nil unless the disk is slow, hangs or fails
}

// SlowerThan reports whether d, which has a problem, is clearly slower than a disk whose fsyncMeter.Slowest is other.
func (d DiskState) SlowerThan(other time.Duration) bool {
	return other > 0 && timeouts.ClearFactor*other <= max(d.Flush, timeouts.Slow)
}

// newFsyncMeter returns a fsyncMeter for the disk of dir.
func newFsyncMeter(dir string) *fsyncMeter { return &fsyncMeter{dir: dir} }

// State returns the last measured state of the disk. It does no I/O.
func (f *fsyncMeter) State() DiskState { return f.state(time.Now()) }

// fsyncMeter writes and flushes a probe file in a directory, and times the flushes. etcd's histogram would not show a
// flush that never returns. It is safe for concurrent use.
type fsyncMeter struct {
	dir    string
	delays timeouts.Delays

	mu      sync.Mutex      // guards the fields below, which only Run writes
	samples []time.Duration // the last flushSamples flushes
	began   time.Time       // start of the current flush, or zero
	lastErr error           // the error of the last flush, or nil
	median  time.Duration   // the median of samples
	slow    bool
}

// Run measures until ctx ends.
func (f *fsyncMeter) Run(ctx context.Context) {
	var file *os.File
	defer func() { _ = file.Close() }() // its content does not matter
	block := make([]byte, 4<<10)
	for began := time.Now(); timeouts.Sleep(ctx, flushInterval-time.Since(began)) == nil && ctx.Err() == nil; {
		began = time.Now()
		f.begin(began)
		var err error
		if file == nil {
			if file, err = os.CreateTemp(f.dir, ".probe-"); err == nil {
				err = os.Remove(file.Name())
			}
		}
		if err == nil {
			_, err = file.WriteAt(block, 0)
			err = errors.Join(err, fileutil.Fdatasync(file))
		}
		f.end(time.Now(), err)
	}
}

func (f *fsyncMeter) begin(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.began = now
}

func (f *fsyncMeter) end(now time.Time, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	took := now.Sub(f.began)
	f.samples = append(f.samples[max(len(f.samples)-flushSamples+1, 0):], took)
	f.began, f.lastErr = time.Time{}, err
	f.median = slices.Sorted(slices.Values(f.samples))[len(f.samples)/2]
	f.slow = len(f.samples) == flushSamples && f.median >= timeouts.Slow || f.slow && f.median >= timeouts.Slow/2
	if took >= timeouts.Slow/2 { // a few lucky flushes must not keep the clients on a slow disk
		took = max(took, f.median)
	}
	f.delays.Observe(took)
}

func (f *fsyncMeter) state(now time.Time) DiskState {
	f.mu.Lock()
	defer f.mu.Unlock()
	d := DiskState{Dir: f.dir, Flush: f.median}
	switch pending := f.pending(now); {
	case pending >= timeouts.HungFlush:
		d.Flush = pending
		d.Problem = fmt.Errorf("the disk of %s hangs: a flush has been waiting for %v", f.dir,
			pending.Round(time.Second))
	case f.lastErr != nil:
		d.Problem = fmt.Errorf("the disk of %s cannot be written: %w", f.dir, f.lastErr)
	case f.slow:
		d.Problem = fmt.Errorf("the disk of %s is slow: a flush takes %v", f.dir, d.Flush.Round(time.Millisecond))
	}
	return d
}

// Slowest returns the longest recent flush, including the current one, or 0 if there is none or the disk fails. Unlike
// the median it rises at once, so of several disks that slow down together, none looks faster than another.
func (f *fsyncMeter) Slowest() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	pending := f.pending(time.Now())
	if f.lastErr != nil || len(f.samples) == 0 && pending < timeouts.HungFlush { // even the first may hang
		return 0
	}
	return slices.Max(append(slices.Clip(f.samples), pending))
}

// pending returns how long the current flush has been waiting, or 0.
func (f *fsyncMeter) pending(now time.Time) time.Duration {
	if f.began.IsZero() {
		return 0
	}
	return now.Sub(f.began)
}

// Latest returns the duration of the last flush, or of the current one if that is longer. It rises and falls at once.
func (f *fsyncMeter) Latest() (took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.samples) > 0 {
		took = f.samples[len(f.samples)-1]
	}
	return max(took, f.pending(time.Now()))
}

// Delays returns how long the disk has been slow lately. A flush that is still waiting counts in full.
func (f *fsyncMeter) Delays() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.delays.Total() + f.pending(time.Now())
}

// Watch logs when a disk problem begins and ends, until ctx ends.
func (f *fsyncMeter) Watch(ctx context.Context, log zerolog.Logger) {
	var reported bool
	for timeouts.Sleep(ctx, flushInterval) == nil {
		problem := f.State().Problem
		switch {
		case problem != nil && !reported:
			log.Warn().Err(problem).Msg("writes are waiting for a disk: check it, and what else uses it")
		case problem == nil && reported:
			log.Info().Str("dir", f.dir).Msg("the disk is fast again")
		}
		reported = problem != nil
	}
}

// Flush returns the longest recent flush among the disks that this server's writes need, or 0 if the server is cut off
// from its quorum.
func (s *Server) Flush() time.Duration {
	polled := s.Poller.Flush()
	if s.member != nil && polled == 0 {
		return 0
	}
	return max(polled, s.ownFlush()) // a hang must show at once
}

// ownFlush returns the longest recent flush of this server's disks.
func (s *Server) ownFlush() (longest time.Duration) {
	for _, meter := range s.disks {
		longest = max(longest, meter.Slowest())
	}
	return longest
}

// confirmsLeader is the callback for embedded.Server.Leases. While the disk is fast, it returns false without probing
// anybody, because etcd's own check is then quick enough.
func (s *Server) confirmsLeader(ctx context.Context) bool {
	return s.ownFlush() >= timeouts.Slow && (s.member == nil || s.member.confirmsLeader(ctx))
}

// confirmsLeader probes the other members, and reports whether a majority still names this one as its leader. Unlike a
// linearizable read, that needs no disk.
func (m *member) confirmsLeader(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	var probing sync.WaitGroup
	defer probing.Wait()
	defer cancel()
	self := m.Handshake()
	urls := m.othersOf(self)
	replies := make(chan bootstrap.Reply, len(urls))
	for _, url := range urls {
		probing.Go(func() { replies <- m.peers.Probe(ctx, url) })
	}
	var others []bootstrap.Reply
	for !self.LeaderConfirmed(others) {
		if len(others) == len(urls) {
			return false
		}
		others = append(others, <-replies)
	}
	return true
}

// AwaitRoom waits until the disk has room for etcd to start with its data. etcd would crash on a full disk, and the
// process would be restarted again and again. Without Config.Waiting, there is no way to report the wait, so AwaitRoom
// fails at once.
func AwaitRoom(ctx context.Context, c Config) error {
	w := waitReporter{log: c.Log, notify: c.Waiting}
	for {
		full := c.Dir.CheckRoom()
		switch {
		case full == nil && w.reason != "":
			w.report("opening the database")
			return nil
		case full == nil, c.Waiting == nil:
			return full
		}
		w.report(full.Error())
		if err := timeouts.Sleep(ctx, roomInterval); err != nil {
			return errors.Join(full, err)
		}
	}
}

// roomInterval is the time between two checks of a full disk.
const roomInterval = 500 * time.Millisecond
